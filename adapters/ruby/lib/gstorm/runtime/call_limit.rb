# frozen_string_literal: true

require "gstorm/errors"

module Gstorm
  # Interrupts the calls of a ThreadRunner that take too long, so that each fails alone. Without it the host would take the whole process
  # for hung, and end all of its calls.
  class CallLimit
    # The seconds that an interrupted call has for its ensure blocks. If it continues, the host is told and replaces the process.
    GRACE_SECS = 2

    DEFER = { CallTimeout => :never }.freeze
    ALLOW = { CallTimeout => :immediate }.freeze

    # Extends the Session and its Outbox, because an interrupt in these methods would leave half a message in a pipe.
    module Uninterrupted
      def self.around(*names)
        Module.new do
          names.each { |name| define_method(name) { |*args, &block| Thread.handle_interrupt(DEFER) { super(*args, &block) } } }
        end
      end
    end

    def initialize(session)
      @secs = session.time_limit
      @lock = Mutex.new
      return unless @secs

      session.grace = GRACE_SECS
      session.extend(Uninterrupted.around(:ask_ids))
      session.outbox.extend(Uninterrupted.around(:send))
    end

    # Runs the handler of a Lanes::Call in the current thread, and returns its result. Raises CallTimeout, also if the handler has rescued it.
    def watch(call, &)
      return yield unless @secs

      Thread.handle_interrupt(DEFER) do # one that comes after the handler is raised when this block ends, and so can't reach another call
        call.thread = Thread.current
        result = Thread.handle_interrupt(ALLOW, &)
        call.timeout ? raise(call.timeout) : result
      ensure
        @lock.synchronize { call.thread = nil }
      end
    end

    # Interrupts the calls that are overdue. Returns the seconds until the next one is, or nil. running: {Call => its start}, oldest first.
    def enforce(running, now)
      return unless @secs

      running.each do |call, start|
        next if call.ended || call.timeout
        return start + @secs - now if start + @secs > now
        return Inbox::POLL_SECS unless interrupt(call)
      end
      nil
    end

    private

    # Returns nil if no thread runs the call at this moment.
    def interrupt(call)
      @lock.synchronize do
        next unless call.thread

        call.timeout = CallTimeout.new("the call took longer than #{format("%g", @secs)}s: if it needs more time, raise #{Session::TIME_LIMIT_CONFIG}")
        call.thread.raise(call.timeout)
        call
      end
    end
  end
end
