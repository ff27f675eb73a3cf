# frozen_string_literal: true

require "gstorm/flows/function_bolt"
require "gstorm/types/stream_types"

module Gstorm
  # Runs steps of a flow over a table as a function of SQL; see spec/flows.md.
  class StepsFunction < FunctionBolt
    class << self
      attr_accessor :flow_bolt, :plan

      # Returns the class of the bolt for a class of FlowBolt, and what gstorm says about the call.
      def of(flow_bolt, plan)
        super(flow_bolt.name, nil).tap do |made|
          made.flow_bolt = flow_bolt
          made.plan = plan
        end
      end
    end

    def gstorm_origin = @steps.gstorm_origin

    private

    def on_init
      super
      fields, places = self.class.plan.values_at("arguments", "results")
      Tuple.undef_method(*FlowBolt::NOT_OF_ROWS)
      @untyped = self.class.plan["untyped"] || {}
      @steps = self.class.flow_bolt.allocate
      @steps.gstorm_compile(fields, log)
      @function = function(Tuple.of(fields).from(self.class.flow_bolt.steps[0].source, Outputs::DEFAULT, nil), places)
    end

    def function(tuples, places)
      has_one_field = self.class.flow_bolt.steps.last.fields.size == 1
      lambda do |*values|
        rows = @steps.on_receive(tuples.make(0, values)) or next []
        rows.map { |row| result_of((has_one_field ? [row] : row).values_at(*places)) }
      end
    end

    def result_of(values)
      return values if values.all? { |value| WireValues.plain?(value) }

      @untyped = @untyped.reject { |field, place| warn_of_untyped(field, values[place]) }
      values.map { |value| WireValues.plain?(value) ? value : StreamTypes.exact(value) }
    end

    # Returns whether it has warned.
    def warn_of_untyped(field, value)
      message = case value
                when Symbol then "field #{field} is a Symbol, but later steps can get a String: return a String"
                when Rational then "field #{field} is a Rational but has no type, so its receivers get a string. Declare it as Integer or BigDecimal"
                else StreamTypes.undeclared(field, value) or return false
                end
      log.warn([Position.of_method(gstorm_origin), message].compact.join(": "))
      true
    end
  end
end
