# frozen_string_literal: true

require "gstorm/builtin"
require "gstorm/describe/blockless"
require "gstorm/describe/definition"
require "gstorm/describe/error_rules"
require "gstorm/errors"
require "gstorm/external"
require "gstorm/describe/launch"
require "gstorm/logger"
require "gstorm/diagnostics/position"
require "gstorm/describe/topology_registry"

module Gstorm
  # A topology. A subclass declares its spouts and bolts, and their connections.
  #
  #   class WordCount < Gstorm::Topology
  #     spout Lines, parallelism: 2, args: ["posts.ndjson"]
  #     bolt(Split) { from Lines }
  #     bolt(Count, args: { min: 3 }) { from Split, fields: :word }
  #     configure { max_spout_pending 1000 }
  #   end
  class Topology
    extend ErrorRules

    OPTIONS = %i[id parallelism tasks args].freeze

    # These can be used in a topology's class body: External["report.py:Report"], Builtin["lines", path: "posts.txt"].
    External = Gstorm::External
    Builtin = Gstorm::Builtin

    class << self
      def inherited(subclass)
        super
        subclass.instance_variable_set(:@gstorm_file, Position.first_caller)
        TopologyRegistry.seen(subclass, Position.of_caller)
      end

      # spout Class, id:, parallelism:, tasks:, args: do ... end
      def spout(clazz, *args, &block)
        declare(SpoutDefinition, clazz, args, &block)
      end

      # bolt Class, id:, parallelism:, tasks:, args: do from Other, fields: :word end
      def bolt(clazz, *args, &block)
        declare(BoltDefinition, clazz, args, &block)
      end

      # Begins a flow with the tuples of a spout: stream(Tweets, parallelism: 2). Options and block are those of spout. See Flow.
      def stream(spout, **options, &block)
        step = recorded_steps.add(:stream, [], [], {}, definition: flow_component(:spout, spout, options, &block))
        Flow.new(self, step)
      end

      # Begins a table with the tuples of a spout or a flow. Each replaces the row with its key, or deletes that row if its field operation
      # is "delete". Options and block are those of spout. docs/guides/tables.md explains tables.
      def table(source, key:, **options, &block)
        steps = recorded_steps
        declares = !source.is_a?(Flow)
        source = stream(source, **options, &block) if declares
        Flow.new(self, steps.add(:table, [Flow.step_of(source)], [key], { declares: declares }))
      end

      # Returns the definition of a flow's spout or bolt, which the topology may have already. The second Save has the id save_2.
      def flow_component(kind, component, options, &block)
        if component.is_a?(Definition)
          raise DefinitionError, "#{component.id} is already declared: pass its options and block to #{kind}" if block || options.any?

          return component
        end

        name = Input.id_of(component)
        id = (1..).lazy.map { |number| number == 1 ? name : "#{name}_#{number}" }.find { |free| components.none? { |other| other.id == free } }
        __send__(kind, component, { id: id }.merge(options), &block)
      end

      # Begins a flow with the calls of a function, whose arguments are the fields: drpc(:seen, :user). docs/guides/functions.md explains functions.
      def drpc(function, *fields)
        fields = fields.empty? ? ["args"] : fields.flatten.map(&:to_s)
        stream(Builtin["drpc", function: function.to_s, fields: fields], id: function) { output_fields(*fields) }
      end

      # Declares a bolt that runs a command which speaks the multilang protocol: shell_bolt %w[python3 split.py], id:
      # :split do ...
      def shell_bolt(command, id:, dir: nil, **options, &block)
        bolt(shell(command, id, dir), id: id, **options, &block)
      end

      def shell_spout(command, id:, dir: nil, **options, &block)
        spout(shell(command, id, dir), id: id, **options, &block)
      end

      # Adds a query over the streams of the topology: query "SELECT user FROM logins WHERE ok = false INTO alerts". Bolts
      # subscribe to its results by the name behind INTO: from :alerts. docs/reference/sql-dialect.md explains its dialect.
      def query(text)
        register
        queries << { "text" => text.to_str, "at" => Position.of_caller.to_h }
        nil
      end

      # Adds standard SQL. It reads the topology's streams as tables, and can call the functions that are passed by name:
      # sql "INSERT INTO risky SELECT id FROM orders WHERE score(note) > 3", score: ->(note) { note.size }
      # Bolts subscribe to a result by the name after INSERT INTO. See docs/guides/sql.md. Flows are passed by name too, and are read as
      # tables. Returns the flow of the last statement, which steps can follow if that is a SELECT.
      def sql(text, **names)
        require "gstorm/describe/sql_functions"
        steps = recorded_steps
        flows, functions = names.partition { |_, given| given.is_a?(Flow) }.map(&:to_h)
        functions.each { |name, function| SqlFunctions.add(name, function) }
        query(text)
        queries.last["functions"] = functions.keys.map(&:to_s)
        step = steps.add(:sql, flows.values.map { |flow| Flow.step_of(flow) }, [], { text: text.to_str, names: flows.keys })
        step.functions = functions.values
        Flow.new(self, step)
      end

      # Sets the topology's name and configuration. The block gets the environment, :local or :cluster. It is evaluated
      # when the topology is described, but not in tasks.
      def configure(name = nil, &block)
        register
        @topology_name = name.to_s if name
        @configure_block = block if block
      end

      # Sets options for the submission to a cluster: submit_options { set_initial_status :inactive }.
      def submit_options(&block)
        @submit_options_block = block if block
      end

      # Defines code that is run once the topology runs. It can use `cluster`.
      def on_submit(method_name = nil, &block)
        check_submit(method_name, block)
        @submit_block = block || ->(env) { __send__(method_name, env) }
      end

      def log = @log ||= Logger.new(name)

      # The declared spouts and bolts. gstorm adds those that it makes of the steps of flows.
      def components = @components ||= []

      # The queries, in the form of the topology description.
      def queries = @queries ||= []

      def spouts = components.grep(SpoutDefinition)
      def bolts = components.grep(BoltDefinition)
      def topology_name = @topology_name ||= ImplicitId.of(name)
      attr_reader :flow_steps, :configure_block, :submit_options_block, :submit_block

      Blockless.guard(self, %i[drpc query sql])

      private

      def recorded_steps
        require "gstorm/flow"
        @flow_steps ||= FlowSteps.new
      end

      def register
        TopologyRegistry.choose(self)
      end

      def declare(definition_class, clazz, args, &block)
        register
        at = Position.of_caller
        options = args.last.is_a?(Hash) ? args.pop.transform_keys(&:to_sym) : {}
        check_arguments(clazz, args, options)
        definition = definition_class.new(clazz, options.fetch(:args) { args.first }, options.fetch(:id) { Input.id_of(clazz) },
                                          options.fetch(:parallelism, 1), tasks: options[:tasks], at: at)
        definition.instance_exec(&block) if block
        components << definition
        definition
      end

      def check_submit(method_name, block)
        raise DefinitionError, "on_submit takes a block or the name of a method, not both: remove #{method_name.inspect}" if block && method_name
      end

      def check_arguments(clazz, args, options)
        raise DefinitionError, "#{clazz} has surplus arguments: pass those of initialize as args: [...]" if args.size > (options.key?(:args) ? 0 : 1)

        unknown = options.keys - OPTIONS
        return if unknown.empty?

        raise ArgumentError, "unknown option #{unknown.first} of #{clazz}#{Spelling.suggestion(unknown.first, OPTIONS)}"
      end

      def shell(command, id, dir)
        require "gstorm/shell_component"
        ShellComponent.new(id.to_s, Array(command), dir: dir)
      end
    end

    # The cluster that the topology runs in, for on_submit: shutdown, kill_topology, activate, deactivate.
    # nil on a real cluster, as in RedStorm.
    attr_reader :cluster

    # Describes and submits the topology, and then runs the code of on_submit.
    def start(env)
      submission = Submission.of(self.class, env)
      @cluster = Launch.submit(submission)
      @cluster = nil unless env == :local
      block = self.class.submit_block
      instance_exec(env, &block) if block
    end

    def log = self.class.log
  end
end
