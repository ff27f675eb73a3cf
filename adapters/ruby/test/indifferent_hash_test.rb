# frozen_string_literal: true

require "test_helper"
require "gstorm/protocol/wire_values"

class IndifferentHashTest < Minitest::Test
  def setup
    @hash = Gstorm::WireValues.load('{"a":{"b":[{"c":1}]},"d":2}')
  end

  def test_symbols_find_what_strings_find
    assert_equal [2, 2, 2], [@hash[:d], @hash["d"], @hash.fetch(:d)]
    assert_equal 1, @hash[:a][:b][0][:c]
    assert_equal 1, @hash.dig(:a, :b, 0, :c)
    assert @hash.key?(:d) && @hash.include?(:d) && @hash.has_key?("d") && @hash.member?(:d)
    refute @hash.key?(:x)
    assert_equal [2, nil], @hash.values_at(:d, :x)
    assert_equal({ "d" => 2 }, @hash.slice(:d))
    assert_equal 5, @hash.fetch(:x, 5)
    assert_raises(KeyError) { @hash.fetch(:x) }
  end

  def test_what_is_put_in_by_symbol_is_found_by_string
    @hash[:e] = 1
    @hash.store(:f, 2)

    assert_equal [1, 2, 2], [@hash["e"], @hash["f"], @hash.delete(:f)]
    assert_equal 9, @hash.merge(d: 9)["d"]
    assert_equal 2, @hash["d"]
    assert_equal 9, @hash.update(d: 9)[:d]
  end

  def test_it_is_a_hash_like_any_other
    assert_kind_of Hash, @hash
    assert_equal({ "a" => { "b" => [{ "c" => 1 }] }, "d" => 2 }, @hash)
    assert_equal '{"a":{"b":[{"c":1}]},"d":2}', JSON.generate(@hash)
    @hash => { a: { b: [{ c: }] } }
    assert_equal 1, c
  end

  def test_every_hash_that_a_method_returns_accepts_both
    tuple = Gstorm::Tuple.of(%w[a d]).new(1, "source", "default", 1, [1, 2])
    calls = ["dup", "to_h", "to_h { |k, v| [k, v] }", "except(:a)", "except('a')", "slice(:d)", "slice('d')", "select { true }", "filter { true }",
             "reject { false }", "reject.with_index { false }", "compact", "merge(x: 1)", "merge(d: 2) { |_, old, _| old }", "transform_values(&:itself)"]
    [@hash, tuple.to_h, Gstorm::Windowing.row("a" => 1, "d" => 2).to_h].product(calls) do |hash, call|
      result = hash.instance_eval(call)
      assert_equal [2, 2, [2, 2], 2], [result[:d], result["d"], result.values_at(:d, "d"), result.fetch(:d)], call
      assert_equal 1, result.keys.count { |key| key.to_s == "d" }, call
      refute result.key?(:a), call if call.start_with?("except", "slice")
    end
    assert_equal [[2], 2, 2], [[:d].map(&@hash), @hash.transform_keys(&:upcase)[:D], @hash.transform_keys(d: "e")[:e]]
    assert_operator @hash, :>, { d: 2 }
    assert_operator @hash.slice(:d), :==, { d: 2 }
  end

  def test_symbol_keys_that_were_asked_for_are_keywords
    take = ->(d:, **) { d }
    assert_equal 2, take.call(**@hash.transform_keys(&:to_sym))
    assert_equal 2, take.call(**@hash.to_h { |key, value| [key.to_sym, value] })
    assert_equal 2, take.call(**Gstorm::Windowing.row("d" => 2).to_h.merge(e: 1))
    assert_equal [2, 2], [take.call(**@hash.transform_keys!(&:to_sym)), @hash[:d]]
  end

  def test_yaml_does_not_name_the_class
    require "yaml"
    assert_equal "---\nd: 2\n", @hash.slice(:d).to_yaml
  end
end
