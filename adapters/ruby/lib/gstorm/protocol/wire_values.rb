# frozen_string_literal: true

require "json"
require "gstorm/errors"
require "gstorm/indifferent_hash"
require "gstorm/diagnostics/text_advice"

module Gstorm
  # Converts Ruby values to JSON and back.
  #
  #   Symbol                -> String            Time, DateTime, Date -> ISO 8601 String
  #   Hash, at any depth    -> String keys       Set -> Array         BigDecimal -> String
  #   a String of bytes (encoding BINARY, not valid UTF-8) -> {"__b64": "..."}, a BINARY String again in Ruby
  #   an object with its own to_json -> the result of that
  #
  # NaN, Infinity, text that isn't valid in its encoding, and any other object raise an EmitError.
  module WireValues
    MAX_DEPTH = 100
    BYTES_KEY = "__b64"

    # JSON.generate makes such an object at each call, which takes longer than the generation itself. Only for plain
    # values: the object counts the nesting depth, so it must not be used by two threads at a time, which could happen
    # while a to_json of the user runs.
    PLAIN = JSON::State.new

    # Characters that JSON must escape.
    ESCAPED = /["\\\x00-\x1f]/

    # A field or a Struct's member can replace these methods.
    CLASS = Kernel.instance_method(:class)
    METHOD = Kernel.instance_method(:method)

    module_function

    # Returns the values of a tuple as JSON text. names: the names of the values in error messages. types: the StreamTypes of its stream.
    def dump(values, names, types = nil)
      return PLAIN.generate(values) if values.all? { |value| plain?(value) }

      values = types.prepare(values) if types
      JSON.generate(values.each_with_index.map { |value, i| convert(value, names[i] || "value #{i + 1}") }, max_nesting: 0)
    end

    # Returns several tuples as JSON text, separated by commas, or nil if a value isn't plain.
    def dump_rows(rows, arity)
      return unless plain_rows?(rows, arity)

      text = PLAIN.generate(rows)
      text.byteslice(1, text.bytesize - 2)
    end

    # Whether the value is a text that JSON writes without escapes.
    def bare_text?(value)
      value.instance_of?(String) && (value.ascii_only? || plain_text?(value)) && !ESCAPED.match?(value)
    end

    # Whether all rows are Arrays with the given number of plain values, which is 1 or more. The method uses loops
    # because a bolt spends much of its time here, and blocks are slower.
    def plain_rows?(rows, arity)
      i = rows.size
      while (i -= 1) >= 0
        row = rows[i]
        return false unless row.is_a?(Array) && row.size == arity && (arity == 1 || plain_rest?(row))

        value = row[0]
        return false unless value.is_a?(String) ? value.ascii_only? || value.encoding == Encoding::UTF_8 && value.valid_encoding? : plain_other?(value)
      end
      true
    end

    # Whether all values but the first are plain.
    def plain_rest?(row)
      i = row.size
      while (i -= 1).positive?
        value = row[i]
        return false unless value.is_a?(Integer) || plain?(value)
      end
      true
    end

    # Whether JSON.generate can write the value without conversion.
    def plain?(value) = value.is_a?(String) ? plain_text?(value) : plain_other?(value)

    # Returns the JSON text of a value whose parts are plain but for an Array of strings, or nil if an element of that is no plain text.
    def text_with_strings(value, strings)
      return unless strings.all?(String)

      text = PLAIN.generate(value)
      text if text.ascii_only? || strings.all? { |string| plain_text?(string) }
    rescue JSON::JSONError, EncodingError
      PLAIN.depth = 0 # it counts the levels of the value that has failed
      nil
    end

    # Returns the JSON text of Arrays that end with an Array of Strings, or nil if one of these is no plain text.
    def text_with_columns(results)
      text = PLAIN.generate(results)
      text if text.ascii_only? || results.all? { |result| result.last.all? { |string| plain_text?(string) } }
    rescue JSON::JSONError, EncodingError
      PLAIN.depth = 0
      nil
    end

    def plain_text?(string) = string.ascii_only? || string.encoding == Encoding::UTF_8 && string.valid_encoding?

    # Whether a value is a finite BigDecimal. That class may not be loaded.
    def decimal?(value) = defined?(::BigDecimal) && ::BigDecimal === value && value.finite?

    def plain_other?(value)
      case value
      when Integer, nil, true, false then true
      when Float then value.finite?
      else false
      end
    end

    # Parses JSON text from the host. Objects become IndifferentHashes.
    def load(text)
      return JSON.parse(text, max_nesting: false) unless text.index("{", 1)

      parsed = JSON.parse(text, object_class: IndifferentHash, max_nesting: false)
      text.include?(BYTES_KEY) ? restore(parsed) : parsed
    end

    def convert(value, path, depth = 0)
      raise EmitError, "#{path[/\A[^\[]+/]} is nested deeper than #{MAX_DEPTH} levels" if depth > MAX_DEPTH

      case value
      when String then text(value, path)
      when Symbol then text(value.name, path)
      when Float then value.finite? ? value : raise(EmitError, no_number(value, path))
      when Integer, nil, true, false then value
      when Hash then object_of(value, path, depth)
      when Array then value.each_with_index.map { |v, i| convert(v, "#{path}[#{i}]", depth + 1) }
      when Time then value.strftime("%FT%T.%N%:z")
      else object(value, path, depth)
      end
    end

    def object_of(value, path, depth)
      value.to_a.to_h { |key, v| [convert(key, path, depth + 1).to_s, convert(v, "#{path}[#{key.inspect}]", depth + 1)] }
    end

    def text(string, path)
      return string if plain_text?(string)
      return bytes(string) if string.encoding == Encoding::BINARY

      string.encode(Encoding::UTF_8).tap { |utf8| raise EncodingError unless utf8.valid_encoding? }
    rescue Encoding::ConverterNotFoundError
      raise EmitError, "#{path} is a String in #{string.encoding}, which Ruby can't turn into UTF-8"
    rescue EncodingError
      raise EmitError, "#{path} is a String that isn't valid #{string.encoding}: #{string.byteslice(0, 40).inspect} " \
                       "(#{TextAdvice.for_string(string)})"
    end

    def bytes(string)
      utf8 = string.dup.force_encoding(Encoding::UTF_8)
      utf8.valid_encoding? ? utf8 : { BYTES_KEY => [string].pack("m0") }
    end

    def object(value, path, depth)
      case CLASS.bind_call(value).name
      when "Date", "DateTime" then value.iso8601
      when "BigDecimal" then value.finite? ? value.to_s("F") : raise(EmitError, no_number(value, path))
      when "Set" then convert(value.to_a, path, depth)
      else own_json(value, path)
      end
    end

    def no_number(value, path) = "#{path} is #{value}, which JSON has no number for"

    def own_json(value, path)
      if !value.respond_to?(:to_json) || METHOD.bind_call(value, :to_json).owner.name.to_s.start_with?("JSON::")
        raise EmitError, "#{path} is a #{CLASS.bind_call(value)}, which can't be sent: give it to_json, or emit its parts"
      end

      JSON.parse(value.to_json)
    rescue EmitError
      raise
    rescue StandardError => e
      raise EmitError, "#{path} is a #{CLASS.bind_call(value)} whose to_json doesn't give JSON: #{e.message[0, 200]} (#{e.class})"
    end

    def restore(value)
      case value
      when Array then value.map! { |v| restore(v) }
      when Hash
        encoded = value[BYTES_KEY] if value.size == 1
        return encoded.unpack1("m") if encoded.is_a?(String)

        value.each { |key, v| value[key] = restore(v) }
      else value
      end
    end
  end
end
