# frozen_string_literal: true

require "test_helper"
require "support/states"

# Bolts that are called later, by timers.
class TimerTest < Minitest::Test
  include TopologySource

  CART = <<~RUBY
    state(:items) { [] }
    on_receive(emit: false) do |t|
      items << t.item
      timer :abandoned, after: 0.5
      timer "reminded", after: (60 if t.item)
      raise "odd" if t.item == "odd"
    end
    on_timer(:abandoned) { emit key, items; self.items = nil }
    on_timer(:reminded) { timer :reminded, after: 5; emit key, nil; raise "not now" }
  RUBY

  def bolt(body, key: ["user"])
    source = <<~RUBY
      require "gstorm"
      class B < Gstorm::Bolt
        output_fields :key, :items
        #{body}
      end
      class T < Gstorm::Topology
        bolt(B) { from "source", fields: :user }
      end
    RUBY
    task(source, "b", inputs: { "source" => %w[user item] }, outputs: { "default" => %w[key items] }, key: key, offer: States::OFFER) do |host|
      states = States.new
      states.host = host
      yield states
    end
  end

  def test_a_timer_is_set_with_the_ack_of_the_tuple
    bolt(CART) do |states|
      states.handle(%w[ann tea], %w[bob rum], %w[ann jam])
      assert_equal({ ["ann"] => { "abandoned" => [3, 500], "reminded" => [3, 60_000] }, ["bob"] => { "abandoned" => [2, 500], "reminded" => [2, 60_000] } }, states.timers)
      states.handle(["ann", nil], %w[bob odd]) { states.errors.any? }
      assert_equal [{ "abandoned" => [4, 500] }, { "abandoned" => [2, 500], "reminded" => [2, 60_000] }], states.timers.values_at(["ann"], ["bob"])
    end
  end

  def test_the_handler_has_the_states_of_its_key
    bolt(CART) do |states|
      states.handle(%w[ann tea], %w[bob rum]).call(["abandoned", ["ann"]])
      assert_equal [["ann", ["tea"]]], states.emitted
      assert_equal({ ["ann"] => {}, ["bob"] => { "items" => ["rum"] } }, states.values)
      assert_equal [[["ann"], ["bob"]]], states.asked
    end
  end

  def test_a_handler_that_raises_leaves_nothing
    bolt(CART) do |states|
      states.give(["reminded", ["ann"]], comp: "__system", stream: "__timer", task: -1)
      states.read until states.errors.any?
      assert_match(/topology.rb:\d+:in .*: not now/, states.errors.first)
      assert_empty states.timers
    end
  end

  def test_keys_of_several_fields_and_none
    { %w[user item] => ["ann", 1], [] => [] }.each do |fields, key|
      bolt("on_receive(emit: false) { timer :x, after: 1 }\non_timer(:x) { emit key, nil }", key: fields) do |states|
        states.handle(["ann", 1.0]).call(["x", key])
        assert_equal [[key, nil]], states.emitted
        assert_equal [[key]], states.asked
        assert_equal [key], states.timers.keys
      end
    end
  end

  def test_without_gstorm
    clazz = Class.new(Gstorm::Bolt) do
      state(:n) { 0 }
      on_receive { |n| timer :x, after: (n if n.positive?) }
      on_timer(:x) { self.n += 1 }
    end
    assert_equal({ "gstorm.state" => { "n" => {} }, "gstorm.timers" => true, "gstorm.timers.names" => ["x"] }, clazz.component_config)
    bolt = clazz.new
    bolt.on_receive(5)
    assert_equal({ x: 5 }, bolt.timers)
    bolt.on_timer_x
    bolt.on_receive(0)
    assert_equal [1, {}], [bolt.n, bolt.timers]
    assert_match(/there is no on_timer\(:y\)/, assert_raises(ArgumentError) { bolt.timer(:y, after: 1) }.message)
    assert_match(/takes seconds/, assert_raises(ArgumentError) { bolt.timer(:x, after: "1") }.message)
  end
end
