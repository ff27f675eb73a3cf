# frozen_string_literal: true

require "gstorm/logger"

module Gstorm
  # Sends what a task prints to its log, for hosts that don't read it elsewhere. Storm reads a component's stderr only now
  # and then, so a component that prints much there would wait for ever.
  class PrintedLines
    CHUNK = 64 * 1024

    # io: the pipe that the process prints to.
    def initialize(io, session)
      @io = io
      @session = session
      @lock = Mutex.new
      @rest = String.new
    end

    # Starts the thread that reads the pipe. From now on, what Ruby code writes to stderr goes there too. What other
    # programs and crashes of Ruby itself write there stays where it is.
    def start
      $stderr = $stdout
      Thread.new { IO.select([@io]) until flush.nil? }.name = "gstorm prints"
    end

    # Sends what was printed so far. Returns nil if nothing more can come, because the process has closed its stdout.
    def flush
      @lock.synchronize do
        while (chunk = @io.read_nonblock(CHUNK, exception: false)).is_a?(String)
          *lines, @rest = (@rest << chunk).split("\n", -1)
          lines.each { |line| log(line) }
        end
        chunk
      end
    end

    # Sends the rest, at the end of the process.
    def finish
      flush
      log(@rest) unless @rest.empty?
    end

    private

    def log(line) = @session.log(Logger::LEVELS[:info], line.dup.force_encoding(Encoding::UTF_8).scrub)
  end
end
