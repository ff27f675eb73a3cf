# frozen_string_literal: true

require "test_helper"
require "support/states"

# No name of a field reaches the library's own logic, in any kind of component.
class FieldNamesTest < Minitest::Test
  include TopologySource

  READABLE = %w[id method class key type size stream task component send count first display time value each length settled unknown
                host_id object_id wire_id field_index methods raise then tap format test name anchor tuple message_id].freeze
  FIELDS = (READABLE + %w[values hash fields to_h inspect to_s dup freeze to_ary to_hash initialize method_missing [] tick? gstorm_id]).freeze
  ROW = FIELDS.map { |field| "the #{field}" }.freeze
  READ = "READ = ->(t) { [#{READABLE.map { |field| "t.#{field}" }.join(", ")}, *#{(FIELDS - READABLE - %w[[] initialize]).inspect}.map { |f| t[f] }].join('/') }".freeze
  WANTED = (ROW - ["the []", "the initialize"]).join("/").freeze
  OFFER = { "v" => 1, "features" => %w[busy error_at batch state order] }.freeze

  # Yields the States of a task that gets tuples with these fields.
  def run_task(body, fields = FIELDS, component: "b", topology: "bolt B", **options)
    source = "require 'gstorm'\n#{READ}\n#{body}\nclass T < Gstorm::Topology\n#{topology}\nend"
    task(source, component, inputs: { "source" => fields }, outputs: { "default" => ["out"] }, key: ["id"], offer: OFFER, **options) do |host|
      states = States.new
      states.host = host
      yield states, host
    end
  end

  def bolt(body) = "class B < Gstorm::Bolt\noutput_fields :out\n#{body}\nend"

  def assert_handles(states, host, row = ROW)
    states.give(row)
    host.tick
    states.read until states.errors.any? || states.batches.any? { |batch| batch["acks"] }
    assert_empty states.errors
    assert_equal [[[WANTED]], [1]], [states.emitted, states.batches.flat_map { |batch| batch.fetch("acks", []) }]
    assert_empty host.stderr
  end

  def test_bolts_of_every_kind
    ["", "concurrency 2", "state :n", "state :n\nconcurrency 2", "on_timer(:x) { nil }"].each do |kind|
      run_task(bolt("#{kind}\non_receive { |t| READ[t] }")) { |states, host| assert_handles(states, host) }
    end
    ["", "state :n"].each do |kind|
      run_task(bolt("#{kind}\non_batch(every: 1) { |_, tuples| READ[tuples[0]] }")) { |states, host| assert_handles(states, host) }
    end
  end

  def test_a_redstorm_bolt
    body = <<~RUBY
      require "red_storm"
      class B < RedStorm::DSL::Bolt
        output_fields :out
        on_receive(ack: true, anchor: true) { |t| READ[t] if t.getSourceComponent == "source" && t.getValues.size == t.getFields.size }
      end
    RUBY
    run_task(body) { |states, host| assert_handles(states, host) }
  end

  def test_a_flow
    plan = { last: "source filter map out 1", steps: [{ source: "source", emits: FIELDS }, { source: "filter", emits: %w[out] }] }
    spout = "class Source < Gstorm::Spout\non_send { nil }\nend"
    run_task(spout, topology: "stream(Source).filter(&:id).map(:out, &READ)", env: { "GSTORM_STEPS" => JSON.generate(plan) }) do |states, host|
      assert_handles(states, host)
    end
  end

  def test_the_tuples_of_windows_and_transactional_sinks
    fields = FIELDS - %w[[] initialize] # a Struct can't have these members
    tuples = [fields.to_h { |field| [field, "the #{field}"] }]
    run_task(bolt("on_window(call: true) { |_, tuples| READ[tuples[0]] }"), %w[tuples]) { |states, host| assert_handles(states, host, [tuples]) }
    run_task("class B < Gstorm::Writer\non_write { |tuples, _| puts READ[tuples[0]] }\nend", %w[writer number tuples]) do |states, host|
      states.handle(["w", 1, tuples])
      host.finish
      assert_equal "#{WANTED}\n", host.stdout
    end
  end

  def test_an_error_names_the_tuple
    run_task(bolt("on_receive { |t| t.missing }")) do |states, host|
      states.handle(ROW) { states.errors.any? }
      assert_match "the tuple has no field missing", states.errors[0]
      assert_equal "1", host.messages.find { |message| message["command"] == "error" }["id"]
    end
  end

  def test_methods_with_arguments_stay
    tuple = Gstorm::Tuple.of(%w[method send then]).new(1, "source", "default", 1, %w[a b c])
    assert_equal [:size, 3, 3], [tuple.method(:size).name, tuple.send(:size), tuple.then(&:size)]
  end

  def test_the_names_of_a_bolt_are_its_own
    body = "on_init { @thread = @tuple = @stream = @groups = @emitted = 1 }\ndef handle(t) = READ[t]\ndef tick = nil\ndef undo = nil\n"
    ["on_receive :handle", "on_batch(every: 1) { |_, tuples| handle(tuples[0]) }"].each do |handler|
      run_task(bolt(body + handler)) { |states, host| assert_handles(states, host) }
    end
  end
end
