# frozen_string_literal: true

require "gstorm/diagnostics/own_code"
require "gstorm/diagnostics/position"

module Gstorm
  # Finds how the methods of a component's class use instance variables. It reads Ruby's instructions once, so that handlers pay nothing.
  class VariableUses
    TESTS = %i[branchif branchunless branchnil opt_nil_p opt_not].freeze
    private_constant :TESTS

    # Reads the methods of the class and of its ancestors, except those of Object and of this library.
    def initialize(clazz)
      @assigned = {}
      @tested = {}
      OwnCode.of(clazz).each { |code, file| read(code, file) }
    end

    # Returns the Position of an assignment to the variable, such as :@n, or nil if there is none.
    def assignment(name) = @assigned[name] && Position.at(*@assigned[name])

    # Whether the variable is assigned and also tested, as in @config ||= {}.
    def memoized?(name) = @assigned.key?(name) && @tested.key?(name)

    private

    # Reads a method or block, and the blocks and rescue clauses within it.
    def read(code, file)
      read_instructions(code.last, file) if code.first.is_a?(String) && code.first.start_with?("YARVInstructionSequence")
      code.grep(Array) { |part| read(part, file) }
    end

    def read_instructions(instructions, file)
      line = loaded = nil
      instructions.each do |instruction|
        line = instruction if instruction.is_a?(Integer)
        next if !instruction.is_a?(Array) || instruction[0] == :dup

        case instruction
        in [:setinstancevariable, name, *] then @assigned[name] ||= [file, line]
        in [:defined | :definedivar, *operands] then operands.grep(Symbol) { |name| @tested[name] = true }
        in [operation, *] then @tested[loaded] = true if TESTS.include?(operation)
        end
        loaded = (instruction[1] if instruction[0] == :getinstancevariable)
      end
    end
  end
end
