# frozen_string_literal: true

require "gstorm/describe/blockless"
require "gstorm/describe/component_class"
require "gstorm/configurator"
require "gstorm/describe/declared_class"
require "gstorm/diagnostics/variable_uses"
require "gstorm/runtime/hooks"
require "gstorm/logger"
require "gstorm/metrics"
require "gstorm/describe/outputs"

module Gstorm
  # The common part of Gstorm::Spout and Gstorm::Bolt. Subclasses inherit everything that a class declares. The library's instance
  # variables begin with @gstorm_, because all others belong to the subclass.
  module Component
    def self.included(base)
      base.extend(Hooks)
      base.extend(ClassMethods)
      base.hook :on_init
      base.hook :on_close
    end

    # The declarations of a component class.
    module ClassMethods
      # Declares the fields of the default stream, and of other streams by their names: output_fields :word, :n, late:
      # [:word]. A field can have a type, and a class of Struct or Data stands for its members: output_fields Order, amount: BigDecimal,
      # late: [:user, { at: Time }]. See Fields.
      def output_fields(*args)
        @gstorm_outputs = own_outputs.merge(Outputs.parse(*args))
      end

      # Declares a stream: stream :late, [:word], direct: true
      def stream(name, fields, direct: false)
        own_outputs.declare(name, fields, direct: direct)
      end

      # Sets the component's own configuration: configure { debug true; set "my.key", 1 }
      def configure(&block)
        @gstorm_configure_block = block
      end

      def log = @gstorm_log ||= Logger.new(name)

      def outputs = inherited_from(:outputs, Outputs.new).merge(own_outputs)

      def component_outputs(_args) = outputs

      # args: the arguments of initialize. Plain components of Storm and RedStorm need them; here the result does not
      # depend on them.
      def component_config(_args = nil)
        configurator = Configurator.new
        configurator.instance_exec(&@gstorm_configure_block) if @gstorm_configure_block
        inherited_from(:component_config, {}).merge(configurator.config)
      end

      def component_class(args) = DeclaredClass.new(self, args)
      def new_component(args) = ComponentClass.instance(self, args)

      # Whether the class has a handler.
      def handles? = method_defined?(required_hook) || private_method_defined?(required_hook)

      # The features of the protocol that the component needs beside those of all components.
      def features = []

      # The handlers whose return value is emitted although no option of the class says so: see ResultGuard.
      def gstorm_implicit_results = gstorm_result_declared? ? [] : [required_hook]
      def gstorm_result_declared? = @gstorm_result_declared || inherited_from(:gstorm_result_declared?, false)

      # Returns [message, hint] for each mistake in the class.
      def mistakes = []

      Blockless.guard(self, %i[output_fields stream])

      private

      def implement(name, arguments, method_name = nil, &block)
        raise DefinitionError, "#{name} takes a block or the name of a method, not both: remove #{method_name.inspect}" if block && method_name

        super
      end

      def own_outputs = @gstorm_outputs ||= Outputs.new

      def inherited_from(name, default)
        superclass.respond_to?(name) ? superclass.public_send(name) : default
      end
    end

    # config is the configuration of the topology, overridden by that of the component. Both it and context are set before on_init.
    # Without a task, as in a unit test, they return @config and @context.
    def config = @gstorm_config || @config
    def context = @gstorm_context || @context

    def log = self.class.log
    def metric = @gstorm_metric ||= Metrics.new(@gstorm_collector)

    # Before Ruby 3.4 each NoMethodError has this text in its message. It is short because a component refers to its
    # whole configuration.
    def inspect = "#<#{self.class}>"

    # Reports a value under a name.
    def report_metric(name, value) = metric.gauge(name, value)

    private

    # Connects the component to its task. Released programs read @config, @context and @collector, so these are set too, unless the class
    # uses them for its own values.
    def gstorm_connect(config, context, collector)
      @gstorm_config = config
      @gstorm_context = context
      @gstorm_collector = collector
      uses = VariableUses.new(self.class)
      { :@config => config, :@context => context, :@collector => collector }.each do |name, value|
        instance_variable_set(name, value) if instance_variable_get(name).nil? && !uses.memoized?(name)
      end
      gstorm_check_variables(uses)
    end

    # Warns of mistakes in the VariableUses of the class.
    def gstorm_check_variables(_uses) = nil
  end
end
