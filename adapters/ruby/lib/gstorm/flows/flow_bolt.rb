# frozen_string_literal: true

require "gstorm/bolt"
require "gstorm/flows/flow_code"
require "gstorm/flows/step_meter"

module Gstorm
  # Runs the steps of a flow that are one bolt.
  class FlowBolt < Bolt
    # A step as gstorm has planned it. names: the fields in its arguments. fields: those of its results. source: the name of the step before it.
    # types: those that it declares, by field. tags, tagged: whether the tuples that leave or enter the bolt at this step have Tags.
    # record: the class of its state, or nil.
    Step = Struct.new(:kind, :names, :block, :fields, :source, :types, :tags, :tagged, :negated, :record)

    # Held while on_receive is replaced, because several threads may call it first.
    REPLACING = Mutex.new

    # The methods of tuples that mean nothing for the row or change of a table, and would hide that it has no such field.
    NOT_OF_ROWS = %i[id task component stream].freeze

    class << self
      attr_reader :steps, :name

      # Whether the tuples come from the changes of a table.
      attr_accessor :gets_changes

      # Returns the class of the bolt that ends with a recorded step. planned: what gstorm says about each of its steps.
      def of(last, planned)
        recorded = [last]
        recorded.unshift(recorded[0].from[0]) while recorded.size < planned.size
        steps = recorded.zip(planned).map do |step, plan|
          Step.new(step.op, step.names, step.block, plan["emits"], plan["source"], plan["types"] || {}, plan["tags"], plan["tagged"], step.negated,
                   step.versions&.fetch(:of))
        end
        Class.new(self).tap do |made|
          made.take(steps, recorded[0].versions)
          made.gets_changes = follows_changes?(last)
        end
      end

      def follows_changes?(step) = step.op == :changes || step.from.one? && follows_changes?(step.from[0])

      def features = ["block"]

      def take(steps, versions = nil)
        state(:value, **versions) if versions
        @steps = steps
        @name = steps[0].kind.to_s
        output_fields(*steps.last.fields)
        @gstorm_receive_options = receive_options.merge(emit: :each) if steps.last.fields.size == 1
      end
    end

    # Replaces itself by the method that FlowCode makes. The tuples of all sources have the same fields.
    def on_receive(tuple)
      REPLACING.synchronize do
        next if singleton_class.method_defined?(:on_receive, false)

        define(FlowCode.new(self.class.steps, tuple.gstorm_class.fields, log, @gstorm_points, output_types))
      end
      on_receive(tuple)
    end

    # Defines on_receive for tuples with these fields, in a bolt that no task runs.
    def gstorm_compile(fields, log) = define(FlowCode.new(self.class.steps, fields, log, []))

    # The block that makes the results.
    def gstorm_origin = self.class.steps.filter_map(&:block).last

    # Defines gstorm_compute; see BlockTask.
    def gstorm_results(outbox)
      require "gstorm/flows/block_code"
      steps = self.class.steps
      fields = @gstorm_context.input_fields.first
      define(BlockCode.new(steps, fields, log, @gstorm_points, output_types, plain: @gstorm_collector.plain?, executor: @gstorm_executor))
      @results = BlockResults.new(outbox, steps.last.fields.size) { |values| @gstorm_collector.dump_values(values) }
    end

    private

    def output_types = @gstorm_context.output_types(Outputs::DEFAULT)

    def define(code)
      code.objects.each { |name, object| instance_variable_set(name, object) }
      singleton_class.class_eval(code.source, __FILE__, __LINE__)
    end

    # Adds the results of one row of a block, given as the values of all.
    def add_all(values, width, plain)
      return @results.add(values.each_slice(width).to_a) unless plain && values.all? { |value| WireValues.plain?(value) }

      @results.add_plain(values)
    end

    def on_init
      Tuple.undef_method(*NOT_OF_ROWS) if self.class.gets_changes
      @gstorm_collector.tag_decimals if self.class.steps.last.tags
      session = @gstorm_collector.gstorm_session
      @gstorm_points = []
      return unless session.feature?("steps")

      session.steps = meter = StepMeter.new(self, self.class.steps, @gstorm_context.input_fields.first.size, session)
      @gstorm_points = meter.points
    end

    # The blocks of aggregates are left out, because their parameters get no values of a tuple.
    def gstorm_parameter_mistakes
      steps = self.class.steps
      steps.zip([@gstorm_context.input_fields.first, *steps.map(&:fields)]).filter_map do |step, fields|
        BlockParameters.mistake(step.block, fields) if step.block && fields && !%i[aggregate persistent_aggregate map_with_state].include?(step.kind)
      end
    end

    # Emits tuples for which BoltCollector#answer has no fast path.
    def gstorm_emit_output(output)
      super(self.class.steps.last.fields.size == 1 ? output.map { |value| [value] } : output)
    rescue EmitError => e
      e.place = Position.of_method(gstorm_origin)
      raise
    end

    # Returns what flat_map makes tuples of.
    def elements(result)
      case result
      when Array then result
      when nil then []
      else result.is_a?(Enumerable) && !result.is_a?(Hash) && !result.is_a?(Struct) ? result.to_a : [result]
      end
    end

    def windowed(tuples) = tuples.map { |tuple| Windowing.row(tuple) }
  end
end
