# frozen_string_literal: true

require "gstorm/protocol/wire_values"

module Gstorm
  # Replaces the parts of a nested value. The results are copies, because a handler or a key of state may refer to the original.
  module Nested
    module_function

    # Returns a value with the results of the block for all parts that are not an Array, a Hash or plain. Raises an EmitError for a value
    # that contains itself.
    def map(value, depth = 0, &block)
      raise EmitError, "a value is nested deeper than #{WireValues::MAX_DEPTH} levels" if depth > WireValues::MAX_DEPTH

      case value
      when String, Integer, Float, nil, true, false then value
      when Array then value.map { |inner| map(inner, depth + 1, &block) }
      when Hash then value.transform_values { |inner| map(inner, depth + 1, &block) }
      else yield value
      end
    end

    # Returns a lambda for the values of a type in the form that gstorm sends: a text, or a tree of array, map and row. The block returns
    # the lambda for a text, or nil if such values stay as they are; the result is nil if all parts do. A value of another shape is passed
    # to misfit. No lambda gets nil.
    def converter(type, misfit = :itself.to_proc, &scalar)
      return yield type if type.is_a?(String)
      return row(type["row"].map { |name, member| [name, converter(member, misfit, &scalar)] }, misfit) if type["row"]

      inner = converter(type["array"] || type["map"], misfit, &scalar) or return
      shape, method = type["array"] ? [Array, :map] : [Hash, :transform_values]
      ->(value) { value.is_a?(shape) ? value.public_send(method) { |part| part.nil? ? nil : inner.call(part) } : misfit.call(value) }
    end

    # A row is a Hash by name, or an Array by position.
    def row(members, misfit)
      typed = members.each_with_index.filter_map { |(name, convert), place| [name, place, convert] if convert }
      return if typed.empty?

      lambda do |value|
        named = value.is_a?(Hash)
        return misfit.call(value) unless named || value.is_a?(Array)

        typed.each_with_object(value.dup) do |(name, place, convert), copy|
          key = named ? name : place
          copy[key] = convert.call(copy[key]) unless copy[key].nil?
        end
      end
    end
    private_class_method :row
  end
end
