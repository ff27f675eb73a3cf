# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/diagnostics/position"

module Gstorm
  # Takes one tuple after the other from a spout's each_tuple.
  #
  # After an exception each_tuple is called again, so that it can connect to its source again. If it then yields the
  # same tuples as before, as it does for a file, they aren't emitted again, and the rest of the source is lost.
  class Source
    # The number of first tuples by which a repeated source is recognised.
    KNOWN = 10

    # each_tuple: the Method.
    def initialize(each_tuple)
      @each_tuple = each_tuple
      @seen = []
      @ready = []
    end

    # Returns the next tuple that each_tuple yields. Raises StopIteration at its end, and any exception of each_tuple.
    def next
      raise StopIteration if @ended

      @ready = restart if @failure
      tuple = @ready.empty? ? take : @ready.shift
      @seen << tuple if @seen.size < KNOWN
      tuple
    end

    # The line where each_tuple has yielded the last tuple.
    def position = Position.of_running(@fiber)

    private

    def take
      @fiber ||= Fiber.new { run }
      tuple = @fiber.resume
      raise StopIteration if @ended

      tuple
    rescue StopIteration
      @ended = true
      raise
    rescue StandardError, ScriptError, SystemStackError => e
      @fiber = nil
      @failure = e
      @ended = e.is_a?(EmitError) # the same error would follow again
      raise
    end

    def run
      @each_tuple.call { |*values| Fiber.yield(values.size > 1 ? values : values.first) }
      @ended = true
    end

    # Calls each_tuple again. Returns its first tuples if they differ from those of the first call.
    def restart
      failure = @failure
      @failure = nil
      tuples = []
      @seen.each do |known|
        tuples << take
        return others(tuples) unless tuples.last == known
      end
      give_up(failure) if @seen.size == KNOWN
      @seen.empty? ? tuples : others(tuples << take)
    rescue StandardError, ScriptError, SystemStackError => e
      raise if e.is_a?(StopIteration) || e.is_a?(EmitError) || tuples.size < @seen.size || @seen.empty?

      give_up(failure)
    end

    def others(tuples)
      @seen = []
      tuples
    end

    def give_up(failure)
      @ended = true
      error = EmitError.new("the rest of each_tuple is lost: called again after an error, it yields the same tuples")
      error.place = Position.of_error(failure)
      raise error, cause: failure
    end
  end
end
