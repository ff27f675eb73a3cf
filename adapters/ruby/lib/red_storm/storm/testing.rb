# frozen_string_literal: true

require "gstorm/runtime/java_tuple"

module RedStorm
  module Storm
    # The part of Storm's Testing that makes tuples, for tests of single bolts. For tests of whole topologies see
    # gstorm/testing.
    module Testing
      # Returns a tuple with these values. Its fields are field1, field2 and so on, unless param, a MkTupleParam, has
      # others.
      def self.test_tuple(values, param = MkTupleParam.new)
        fields = param.fields || (1..values.size).map { |i| "field#{i}" }
        Gstorm::Tuple.of(fields).new("1", param.component, param.stream, 1, values.to_a)
      end

      class << self
        alias testTuple test_tuple
      end
    end

    # The source and fields of a tuple from Testing.test_tuple.
    class MkTupleParam
      attr_reader :stream, :component, :fields

      def initialize
        @stream = "default"
        @component = "component"
      end

      def set_stream(stream) = @stream = stream.to_s
      def set_component(component) = @component = component.to_s
      def set_fields(*fields) = @fields = fields.flatten.map(&:to_s)

      alias setStream set_stream
      alias setComponent set_component
      alias setFields set_fields
    end
  end
end
