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

  def test_other_hashes_have_no_text
    shape = Gstorm::RecordShape.of({ "a" => 1, "b" => 2 })
    values = [nil, "1", Float::NAN, BigDecimal("Infinity"), 1r, [1]]
    others = [{ "b" => 2, "a" => 1 }, { "a" => 1 }, { a: 1, b: 2 }, *values.map { |value| { "a" => 1, "b" => value } }]

    assert_empty(others.filter_map { |hash| shape.text(hash) })
  end
end
