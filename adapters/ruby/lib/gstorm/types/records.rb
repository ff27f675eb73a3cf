# frozen_string_literal: true

module Gstorm
  # The classes of Struct and Data that this process has declared as fields. Their instances are emitted as tuples; those of other classes
  # are values.
  module Records
    @fields = {}.compare_by_identity

    class << self
      # Whether an object is a class of Struct or Data.
      def class?(object) = object.is_a?(Class) && object.respond_to?(:members) && object.ancestors.any? { |base| %w[Struct Data].include?(base.name) }

      # Notes a class, and returns the names of its members.
      def declare(clazz) = @fields[clazz] ||= clazz.members.map(&:name).freeze

      # Whether any class was declared.
      def any? = !@fields.empty?

      # Whether a value is an instance of a declared class whose members are exactly these fields.
      def fit?(value, fields)
        members = @fields[Kernel.instance_method(:class).bind_call(value)] or return false
        members == fields || members.sort == fields.sort
      end

      # Returns the values of an instance in the order of the fields, or nil unless it fits them.
      def values(value, fields) = (fields.map { |field| value.__send__(field) } if fit?(value, fields))
    end
  end
end
