# frozen_string_literal: true

require "gstorm/diagnostics/position"

module Gstorm
  # Finds the calls of emit in a handler, in its blocks, and in the methods of the same class that it calls.
  #
  # It reads Ruby's instructions instead of watching the calls, because the first tuples may all take a branch without emit.
  class EmitCalls
    # The flag of a call whose receiver is self: VM_CALL_FCALL.
    ON_SELF = 1 << 2

    # clazz: the class of the component. names: the methods that make up the handler.
    def initialize(clazz, names)
      @class = clazz
      @seen = {}
      @default = @named = false
      methods = names.filter_map { |name| find(name) }
      methods.each { |method| read_method(method) }
      @returns_array = methods.any? { |method| ends_in_array?(method) }
    end

    # Whether the handler can emit on the default stream.
    def default? = @default

    # Whether it can emit with the option stream.
    def named? = @named

    # Whether a branch of the handler ends with an Array literal.
    def returns_array? = @returns_array

    private

    def find(name) = (@class.instance_method(name) if @class.method_defined?(name) || @class.private_method_defined?(name))

    def ends_in_array?(method)
      instructions = RubyVM::InstructionSequence.of(method)&.to_a&.last || []
      instructions.grep(Array).map(&:first).grep_v(:nop).each_cons(2).any? { |pair| pair in [:newarray | :duparray, :leave] }
    end

    def read_method(method)
      file = method&.source_location&.first
      return if !file || file.start_with?(Position::LIBRARY) || Object <= method.owner || @seen[[method.owner, method.name]]

      @seen[[method.owner, method.name]] = true
      read(RubyVM::InstructionSequence.of(method)&.to_a, method)
    end

    def read(code, method)
      case code
      in [:invokesuper, _, block]
        read_method(method.super_method)
        read(block, method)
      in [:putobject, :emit] then @default = true # method(:emit), send(:emit)
      in Array then code.each { |part| read(part, method) }
      in { mid: Symbol => name, flag: Integer => flag } if flag.anybits?(ON_SELF) then name == :emit ? note(code[:kw_arg]) : read_method(find(name))
      else nil
      end
    end

    def note(keywords)
      keywords&.include?(:stream) ? @named = true : @default = true
    end
  end
end
