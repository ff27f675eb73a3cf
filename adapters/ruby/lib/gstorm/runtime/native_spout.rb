# frozen_string_literal: true

require "gstorm/runtime/native_bolt"
require "gstorm/runtime/storm_spout_collector"

module Gstorm
  # Runs an object that has the methods of Storm's spout interface (open, next_tuple, ack, fail, ...). NativeBolt says
  # what an exception does.
  class NativeSpout
    # optional: see StormSpoutCollector.
    def initialize(object, optional: false)
      @object = object
      @optional = optional
      @next = object.respond_to?(:next_tuple) ? :next_tuple : :nextTuple
    end

    def gstorm_collector(session, context) = StormSpoutCollector.new(session, context, optional: @optional)

    def gstorm_open(config, context, collector)
      @survives = config[NativeBolt::ON_EXCEPTION] == "fail_tuple"
      call(:open, config, context, collector)
    end

    def gstorm_next = @object.public_send(@next)
    def gstorm_ack(id) = call(:ack, id)
    def gstorm_fail(id) = call(:fail, id)
    def gstorm_activate = call(:activate)
    def gstorm_deactivate = call(:deactivate)
    def gstorm_close = call(:close)
    def gstorm_survives?(_error) = @survives
    def gstorm_finished? = false

    private

    # All methods except next_tuple are optional.
    def call(name, *args)
      @object.public_send(name, *args) if @object.respond_to?(name)
    end
  end
end
