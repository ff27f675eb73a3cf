# frozen_string_literal: true

require "gstorm/runtime/bolt_collector"

module Gstorm
  # A bolt's collector with the methods of Storm's OutputCollector.
  class StormBoltCollector < BoltCollector
    # optional: whether a component that declares no output fields may emit; nobody gets these tuples.
    def initialize(session, context, optional: false)
      super(session, context)
      @optional = optional
      ignore_undeclared
    end

    # emit([stream,] [anchor or anchors,] values)
    def emit(*args)
      *head, values = args
      stream = head.shift unless head.empty? || anchor?(head.first)
      emit_values(values.to_a, stream: stream, anchors: head.first, optional: @optional)
    end

    # emitDirect(task, [stream,] [anchor or anchors,] values)
    def emit_direct(task, *args)
      *head, values = args
      stream = head.shift unless head.empty? || anchor?(head.first)
      emit_values(values.to_a, stream: stream, anchors: head.first, task: task, optional: @optional)
    end
    alias emitDirect emit_direct

    # RedStorm's names for the different arguments of emit.
    def emit_tuple(values) = emit(values)
    def emit_anchor_tuple(tuple, values) = emit(tuple, values)
    def emit_tuple_stream(stream, values) = emit(stream, values)
    def emit_anchor_tuple_stream(stream, tuple, values) = emit(stream, tuple, values)

    alias reportError report_error

    private

    def anchor?(argument) = argument.is_a?(Tuple) || argument.is_a?(Array) || argument.nil?
  end
end
