# frozen_string_literal: true

require "test_helper"
require "bigdecimal"
require "gstorm/stateful/record_shape"

# The fast path for totals sends what JSON and the tags would.
class RecordShapeTest < Minitest::Test
  def test_a_put_has_the_values_whatever_the_keys_are
    keys = ["n", "", "a\"b", "\#{raise}", "\#$0", "back\\slash\n", "%s"]
    shape = Gstorm::RecordShape.of(keys.to_h { |key| [key, 0] })
    record = keys.zip([-1, 2**70, "Zoë", nil, false, BigDecimal("9.50"), 0.1]).to_h

    assert_equal [3, "k", *Gstorm::Tags.write(record).values], shape.put(record, 3, "k", nil)
  end

  def test_only_the_very_same_values_are_no_change
    shape = Gstorm::RecordShape.of({ "a" => 1 })
    text = +"a"
    stored = [0]
    changes = [1, 1, 1.0, 0.0, -0.0, nil, nil, false, text, text].map { |value| shape.put({ "a" => value }, 1, "k", stored) != false }
    text << "b"

    assert_equal [true, false, true, true, true, true, false, true, true, false], changes
    assert_equal [1, "k", "ab"], shape.put({ "a" => text }, 1, "k", stored)
  end

  def test_other_hashes_have_no_put
    shape = Gstorm::RecordShape.of({ "a" => 1, "b" => 2 })
    values = [:one, "\xFF", "é".encode("UTF-16LE"), "x" * 1000, Float::NAN, BigDecimal("Infinity"), 1r, [1], {}]
    others = [{ "b" => 2, "a" => 1 }, { "a" => 1 }, { "a" => 1, "b" => 2, "c" => 3 }, { a: 1, b: 2 }, *values.map { |value| { "a" => 1, "b" => value } }]

    assert_empty(others.filter_map { |hash| shape.put(hash, 1, "k", nil) })
  end

  def test_a_struct_has_a_put_of_its_members_and_a_subclass_has_none
    sums = Struct.new(:n, :end)
    shape = Gstorm::RecordShape.of_class(sums)

    assert_equal [1, "k", 1, "a"], shape.put(sums.new(1, "a"), 1, "k", nil)
    assert_nil shape.put(Class.new(sums).new(1, "a"), 1, "k", nil)
  end
end
