# frozen_string_literal: true

require "gstorm/runtime/spout_collector"

module Gstorm
  # A spout's collector with the methods of Storm's SpoutOutputCollector.
  class StormSpoutCollector < SpoutCollector
    # optional: whether a component that declares no output fields may emit; nobody gets these tuples.
    def initialize(session, context, optional: false)
      super(session, context)
      @optional = optional
      ignore_undeclared
    end

    # emit([stream,] values [, id])
    def emit(*args)
      stream = args.shift unless args.first.respond_to?(:to_ary)
      values, id = args
      emit_values(values.to_ary, id: id, stream: stream, optional: @optional)
    end

    # emitDirect(task, [stream,] values [, id])
    def emit_direct(task, *args)
      stream = args.shift unless args.first.respond_to?(:to_ary)
      values, id = args
      emit_values(values.to_ary, id: id, stream: stream, task: task, optional: @optional)
    end
    alias emitDirect emit_direct

    alias reportError report_error
  end
end
