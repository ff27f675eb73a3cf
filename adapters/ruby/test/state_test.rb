# frozen_string_literal: true

require "test_helper"
require "support/states"

# Bolts with state.
class StateTest < Minitest::Test
  include TopologySource

  # Runs a bolt with the fields user and item, which is grouped by user. Yields the States and the Host.
  def bolt(body, key: ["user"], states: States.new, **options)
    source = <<~RUBY
      require "gstorm"
      class B < Gstorm::Bolt
        output_fields :out
        #{body}
      end
      class T < Gstorm::Topology
        bolt(B) { from "source", fields: :user }
      end
    RUBY
    task(source, "b", inputs: { "source" => %w[user item] }, outputs: { "default" => ["out"] }, key: key, offer: States::OFFER, **options) do |host|
      states.host = host
      yield states, host
    end
  end

  CART = "state(:items) { [] }\non_receive { |t| items << t.item; \"\#{key} \#{items.size}\" }"

  def test_each_key_has_its_values
    bolt(CART) do |states, host|
      assert_includes host.accepted["features"], "state"
      states.handle(%w[ann tea], %w[bob rum], %w[ann jam]).handle(%w[ann pie])
      assert_equal ["ann 1", "bob 1", "ann 2", "ann 3"], states.emitted.flatten
      assert_equal({ ["ann"] => { "items" => %w[tea jam pie] }, ["bob"] => { "items" => ["rum"] } }, states.values)
    end
  end

  def test_the_host_is_asked_once_for_the_new_keys_of_a_frame
    bolt(CART) do |states|
      states.handle(%w[a 1], %w[b 1], %w[a 2]).handle(%w[b 2], %w[c 1])
      assert_equal [[["a"], ["b"]], [["c"]]], states.asked
    end
  end

  def test_the_values_of_the_host
    bolt("state(:h) { nil }\nstate :n\non_receive { |t| self.n = n.to_i + 1; h ? h[:x] : 'none' }") do |states|
      states.values[["a"]] = { "h" => { "x" => "old" }, "n" => 5 }
      states.handle(%w[a 1], %w[b 1])
      assert_equal %w[old none], states.emitted.flatten
      assert_equal [6, 1], [states.values[["a"]]["n"], states.values[["b"]]["n"]]
    end
  end

  def test_a_float_is_the_key_of_its_integer
    bolt("state(:n) { 0 }\non_receive { self.n += 1 }") do |states|
      states.handle([1, "x"]).handle([1.0, "x"]).handle([[1], "x"], [[1.0], "x"])
      assert_equal [[[[1]], [[[1]]]], { [1] => { "n" => 2 }, [[1]] => { "n" => 2 } }], [states.asked, states.values]
    end
  end

  # The least recently used keys are forgotten.
  def test_a_bolt_with_more_keys_than_its_process_keeps
    bolt(CART, conf: { "gstorm.state.cache" => 2 }) do |states|
      %w[a b a c a b a].each_with_index { |key, i| states.handle([key, i]) }
      assert_equal [[["a"]], [["b"]], [["c"]], [["b"]]], states.asked
      assert_equal [0, 2, 4, 6], states.values[["a"]]["items"]
    end
  end

  def test_keys_that_were_not_used_between_two_evictions_are_asked_for_again
    bolt(CART) do |states, host|
      states.handle(%w[rare a], %w[often a])
      %w[b c].each do |item|
        host.write("command" => "evict")
        states.handle(["often", item])
      end
      states.handle(%w[rare b])
      assert_equal [[["rare"], ["often"]], [["rare"]]], states.asked
      assert_equal({ ["rare"] => { "items" => %w[a b] }, ["often"] => { "items" => %w[a b c] } }, states.values)
    end
  end

  def test_an_empty_host_is_asked_again_only_after_a_key_was_dropped
    states = States.new
    states.reports_empty = true
    bolt("state(:n) { 0 }\non_receive { |t| self.n += 1; raise 'oh' if t.item == 'odd' && !@failed && @failed = true; n }", states: states) do
      states.handle(%w[a x]).handle(%w[b x], %w[a x])
      assert_equal [[["a"]]], states.asked
      states.handle(%w[b odd])
      assert_equal [[1], [1], [2], [2]], states.emitted
    end
  end

  def test_a_host_that_was_empty_has_the_keys_that_the_cache_has_no_room_for
    states = States.new
    states.reports_empty = true
    bolt("state(:n) { 0 }\non_receive { self.n += 1 }", states: states, conf: { "gstorm.state.cache" => 1 }) do
      states.handle(%w[a x], %w[b x]).handle(%w[c x]).handle(%w[a x], %w[b x], %w[c x])
      assert_equal [1, 1, 1, 2, 2, 2], states.emitted.flatten
    end
  end

  def test_a_record_has_keys_of_any_kind
    keys = ["é\"", 7, nil, true, 0.5, ["a"], [], { "k" => [1] }]
    bolt("state(:s) { { n: 0 } }\non_receive { s[:n] += 1 }") do |states|
      2.times { states.handle(*keys.map { |key| [key, "x"] }) }
      assert_equal keys.to_h { |key| [[key], { "s" => { "n" => 2 } }] }, states.values
    end
  end

  def test_a_handler_can_change_its_tuple_and_its_key_without_harm
    states = States.new
    states.reports_empty = true
    bolt("state(:n) { 0 }\non_receive { |t| t.user.upcase!; key.each(&:clear).clear; self.n += 1 }", key: %w[user item], states: states) do
      2.times { states.handle(%w[a x]) }
      assert_equal({ %w[a x] => { "n" => 2 } }, states.values)
    end
  end

  def test_only_what_has_changed_is_written
    bolt("state(:items) { [] }\nstate(:n) { 0 }\non_receive { |t| t.item == 'read' ? [items.size, n].sum : (items << t.item; self.n += 1) }") do |states|
      states.handle(%w[a x])
      assert_equal [["items", ["a"], ["x"]], ["n", ["a"], 1]], states.batches.flat_map { |batch| batch["puts"] }
      states.batches.clear
      states.handle(%w[a read])
      assert_equal [nil], states.batches.map { |batch| batch["puts"] }
    end
  end

  # The host applies a message as a whole.
  def test_a_message_has_the_last_change_of_each_value
    bolt("state(:items) { [] }\nstate(:n) { 0 }\non_receive { |t| self.n += 1; items << t.item unless t.item == 'no'; nil }") do |states|
      states.handle(%w[a x], %w[b no], %w[a y], %w[a no])
      assert_equal [[["items", ["a"], %w[x y]], ["n", ["a"], 3], ["n", ["b"], 1]]], (states.batches.map { |batch| batch["puts"] })
    end
  end

  def test_a_handler_fails_behind_another_of_its_key
    bolt("state(:n) { 0 }\non_receive { |t| self.n += 1; raise 'oh' if t.item == 'odd' && !@failed && @failed = true; n }") do |states|
      states.handle(%w[a x], %w[a odd], %w[a y])
      assert_equal [[[1], [2], [3]], 3], [states.emitted, states.values[["a"]]["n"]]
    end
  end

  def test_values_that_are_no_numbers
    { "true" => true, "false" => false, "1e30" => 1e30, "-0.5" => -0.5, "'\"ä'" => "\"ä", "{}" => {} }.each do |code, value|
      bolt("state :v\non_receive { self.v = #{code}; nil }") do |states|
        states.handle(%w[a 1])
        assert_equal({ ["a"] => { "v" => value } }, states.values)
      end
    end
  end

  def test_nil_deletes
    bolt("state(:items) { [] }\non_receive { |t| items << t.item; self.items = nil if items.size == 2; nil }") do |states|
      states.handle(%w[a 1]).handle(%w[a 2])
      assert_equal({ ["a"] => {} }, states.values)
      states.handle(%w[a 3])
      assert_equal({ ["a"] => { "items" => ["3"] } }, states.values)
    end
  end

  def test_what_a_failed_handler_has_done_is_forgotten
    bolt(<<~RUBY) do |states|
      state(:items) { [] }
      on_receive do |t|
        items << t.item
        emit t.item
        emit t.item, stream: :default, anchor: false
        @failed ||= (t.item == "2") && raise("oh") rescue (@failed = true; raise)
      end
    RUBY
      states.handle(%w[a 1], %w[a 2], %w[a 3])
      assert_equal %w[1 1 3 3 2 2], states.emitted.flatten
      assert_equal %w[1 3 2], states.values[["a"]]["items"]
      assert_match(/topology.rb:\d+:in .*: oh/, states.errors.first)
    end
  end

  def test_a_tuple_that_the_handler_fails_itself
    bolt("state(:n) { 0 }\non_receive { |t| self.n += 1; emit n; fail(t) unless @again; ack(t) if @again; @again = true }") do |states|
      states.handle(%w[a 1])
      assert_equal [[[1]], 1, []], [states.emitted, states.values[["a"]]["n"], states.errors]
    end
  end

  # The background thread writes what has been collected, but nothing of a handler that is still running.
  def test_a_slow_handler_has_its_whole_effect_at_its_end
    bolt("state(:n) { 0 }\non_receive { |t| self.n += 1; emit t.item; File.read('go') if t.item == 'wait'; emit t.item }") do |states, host|
      File.mkfifo(File.join(@dir, "go"))
      states.give(%w[a quick], %w[a wait], %w[a last])
      states.read until states.values.any?
      3.times { host.heartbeat && host.take_until("sync") }
      assert_equal [%w[quick quick], 1], [states.emitted.flatten, states.values[["a"]]["n"]]
      File.write(File.join(@dir, "go"), "")
      states.handle
      assert_equal [%w[quick quick wait wait last last], 3], [states.emitted.flatten, states.values[["a"]]["n"]]
    end
  end

  def test_emits_puts_and_ack_are_one_message
    bolt("state(:n) { 0 }\non_receive { |t| Thread.new { emit 't', anchor: t }.join; emit 'x'; self.n += 1 }") do |states|
      states.handle(%w[a 1])
      assert_equal [{ "command" => "batch", "emits" => [{ "tuples" => [[1, ["t"], ["x"]]] }], "puts" => [["n", ["a"], 1]], "acks" => [1] }], states.batches
    end
  end

  def test_emits_keep_their_order
    bolt("state(:n) { 0 }\non_receive { emit 1; emit 2, anchor: false; emit 3; emit 4, task: 7 }") do |states|
      states.handle(%w[a 1])
      tuples = [{ "tuples" => [[1, [1]], [nil, [2]], [1, [3]]] }, { "task" => 7, "tuples" => [[1, [4]]] }]
      assert_equal [{ "command" => "batch", "emits" => tuples, "acks" => [1] }], states.batches
    end
  end

  # The host gives the tuples to the next process.
  def test_the_input_ends_before_the_values_come
    bolt("#{CART}\non_close { log.info 'closed' }") do |states, host|
      states.give(%w[a 1])
      host.take_until("get")
      assert_equal 0, host.finish.exitstatus
      assert_equal(%w[get log], host.messages[1..].map { |message| message["command"] })
    end
  end

  def test_values_that_json_has_not
    { ":sym" => /state v of key "a" can't be :sym: JSON has no form for :sym/, "{ 1 => 1 }" => /and not 1: use to_s/,
      "Float::NAN" => /can't be NaN: /, "[1r]" => /no form for .*Rational/, "255.chr" => /can't be "\\xFF": / }.each do |value, message|
      bolt("state :v\non_receive { self.v = #{value}; nil }") do |states, host|
        states.handle(%w[a 1]) { states.errors.any? }
        assert_match(message, states.errors.first)
        assert_equal ["topology.rb", 5], host.messages.last.values_at("file", "line")
        assert_empty states.values
      end
    end
  end

  def test_state_outside_of_a_handler
    bolt("state(:n) { 0 }\non_tick(1) { n }\non_receive { |t| Thread.new { n }.value }") do |states, host|
      host.tick
      states.handle { states.errors.any? }
      assert_match(/state can only be used in on_receive/, states.errors.first)
      states.handle(%w[a 1]) { states.errors.size == 2 }
      assert_match(/state can only be used in on_receive/, states.errors.last)
    end
  end

  def test_another_thread_gets_no_state_that_the_handler_has_read
    bolt("state(:n) { 0 }\non_receive { |t| self.n += 1; t.item == 'late' ? Thread.new { n }.value : n }") do |states|
      states.handle(%w[a early], %w[a early])
      states.handle(%w[a late]) { states.errors.any? }
      assert_match(/state can only be used in on_receive/, states.errors.first)
    end
  end

  def test_an_emitted_key_keeps_the_value_that_it_had
    bolt("state(:n) { 0 }\non_receive { |t| emit t.user; t.user << '!'; emit t.user }") do |states|
      states.handle(%w[a 1], %w[a 2])
      assert_equal %w[a a! a a!], states.emitted.flatten
    end
  end

  def test_keys
    { ["user"] => [[1], 1], %w[user item] => [[1, "x"], [1, "x"]], [] => [[], []] }.each do |fields, (wire, key)|
      bolt("state(:n) { 0 }\non_receive { self.n += 1; key.inspect }", key: fields) do |states|
        states.handle([1, "x"], [1.0, "x"])
        assert_equal [[key.inspect]] * 2, states.emitted
        assert_equal({ wire => { "n" => 2 } }, states.values)
      end
    end
  end

  def test_a_value_ends_after_its_ttl
    bolt("state :v, ttl: 0.2\non_receive { |t| self.v = t.item if t.item; v || 'none' }") do |states|
      states.handle(%w[a new], ["a", nil])
      states.values.clear
      states.handle(["a", nil]) until states.asked.size > 1
      assert_equal %w[new none], states.emitted.flatten.uniq
    end
  end

  # A write would restart the ttl.
  def test_a_record_that_is_only_read_is_not_written
    body = <<~RUBY
      Visit = Struct.new(:page)
      state(:sums, ttl: 3600) { { n: 0, last: nil } }
      state(:visit, of: Visit, ttl: 3600) { Visit.new }
      on_receive { |t| sums[:last] = t.item unless t.item == "read"; "\#{sums[:last]} \#{visit.page}" }
    RUBY
    states = States.new
    states.values[["b"]] = { "sums" => { "n" => 1, "last" => "é" }, "visit" => { "page" => "/" } }
    bolt(body, states: states) do
      states.handle(%w[a x]).batches.clear
      states.handle(%w[a read], %w[b read], %w[b read], %w[a y], %w[a y])
      assert_equal [["sums", ["a"], { "n" => 0, "last" => "y" }]], (states.batches.flat_map { |batch| batch["puts"].to_a })
      assert_equal ["x ", "x ", "é /", "é /", "y ", "y "], states.emitted.flatten
    end
  end

  # Processes are killed at any moment, handlers fail, and few keys are kept.
  def test_counts_are_exact_when_processes_die
    body = "state(:n) { 0 }\non_receive { |t| self.n += 1; emit t.item; raise 'now and then' if rand < 0.01 }"
    states = States.new
    counts = Hash.new(0)
    random = Random.new(7)
    5.times do |round|
      bolt(body, states: states, conf: { "gstorm.state.cache" => 20 }) do |_, host|
        30.times do
          rows = Array.new(50) { |i| ["k#{random.rand(50)}", i] }
          rows.each { |key, _| counts[[key]] += 1 }
          states.give(*rows)
          states.read
        end
        round == 4 ? states.handle : host.kill
      end
    end
    assert_equal counts, (states.values.transform_values { |values| values["n"] })
    assert_equal 5 * 30 * 50, states.emitted.size
  end

  def test_without_gstorm
    clazz = Class.new(Gstorm::Bolt) do
      state(:items) { [] }
      on_receive { |item| items << item }
    end
    bolt = clazz.new
    bolt.on_receive(1)
    bolt.on_receive(2)
    assert_equal [1, 2], bolt.items
  end

  def test_the_declaration
    clazz = Class.new(Gstorm::Bolt) do
      state(:items, ttl: 7200) { [] }
      state :seen
    end
    assert_equal({ "gstorm.state" => { "items" => { "ttl" => 7200 }, "seen" => {} } }, clazz.component_config)
    assert_equal %w[items seen more], (Class.new(clazz) { state :more }.component_config["gstorm.state"].keys)
  end

  def test_mistakes
    { "on_batch(every: 1, by: :n) { |_, _| }" => /B has state and on_batch with by/, "on_window(length: 1) { |_, _| }" => /B has state and on_window/,
      "on_batch(every: 1) { |_, _| }\non_timer(:x) {}" => /B has on_timer and on_batch/,
      "on_receive(ack: false) { |_| }" => /B has state and ack: false: leave ack: false out/ }.each do |handler, message|
      described = describe("require 'gstorm'\nclass B < Gstorm::Bolt\nstate :n\n#{handler}\nend\nclass T < Gstorm::Topology\nbolt B\nend")
      assert_match(message, text(described.topology["problems"].first))
    end
    assert_match(/topology.rb:3: error: a state can't be called log: B has a method of that name/,
                 problem("require 'gstorm'\nclass B < Gstorm::Bolt\nstate :log\nend"))
  end

  def test_a_host_that_keeps_no_state
    bolt(CART, offer: Batches::OFFER) { |_, host| assert_match(/b has state, which this host can't keep/, host.read["msg"]) }
  end
end
