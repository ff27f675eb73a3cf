# frozen_string_literal: true

require "test_helper"
require "red_storm"

# RedStorm components in users' unit tests: without a host, and in classes that override methods.
class RedStormUnitTest < Minitest::Test
  # A mocked collector. It has the given methods, and records their calls.
  class Collector < BasicObject
    def initialize(*names) = (@names = names; @calls = [])
    def calls = @calls
    def respond_to?(name, _all = false) = @names.include?(name)
    def method_missing(name, *args) = (@calls << [name, *args]; :tasks)
    def respond_to_missing?(*) = true
  end

  class Split < RedStorm::DSL::Bolt
    output_fields :word
    configure { debug true }
    on_receive(ack: true, anchor: true) { |tuple| tuple[:line].split.map { |word| [word] } }
  end

  class Numbers < RedStorm::DSL::Spout
    output_fields :n
    on_init { @n = 0 }
    on_send(reliable: true) { [@n += 1, "x"] }
    on_ack { |id| @acked = id }
    attr_reader :acked
  end

  def tuple(*values, fields: ["line"])
    param = RedStorm::Storm::MkTupleParam.new
    param.setFields(*fields)
    RedStorm::Storm::Testing.testTuple(Values.new(*values), param)
  end

  def test_a_bolt_is_fed_by_hand
    tuple = tuple("to be")
    collector = Collector.new(:emit_anchor_tuple)
    bolt = Split.new
    bolt.prepare(nil, nil, collector)
    bolt.execute(tuple)
    assert_equal [[:emit_anchor_tuple, tuple, ["to"]], [:emit_anchor_tuple, tuple, ["be"]], [:ack, tuple]], collector.calls
  end

  def test_collectors_mocked_for_0_6_know_emit_only
    collector = Collector.new
    bolt = Split.new
    bolt.prepare(nil, nil, collector)
    bolt.unanchored_emit(1, 2)
    bolt.anchored_stream_emit("late", :tuple, 3)
    assert_equal [[:emit, [1, 2]], [:emit, "late", :tuple, [3]]], collector.calls
  end

  def test_streams_of_0_8
    collector = Collector.new(:emit_tuple_stream, :emit_anchor_tuple_stream)
    clazz = Class.new(RedStorm::DSL::Bolt) { on_receive(stream: :late) { |tuple| tuple } }
    bolt = clazz.new
    bolt.prepare(nil, nil, collector)
    bolt.execute("a")
    bolt.anchored_stream_emit(:late, "tuple", "b")
    assert_equal [[:emit_tuple_stream, :late, ["a"]], [:emit_anchor_tuple_stream, :late, "tuple", ["b"]]], collector.calls
  end

  def test_a_spout_is_asked_by_hand
    collector = Collector.new
    spout = Numbers.new
    spout.open(nil, nil, collector)
    2.times { spout.next_tuple }
    spout.ack(1)
    assert_equal [[:emit, ["x"], 1], [:emit, ["x"], 2]], collector.calls
    assert_equal 1, spout.acked
  end

  def test_what_a_component_declares
    declarer = Collector.new(:declare)
    Split.new.declare_output_fields(declarer)
    assert_equal [[:declare, ["word"]]], declarer.calls
    config = Split.new.get_component_configuration
    assert_instance_of Backtype::Config, config
    assert_equal({ "topology.debug" => true }, config)
  end

  class Own < RedStorm::DSL::Bolt
    output_fields :never
    def initialize(name = "x") = @name = name # rubocop:disable Lint/MissingSuper
    def declare_output_fields(declarer) = declarer.declareStream(@name, Fields.new("a", "b"))
    def get_component_configuration = super.merge("mine" => @name)
    def unanchored_emit(*values) = super(*values.map(&:upcase))
    on_receive { |tuple| tuple }
  end

  class OwnSpout < RedStorm::DSL::Spout
    def declare_output_fields(declarer) = (super; declarer.declare(Fields.new("n")))
    def get_component_configuration = nil
    on_send { nil }
  end

  class Topology < RedStorm::DSL::Topology
    spout OwnSpout
    bolt(Own, ["late"]) { source OwnSpout, :shuffle }
    bolt(Own, id: "told") do
      source OwnSpout, :shuffle
      output_fields x: :c
    end
  end

  def test_overridden_methods_are_asked_for_the_topology
    spout, own, told = Topology.components.map(&:to_h)
    assert_equal [{ "default" => { "fields" => ["n"] } }, {}], spout.values_at("outputs", "config")
    assert_equal [{ "late" => { "fields" => %w[a b] } }, { "gstorm.guarantee" => "at least once", "mine" => "late" }], own.values_at("outputs", "config")
    assert_equal({ "fields" => ["c"] }, told["outputs"]["x"])
  end

  def test_an_overridden_emit_is_called_for_what_a_handler_returns
    collector = Collector.new(:emit_tuple)
    bolt = Own.new
    bolt.prepare(nil, nil, collector)
    bolt.execute("a")
    assert_equal [[:emit_tuple, ["A"]]], collector.calls
  end

  def test_ids_are_checked_as_redstorm_said_it
    twice = Class.new(RedStorm::DSL::Topology) { 2.times { spout OwnSpout } }
    assert_equal "duplicate id in #{OwnSpout} on id=own_spout", assert_raises(RuntimeError) { twice.build_topology }.message
  end

  def test_a_class_of_topology_builder_may_get_its_fields_there
    { %w[w] => "default", { "late" => ["w"] } => "late" }.each do |fields, stream|
      bolt = RedStorm::Storm::JRubyBolt.new("file.rb", Split.name, fields).component_class(nil)
      assert_equal({ stream => { "fields" => ["w"] } }, bolt.outputs.to_h)
    end
  end
end
