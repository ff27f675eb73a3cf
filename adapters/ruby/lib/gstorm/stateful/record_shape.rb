# frozen_string_literal: true

require "json"
require "gstorm/protocol/wire_values"
require "gstorm/stateful/defaults"
require "gstorm/types/tags"

module Gstorm
  # Writes the JSON text of records: Hashes that have the same keys in the same order, or the objects of one Struct or Data. Their values are
  # numbers, short Strings, true, false or nil. That takes a fraction of the time of JSON and of the checks before it.
  class RecordShape
    MAX_KEYS = 16

    # A record is written after each handler, even after one that has not read it. So it must be short.
    MAX_STRING = 200

    # Returns the shape of a Hash, or nil if it has no suitable keys.
    def self.of(hash)
      has_plain_keys = hash.size.between?(1, MAX_KEYS) && hash.keys.all? { |key| key.instance_of?(String) && key.ascii_only? }
      new(hash.keys) if has_plain_keys
    end

    # Returns the shape of the objects of a Struct or Data, or nil if it has no suitable members.
    def self.of_class(of)
      names = of.members.map(&:name)
      new(names, of) if names.size.between?(1, MAX_KEYS) && names.all?(/\A[a-z_]\w*\z/) && of.members.all? { |member| of.public_method_defined?(member) }
    end

    # Returns the JSON text of a value that a record can have; otherwise nil.
    def self.scalar_text(value)
      case value
      when String then string_text(value)
      when Float then value.to_s if value.finite?
      when nil then "null"
      when Integer, true, false then value.to_s
      else Tags.decimal_text(value)
      end
    end

    def self.string_text(string)
      return unless string.bytesize <= MAX_STRING && string.instance_of?(String)

      WireValues.bare_text?(string) ? "\"#{string}\"" : (WireValues::PLAIN.generate([string])[1...-1] if WireValues.plain_text?(string))
    end
    private_class_method :string_text

    # Defines the method text(record), which returns nil for a value of another shape. It is made of source code, because loops would take
    # most of its time. of: the class of the records; nil: they are Hashes.
    def initialize(keys, of = nil)
      @keys = keys
      @symbols = keys.map(&:to_sym)
      @of = of
      places = 0...keys.size
      members = places.map { |i| "#{"#{JSON.generate(keys[i])}:".dump[1...-1]}\#{value#{i}}" }
      singleton_class.class_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        # frozen_string_literal: true
        def text(record)
          #{of ? reading_members(places) : reading_entries(places)}
          return unless #{places.map { |i| "(Integer === value#{i} || (value#{i} = RecordShape.scalar_text(value#{i})))" }.join(" && ")}

          "{#{members.join(",")}}"
        end
      RUBY
    end

    # Returns the initial value of a key as Restorable.form would, if it is a record of this shape without a default; otherwise nil.
    def adopt(value)
      return (value if text(value)) if @of
      return unless value.instance_of?(Hash) && !value.compare_by_identity? && !Defaults.any?(value)

      keys = value.keys
      return unless keys == @keys || keys == @symbols

      record = IndifferentHash[keys == @keys ? value : @keys.zip(value.values)]
      record if text(record)
    end

    private

    def reading_members(places)
      "return unless record.instance_of?(@of)\n#{places.map { |i| "value#{i} = record.#{@keys[i]}" }.join("\n")}"
    end

    def reading_entries(places)
      "#{places.map { |i| "key#{i}, value#{i}, " }.join}= entries = record.flatten\n" \
        "return unless entries.size == #{2 * @keys.size} && #{places.map { |i| "#{@keys[i].dump} == key#{i}" }.join(" && ")}"
    end
  end
end
