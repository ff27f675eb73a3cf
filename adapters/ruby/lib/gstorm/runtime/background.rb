# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/diagnostics/position"
require "gstorm/runtime/worker_thread"

module Gstorm
  # Work that user code does in other threads and processes. Ruby would stop it when the program ends; a task finishes
  # it first.
  #
  # An exception that ends a thread is reported to the host, unless another thread joins it. The tuple that the thread
  # worked for was acked long ago, so the work is lost.
  module Background
    JOIN = Thread.instance_method(:join)

    # Seconds between two checks whether all work is finished.
    POLL_SECS = 0.05

    # The maximum number of child processes that are remembered. The oldest are forgotten first; most of them have
    # ended.
    MAX_CHILDREN = 1000

    # Seconds between two messages to the host about what the task is waiting for.
    REPORT_SECS = 1

    # The maximum time in seconds until the threads of on_init wait for work.
    START_SECS = 0.1

    # Gets an element before code outside the library starts its first thread. While it is empty, a fast path need not check in which
    # thread it runs. An Array is the cheapest flag that Ruby can read.
    OTHER_THREADS = []

    @lock = Mutex.new
    @workers = {}.compare_by_identity
    @failures = []
    @children = []
    @waiters = []
    @pipes = []

    class << self
      # Must be called by the handlers' thread after on_init and before the first handler. The end does not wait for
      # threads and processes that were started earlier: they serve the whole process, as timers and servers do.
      def handlers_begin
        deadline = Process.clock_gettime(Process::CLOCK_MONOTONIC) + START_SECS
        threads = @workers.keys
        sleep 0.001 until threads.all?(&:stop?) || Process.clock_gettime(Process::CLOCK_MONOTONIC) > deadline
        @workers.values.each(&:note_idle_place)
        @handlers = Thread.current
      end

      # Records the thread that the block starts with some code, and returns it.
      def start(code)
        file = code&.source_location&.first.to_s
        return yield if file.start_with?(Position::LIBRARY)

        OTHER_THREADS[0] = true
        thread = yield
        @workers[thread] = WorkerThread.attach(thread).started(for_handler: for_handler?, users: Position.users?(file))
        thread
      end

      # Whether threads or child processes have unfinished work. This is cheap while there are none.
      def busy? = !(@workers.empty? && @waiters.empty?) && busy.any?

      # Records a child process that code in the file has just started.
      def forked(pid, file)
        @children << pid if for_handler? && Position.users?(file)
        @children.shift if @children.size > MAX_CHILDREN
      end

      # Records a thread that waits for a child process, because code in the file has called Process.detach.
      def detached(thread, file)
        @waiters.select!(&:alive?)
        @waiters << thread if for_handler? && Position.users?(file)
      end

      # Records a pipe to a child process that code in the file has just started, if the pipe can only be written to.
      def piped(pipe, file)
        @pipes.reject!(&:closed?)
        @pipes << pipe if pipe.is_a?(IO) && !pipe.closed? && Position.users?(file) && !readable?(pipe)
      end

      # Reports the exceptions that have ended threads to the host. While a handler runs it may still join such a
      # thread, so newer exceptions are kept back, unless now is true.
      def report(session, now: false)
        @lock.synchronize do
          note_failures(session)
          since = session.busy_since
          due, @failures = @failures.partition { |_, _, time| now || since.nil? || since > time }
          due.each { |worker, error| session.error(error, lost: 1) unless worker.joined }
        end
      end

      # Waits until all work is finished, at most limit seconds (nil: without limit). Returns whether it is finished.
      def finish(session, limit = nil)
        deadline = limit && session.clock + limit
        next_report = session.clock
        @waiters << closing(@pipes.pop) until @pipes.empty?
        @waiters << Process.detach(@children.pop) until @children.empty? # this also works for a process that has ended
        while (thread = busy.first || woken)
          now = session.clock
          return false if deadline && now > deadline

          if now >= next_report
            session.waits_for(name(thread))
            next_report = now + REPORT_SECS
          end
          ended?(thread, POLL_SECS)
        end
        report(session, now: true)
        true
      end

      # Reports the work that is lost because the process ends now.
      def cut_off(session)
        report(session, now: true)
        threads = busy
        threads.each do |thread|
          session.error(CutOffError.new(name(thread), Position.of_running(thread)), lost: 1)
        end
        threads.group_by { |thread| WorkerThread.of(thread)&.queue }.each do |queue, (thread)|
          next if queue.nil? || queue.empty?

          session.error(CutOffError.new("#{queue.size} in a Queue", Position.of_running(thread)), lost: queue.size)
        end
      end

      private

      # Whether the current thread runs handlers, or was started for one.
      def for_handler? = Thread.current.equal?(@handlers) || Thread.current.thread_variable?(:gstorm_call) || WorkerThread.of(Thread.current)&.for_handler?

      def name(thread) = (WorkerThread.of(thread) || thread.name || "process #{thread.pid}").to_s

      def readable?(pipe)
        pipe.read_nonblock(0)
      rescue IOError
        false
      end

      # Returns a thread that closes the pipe. Closing waits until the process has read everything and has ended.
      def closing(pipe)
        name = "process #{pipe.pid}" unless pipe.closed?
        Thread.new do
          pipe.close
        rescue SystemCallError, IOError
          nil # the process has ended before
        end.tap { |thread| thread.name = name }
      end

      # The threads that have work or wait for a child process.
      def busy
        @workers.values.select(&:busy?).map(&:thread) + @waiters.select(&:alive?)
      end

      # A thread that was woken by a ConditionVariable has work only after it has run. So this looks again a moment
      # later, and returns a thread that has work by then.
      def woken
        return unless @workers.values.any?(&:waits_for_signal?)

        sleep POLL_SECS
        busy.first
      end

      def note_failures(session)
        @workers.values.reject { |worker| worker.thread.alive? }.each do |worker|
          @workers.delete(worker.thread)
          @failures << [worker, error_of(worker.thread), session.clock] if worker.failed?
        end
      end

      def error_of(thread)
        JOIN.bind_call(thread)
        nil
      rescue Exception => e # rubocop:disable Lint/RescueException
        e
      end

      def ended?(thread, secs)
        !JOIN.bind_call(thread, secs).nil?
      rescue StandardError, ScriptError, SystemStackError, NoMemoryError
        true # report sends the exception
      end
    end
  end
end
