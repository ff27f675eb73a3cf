# frozen_string_literal: true

require "gstorm/diagnostics/text_advice"
require "gstorm/protocol/wire_values"
require "gstorm/stateful/conversion"
require "gstorm/stateful/defaults"

module Gstorm
  # Keeps a value in the form that it has after a restart, so that a restart changes nothing: JSON values, in which each Hash is an
  # IndifferentHash with its Defaults.
  module Restorable
    # A part of a value would not come back from JSON as it is. The message says why.
    class Refused < StandardError; end

    module_function

    # Returns the value in that form: the same object if it has the form, otherwise a copy. Raises Refused.
    # defaults: a Defaults, nil if the value must have none, or false if they don't matter. The block returns the form of an object that
    # JSON lacks, or nil.
    def form(value, defaults, depth = 0, &other)
      raise Refused, "it is nested too deeply" if depth > WireValues::MAX_DEPTH

      case value
      when Hash then form_of_hash(value, defaults, depth + 1, &other)
      when Array then form_of_array(value, defaults, depth + 1, &other)
      else WireValues.plain?(value) ? value : block_given? && yield(value) || form(collection(value, depth), defaults, depth + 1, &other)
      end
    end

    # Raises Refused if a String in a JSON value is not UTF-8. form leaves that out for speed, because it is only needed if the JSON text of
    # the value is not ASCII.
    def check_encoding(value)
      case value
      when String then WireValues.plain_text?(value) or refuse(value, 0)
      when Array then value.each { |each| check_encoding(each) }
      when Hash then check_encoding(value.keys) && check_encoding(value.values.grep_v(Integer))
      end
    end

    # Whether the values need no look one by one. These loops run in C.
    def flat?(values) = values.all?(Integer) || values.all?(String)

    def collection(value, depth) = Array.try_convert(value) || Hash.try_convert(value) || refuse(value, depth)

    def form_of_array(array, defaults, depth, &other)
      return array if flat?(array)

      copy = nil
      array.each_with_index do |value, index|
        next if WireValues.plain?(value)

        formed = form(value, defaults && defaults[index], depth, &other)
        (copy ||= array.dup)[index] = formed unless formed.equal?(value)
      end
      copy || array
    end

    def form_of_hash(hash, defaults, depth, &other)
      check_hash(hash, defaults)
      kept = hash.instance_of?(IndifferentHash) && hash.keys.all?(String) && (!defaults || defaults.in?(hash))
      formed = kept ? hash : copy(hash, defaults)
      return formed if flat?(formed.values)

      formed.each_pair do |key, value|
        next if WireValues.plain?(value)

        inner = form(value, defaults && defaults[key], depth, &other)
        next if inner.equal?(value)

        formed = formed.dup if formed.equal?(hash)
        formed[key] = inner
      end
      formed
    end

    def copy(hash, defaults)
      copy = IndifferentHash[hash.keys.all?(String) ? hash : hash.to_a.each { |pair| pair[0] = key_of(pair[0]) }]
      raise Refused, "a key is there both as a String and as a Symbol" if copy.size < hash.size

      defaults.apply(copy) if defaults
      copy
    end

    def key_of(key)
      return key.name if key.is_a?(Symbol)
      return key if key.is_a?(String)

      raise Refused, "JSON has only keys that are Strings, and not #{key.inspect[0, 40]}: use to_s"
    end

    def check_hash(hash, defaults)
      raise Refused, "a Hash with compare_by_identity would come back without it" if hash.compare_by_identity?
      return if defaults == false || !Defaults.any?(hash) || defaults&.in?(hash)

      raise Refused, "the default of a Hash is only restored if the state's initial value has the same one at the same place, as in " \
                     "state(:n) { Hash.new { |h, k| h[k] = Hash.new(0) } }. Declare it there, or use a plain Hash and fetch(key, 0)"
    end

    def refuse(value, depth)
      raise Refused, "JSON has no number for #{value}" if value.is_a?(Float)
      raise Refused, "#{value.inspect[0, 40]} #{TextAdvice.for_state(value)}" if value.is_a?(String)

      type = WireValues::CLASS.bind_call(value)
      raise Refused, "JSON has no form for #{value.inspect[0, 40]} (#{type}): #{advice(type, depth)}"
    end

    def advice(type, depth)
      return "use set_state, or an Array" if type.name == "Set"
      return "use to_time" if type.name == "DateTime"
      return "declare the state with of: #{type}" if depth.zero? && Conversion.possible?(type)

      "convert it to a String, a number, an Array or a Hash"
    end
    private_class_method :flat?, :collection, :form_of_array, :form_of_hash, :copy, :key_of, :check_hash, :refuse, :advice
  end
end
