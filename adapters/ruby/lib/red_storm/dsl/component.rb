# frozen_string_literal: true

require "gstorm/describe/component_class"
require "gstorm/configurator"
require "gstorm/describe/declared_class"
require "gstorm/runtime/hooks"
require "gstorm/logger"
require "gstorm/describe/output_fields_declarer"
require "gstorm/describe/outputs"
require "java"
require "red_storm/configurator"
require "red_storm/storm"

module RedStorm
  module DSL
    # The common part of RedStorm's spouts and bolts. Unlike those of Gstorm, subclasses only inherit methods, and not
    # fields, options or configuration.
    module Component
      def self.included(base)
        base.extend(ClassMethods)
        base.extend(Gstorm::Hooks)
        base.hook :on_init
        base.hook :on_close
      end

      # The declarations of a component class.
      module ClassMethods
        # output_fields :a, :b; and since 0.8: output_fields :a, :errors => [:message]
        def output_fields(*fields)
          @outputs = Gstorm::Outputs.parse(*fields)
        end

        def configure(&block)
          @configure_block = block
        end

        def configure_block = @configure_block ||= -> {}

        def log = @log ||= Java::OrgApacheLog4j::Logger.getLogger(name)
        def fields = outputs.fields
        def outputs = @outputs ||= Gstorm::Outputs.new

        def mistakes = []

        # The result of the block of configure.
        def configuration
          configurator = Configurator.new
          configurator.instance_exec(&configure_block)
          configurator.config
        end

        # In RedStorm, the name of the Java class that ran the component, and the file that it loaded.
        def java_proxy = "Java::RedstormStormJruby::JRuby#{kind.capitalize}"
        def base_class_path = Object.const_source_location(name)&.first

        # Describes the component to the topology. If the class overrides declare_output_fields or
        # get_component_configuration, an object of it is made and asked.
        def component_class(args) = Gstorm::DeclaredClass.new(self, args)

        def component_config(args = nil)
          config = own?(:get_component_configuration) ? instance(args).get_component_configuration : configuration
          (config || {}).to_h.transform_keys(&:to_s)
        end

        def component_outputs(args = nil)
          return outputs unless own?(:declare_output_fields)

          Gstorm::OutputFieldsDeclarer.new.tap { |declarer| instance(args).declare_output_fields(declarer) }.outputs
        end

        private

        def own?(method) = instance_method(method).owner != Component

        # RedStorm never gave arguments to Ruby components. Here initialize gets them if it accepts them.
        def instance(args)
          args = [args] if args.is_a?(Hash)
          arity = instance_method(:initialize).arity
          takes = arity.negative? ? Array(args).size >= ~arity : Array(args).size == arity
          takes ? new(*args) : new
        end
      end

      attr_reader :config, :context, :collector

      def log = self.class.log

      # The methods of Storm's interface. A class may override these two.
      def declare_output_fields(declarer)
        self.class.outputs.streams.each do |stream, declared|
          fields = Fields.new(declared.fields)
          default = stream == Gstorm::Outputs::DEFAULT && declarer.respond_to?(:declare)
          default ? declarer.declare(fields) : declarer.declareStream(stream, fields)
        end
      end

      def get_component_configuration = self.class.configuration
    end
  end
end
