# frozen_string_literal: true

require "gstorm/logger"

module Gstorm
  # Writes metrics to the log, for hosts without gstorm's extension. Storm ends its whole worker at a metric that no Java
  # code has registered.
  class MetricLog
    # The minimum time in seconds between two lines.
    EVERY_SECS = 60

    def initialize(session)
      @session = session
      @lock = Mutex.new
      @values = {}
      @due = 0
    end

    # type: "count" to add the value to those before. Any thread may call it.
    def note(name, value, type)
      line = @lock.synchronize do
        @values[name] = type == "count" ? @values.fetch(name, 0) + value : value
        @changed = true
        take if @session.clock >= @due
      end
      write(line)
    end

    # Writes what has changed since the last line.
    def finish = write(@lock.synchronize { take if @changed })

    private

    def take
      @changed = false
      @due = @session.clock + EVERY_SECS
      "metrics: #{@values.map { |name, value| "#{name} #{value}" }.join(", ")}"
    end

    def write(line)
      @session.log(Logger::LEVELS[:info], line) if line
    end
  end
end
