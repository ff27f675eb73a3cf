# frozen_string_literal: true

require "gstorm/errors"

module Gstorm
  # Converts the objects of a state's class to JSON values and back. The class has a method to_state and a class method from_state, or is a
  # Struct or Data whose members are JSON values.
  class Conversion
    # Whether the objects of a class can be converted.
    def self.possible?(of) = of.is_a?(Class) && (declared?(of) || of < Struct || of.ancestors.any? { |base| base.name == "Data" })

    def self.declared?(of) = of.respond_to?(:from_state) && of.method_defined?(:to_state)

    # state: its name.
    def initialize(of, state)
      unless Conversion.possible?(of)
        raise DefinitionError, "state #{state} can't store #{of.inspect}: use a Struct or Data, or give the class a method to_state and a class method from_state"
      end

      @of = of
      @declared = Conversion.declared?(of)
    end

    # Whether the class converts its objects itself.
    def declared? = @declared

    # Whether a value is an object of the class.
    def of?(value) = value.is_a?(@of)

    # Raises a TypeError for an object of another class.
    def dump(value)
      raise TypeError, "it is no #{@of}" unless @declared ? value.is_a?(@of) : value.instance_of?(@of)

      @declared ? value.to_state : @of.members.to_h { |member| [member.name, value.__send__(member)] }
    end

    # Raises for data that does not fit the class.
    def load(data)
      return @of.from_state(data) if @declared
      raise TypeError, "it does not have the members of a #{@of}" unless data.is_a?(Hash)

      members = data.each_pair.to_h { |name, value| [name.to_sym, value] }
      unknown = members.keys - @of.members
      raise ArgumentError, "#{@of} has no member #{unknown[0]}: keep the member, or convert old values in from_state" if unknown.any?
      return @of.new(**members) unless @of < Struct

      members.each_with_object(@of.allocate) { |(name, value), made| made[name] = value }
    end
  end
end
