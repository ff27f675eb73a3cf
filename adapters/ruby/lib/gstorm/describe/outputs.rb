# frozen_string_literal: true

require "gstorm/types/fields"

module Gstorm
  # The output streams of a component and their fields.
  class Outputs
    DEFAULT = "default"

    Stream = Struct.new(:fields, :direct, :types) do
      def to_h = { "fields" => fields, "direct" => (true if direct), "types" => (types unless types.empty?) }.compact
    end

    attr_reader :streams

    # Takes the arguments of output_fields: the fields of the default stream, and stream: fields for other streams. A keyword whose
    # value is a type is a field of the default stream: see Fields.
    def self.parse(*args)
      named = args.last.is_a?(Hash) ? args.last.reject { |_, value| Fields.type?(value) } : {}
      outputs = new
      default = args.flat_map { |arg| arg.is_a?(Hash) ? arg.select { |_, value| Fields.type?(value) } : arg }.flatten - [{}]
      check_streams(named) if default.any? { |entry| entry.is_a?(Hash) || Records.class?(entry) }
      outputs.declare(DEFAULT, default) unless default.empty?
      named.each { |stream, fields| outputs.declare(stream, fields) }
      outputs
    end

    # late: :word is a stream with one field. Next to types, such a value is more likely a misspelt type.
    def self.check_streams(named)
      name, value = named.find { |_, fields| !fields.respond_to?(:to_ary) }
      return unless name

      raise DefinitionError, "#{name}: #{value.inspect} is neither a type nor a stream. Write a type of SQL in capitals, as in \"DATE\", " \
                             "and the fields of a stream as an Array"
    end
    private_class_method :check_streams

    def initialize(streams = {})
      @streams = streams
    end

    def declare(stream, fields, direct: false)
      fields = Fields.new(fields)
      @streams[stream.to_s] = Stream.new(fields.names, direct, fields.types)
      self
    end

    # Returns the streams of both. The other's streams replace those of the same name.
    def merge(other) = Outputs.new(@streams.merge(other.streams))

    def fields(stream = DEFAULT) = @streams[stream]&.fields || []
    def empty? = @streams.empty?
    def to_h = @streams.transform_values(&:to_h)
  end
end
