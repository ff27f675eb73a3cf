# frozen_string_literal: true

require "gstorm/protocol/wire_values"
require "gstorm/types/nested"
require "gstorm/types/times"

module Gstorm
  # Writes the decimals, times and dates of one output stream. Those in typed fields lose nothing; for other fields it warns, once each.
  class StreamTypes
    # The class that declares a field, by the class of its value.
    DECLARED_AS = { "BigDecimal" => "BigDecimal", "Time" => "Time", "DateTime" => "Time", "ActiveSupport::TimeWithZone" => "Time", "Date" => "Date" }.freeze
    ELEMENT_TYPES = { "BigDecimal" => "DECIMAL", "Time" => "TIMESTAMP", "Date" => "DATE" }.freeze
    private_constant :DECLARED_AS, :ELEMENT_TYPES

    # Returns the wire form of a decimal, time or date, at any depth of a value. Unlike WireValues, it keeps the fraction of a DateTime.
    def self.exact(value)
      return value.to_s("F") if WireValues.decimal?(value) # as below, but faster
      return Times.text(value) if Time === value

      Nested.map(value) do |part|
        case WireValues::CLASS.bind_call(part).name
        when "BigDecimal" then part.finite? ? part.to_s("F") : part
        when "Time", "DateTime", "ActiveSupport::TimeWithZone" then Times.text(part)
        when "Date" then part.iso8601
        when "Rational" then digits_of(part)
        else part
        end
      end
    end

    # Returns the warning for a value in a field without a type, or nil.
    def self.undeclared(field, value)
      name = WireValues::CLASS.bind_call(value).name
      declared = DECLARED_AS[name] or return
      "field #{field} is a #{name} but has no type, so its receivers get a string. Declare the field as #{field}: #{declared}"
    end

    # Returns the warning for a decimal, time or date inside the Array or Hash of a field whose type leaves that of its elements open, or nil.
    def self.undeclared_element(field, value)
      Nested.map(value) do |part|
        name = WireValues::CLASS.bind_call(part).name
        next unless DECLARED_AS.key?(name)

        element = ELEMENT_TYPES[DECLARED_AS[name]]
        type = value.is_a?(Array) ? "ARRAY<#{element}>" : "MAP<STRING, #{element}>"
        return "field #{field} has a #{name} among elements without a type, so later steps get a string. " \
               "Declare the field as #{field}: \"#{type}\", or as a ROW if its members have different types"
      end
      nil
    end

    # Returns a fraction with up to 38 decimals.
    def self.digits_of(fraction)
      whole, decimals = (fraction.abs * 10**38).round.divmod(10**38)
      "#{"-" if fraction.negative?}#{whole}.#{decimals.to_s.rjust(38, "0")}".sub(/\.?0+\z/, "")
    end
    private_class_method :digits_of

    # fields: those of the stream. types: by field. The block gets the warnings.
    def initialize(fields, types, &warn)
      @fields = fields
      @typed = fields.each_index.select { |place| types.key?(fields[place]) }
      @unwarned = fields.each_index.to_a - @typed
      @untyped_members = @typed.to_h { |place| [place, untyped_members(types[fields[place]])] }.reject { |_, names| names.empty? }
      @warn = warn
      @bytes = @typed.to_h { |place| [place, Nested.converter(types[fields[place]]) { |type| method(:tagged_bytes) if type == "BYTES" }] }.compact
    end

    # Returns the places of the fields that have a type.
    def typed_places = @typed

    # Whether a field has bytes. Then plain values are not enough for a fast path, because gstorm reads a string there as base64.
    def bytes? = !@bytes.empty?

    # Returns the values of a tuple with the wire form of bytes for each String that has this type. Raises an EmitError.
    def with_bytes(row)
      row.each_with_index.map do |value, place|
        convert = @bytes[place]
        convert && !value.nil? ? convert.call(value.is_a?(String) ? value : WireValues.convert(StreamTypes.exact(value), "field #{@fields[place]}")) : value
      end
    end

    # Makes undeclared decimals tagged objects, which the next step of a flow restores.
    def tag_decimals
      require "gstorm/types/tags"
      @tags = true
    end

    # Returns tuples with the wire forms of their typed fields, or nil unless all of their values are plain then. For the fast paths.
    def plain_rows(rows)
      return if @typed.empty? || !rows.all?(Array)

      rows = rows.map { |row| typed(row) }
      rows if WireValues.plain_rows?(rows, @fields.size)
    rescue EmitError
      nil # prepare reports it
    end

    # Returns the values of a tuple as WireValues has to get them. Raises an EmitError.
    def prepare(row)
      check_members(row) unless @untyped_members.empty?
      row = typed(row) unless @typed.empty?
      row = row.map { |value| Tags.write_decimals(value) } if @tags
      @unwarned.each { |place| check(place, row[place]) unless WireValues.plain?(row[place]) }
      row
    end

    private

    def tagged_bytes(value) = value.is_a?(String) ? { WireValues::BYTES_KEY => [value].pack("m0") } : value

    def typed(row)
      row = row.dup
      @typed.each { |place| row[place] = StreamTypes.exact(row[place]) if place < row.size }
      row
    end

    def untyped_members(type) = type.is_a?(Hash) && type["row"] ? type["row"].filter_map { |name, member| name if member == "ANY" } : []

    def check_members(row)
      @untyped_members.delete_if do |place, names|
        member = row[place].is_a?(Hash) && names.find { |name| DECLARED_AS[WireValues::CLASS.bind_call(row[place][name]).name] } or next false
        @warn.call("the member #{member} of field #{@fields[place]} has no type, so its receivers get a string. Make it a typed field with map first")
        true
      end
    end

    def check(place, value)
      message = StreamTypes.undeclared(@fields[place], value) or return
      @unwarned -= [place]
      @warn.call(message)
    end
  end
end
