# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/protocol/wire_values"
require "gstorm/types/decoders"
require "gstorm/types/stream_types"

module Gstorm
  # Converts a typed field of a step to the value that a process behind the step would get, so that it does not matter whether the next
  # step is in the same process. These are gstorm's conversions.
  class Coercion
    BITS = { "TINYINT" => 8, "SMALLINT" => 16, "INT" => 32, "BIGINT" => 64 }.freeze
    NUMBER = /\A[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d{1,3})?\z/
    TIMESTAMP = /\A(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:\.(\d+))?)?)? ?(?:(Z)|([-+]\d\d):?(\d\d)?)?\z/
    TIME = /\A((?:[01]\d|2[0-3]):[0-5]\d)(?::([0-5]\d)(?:\.(\d+))?)?\z/
    BOOLEANS = { true => true, false => false, "true" => true, "false" => false }.freeze
    private_constant :BITS, :NUMBER, :TIMESTAMP, :TIME, :BOOLEANS

    # type: see Nested.converter. place: the Position of the step, for errors.
    def initialize(field, type, place)
      @field = field
      @place = place
      @nested = !type.is_a?(String)
      @convert = Nested.converter(type, ->(value) { refuse(value, type.keys[0].upcase) }) { |text| scalar(text) } || :itself.to_proc
    end

    # Returns the converted value. Raises an EmitError.
    def call(value)
      @convert.call(@nested ? received(value) : value) unless value.nil?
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

    # The methods below return nil for a value that does not fit.

    def boolean_of(value) = BOOLEANS[received(value)]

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
      return value unless value && precision

      value = value.round(scale, :half_up)
      value if value.zero? || value.exponent <= precision - scale
    end

    def exact_number(value)
      require "bigdecimal" unless defined?(BigDecimal)
      text = received(value).to_s
      BigDecimal(text.sub(/\.(?!\d)/, "")) if NUMBER.match?(text)
    end

    def string_of(value)
      value = received(value)
      value.to_s if WireValues.plain?(value)
    end

    def bytes_of(value)
      value = received(value)
      value.b if value.is_a?(String)
    end

    def timestamp_of(value, digits = 6)
      value = parsed_time(received(value)) unless value.instance_of?(Time) && value.utc_offset % 60 == 0
      return unless value&.year&.between?(1, 9999)

      time = Time.at(value.to_i, value.usec - value.usec % 10**(6 - [digits, 6].min))
      value.utc_offset.zero? ? time.utc : time.localtime(value.utc_offset)
    end

    def parsed_time(text)
      day, minute, second, fraction, _, hours, minutes = (text.is_a?(String) && TIMESTAMP.match(text) or return).captures
      local = "#{day}T#{minute || "00:00"}:#{second || "00"}"
      time = Times.time("#{local}.#{fraction.to_s[0, 6].ljust(6, "0")}#{hours ? "#{hours}:#{minutes || "00"}" : "Z"}")
      time if time.strftime("%FT%T") == local # Ruby takes February 30 for a day in March
    rescue ArgumentError
      nil
    end

    def date_of(value)
      return value if value.instance_of?(Date) && value.year.between?(1583, 9999)

      time = parsed_time(received(value)) or return
      Times.date(time.strftime("%F")) if time.year.positive? && time.strftime("%T%N").delete("0:").empty?
    end

    def time_of(value)
      text = received(value)
      minute, second, fraction = (text.is_a?(String) && TIME.match(text) or return).captures
      "#{minute}:#{second || "00"}#{".#{fraction.to_s[0, 6]}".sub(/\.?0*\z/, "")}"
    end

    def interval_of(value)
      value = received(value)
      value if value.is_a?(String)
    end
  end
end
