# frozen_string_literal: true

require "test_helper"
require "support/states"

# What a handler's calls of emit and its return value become.
class EmitTest < Minitest::Test
  include TopologySource

  def component(kind, body, outputs, &block)
    source = "require 'gstorm'\nclass C < Gstorm::#{kind}\n#{body}\nend\nclass T < Gstorm::Topology\n#{kind == "Bolt" ? "bolt" : "spout"} C\nend"
    task(source, "c", inputs: { "source" => %w[n] }, outputs: outputs, &block)
  end

  # Returns the tuples and the errors that a bolt makes of one tuple.
  def results(code, fields = %w[a b])
    component("Bolt", "on_receive { |t| #{code} }", { "default" => fields, "late" => %w[x] }) do |host|
      host.handle(1).filter_map { |message| message["tuple"] || message["msg"] }
    end
  end

  def test_values_by_name
    ["emit b: 2, a: 1", "emit('b' => 2, 'a' => 1)", "emit({ b: 2, a: 1 }, anchor: t)", "emit b: 2, a: 1, anchor: t", "{ b: 2, a: 1 }"].each do |code|
      assert_equal [[1, 2]], results(code), code
    end
    assert_equal [[1, 2], [3, 4]], results("[{ a: 1, b: 2 }, { b: 4, a: 3 }]")
    assert_equal [[1], [2]], results("emit a: 1; emit x: 2, stream: :late", %w[a])
  end

  def test_a_field_with_the_name_of_an_option
    assert_equal [%w[late t], [2]], results("emit stream: 'late', task: 't'; emit x: 2, stream: :late", %w[stream task])
  end

  def test_hashes_stay_values_where_they_were
    assert_equal [[{ "x" => 1 }]], results("{ x: 1 }", %w[a])
    assert_equal [[{ "x" => 1 }, { "y" => 2 }]], results("[{ x: 1 }, { y: 2 }]")
    warning, tuple = results("{ a: 1 }", %w[a])
    assert_equal [{ "a" => 1 }], tuple
    assert_match "To emit by name, write emit(a: ...)", warning
  end

  def test_wrong_names
    assert_match "there is no field usre, did you mean user? (the fields are user, n)", results("emit usre: 1, n: 2", %w[user n])[0]
    assert_match "there is no value for b", results("{ a: 1 }")[0]
    assert_match "there is no field c", results("emit a: 1, b: 2, c: 3")[0]
  end

  def test_spouts_emit_by_name
    %w[Spout ReliableSpout].product(["emit n: 2, id: 1", "{ n: 2, id: 1 }", "[{ n: 2, id: 1 }]"]) do |kind, code|
      component(kind, "on_send { #{code} }", { "default" => %w[id n] }) { |host| assert_equal [1, 2], host.command("next")[0]["tuple"], code }
    end
  end

  def test_a_value_that_is_returned_beside_emit_is_reported_as_lost
    ["on_receive { |t| emit 1 if t.n > 5; 7 }",
     "def on_receive(t) = alert(t) && 7\nprivate def alert(t) = t.n.times { |i| emit i if i > 5 }",
     "concurrency 2\non_receive :check\ndef check(t) = t.n > 5 ? emit(1) : 7",
     "on_batch(every: 1) { |_, tuples| emit 1 if tuples.size > 5; 7 }"].each do |body|
      component("Bolt", body, { "default" => %w[a] }) do |host|
        host.tuple(1)
        host.tick
        host.finish
        assert_empty(host.messages.select { |message| message["command"] == "emit" })
        error = host.messages.find { |message| message["command"] == "error" }
        assert_match(/calls emit for some tuples, and otherwise returns a value, which is not emitted\. End the handler with nil/, error["msg"])
        assert_equal ["topology.rb", 1], error.values_at("file", "lost")
      end
    end
  end

  def test_handlers_that_are_not_ambiguous
    assert_empty results("emit 1, 2 if t.n > 5")
    assert_empty results("[].each { emit 1, 2 }")
    assert_equal [[1, 2]], results("emit 1, 2; [3, 4]")
    component("Bolt", "on_receive(emit: true) { |t| t.n > 5 ? emit(1) : 7 }", { "default" => %w[a] }) { |host| assert_equal [7], host.handle(1)[0]["tuple"] }
  end

  def test_a_value_that_is_probably_a_tuple_is_emitted_with_one_warning
    ["t.n > 5 ? emit(1, stream: :late) : 7", "t.n < 5 ? [t.n] : emit(1)"].each do |code|
      component("Bolt", "on_receive { |t| #{code} }", { "default" => %w[a], "late" => %w[x] }) do |host|
        assert_equal(%w[log emit ack emit ack], (host.handle(1) + host.handle(1)).map { |message| message["command"] })
      end
    end
  end

  def test_each_timer_is_a_handler_of_its_own
    body = "on_receive { |_| 1 }\non_timer(:due) { emit 2 if @ready; 3 }"
    source = "require 'gstorm'\nclass C < Gstorm::Bolt\n#{body}\nend\nclass T < Gstorm::Topology\nbolt C\nend"
    task(source, "c", inputs: { "source" => %w[n] }, outputs: { "default" => %w[a] }, key: %w[n], offer: States::OFFER) do |host|
      states = States.new
      states.host = host
      states.handle([1]).call(["due", [1]])
      assert_equal [[1]], states.emitted
      assert_match "on_timer_due calls emit", states.errors.join
    end
  end

  def test_spouts_are_guarded
    component("Spout", "on_send { emit 1 if @ready; 7 }", { "default" => %w[a] }) do |host|
      assert_equal([["error", 3]], host.command("next").map { |message| message.values_at("command", "line") })
    end
  end
end
