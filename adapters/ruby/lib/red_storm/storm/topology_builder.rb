# frozen_string_literal: true

require "gstorm/describe/definition"
require "gstorm/diagnostics/position"

module RedStorm
  module Storm
    # The result of TopologyBuilder.
    StormTopology = Struct.new(:components)

    # Storm's TopologyBuilder, in Ruby's and Java's spelling.
    class TopologyBuilder
      def initialize
        @components = []
      end

      # component: a JRubySpout, a TestWordSpout, or any object or class with the methods of a spout.
      def set_spout(id, component, parallelism = 1)
        add(Gstorm::SpoutDefinition, id, component, parallelism)
      end

      # Returns a Declarer, by which the inputs are declared: set_bolt(id, component, parallelism).shuffleGrouping("id")
      def set_bolt(id, component, parallelism = 1)
        add(Gstorm::BoltDefinition, id, component, parallelism)
      end

      def create_topology = StormTopology.new(@components)

      alias setSpout set_spout
      alias setBolt set_bolt
      alias createTopology create_topology

      private

      def add(definition_class, id, component, parallelism)
        definition = definition_class.new(component, nil, id, parallelism || 1, at: Gstorm::Position.of_caller)
        @components << definition
        Declarer.new(definition)
      end
    end

    # The result of set_spout and set_bolt.
    class Declarer
      GROUPINGS = %i[shuffle global none all direct local_or_shuffle fields partial_key].freeze

      def initialize(definition)
        @definition = definition
      end

      # shuffle_grouping(id [, stream]); fields_grouping(id, [stream,] fields)
      GROUPINGS.each do |grouping|
        define_method(:"#{grouping}_grouping") do |id, *args|
          fields = args.pop if args.last.is_a?(Array)
          @definition.source(id, fields ? { grouping => fields } : grouping, args.first)
          self
        end
      end

      def add_configuration(key, value)
        @definition.set(key, value)
        self
      end

      def add_configurations(config)
        config&.each { |key, value| @definition.set(key, value) }
        self
      end

      def set_num_tasks(count)
        @definition.tasks = count
        self
      end

      instance_methods(false).each do |name|
        alias_method name.to_s.gsub(/_(\w)/) { $1.upcase }, name
      end

      # setDebug(true), setMaxSpoutPending(10), ...
      def method_missing(name, *args)
        return super unless @definition.respond_to?(name)

        @definition.public_send(name, *args)
        self
      end

      def respond_to_missing?(name, include_private = false) = @definition.respond_to?(name) || super
    end
  end
end
