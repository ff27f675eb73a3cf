# frozen_string_literal: true

require "gstorm/topology"
require "red_storm/configuration"
require "red_storm/storm"

module RedStorm
  module DSL
    class TopologyDefinitionError < Gstorm::DefinitionError; end

    # RedStorm's topology. It differs from Gstorm::Topology in two points: each bolt needs a block, and unknown options
    # and surplus arguments are ignored.
    class Topology < Gstorm::Topology
      DEFAULT_SPOUT_PARALLELISM = 1
      DEFAULT_BOLT_PARALLELISM = 1

      ComponentDefinition = Gstorm::Definition
      SpoutDefinition = Gstorm::SpoutDefinition
      BoltDefinition = Gstorm::BoltDefinition

      class << self
        def bolt(clazz, *args, &block)
          raise TopologyDefinitionError, "#{clazz}: bolt definition body required" unless block

          super
        end

        # Returns the topology as an object, for specs. Raises an error if ids are duplicate or unknown.
        def build_topology
          resolve_ids!(components)
          Storm::StormTopology.new(components)
        end

        def resolve_ids!(components)
          ids = components.map(&:id)
          components.each do |component|
            name = component.clazz.to_s
            raise "duplicate id in #{name} on id=#{component.id}" if ids.count(component.id) > 1

            lost = component.inputs.map(&:from) - ids
            raise "cannot resolve #{name} source id=#{lost.first}" unless lost.empty?
          end
        end

        # The default id of a component with that class.
        def underscore(clazz) = Gstorm::ImplicitId.of(clazz)

        private

        def check_arguments(_clazz, _args, _options) = nil
        def check_submit(_method_name, _block) = nil
      end
    end
  end

  SimpleTopology = DSL::Topology
end
