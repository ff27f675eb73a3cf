# frozen_string_literal: true

require "gstorm/diagnostics/own_code"
require "gstorm/runtime/java_tuple"
require "gstorm/runtime/storm_bolt_collector"

module Gstorm
  # Runs an object that has the methods of Storm's bolt interface (prepare, execute, cleanup). As in Storm, an exception
  # ends the process, unless the configuration has redstorm.on_exception: fail_tuple.
  class NativeBolt
    ON_EXCEPTION = "redstorm.on_exception"

    # Returns what the bolt of a class declares to the host.
    def self.features(clazz) = OwnCode.mentions?(clazz, :ack) ? %w[storm serial manual_ack] : %w[storm serial]

    # optional: see StormBoltCollector.
    def initialize(object, optional: false)
      @object = object
      @optional = optional
    end

    def gstorm_collector(session, context) = StormBoltCollector.new(session, context, optional: @optional)

    def gstorm_open(config, context, collector)
      @survives = config[ON_EXCEPTION] == "fail_tuple"
      @object.prepare(config, context, collector) if @object.respond_to?(:prepare)
    end

    def gstorm_execute(tuple) = @object.execute(tuple)

    def gstorm_close
      @object.cleanup if @object.respond_to?(:cleanup)
    end

    def gstorm_survives?(_error) = @survives
  end
end
