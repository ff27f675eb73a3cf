# frozen_string_literal: true

require "gstorm/describe/outputs"
require "gstorm/tuple"

module Gstorm
  # The position of a task in its topology, as the host has described it in the handshake.
  class Context
    TYPES_CONFIG = "gstorm.types"

    def initialize(raw, config)
      @raw = raw
      @config = config
    end

    # The context as the host has sent it.
    def to_h = @raw
    def [](key) = @raw[key]

    def task_id = @raw["taskid"]
    def component_id = @raw["componentid"] || tasks[task_id.to_s]
    def topology_name = @config["topology.name"]

    # The ids of a component's tasks, in ascending order.
    def component_tasks(id) = tasks.filter_map { |task, component| task.to_i if component == id.to_s }.sort

    # The index of this task among those of its component, from 0.
    def task_index = component_tasks(component_id).index(task_id)

    # The fields of the streams that the component receives: an Array for each stream, without repetitions.
    def input_fields = (@raw["source->stream->fields"] || {}).values.flat_map(&:values).compact.uniq

    # The class for tuples from that stream of a task. It has a reader for each field.
    def tuple_class(component, stream, task)
      @tuple_classes ||= Hash.new { |classes, source| classes[source] = {} }
      @tuple_classes[task][stream] ||= tuples_of(component, stream).from(component, stream, task)
    end

    # How this component is subscribed to a stream, nil if it isn't or the host doesn't say.
    def grouping(component, stream) = @raw.dig("source->stream->grouping", component, stream)

    # The fields of an output stream of this component, nil if it isn't declared or the host doesn't list streams.
    def output_fields(stream) = @raw.dig("stream->outputfields", stream)

    # The types of an output stream's fields, by name. Fields without a type are missing.
    def output_types(stream) = @config.dig(TYPES_CONFIG, "outputs", stream) || {}

    # Whether the host lists the output streams of this component.
    def outputs_known? = @raw.key?("stream->outputfields")
    def output_streams = (@raw["stream->outputfields"] || {}).keys

    # Whether any bolt subscribes to an output stream of this component; true if the host doesn't say.
    def consumed?(stream)
      targets = @raw["stream->target->grouping"]
      targets.nil? || !(targets[stream] || {}).empty?
    end

    private

    def tasks = @raw["task->component"] || {}
    def source_fields(component, stream) = @raw.dig("source->stream->fields", component, stream) || Tuple::NO_FIELDS

    def tuples_of(component, stream)
      fields = source_fields(component, stream)
      types = @config.dig(TYPES_CONFIG, "inputs", component, stream) or return Tuple.of(fields)
      require "gstorm/types/typed_tuple"
      TypedTuple.of(fields, types)
    end
  end
end
