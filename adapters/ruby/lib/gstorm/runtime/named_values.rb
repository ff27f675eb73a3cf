# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/diagnostics/spelling"

module Gstorm
  # Turns values that are given by the names of their fields, as a Hash or as keywords, into the values of a tuple.
  module NamedValues
    module_function

    # Returns the values of a Hash in the order of the fields. Raises an EmitError for an unknown, missing or repeated name.
    def ordered(hash, fields)
      named = {}
      hash.each_pair { |name, value| named[name.to_s] = value }
      values = named.fetch_values(*fields) { break }
      return values if values && hash.size == fields.size

      raise EmitError, "#{mismatch(named.keys, fields)} (the fields are #{fields.join(", ")})"
    end

    # Whether the keys of a Hash are exactly the fields.
    def fit?(hash, fields) = hash.size == fields.size && (fields - hash.keys.map(&:to_s)).empty?

    # Whether an Array that a handler has returned has a Hash for each tuple, and is not one tuple whose values are Hashes.
    def tuples?(array, fields) = fields.size > 1 && array.all?(Hash) && (array.size != fields.size || array.any? { |hash| fit?(hash, fields) })

    def mismatch(names, fields)
      missing = fields - names
      unknown = (names - fields).first
      return "there is no field #{unknown}#{Spelling.suggestion(unknown, missing)}" if unknown

      missing.empty? ? "a field is given both as a String and as a Symbol" : "there is no value for #{missing.join(", ")}"
    end
    private_class_method :mismatch
  end
end
