# frozen_string_literal: true

require "gstorm/diagnostics/position"
require "gstorm/duration"
require "gstorm/protocol/wire_values"
require "gstorm/types/fields"

module Gstorm
  # The recorded calls of a topology's flows. gstorm makes components of them; spec/flows.md has the protocol.
  class FlowSteps
    # One call. from: the steps of the flow that was called and of those in the arguments. definition: the component of stream and to.
    # path: the calls that lead to it. versions: the options of its state. types: see Fields.
    # negated: whether a filter drops what its block accepts. functions: those that sql was given.
    class Step
      attr_reader :op, :from, :names, :types, :options, :definition, :block, :at, :path
      attr_accessor :key, :versions, :negated, :functions

      def initialize(op, from, names, options, definition: nil, &block)
        @op = op
        @from = from
        fields = Fields.new(names)
        @names = fields.names
        @types = fields.types
        @options = WireValues.convert(Duration.in_seconds(options.compact, op), "options of #{op}")
        @definition = definition
        @block = block
        @at = Position.of_caller
        @path = definition ? definition.id : [*from[0]&.path, op, *@names].join(" ")
      end
    end

    def initialize
      @steps = []
      @paths = Hash.new(0)
    end

    # Records a call and returns its step. The key does not depend on the order of unrelated calls.
    def add(...)
      step = Step.new(...)
      step.key = "#{step.path} #{@paths[step.path] += 1}"
      @steps << step
      step
    end

    # Returns the step with a key, or nil.
    def [](key) = @steps.find { |step| step.key == key }

    # Whether a step has this name.
    def named?(name) = @steps.any? { |step| step.op == :name && step.options["name"] == name }

    # The steps in the form of the topology description.
    def to_a
      places = @steps.each_with_index.to_h
      require "gstorm/flows/code_digest"
      @steps.map do |step|
        options = step.definition&.tasks ? { "fixed_tasks" => true } : step.options
        { "op" => step.op.to_s, "from" => step.from.map { |other| places.fetch(other, -1) }, "fields" => step.names, "options" => options,
          "types" => (step.types unless step.types.empty?), "component" => step.definition&.id, "key" => step.key, "at" => step.at&.to_h,
          **(step.functions ? CodeDigest.of_all(step.functions) : CodeDigest.of(step.block, step.negated)) }.compact
      end
    end
  end
end
