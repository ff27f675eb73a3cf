# frozen_string_literal: true

require "gstorm/protocol/strict_json"
require "gstorm/protocol/wire_values"

module Gstorm
  # Encodes what a handler has returned for a stream with one field as a column: see spec/protocol.md. Only for the handlers' thread.
  #
  # The methods return a text for TupleTexts, or nil unless the first value is a String and all are plain. They share no code, because a
  # call would take a hundredth of a split's time.
  class Columns
    # The numbers of tuples in a column. Fewer Arrays are cheaper as they are.
    MIN_ROWS = 3
    MAX_ROWS = 256

    # Returns nil if JSON has no strict generator.
    def self.make = StrictJson.generator(depth: 2)&.then { |generator| new(generator) }

    def initialize(generator)
      @generator = generator
    end

    # Encodes an output that should be an Array with an Array for each tuple.
    def of_rows(id, rows)
      return unless Array === rows && rows.size >= MIN_ROWS && rows.size <= MAX_ROWS && Array === rows[0]

      column, other_column = rows.transpose # the fastest check that all rows have the same size
      return unless column && !other_column && String === column[0]

      text = @generator.generate([id, 1, column])
      text.ascii_only? || plain?(column) ? text : nil
    rescue StandardError
      refused
    end

    # Encodes an output that should be an Array with the value of each tuple.
    def of_values(id, column)
      return unless Array === column && column.size <= MAX_ROWS && String === column[0]

      text = @generator.generate([id, 1, column])
      text.ascii_only? || plain?(column) ? text : nil
    rescue StandardError
      refused
    end

    private

    def plain?(column) = column.all? { |value| WireValues.plain?(value) }

    # The caller's conversion finds the cause.
    def refused
      @generator.depth = 0 # it counts the levels of the value that has failed
      nil
    end
  end
end
