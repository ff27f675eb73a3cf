# frozen_string_literal: true

require "test_helper"
require "bigdecimal"
require "gstorm/stateful/record_shape"

# The fast path for totals writes what JSON and the tags would.
class RecordShapeTest < Minitest::Test
  def test_a_record_has_the_text_of_json_whatever_its_keys_are
    keys = ["n", "", "a\"b", "\#{raise}", "\#$0", "back\\slash\n", "%s"]
    shape = Gstorm::RecordShape.of(keys.to_h { |key| [key, 0] })
    record = keys.zip([-1, 2**70, 1e21, 0.1, -0.0, BigDecimal("9.50"), BigDecimal("1e-30")]).to_h

    assert_equal JSON.generate(Gstorm::Tags.write(record)), shape.text(record)
  end

  def test_texts_and_constants_have_the_text_of_json
    values = ["", "a\"b\\\n\u0000", "Zoë \u2028", "</script>", nil, true, false]
    shape = Gstorm::RecordShape.of({ "a" => 1 })

    assert_equal(values.map { |value| JSON.generate("a" => value) }, values.map { |value| shape.text({ "a" => value }) })
  end

  def test_other_hashes_have_no_text
    shape = Gstorm::RecordShape.of({ "a" => 1, "b" => 2 })
    values = [:one, "\xFF", "é".encode("UTF-16LE"), "x" * 1000, Float::NAN, BigDecimal("Infinity"), 1r, [1], {}]
    others = [{ "b" => 2, "a" => 1 }, { "a" => 1 }, { "a" => 1, "b" => 2, "c" => 3 }, { a: 1, b: 2 }, *values.map { |value| { "a" => 1, "b" => value } }]

    assert_empty(others.filter_map { |hash| shape.text(hash) })
  end

  def test_a_struct_has_the_text_of_its_members_and_a_subclass_has_none
    sums = Struct.new(:n, :end)
    shape = Gstorm::RecordShape.of_class(sums)

    assert_equal '{"n":1,"end":"a"}', shape.text(sums.new(1, "a"))
    assert_nil shape.text(Class.new(sums).new(1, "a"))
  end
end
