# frozen_string_literal: true

require "gstorm/indifferent_hash"

module Gstorm
  # The Hashes of fields with the type ROW. They have a reader for each member, as in change.new.status.
  module NamedRow
    # The methods that no reader replaces, because code for any Hash calls them.
    KEPT = [*Object.instance_methods.map(&:name), "keys", "values", "each", "to_h", "to_a", "to_hash", "to_ary", "default"].freeze
    private_constant :KEPT

    # Returns a lambda that makes such a Hash of a value. members: those of the type. decode: converts them first, unless it is nil.
    def self.decoder(members, decode)
      rows = Class.new(IndifferentHash) do
        (members.map(&:first) - KEPT).grep(/\A\p{Word}+\z/).each do |name|
          define_method(name) { |*args, &block| args.empty? && !block ? self[name] : super(*args, &block) }
        end
      end
      lambda do |value|
        value = decode.call(value) if decode
        value.is_a?(Hash) ? rows[value] : value
      end
    end
  end
end
