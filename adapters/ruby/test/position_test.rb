# frozen_string_literal: true

require "test_helper"

# Spouts that can go back in their source.
class PositionTest < Minitest::Test
  include TopologySource
  include Batches

  OFFER = { "v" => 1, "features" => %w[finished busy error_at batch position] }.freeze

  LINES = <<~RUBY
    on_init { @file = File.open("lines") }
    on_position { @file.pos }
    on_seek { |position| @file.pos = position }
    on_send { @file.gets&.chomp || finish }
  RUBY

  def source(body, base: "Spout")
    <<~RUBY
      require "gstorm"
      require "gstorm/runtime/spout_task"
      Gstorm::SpoutTask.send(:remove_const, :MAX_SECS)
      Gstorm::SpoutTask::MAX_SECS = 60 # on a busy machine, the usual limit of a turn can pass in any call
      class S < Gstorm::#{base}
        output_fields :line
        #{body}
      end
      class T < Gstorm::Topology
        spout S
      end
    RUBY
  end

  def spout(body, offer: OFFER, &block)
    write("lines", "a\nbc\nd\n")
    task(source(body), "s", outputs: { "default" => ["line"] }, offer: offer, &block)
  end

  # Sends a next and returns the values and positions of each message up to the sync.
  def batches(host, count)
    host.write("command" => "next", "id" => "", "n" => count)
    found = []
    loop do
      message = host.read
      found << [message["emits"].flat_map { |group| group["tuples"].flat_map { |_, *rows| rows.flatten } }, message["position"]] if message["emits"]
      return found if message["sync"] || message == SYNC
    end
  end

  def test_a_batch_has_the_position_behind_its_last_tuple
    spout(LINES) do |host|
      assert_includes host.accepted["features"], "position"
      assert_equal [[["a"], 2]], batches(host, 1)
      rest = batches(host, 10) + batches(host, 10)
      assert_equal %w[bc d], rest.flat_map(&:first)
      assert_equal 7, rest.last.last
    end
  end

  def test_a_spout_goes_on_where_another_process_was
    spout(LINES) do |host|
      host.write("command" => "seek", "id" => "", "position" => 2)
      assert_equal SYNC, host.read
      assert_equal [], host.command("activate")
      assert_equal [[["bc"], 5]], batches(host, 1)
    end
  end

  # The background thread writes what has been collected, but nothing of a call that is still running.
  def test_the_tuples_of_a_call_belong_together
    spout(<<~RUBY) do |host|
      on_position { { at: @at } }
      on_seek { |_| }
      on_send { @at = @at.to_i + 1; emit "a"; File.read("go") if @at == 2; emit "b" }
    RUBY
      File.mkfifo(File.join(@dir, "go"))
      host.write("command" => "next", "id" => "", "n" => 4)
      2.times do |i|
        batch = host.read
        assert_equal [[[nil, ["a"]], [nil, ["b"]]], { "at" => i + 1 }], [batch["emits"][0]["tuples"], batch["position"]]
        File.write(File.join(@dir, "go"), "") if i.zero?
      end
    end
  end

  def test_what_an_interrupted_call_has_emitted_comes_again
    spout(<<~RUBY) do |host|
      on_position { @at }
      on_seek { |_| }
      on_send { @at = @at.to_i + 1; emit @at; File.read("go") if @at == 2 }
    RUBY
      File.mkfifo(File.join(@dir, "go"))
      host.write("command" => "next", "id" => "", "n" => 4)
      assert_equal 1, host.read["position"]
      host.signal("TERM")
      host.status
      assert_empty(host.messages[2..].select { |message| message["emits"] })
    end
  end

  def test_a_spout_without_a_position_ends
    spout("on_position { nil }\non_seek { |_| }\non_send { 1 }") do |host|
      host.write("command" => "next", "id" => "", "n" => 1)
      assert_match(/on_position has to return/, host.take_until("error").last["msg"])
      assert_equal 1, host.status.exitstatus
    end
  end

  def test_a_spout_that_cant_go_back_ends
    spout("on_position { 1 }\non_seek { |_| raise 'gone' }\non_send { 1 }") do |host|
      host.write("command" => "seek", "id" => "", "position" => 2)
      assert_match(/gone/, host.take_until("error").last["msg"])
      assert_equal 1, host.status.exitstatus
    end
  end

  def test_a_host_without_positions
    spout(LINES, offer: Batches::OFFER) { |host| assert_equal [[["a"], nil]], batches(host, 1) }
  end

  def test_mistakes
    { source("on_position { 1 }\non_send { 1 }") => /S has on_position, but no on_seek/,
      source("def on_seek(_) = 1\non_send { 1 }") => /S has on_seek, but no on_position/,
      source(LINES, base: "ReliableSpout") => /S has positions and replays failed tuples: derive it from Gstorm::Spout/ }.each do |source, message|
      assert_match(message, text(describe(source).topology["problems"].first))
    end
  end

  def test_a_position_that_would_come_back_as_another_is_refused
    spout("on_position { { 0 => 15 } }\non_seek { nil }\non_send { 'a' }") do |host|
      host.write("command" => "next", "id" => "", "n" => 1)
      error = host.take_until("error").last
      assert_match(/on_position has returned .* which on_seek would not get back: .* use to_s/, error["msg"])
      assert_equal 7, error["line"]
    end
  end

  def test_a_position_gets_its_default_back
    spout("on_init { @at = Hash.new(0) }\non_position { @at }\non_seek { |at| @at = at }\non_send { @at['a'] + @at['b'] }") do |host|
      host.write("command" => "seek", "position" => { "a" => 5 })
      host.take_until("sync")
      host.write("command" => "next", "id" => "", "n" => 1)
      assert_equal [[nil, [5]]], host.take_until("batch").last["emits"][0]["tuples"]
    end
  end
end
