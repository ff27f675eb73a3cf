# frozen_string_literal: true

module Gstorm
  # Finds out from Ruby's instructions whether a handler is a pure function of its tuple: it reads only the tuple and literals, and calls
  # only methods of Ruby itself that change nothing. Whatever is not listed here makes a handler impure.
  module PureCode
    # The instructions that work on the stack or on the variables of their own block, or call a method by its name. Those for self,
    # constants and other variables are left out.
    INSTRUCTIONS = %i[
      adjuststack anytostring branchif branchnil branchunless concatstrings dup duparray dupn expandarray getlocal_WC_0 jump leave newarray newrange
      nop objtostring opt_aref opt_empty_p opt_eq opt_ge opt_gt opt_le opt_length opt_lt opt_minus opt_neq opt_nil_p opt_not opt_plus
      opt_regexpmatch2 opt_send_without_block opt_size pop putchilledstring putnil putobject putobject_INT2FIX_0_ putobject_INT2FIX_1_ putstring send
      setlocal_WC_0 swap topn
    ].freeze

    # Reads a variable of the enclosing block.
    OUTER_VARIABLE = :getlocal_WC_1

    # The classes of the values that a split works on, and their methods that change neither the receiver nor an argument.
    CLASSES = [String, Array, Hash, Regexp, Integer, Enumerator].freeze
    METHODS = %i[
      ! != + - < <= == =~ > >= [] capitalize chars chomp compact delete_prefix delete_suffix downcase drop each_char each_cons each_line each_slice
      empty? end_with? filter filter_map first flat_map flatten grep grep_v gsub include? join keys last length lines lstrip map match? nil? reject
      reverse rstrip scan select size sort split squeeze start_with? strip sub take to_a to_s tr uniq upcase values
    ].freeze
    private_constant :INSTRUCTIONS, :OUTER_VARIABLE, :CLASSES, :METHODS

    class << self
      # Whether the handler, a Method, is pure for tuples with these fields.
      def pure?(handler, fields)
        code = RubyVM::InstructionSequence.of(handler) if defined?(RubyVM::InstructionSequence)
        !code.nil? && pure_code?(code.to_a, fields, nested: false)
      end

      private

      # code: a method or block, as InstructionSequence#to_a returns it. nested: whether it is a block within the handler.
      def pure_code?(code, fields, nested:)
        *, catch_table, body = code
        return false if catch_table.any? { |(kind)| %i[rescue ensure].include?(kind) } # their code is not in the body

        body.grep(Array).all? do |name, *operands|
          is_listed = INSTRUCTIONS.include?(name) || nested && name == OUTER_VARIABLE
          is_listed && operands.all? { |operand| pure_operand?(operand, fields) }
        end
      end

      # A Symbol is checked like a call, because it may become one, as in map(&:pop).
      def pure_operand?(operand, fields)
        case operand
        in { mid: name } then pure_call?(name, fields)
        in Symbol then operand.match?(/\Alabel_\d+\z/) || pure_call?(operand, fields)
        in ["YARVInstructionSequence/SimpleDataFormat", *] then pure_code?(operand, fields, nested: true)
        in Array then operand.all? { |element| pure_operand?(element, fields) }
        else true
        end
      end

      # The receiver of a call is unknown. So a name counts as the reader of a field only if no value has such a method.
      def pure_call?(name, fields)
        methods = CLASSES.filter_map { |clazz| clazz.instance_method(name) if clazz.method_defined?(name) }
        return fields.include?(name.name) if methods.empty?

        METHODS.include?(name) && methods.all? { |method| built_in?(method) }
      end

      def built_in?(method)
        file, = method.source_location
        file.nil? || file.start_with?("<internal:")
      end
    end
  end
end
