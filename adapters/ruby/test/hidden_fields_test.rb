# frozen_string_literal: true

require "test_helper"
require "gstorm/tuple"

# Fields with the name of a method that a tuple has to keep.
class HiddenFieldsTest < Minitest::Test
  def test_a_method_that_hides_a_field_warns_once
    tuple = Gstorm::Tuple.of(%w[id hash values class]).new(7, "source", "default", 1, %w[a b c d])
    assert_silent { assert_equal ["a", "b", "c", "source"], [tuple.id, tuple[:hash], tuple[:values], tuple.component] }
    assert_output("", /\A.*hidden_fields_test.rb:\d+: t.hash is a method .* t\[:hash\]\n\z/) { 2.times { tuple.hash } }
    assert_output("", /t\[:values\]/) { assert_equal %w[a b c d], tuple.values }
  end
end
