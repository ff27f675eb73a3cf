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

    # The format of the JSON text, for all numbers that changed has returned so far.
    attr_reader :template

    # Defines two methods, which return nil for a Hash of another shape. They are made of source code, because loops would take most of their time.
    #
    #   text(hash)            its JSON text
    #   changed(hash, before) its numbers, as template takes them; false if its values are still those of the Array before
    def initialize(keys)
      places = 0...keys.size
      labels = keys.map { |key| "#{JSON.generate(key)}:" }
      @template, @any_template = %w[%d %s].map { |directive| "{#{labels.map { |label| label.gsub("%", "%%") + directive }.join(",")}}" }
      values = places.map { |i| "value#{i}," }.join
      has_keys = <<~RUBY
        return unless hash.size == #{keys.size}
        #{places.map { |i| "key#{i}," }.join} = hash.keys
        return unless #{places.map { |i| "#{keys[i].dump} == key#{i}" }.join(" && ")}
      RUBY
      singleton_class.class_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        # frozen_string_literal: true
        def text(hash)
          #{has_keys}
          #{values} = hash.values
          return unless #{places.map { |i| "(Integer === value#{i} || (value#{i} = RecordShape.number(value#{i})))" }.join(" && ")}

          "{#{places.map { |i| "#{labels[i].dump[1...-1]}\#{value#{i}}" }.join(",")}}"
        end

        def changed(hash, before)
          #{has_keys}
          #{values} = values = hash.values
          return false if #{places.map { |i| "before[#{i}].equal?(value#{i})" }.join(" && ")}
          return values if values.all?(Integer)

          @template = @any_template
          values if values.map! { |value| RecordShape.number(value) }.all?
        end
      RUBY
    end
  end
end
