# frozen_string_literal: true

require "gstorm/diagnostics/position"

module Gstorm
  # Tells whether a thread that user code has started has unfinished work.
  class WorkerThread
    # Methods in which a thread waits for a lock. It will continue once another thread has released the lock.
    LOCKS = %w[lock synchronize].freeze

    # How Thread#inspect ends for a thread that sleeps until another thread wakes it.
    SLEEPS_FOR_EVER = "sleep_forever>"

    # Returns the WorkerThread of a thread, or nil if it has none yet.
    def self.of(thread) = thread.instance_variable_get(:@gstorm_worker)

    # Returns the WorkerThread of a thread, and creates it if needed. A thread and its starter can both be first, because a thread may
    # run before Thread.new returns.
    def self.attach(thread)
      of(thread) || new(thread).then { |worker| thread.instance_eval { @gstorm_worker ||= worker } }
    end

    attr_reader :thread

    # The Queue from which the thread takes work, if any.
    attr_reader :queue

    # Whether a thread has joined this one, and so has got its exception.
    attr_accessor :joined

    def initialize(thread)
      @thread = thread
    end

    # Records who has started the thread, and returns self.
    # for_handler: whether a handler has started the thread, or a thread that was started by a handler. users: whether
    # the thread's block is in the user's own files. Threads that a gem starts for itself, for example to watch its
    # connections, need not end.
    def started(for_handler:, users:)
      @for_handler = for_handler
      @given = for_handler && users
      self
    end

    def for_handler? = @for_handler

    # The thread asks for work: of a Queue, or by waiting for a ConditionVariable (nil).
    def ask(queue = nil)
      @queue = queue
      @asked = true
      @taken = false
    end

    # The thread does nothing in the block until another thread wakes it.
    def rest
      @rests = true
      yield
    ensure
      @rests = false
    end

    # Whether the thread waits for a ConditionVariable, or was woken by it and hasn't run yet.
    def waits_for_signal? = @asked && @queue.nil? && @thread.alive?

    # Records where the thread sleeps before the first handler. A thread that polls a Queue returns there when its work is done.
    def note_idle_place
      frames = @thread.backtrace_locations
      @idle_place = frames.map(&:to_s) if frames&.first&.base_label == "sleep"
    end

    # The thread has got work.
    def take
      @taken = true
    end

    # Whether the thread has unfinished work: that for which it was started, or that which it has taken from a Queue. A
    # thread that waits for ever has none. Nor has a timer, that is a thread that sleeps in `loop`.
    def busy?
      return false unless @thread.alive?
      return true if @queue && !@queue.empty?
      return false if @taken && @idle_place && @idle_place == @thread.backtrace

      frames = @thread.backtrace_locations&.map(&:base_label) || []
      return (@given || @taken) && LOCKS.include?(frames.first) if @rests || @thread.inspect.end_with?(SLEEPS_FOR_EVER)

      @taken || (@asked || @for_handler) && @thread.status == "run" || @given && !(frames.first == "sleep" && frames.include?("loop"))
    end

    # Whether an exception has ended the thread, and neither Ruby nor user code has passed it on.
    def failed?
      !@thread.alive? && @thread.status.nil? && !@joined && @thread.report_on_exception && !@thread.abort_on_exception
    end

    # The name of the thread, or the line where its block begins.
    def to_s = "thread #{@thread.name || @thread.inspect[/ (\S+:\d+) \S+\z/, 1]&.delete_prefix("#{Dir.pwd}/")}"
  end
end
