# frozen_string_literal: true

require "test_helper"
require "gstorm/protocol/tuple_texts"

class TupleTextsTest < Minitest::Test
  # Each of the steps emits one tuple. Texts are taken after every step, after every second step, and so on.
  def test_each_tuple_is_taken_once_and_in_order
    steps = [[1, "a"], [1, "b"], [1, "]]"], [2, "c"], [2, "d"], 3, 4, [5, "e"], [6, "f"], [6, "g"], [6, "h"], 7]
    expected = steps.map { |id, text| [id, [text || 0]] }
    1.upto(steps.size) do |pause|
      texts = Gstorm::TupleTexts.new
      taken = steps.each.with_index(1).flat_map do |(id, text), i|
        text ? texts.emit(id, text) : texts.add("[#{id},[0]]")
        (i % pause).zero? ? texts.take : []
      end
      texts.close
      taken.concat(texts.take)
      assert_equal(expected, JSON.parse("[#{taken.join(",")}]").flat_map { |id, *rows| rows.map { |row| [id, row] } })
      assert_empty texts
    end
  end
end
