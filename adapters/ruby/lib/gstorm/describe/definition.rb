# frozen_string_literal: true

require "gstorm/configurator"
require "gstorm/describe/error_rules"
require "gstorm/describe/implicit_id"
require "gstorm/describe/component_class"
require "gstorm/describe/input"
require "gstorm/describe/outputs"
require "gstorm/diagnostics/position"
require "gstorm/diagnostics/problem"
require "gstorm/protocol/wire_values"

module Gstorm
  # A component as its topology declares it. The block of the declaration is evaluated in this object, so the public
  # methods are what can be written there: settings, output_fields, from.
  class Definition < Configurator
    # The accepted numbers of tasks. gstorm's validator checks whether a number makes sense.
    COUNTS = (-2**31...2**31)

    attr_reader :clazz, :constructor_args, :component_class, :inputs, :at
    attr_accessor :id, :parallelism, :tasks

    # clazz: the component's class, or an object with the method component_class: see ComponentClass.
    def initialize(clazz, constructor_args, id, parallelism, tasks: nil, at: nil)
      super()
      @clazz = clazz
      @constructor_args = constructor_args
      @component_class = ComponentClass.of(clazz, constructor_args)
      @id = id.to_s
      @parallelism = count(:parallelism, parallelism)
      @tasks = tasks && count(:tasks, tasks)
      @at = at
      @outputs = Outputs.new
      @inputs = []
    end

    # Declares the fields of the component's streams. They override those of the class, stream by stream.
    def output_fields(*args)
      return @outputs.fields if args.empty?

      @outputs = @outputs.merge(Outputs.parse(*args))
    end

    # Declares a named stream. direct: true if the emitter chooses the task for each tuple.
    def stream(name, fields, direct: false)
      @outputs.declare(name, fields, direct: direct)
    end

    # Subscribes to a stream, in RedStorm's syntax: source Split, :shuffle; source Split, :fields => ["word"]; source
    # Split, :shuffle, :errors. A spout accepts it too, so that gstorm's validator can report it with its line.
    def source(from, grouping = :shuffle, stream = nil)
      @inputs << Input.parse(from, grouping, stream, Position.of_caller)
    end

    # Subscribes to a stream: from Split; from Split, fields: :word; from Split, :all; from Split, stream: :late,
    # grouping: :all.
    def from(from, positional = nil, stream: nil, grouping: nil, **by)
      given = [positional, grouping, *by.keys].compact.uniq(&:to_s)
      raise ArgumentError, "from takes one grouping, it got #{given.join(" and ")}" if given.size > 1

      @inputs << Input.parse(from, (by unless by.empty?) || grouping || positional || :shuffle, stream, Position.of_caller)
    end

    # The inputs in RedStorm's form: [[source id, grouping], ...].
    def sources
      inputs.map { |input| [input.from, { input.grouping.to_sym => input.fields }] }
    end

    def outputs = component_class.outputs.merge(@outputs)
    def component_config = component_class.config.merge(config)
    def new_instance = component_class.new_instance

    # The features of the protocol that only some components have.
    def features = component_class.respond_to?(:features) ? component_class.features : []

    # The component in the form of the topology description.
    def to_h
      { "id" => id, "kind" => kind, "class" => component_class.name, "run" => component_class.implementation,
        "parallelism" => parallelism, "tasks" => tasks || parallelism,
        "config" => WireValues.convert(component_config, "config of #{id}"),
        "outputs" => outputs.to_h, "inputs" => inputs.map(&:to_h), "at" => at&.to_h }.compact
    end

    # The mistakes that gstorm's validator can't find, because it doesn't know Ruby classes.
    def problems
      component_class.problems(kind).map { |message, hint| Problem.error(message, hint: hint, at: at) }
    end

    Blockless.guard(self, %i[output_fields stream source from])

    private

    def count(what, value)
      number = Integer(value, exception: false) unless value.is_a?(Float)
      return number if number && COUNTS.cover?(number)

      raise DefinitionError, "#{what} of #{@id} has to be a whole number, it is #{value.inspect}"
    end
  end

  # A spout of a topology.
  class SpoutDefinition < Definition
    # See Spout.event_time. This one is for built-in spouts, which have no Ruby class.
    def event_time(field, lag: 0, format: nil, zone: nil)
      config.merge!(ConfigKeys.event_time(field, lag, format, zone))
    end

    Blockless.guard(self, %i[event_time])

    def kind = "spout"
  end

  # A bolt of a topology.
  class BoltDefinition < Definition
    include ErrorRules

    def kind = "bolt"
    def component_config = gstorm_with_rules(super)
  end
end
