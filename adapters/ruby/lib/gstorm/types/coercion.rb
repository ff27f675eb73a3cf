# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/protocol/wire_values"
require "gstorm/types/decoders"
require "gstorm/types/stream_types"
require "gstorm/types/time_spellings"

module Gstorm
  # Converts a typed field of a step to the value that a process behind the step would get, so that it does not matter whether the next
  # step is in the same process. These are gstorm's conversions.
  class Coercion
    BITS = { "TINYINT" => 8, "SMALLINT" => 16, "INT" => 32, "BIGINT" => 64 }.freeze
    NUMBER = /\A[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d{1,3})?\z/
    BOOLEANS = { %w[true t yes y 1] => true, %w[false f no n 0] => false }.flat_map { |texts, value| texts.product([value]) }.to_h.freeze
    KEEP_EMPTY = %w[STRING BYTES JSON ANY].freeze
    private_constant :BITS, :NUMBER, :BOOLEANS, :KEEP_EMPTY

    # Returns the source of a condition under which call returns the value of a variable as it is. It is much faster than that call.
    def self.keeps(type, variable)
      return "Integer === #{variable} && #{variable}.bit_length < #{BITS[type]}" if BITS.key?(type)

      case type
      when "STRING" then "#{variable}.instance_of?(String) && #{variable}.ascii_only?"
      when "DOUBLE" then "Float === #{variable} && #{variable}.finite?"
      when "BOOLEAN" then "true == #{variable} || false == #{variable}"
      else "nil == #{variable}"
      end
    end

    # type: see Nested.converter. place: the Position of the step, for errors.
    def initialize(field, type, place)
      @field = field
      @place = place
      @nested = !type.is_a?(String)
      @convert = Nested.converter(type, ->(value) { refuse(value, type.keys[0].upcase) }) { |text| scalar(text) } || :itself.to_proc
      @convert = NamedRow.decoder(type["row"], @convert) if @nested && type["row"]
    end

    # Returns the converted value. Raises an EmitError.
    def call(value)
      @convert.call(@nested ? received(value) : value) unless value.nil? || @nested && value == ""
    rescue EmitError => e
      e.place ||= @place
      raise
    end

    private

    def scalar(type)
      name, *parameters = type.scan(/\w+/)
      Decoders.of(type) # loads the class
      convert = method(BITS.key?(name) ? :integer_of : :"#{name.downcase}_of")
      parameters = BITS.key?(name) ? [BITS[name]] : parameters.map(&:to_i)
      lambda do |value|
        return if String === value && value.empty? && !KEEP_EMPTY.include?(name)

        converted = convert.call(value, *parameters)
        converted.nil? ? refuse(value, type) : converted
      end
    end

    def refuse(value, type) = raise(EmitError, "field #{@field} has the value #{value.inspect[0, 100]}, which does not fit its type #{type}")

    # Returns a value as it arrives without a type.
    def received(value)
      return value if WireValues.plain?(value)

      WireValues.load(WireValues.dump([StreamTypes.exact(value)], ["field #{@field}"]))[0]
    end
    alias any_of received
    alias json_of received

    def text_of(value) = received(value).to_s.scrub.strip

    # The methods below return nil for a value that does not fit.

    def boolean_of(value) = BOOLEANS[text_of(value).downcase]

    def integer_of(value, bits)
      value = exact_number(value) unless value.is_a?(Integer)
      value.to_i if value && value == value.to_i && value.to_i.bit_length < bits
    end

    def double_of(value)
      value = exact_number(value)&.to_f unless value.is_a?(Float)
      value if value&.finite?
    end

    def decimal_of(value, precision = nil, scale = 0)
      value = exact_number(value) unless value.is_a?(BigDecimal) && value.finite?
      value = value&.round(scale, :half_up) if precision
      return value&.abs if value.nil? || value.zero? # there is no negative zero

      value unless precision && value.exponent > precision - scale
    end

    def exact_number(value)
      require "bigdecimal" unless defined?(BigDecimal)
      text = text_of(value)
      BigDecimal(text.sub(/\.(?!\d)/, "")) if NUMBER.match?(text)
    end

    def string_of(value, *)
      value = received(value)
      value.to_s if WireValues.plain?(value)
    end

    def bytes_of(value, *)
      value = received(value) unless value.is_a?(String)
      value.b if value.is_a?(String)
    end

    def timestamp_of(value, digits = 6)
      value = TimeSpellings.timestamp(text_of(value)) unless value.instance_of?(Time) && value.utc_offset % 60 == 0
      return unless value&.year&.between?(1, 9999)

      time = Time.at(value.to_i, value.usec - value.usec % 10**(6 - [digits, 6].min))
      value.utc_offset.zero? ? time.utc : time.localtime(value.utc_offset)
    end

    def date_of(value) = value.instance_of?(Date) && value.year.between?(1583, 9999) ? value : TimeSpellings.date(text_of(value))
    def time_of(value, *) = TimeSpellings.time(text_of(value))
    def interval_of(value) = TimeSpellings.interval(text_of(value))
  end
end
