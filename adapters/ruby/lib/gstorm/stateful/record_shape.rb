# frozen_string_literal: true

require "gstorm/protocol/wire_values"
require "gstorm/stateful/defaults"
require "gstorm/types/tags"

module Gstorm
  # Makes the puts of records: Hashes that have the same keys in the same order, or the objects of one Struct or Data. Their values are numbers,
  # short Strings, true, false or nil. Such a put is a flat Array, which JSON writes in a fraction of the time of a Hash: see spec/protocol.md.
  class RecordShape
    MAX_KEYS = 16

    # A record is written after each handler, even after one that has not read it. So it must be short.
    MAX_STRING = 200

    # See scalar.
    UNFIT = :unfit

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

    # Returns a value that a record can have as JSON is to get it: a copy of a String, and the tag of a decimal. Otherwise it returns UNFIT.
    def self.scalar(value)
      case value
      when String then value.bytesize <= MAX_STRING && value.instance_of?(String) && WireValues.plain_text?(value) ? "#{value}" : UNFIT
      when Float then value.finite? ? value : UNFIT
      when nil, Integer, true, false then value
      else Tags.of_decimal(value) || UNFIT
      end
    end

    # Whether two equal results of scalar have the same text, which 1 and 1.0 have not, nor 0.0 and -0.0.
    def self.same?(value, other) = value.equal?(other) || value.eql?(other) && !(Float === value && value.zero?)

    # The names of the members.
    attr_reader :keys

    # The class of the records; nil: they are Hashes.
    attr_reader :of

    # Defines the method put(record, number, key, stored), which returns [number, key, value, ...], or nil for a value of another shape.
    # stored is nil, or has the values that the host has. Then put returns false if they are the same, and otherwise replaces them.
    # The method is made of source code, because loops would take most of its time. of: the class of the records; nil: they are Hashes.
    def initialize(keys, of = nil)
      @keys = keys
      @symbols = keys.map(&:to_sym)
      @of = of
      singleton_class.class_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        # frozen_string_literal: true
        def put(record, number, key, stored)
          #{reading_source(unfit: "return")}
          if stored
            #{storing_source(unchanged: "return false")}
          end
          [number, key, #{values_source}]
        end
      RUBY
    end

    # Returns source code that sets the variables of values_source from the variable record. It needs the class of the records in @of.
    # unfit: the statement for a value of another shape.
    def reading_source(unfit:)
      are_scalars = each_place(" && ") { |i| "(Integer === value#{i} || RecordShape::UNFIT != (value#{i} = RecordShape.scalar(value#{i})))" }
      "#{@of ? reading_members(unfit) : reading_entries(unfit)}\n#{unfit} unless #{are_scalars}"
    end

    # Returns source code that copies these variables to the Array in the variable stored. unchanged: the statement for when it has them already.
    def storing_source(unchanged:)
      are_stored = each_place(" && ") { |i| "value#{i} == stored[#{i}] && RecordShape.same?(value#{i}, stored[#{i}])" }
      "#{unchanged} if #{are_stored}\n#{each_place("\n") { |i| "stored[#{i}] = value#{i}" }}"
    end

    # Returns the variables that have the values of a record, separated by commas.
    def values_source = each_place(", ") { |i| "value#{i}" }

    # Returns the initial value of a key as Restorable.form would, if it is a record of this shape without a default; otherwise nil.
    def adopt(value)
      return (value if fits?(value)) if @of
      return unless value.instance_of?(Hash) && !value.compare_by_identity? && !Defaults.any?(value)
      return IndifferentHash[value] if fits?(value)
      return unless value.keys == @symbols

      record = IndifferentHash[@keys.zip(value.values)]
      record if fits?(record)
    end

    private

    def fits?(record) = put(record, nil, nil, nil)

    def each_place(separator, &) = @keys.each_index.map(&).join(separator)

    def reading_members(unfit)
      "#{unfit} unless record.instance_of?(@of)\n#{each_place("\n") { |i| "value#{i} = record.#{@keys[i]}" }}"
    end

    def reading_entries(unfit)
      "#{each_place("") { |i| "key#{i}, value#{i}, " }}= entries = record.flatten\n" \
        "#{unfit} unless entries.size == #{2 * @keys.size} && #{each_place(" && ") { |i| "#{@keys[i].dump} == key#{i}" }}"
    end
  end
end
