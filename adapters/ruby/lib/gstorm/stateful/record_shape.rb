# frozen_string_literal: true

require "json"
require "gstorm/types/tags"

module Gstorm
  # Writes the JSON text of Hashes that have the same keys in the same order, and only numbers, as totals do. It takes half the time of JSON.
  class RecordShape
    MAX_KEYS = 16

    # Returns the shape of a Hash, or nil if it is no such record.
    def self.of(hash)
      has_plain_keys = hash.size.between?(1, MAX_KEYS) && hash.keys.all? { |key| key.instance_of?(String) && key.ascii_only? }
      new(hash.keys) if has_plain_keys && hash.values.all? { |value| number(value) }
    end

    # Returns what a text has in place of a finite number: the number, or the tag of a decimal. Returns nil for any other value.
    def self.number(value)
      return value if Integer === value || Float === value && value.finite?

      Tags.decimal_text(value)
    end

    # Defines text(hash), which returns nil for a Hash of another shape. It is made of source code, because loops would take most of its time.
    def initialize(keys)
      places = 0...keys.size
      members = places.map { |i| "#{"#{"," if i.positive?}#{JSON.generate(keys[i])}:".dump[1...-1]}\#{value#{i}}" }
      singleton_class.class_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        # frozen_string_literal: true
        def text(hash)
          return unless hash.size == #{keys.size}

          #{places.map { |i| "key#{i}," }.join} = hash.keys
          #{places.map { |i| "value#{i}," }.join} = hash.values
          return unless #{places.map { |i| "#{keys[i].dump} == key#{i}" }.join(" && ")}
          return unless #{places.map { |i| "(Integer === value#{i} || (value#{i} = RecordShape.number(value#{i})))" }.join(" && ")}

          "{#{members.join}}"
        end
      RUBY
    end
  end
end
