# frozen_string_literal: true

require "gstorm/protocol/block_results"
require "gstorm/runtime/bolt_task"

module Gstorm
  # Runs a bolt that takes blocks: a function of SQL, or steps of a flow without state. The results of slow calls are sent before the
  # block's end, and the time limit applies to each call.
  #
  # The bolt makes the BlockResults by gstorm_results. Its gstorm_compute(tuples, values, width, from, to) adds to them for the rows from...to,
  # and yields the exception of each row that fails. tuples: their class. values: those of all rows, width for each.
  class BlockTask < BoltTask
    # The maximum number of calls between two readings of the clock.
    MOST_CALLS = 2048

    private

    def open(component)
      super
      @results = component.gstorm_results(@session.outbox)
      @calls = 1
      @session.handles do # called in the background, so the results before a call that has suddenly become slow do not wait for it
        if @results.waiting?
          @results.write
          @progress = Object.new
        end
        component.gstorm_tuple || @progress
      end
    end

    def handle(message)
      return super unless message.key?("block")

      @results.first = message["first"]
      values = message["block"]
      values = integers_of(values) if values.is_a?(String)
      compute(tuple_class(message), values, message["rows"])
      values.clear # see BlockResults#encode
    end

    # Returns the values of a binary block, and frees its text: see BlockResults#encode.
    def integers_of(block)
      binary = block.unpack1("m0")
      binary.unpack("l<*").tap { [block, binary].each(&:clear) }
    end

    def compute(tuples, values, count)
      @calls = count if @session.config["gstorm.vectorized"]
      done = 0
      written = @session.clock
      while done < count
        calls = [count - done, @calls].min
        before = @session.busy_since = @session.clock
        @component.gstorm_compute(tuples, values, values.size / count, done, done += calls) { |error| fail_row(error, tuples) }
        now = @session.clock
        @calls = now - before < Session::QUICK_SECS ? [@calls + calls, MOST_CALLS].min : 1
        next if now - written < Outbox::MAX_DELAY

        @results.write
        written = now
      end
    ensure
      @results.write
    end

    def fail_row(error, tuples)
      @tuple = tuples.make(@results.first, [])
      error.place ||= Position.of_method(@component.gstorm_origin) if error.is_a?(EmitError)
      report_or_raise(error, @tuple)
      @results.fail
      @tuple = nil
    end
  end
end
