# frozen_string_literal: true

require "red_storm/dsl/topology"

module RedStorm
  module DSL
    # RedStorm's function: a chain of bolts. The first gets the id of a call and its argument; each passes the id on as its first field, and
    # the answer is the second field of the last. The function has the topology's name. docs/guides/functions.md
    class DRPCTopology < Topology
      # A bolt of the chain. Its input is the bolt before it.
      class InputBoltDefinition < BoltDefinition
        # grouping :shuffle; grouping fields: :word. By default any task gets a tuple.
        def grouping(grouping = nil)
          @grouping = grouping if grouping
          @grouping || :none
        end
      end

      CALLS = "drpc_spout"
      RESULT = "result"
      RETURN = "return_results"

      class << self
        def spout(*) = raise(TopologyDefinitionError, "#{self}: the spout of a DRPC topology is there already")
        def bolt(clazz, *) = raise(TopologyDefinitionError, "#{self}: declare #{clazz} with input_bolt")

        def input_bolt(clazz, *args, &block)
          # what is not anchored would be missing in the answer
          clazz.receive_options.merge!(anchor: true, ack: true) if clazz.respond_to?(:anchor?)
          before = components.last&.id || CALLS
          declare(InputBoltDefinition, clazz, args, &block).tap { |bolt| bolt.source(before, bolt.grouping) }
        end

        # The components with those that take calls and answer them.
        def chain
          return [] if components.empty?

          answer = components.last.outputs.to_h.dig("default", "fields")&.at(1)
          raise TopologyDefinitionError, "#{self}: #{components.last.id} needs two output fields: the id and the result" unless answer

          calls = Gstorm::SpoutDefinition.new(Gstorm::Builtin["drpc", function: topology_name, id: "id"], nil, CALLS, 1)
          result = Gstorm::BoltDefinition.new(Gstorm::Builtin["map", fields: [{ result: answer }]], nil, RESULT, 1)
          result.source(components.last.id, :local_or_shuffle)
          returned = Gstorm::BoltDefinition.new(Gstorm::Builtin["return"], nil, RETURN, 1)
          returned.source(RESULT, :local_or_shuffle)
          [calls, *components, result, returned]
        end
      end

      # Calls functions of the topology after its submission: drpc.execute("reach", "http://example.org").
      LocalDRPC = Struct.new(:cluster) do
        def execute(function, arguments = "") = cluster.execute(function, arguments)
        def shutdown = nil
      end

      def start(env)
        submission = Gstorm::Submission.of(self.class, env)
        submission.components = self.class.chain
        @cluster = Gstorm::Launch.submit(submission)
        drpc = LocalDRPC.new(@cluster)
        @cluster = nil unless env == :local
        block = self.class.submit_block
        instance_exec(env, drpc, &block) if block
      end
    end
  end

  SimpleDRPCTopology = DSL::DRPCTopology
end
