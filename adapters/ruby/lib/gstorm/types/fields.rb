# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/types/records"

module Gstorm
  # The declared fields of a stream or of a step, with their types in SQL's spelling. gstorm validates these texts.
  class Fields
    # By name, so that bigdecimal and date need not be loaded.
    CLASSES = {
      "Integer" => "BIGINT", "Float" => "DOUBLE", "String" => "STRING", "BigDecimal" => "DECIMAL", "Date" => "DATE", "Time" => "TIMESTAMP",
      "DateTime" => "TIMESTAMP", "ActiveSupport::TimeWithZone" => "TIMESTAMP", "Array" => "ARRAY<ANY>", "Hash" => "MAP<STRING, ANY>", "Object" => "ANY"
    }.freeze

    NAMES = "BOOL|BOOLEAN|TINYINT|SMALLINT|INT|INTEGER|BIGINT|DEC|DECIMAL|NUMERIC|DOUBLE|FLOAT|REAL|STRING|VARCHAR|CHAR|BYTES|BINARY|VARBINARY|" \
            "DATE|TIME|TIMESTAMP|TIMESTAMP_LTZ|INTERVAL|JSON|ANY|ARRAY|MAP|ROW"

    # The name of a type in capitals, or in any case with parameters. "date" and "time" are more often names of fields.
    SQL = /\A(?:(?:#{NAMES})(?:\z|[ (])|(?i:#{NAMES}) *(?:<|\( *\d))/
    ADVICE = "use Integer, Float, String, BigDecimal, Time, Date, :boolean, or a type of SQL such as \"DECIMAL(10, 2)\""
    private_constant :CLASSES, :NAMES, :SQL, :ADVICE

    # Whether a value is a type where it could also be the name of a field, or an option.
    def self.type?(value) = value.is_a?(Module) || value == :boolean || value.is_a?(String) && SQL.match?(value)

    # names: in the written order. types: {name => text}, only of the fields that have one.
    attr_reader :names, :types

    # declared: names, classes of Struct or Data, and Hashes of types by name, in Arrays of any depth. A Hash adds the fields that were not
    # named before it. Raises a DefinitionError.
    def initialize(declared)
      @names = []
      @types = {}
      [declared].flatten.each { |entry| add(entry) }
    end

    private

    def add(entry)
      return entry.each { |name, type| add_typed(name.to_s, type) } if entry.is_a?(Hash)
      return @names.concat(Records.declare(entry)) if Records.class?(entry)
      raise DefinitionError, "the type #{entry} needs the name of its field, as in amount: #{entry}" if entry.is_a?(Class) && CLASSES.key?(entry.name)

      @names << entry.to_s
    end

    def add_typed(name, type)
      @names << name unless @names.include?(name)
      text = text_of(type) or raise DefinitionError, "field #{name} can't have the type #{type.inspect}: #{advice(name, type)}"
      @types[name] = text unless text == "ANY"
    end

    def text_of(type)
      case type
      when Class then CLASSES[type.name]
      when Symbol then type.name.upcase
      when String then type
      end
    end

    def advice(name, type) = Records.class?(type) ? "#{ADVICE}. A stream with its members is #{name}: [#{type}]" : ADVICE
  end
end
