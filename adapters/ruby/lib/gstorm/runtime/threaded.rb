# frozen_string_literal: true

require "gstorm/stateful/lanes"

module Gstorm
  # Extends a bolt whose handlers run in threads, so that emit, fail, states and timers are about the call of the current thread.
  module Threaded
    # Holds the emits and timers of calls. It takes the places of Session and Effects.
    class Holder
      def initialize(session) = @session = session
      def emit(*emit) = (call = Lanes::Call.current) ? call.emits << emit : @session.emit(*emit)

      def timer(*timer)
        Lanes::Call.current.timers << timer
        nil
      end
    end

    # Extends the collector. A tuple is answered when its call has ended.
    module Collecting
      attr_writer :emitter

      def ack(tuple) = (super unless Lanes::Call.current)

      def fail(tuple)
        call = Lanes::Call.current or return super
        call.refused = true
        nil
      end
    end

    def gstorm_hold(session)
      @gstorm_collector.extend(Collecting).emitter = @gstorm_effects = Holder.new(session)
    end

    # Runs the handler of a call, in any thread, and returns its result.
    def gstorm_call(call)
      tuple = call.tuples[0]
      return gstorm_timer(tuple) if tuple.gstorm_class.stream == Tuple::TIMER

      call.batch? ? on_batch(key, call.tuples.dup) : on_receive(tuple)
    end

    # Emits what the handler of a call has returned. Only for the task's own thread.
    def gstorm_emit_result(call)
      @gstorm_tuple = call.anchors
      call.within { gstorm_emit_output(call.output) } if !call.output.nil? && @gstorm_auto_emit && !call.emitted
    ensure
      @gstorm_tuple = nil
    end

    private

    def gstorm_emit(...)
      Lanes::Call.current&.emitted = true
      super
    end

    def gstorm_current_tuple = (Lanes::Call.current&.anchors if @gstorm_auto_anchor)
    def gstorm_slots = Lanes::Call.current&.lane&.slots || super
  end
end
