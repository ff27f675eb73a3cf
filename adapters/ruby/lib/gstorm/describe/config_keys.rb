# frozen_string_literal: true

require "gstorm/diagnostics/spelling"
require "gstorm/duration"

module Gstorm
  # Storm's configuration keys, and the names by which they are set in code.
  module ConfigKeys
    # What the setters of Storm's Config class set: debug (setDebug) sets topology.debug.
    SETTERS = {
      "acker_executors" => "topology.acker.executors",
      "classpath" => "topology.classpath",
      "debug" => "topology.debug",
      "environment" => "topology.environment",
      "fall_back_on_java_serialization" => "topology.fall.back.on.java.serialization",
      "kryo_factory" => "topology.kryo.factory",
      "max_spout_pending" => "topology.max.spout.pending",
      "max_task_parallelism" => "topology.max.task.parallelism",
      "message_timeout_secs" => "topology.message.timeout.secs",
      "num_ackers" => "topology.acker.executors",
      "num_event_loggers" => "topology.eventlogger.executors",
      "num_workers" => "topology.workers",
      "optimize" => "topology.optimize",
      "skip_missing_kryo_registrations" => "topology.skip.missing.kryo.registrations",
      "stats_sample_rate" => "topology.stats.sample.rate",
      "tick_tuple_freq_secs" => "topology.tick.tuple.freq.secs",
      "topology_priority" => "topology.priority",
      "topology_strategy" => "topology.scheduler.strategy",
      "topology_worker_max_heap_size" => "topology.worker.max.heap.size.mb"
    }.freeze

    module_function

    # Storm's key for debug, setDebug or set_debug, or nil.
    def key(name)
      SETTERS[snake(name).delete_prefix("set_")]
    end

    # TOPOLOGY_WORKER_CHILDOPTS is topology.worker.childopts.
    def key_of_constant(name) = name.to_s.downcase.tr("_", ".")

    # The settings of a spout whose tuples have their time in a field.
    def event_time(field, lag, format, zone)
      { "gstorm.time.field" => field.to_s, "gstorm.time.lag.secs" => Duration.in_seconds(lag, "lag"),
        "gstorm.time.format" => format&.to_s, "gstorm.time.zone" => zone }.compact
    end

    # Returns the value of a setting as gstorm takes it. The values of the user's own keys stay as they are.
    def value(key, value) = key.to_s.start_with?("gstorm.", "topology.", "supervisor.") ? Duration.in_seconds(value, key) : value

    def snake(name) = name.to_s.gsub(/([a-z\d])([A-Z])/, '\1_\2').downcase
  end
end
