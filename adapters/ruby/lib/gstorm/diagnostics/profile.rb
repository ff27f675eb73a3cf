# frozen_string_literal: true

module Gstorm
  # Samples which lines of a component take its time, while the host asks for that. Without requests there is no thread
  # for it.
  class Profile
    EVERY_SECS = 0.01
    SEND_SECS = 1
    DEEPEST = 100 # frames of a sample
    LIBRARY = "#{File.dirname(__dir__)}/"

    # The block is called with the stacks since the last call: each an array of names, the outermost first, with the
    # number of samples. session tells whether a handler runs.
    def initialize(session, &send)
      @session = session
      @send = send
      @lock = Mutex.new
    end

    # Samples for so many seconds from now on.
    def extend(seconds)
      @lock.synchronize do
        @until = now + seconds
        return if @thread

        @thread = Thread.new { run }
        @thread.name = "gstorm profile"
      end
    end

    private

    def run
      stacks = Hash.new(0)
      due = now + SEND_SECS
      loop do
        sleep EVERY_SECS
        stack = @session.busy? ? stack_of(Thread.main.backtrace_locations) : []
        stacks[stack] += 1 unless stack.empty?
        over = @lock.synchronize { (now >= @until).tap { |ends| @thread = nil if ends } }
        if over || now >= due
          @send.call(stacks.to_a) unless stacks.empty?
          stacks = Hash.new(0)
          due = now + SEND_SECS
        end
        break if over
      end
    end

    # The frames of user code and of what it has called.
    def stack_of(locations)
      names = (locations || []).map do |at|
        path = at.absolute_path || at.path
        path.start_with?(LIBRARY) ? "gstorm" : "#{at.label} (#{path.delete_prefix("#{Dir.pwd}/")}:#{at.lineno})"
      end
      names = names.reverse.drop_while { |name| name == "gstorm" || name.include?("/boot") }
      names.chunk_while { |a, b| a == "gstorm" && b == "gstorm" }.map(&:first).first(DEEPEST)
    end

    def now = Process.clock_gettime(Process::CLOCK_MONOTONIC)
  end
end
