# frozen_string_literal: true

require "gstorm/testing"

module Gstorm
  module Testing
    # What the helpers for minitest and RSpec have in common.
    module Helpers
      # Returns expected and actual tuples in forms that are equal if the tuples are. Expected Hashes are compared with the same fields of
      # the actual tuples. The block returns those, as Hashes if its argument is true.
      def self.comparable(expected, ordered)
        expected = JSON.parse(JSON.generate(WireValues.convert(expected, "the expected tuples")))
        named = expected.any?(Hash)
        actual = JSON.parse(JSON.generate(WireValues.convert(yield(named), "the tuples")))
        if named
          fields = expected.grep(Hash).flat_map(&:keys).uniq
          actual.map! { |tuple| tuple.slice(*fields) }
        end
        [expected, ordered ? actual : in_order_of(expected, actual)]
      end

      # Returns the actual tuples with the expected ones first, in their order. Sorting could not tell that 1 equals 1.0.
      def self.in_order_of(expected, actual)
        expected.filter_map { |tuple| (at = actual.index(tuple)) && actual.delete_at(at) } + actual
      end
      private_class_method :in_order_of

      # Starts a Harness that is closed after the test, and returns it. The options are those of Testing.harness.
      def start_topology(topology, **options)
        Testing.harness(topology, **options).tap { |started| (@gstorm_harnesses ||= []) << started }
      end

      # The Harness that the test has started last.
      def harness = @gstorm_harnesses&.last || raise(Failed, "the test has no harness: call start_topology first")

      # Closes the harnesses of the test.
      def close_harnesses
        @gstorm_harnesses.pop.close while @gstorm_harnesses&.any?
      end
    end
  end
end
