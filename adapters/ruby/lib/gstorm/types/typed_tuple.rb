# frozen_string_literal: true

require "gstorm/tuple"
require "gstorm/types/decoders"

module Gstorm
  # A tuple with typed fields. Each value is decoded when it is first read, because that takes longer than all else that a tuple costs.
  module TypedTuple
    # The other methods of Tuple and JavaTuple that can read any value.
    READERS = %w[values value each to_h deconstruct deconstruct_keys inspect to_s get_values getValues].freeze
    private_constant :READERS

    class << self
      # Returns the class for tuples with these fields. types: by field, as gstorm sends them.
      def of(fields, types)
        decoders = fields.map { |field| types[field] && Decoders.of(types[field]) }
        places = decoders.each_index.select { |place| decoders[place] }
        return Tuple.of(fields) if places.empty?

        tuples = Class.new(Tuple.of(fields)).include(self)
        tuples.const_set(:DECODERS, decoders)
        tuples.class_eval("def gstorm_decode = (#{places.map { |place| decoding(place) }.join("; ")})", __FILE__, __LINE__)
        places.each { |place| override_reader(tuples, fields[place], place) }
        tuples
      end

      private

      # Returns source code that decodes a value unless that was done, because closures are slower.
      def decoding(place)
        "(value = @values[#{place}]) && value.equal?(@gstorm_row[#{place}]) ? @values[#{place}] = DECODERS[#{place}].call(value) : value"
      end

      # A field has no reader, a plain one, or one that it shares with a method: see Tuple.of.
      def override_reader(tuples, field, place)
        return unless tuples.superclass.method_defined?(field, false)

        if tuples.superclass.instance_method(field).original_name == :gstorm_reader
          tuples.class_eval("def gstorm_typed_reader = #{decoding(place)}", __FILE__, __LINE__)
          Quiet.run { tuples.alias_method(field, :gstorm_typed_reader) }
          tuples.remove_method(:gstorm_typed_reader)
        else
          tuples.define_method(field) do |*args, &block|
            gstorm_decode
            super(*args, &block)
          end
        end
      end
    end

    # The values as they have arrived.
    attr_reader :gstorm_row

    def gstorm_fill(id, row)
      @id = id
      @gstorm_row = row
      @values = [*row]
      self
    end
    alias initialize gstorm_fill

    def gstorm_digits(place)
      value = @values[place]
      text = @gstorm_row[place]
      WireValues.decimal?(value) && text.is_a?(String) && value == BigDecimal(text, exception: false) ? text : value
    end

    # These two are written out, because flows call them for each tuple and forwarded arguments are slow.
    def gstorm_values
      gstorm_decode
      @values
    end

    def [](key)
      gstorm_decode
      super
    end

    READERS.each do |name|
      module_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        def #{name}(...)
          gstorm_decode
          super
        end
      RUBY
    end
  end
end
