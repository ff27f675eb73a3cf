# frozen_string_literal: true

require "gstorm/describe/definition"
require "gstorm/describe/launch"
require "gstorm/diagnostics/problem"
require "gstorm/describe/start"
require "gstorm/topology"
require "gstorm/describe/topology_file"

module Gstorm
  # Finds the components of a user's file by name: the components of its topology by their ids, and other classes of
  # spouts and bolts by the names of the classes.
  class FileComponents
    # file: a TopologyFile that was loaded. options: file, env.
    def initialize(file, options)
      @file = file
      @options = options
    end

    # Returns the definition of a component. Raises ProblemsError if there is none.
    def find(name)
      return of_function(name) if name.end_with?("()")

      of_topology.find { |definition| definition.id == name } || of_class(name) or raise ProblemsError, unknown(name)
    end

    # Returns the definitions of components by their names. Only gstorm knows the ids of steps, which have a dot unless the step is named. If a
    # name can be one, the result has all components of the topology, and its steps.
    def select(names)
      of_steps = names.select { |name| name.include?(".") || declared&.flow_steps&.named?(name) }
      steps = declared&.flow_steps if of_steps.any?
      names = of_topology.map(&:id) | (names - of_steps) if steps
      [names.to_h { |name| [name, find(name)] }, steps]
    end

    # Returns the definition of a bolt of a flow. plan: the JSON text by which gstorm names its steps. Raises ProblemsError.
    def of_flow(name, plan)
      require "gstorm/flows/flow_bolt"
      plan = JSON.parse(plan)
      last = declared&.flow_steps&.[](plan["last"]) or raise ProblemsError, unknown_step(name)
      bolt = FlowBolt.of(last, plan["steps"])
      require "gstorm/flows/steps_function" if plan["arguments"]
      BoltDefinition.new(plan["arguments"] ? StepsFunction.of(bolt, plan) : bolt, nil, name, 1, at: last.at)
    end

    # Called by Launch. Nothing after the submission is run.
    def submit(submission)
      throw :submitted, submission
    end

    private

    def of_topology = declared&.components || []

    # The class or the Submission of the topology, if the file has one. The block of configure isn't run, because only the describing
    # process needs the configuration.
    def declared
      @declared ||= begin
        clazz = @file.topology_if_any
        if clazz.nil? || (clazz <= Topology && clazz.instance_method(:start).owner == Topology) then clazz
        else
          Launch.target = self
          catch(:submitted) { Start.new(clazz, @options).run }
        end
      end
    end

    def of_function(id)
      require "gstorm/describe/sql_functions"
      name = id.delete_suffix("()").split(".").last
      clazz = SqlFunctions.bolt(name) or raise ProblemsError, Problem.error("#{@options.file} has no function #{name}", at: Position.at(@options.file, 1))
      BoltDefinition.new(clazz, nil, id, 1, at: Position.at(@options.file, 1))
    end

    def of_class(name)
      return unless name.match?(/\A[A-Z]\w*(::[A-Z]\w*)*\z/) && Object.const_defined?(name)

      clazz = Object.const_get(name)
      [SpoutDefinition, BoltDefinition].each do |kind|
        definition = kind.new(clazz, nil, name, 1, at: TopologyRegistry.position(clazz))
        return definition if definition.problems.empty?
      end
      nil
    end

    def unknown(name)
      ids = of_topology.map(&:id)
      Problem.error("#{@options.file} has no component #{name}", at: Position.at(@options.file, 1),
                    hint: "a component is #{"one of #{ids.join(", ")}, or " unless ids.empty?}the class of a spout or bolt")
    end

    def unknown_step(name)
      Problem.error("#{@options.file} has no step #{name} now, but had it when it was described", at: Position.at(@options.file, 1),
                    hint: "every task loads the file again, and the flows have to be the same each time: do not let them depend on " \
                          "the time, chance, or what only one machine has")
    end
  end
end
