# frozen_string_literal: true

require "gstorm/diagnostics/position"

module Gstorm
  # Finds parameters of blocks that are named after a field, but get something else, because Ruby binds them by position.
  module BlockParameters
    @compared = {} # the fields of the tuples that a warning was about

    class << self
      # Returns a warning if a block with several parameters has one that is named after a field at another position, otherwise nil.
      def mistake(block, fields)
        names = block.parameters.take_while { |kind, _| %i[req opt].include?(kind) }.map { |_, name| name.to_s }
        return if names.size < 2

        name, place = names.each_with_index.find { |each, index| fields.include?(each) && fields[index] != each }
        return unless name

        got = fields[place] ? "the field #{fields[place]}" : "no field"
        "#{Position.of_method(block)}: the parameter #{name} gets #{got}, because a block gets the values in order " \
          "(#{fields.join(", ")}). To read fields by name, write |t| and t.#{name}"
      end

      # Warns, once, that a tuple with these fields is compared with a value. The name of a single parameter shows no mistake, because
      # |order| order.id is correct also if there is a field order.
      def warn_of_comparison(fields, value)
        return if @compared[fields]

        @compared[fields] = true
        at = Position.of_caller or return
        Kernel.warn("#{at}: a whole tuple is compared with #{value.is_a?(String) ? "a String" : "a number"}, which it never equals. " \
                    "A single parameter gets the tuple, whatever its name: write |t| and t.#{fields.size == 1 ? fields[0] : "FIELD"} " \
                    "(fields: #{fields.join(", ")})")
      end
    end
  end
end
