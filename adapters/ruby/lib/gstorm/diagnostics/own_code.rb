# frozen_string_literal: true

require "gstorm/diagnostics/position"

module Gstorm
  # The instructions of the methods of a class and of its ancestors, except those of Object and of this library.
  module OwnCode
    class << self
      # Returns [instructions, file] for each method.
      def of(clazz)
        (clazz.ancestors - Object.ancestors).flat_map do |owner|
          (owner.instance_methods(false) + owner.private_instance_methods(false)).filter_map { |name| read(owner.instance_method(name)) }
        end
      end

      # Whether one of the methods, or a block in it, calls a method of that name or has its Symbol.
      def mentions?(clazz, name)
        of(clazz).flatten.any? { |part| name == (part.is_a?(Hash) ? part[:mid] : part) }
      end

      private

      def read(method)
        file = method.source_location&.first
        return if !file || file.start_with?(*Position::LIBRARIES)

        code = RubyVM::InstructionSequence.of(method)
        [code.to_a, file] if code
      end
    end
  end
end
