# frozen_string_literal: true

require "gstorm/types/named_row"
require "gstorm/types/nested"
require "gstorm/types/times"

module Gstorm
  # Makes Ruby's values of the wire forms of typed fields. gstorm has checked these forms.
  module Decoders
    module_function

    # Returns a lambda for the values of a type that are not nil, or nil if JSON gives the right ones. type: see Nested.converter.
    def of(type)
      decode = Nested.converter(type) { |text| scalar(text) }
      type.is_a?(Hash) && type["row"] ? NamedRow.decoder(type["row"], decode) : decode
    end

    def scalar(type)
      case type[/\A\w+/]
      when "DECIMAL"
        require "bigdecimal"
        ->(text) { BigDecimal(text) }
      when "DATE"
        require "date"
        ->(text) { Times.date(text) }
      when "TIMESTAMP" then ->(text) { Times.time(text) }
      end
    end
    private_class_method :scalar
  end
end
