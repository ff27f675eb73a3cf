# frozen_string_literal: true

require "gstorm/duration"
require "gstorm/testing/connection"
require "gstorm/types/tags"

module Gstorm
  module Testing
    # Drives the real bolts of a topology step by step: see Testing.harness. Each method returns when the topology is quiescent. It
    # raises ComponentFailed for an error of a component, KeyError for an unknown name, and ArgumentError for another error.
    class Harness
      # An error that a component has reported. file is empty if the position is not known.
      ComponentError = Struct.new(:component, :message, :file, :line)
      # A tuple that a component has given up, with the reason of its last failure.
      DeadLetter = Struct.new(:component, :tuple, :failures, :reason)

      def initialize(connection, **options)
        @connection = connection
        call("start", **options)
        started = true
      ensure
        connection.close unless started
      end

      # Has a spout emit tuples. Each is an Array of values or a Hash of fields; keywords are the fields of one tuple. The watermark
      # follows their event times as in a real run.
      def send_to(spout, *tuples, stream: nil, **fields)
        step("send", component: spout, stream: stream, tuples: fields.empty? ? tuples : [*tuples, fields])
      end

      # Raises the watermark of a spout, or of all that have event time. to: a Time, or a value as the time field has it. Windows close
      # that end at or before it, and timers fire that are due before it.
      def advance_watermark(to, spout: nil) = step("advance_watermark", time: to, component: spout)

      # Moves the processing time forward, for timers, ticks, windows, TTLs, redeliveries and idle spouts. Time.now is not affected.
      def advance_clock(seconds) = step("advance_clock", seconds: Float(Duration.in_seconds(seconds, "the step of advance_clock")))

      # Has the next tuple or timer of a bolt fail, without a call of the bolt. It is redelivered as the clock advances, or becomes a
      # dead letter (gstorm.retry.max).
      def fail_next(bolt, times: 1) = step("fail_next", component: bolt, times: times)

      # Takes a checkpoint, kills all processes, and starts new ones from the checkpoint.
      def restart = step("restart")

      # Ends the input of a spout, or of all. After the last one, all windows close, all timers fire, and on_close is called.
      def finish(spout = nil) = step("finish", component: spout)

      # Forgets the tuples that were emitted and received so far.
      def clear = step("clear")

      # The tuples that a component has emitted, in order within each task: Arrays of values, or with named: true Hashes of fields.
      def emitted(component, stream = nil, named: false) = call("emitted", component: component, stream: stream, named: named)
      alias [] emitted

      # The tuples that a captured sink has got, in the form of emitted.
      def received(sink, named: false) = call("received", component: sink, named: named)

      # The current rows of a table, as Hashes: those that a sink holds, or those of a named step.
      def table(component) = call("table", component: component)

      # The stored value of a bolt's state, or nil. key: the values of the fields by which the bolt is grouped.
      def state(bolt, name, *key) = Tags.restore(call("state", component: bolt, name: name, key: key))

      # When the timers of a key are due, as {name => Time}.
      def timers(bolt, *key) = call("timers", component: bolt, key: key).to_h { |name, at| [name.to_sym, time(at)] }

      # The processing time.
      def now = time(call("now"))

      # All ComponentErrors and all DeadLetters, the oldest first.
      def errors = call("errors").map { |e| ComponentError.new(*e.values_at("component", "message", "file", "line")) }
      def dead_letters = call("dead_letters").map { |l| DeadLetter.new(*l.values_at("component", "values", "failures", "reason")) }

      # What the components have printed, and gstorm's log.
      def log = call("log")

      # Kills the topology. A second call does nothing.
      def close
        connection = @connection
        @connection = nil
        connection&.release
        nil
      end

      def inspect = "#<#{self.class}>"

      private

      def call(...) = (@connection or raise Failed, "the harness is closed").call(...)

      def step(...)
        call(...)
        self
      end

      def time(seconds) = Time.at(Rational((seconds * 1000).round, 1000), in: "UTC")
    end
  end
end
