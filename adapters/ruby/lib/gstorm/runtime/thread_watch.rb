# frozen_string_literal: true

require "gstorm/runtime/background"

module Gstorm
  # Extends Ruby's classes, so that Background knows which threads user code starts, which of them are joined, and which
  # work they take from a Queue.
  module ThreadWatch
    # Thread.new, start and fork.
    module Starts
      %i[new start fork].each do |name|
        define_method(name) do |*args, **options, &block|
          ThreadWatch.watch_work
          Background.start(block) { super(*args, **options, &block) }
        end
      end
    end

    # join and value raise the exception that has ended the thread.
    module Joins
      %i[join value].each do |name|
        define_method(name) do |*args|
          super(*args)
        ensure
          WorkerThread.of(self)&.joined = true unless alive?
        end
      end
    end

    # Threads of a pool wait for work in Queue#pop.
    module Takes
      def pop(...)
        worker = WorkerThread.attach(Thread.current)
        worker.ask(self)
        super.tap { |work| worker.take unless work.nil? }
      end
      alias shift pop
      alias deq pop
    end

    # Threads of other pools wait for a ConditionVariable.
    module Waits
      def wait(...)
        worker = WorkerThread.attach(Thread.current)
        worker.ask
        super.tap { worker.take }
      end
    end

    # Records threads that sleep without a time limit, because Ruby doesn't distinguish them from other sleeping
    # threads.
    module Sleeps
      private

      def sleep(*secs)
        worker = WorkerThread.attach(Thread.current) if secs.empty?
        worker ? worker.rest { super } : super
      end
    end

    # Called with the first thread, because these methods make waiting a little slower.
    def self.watch_work
      return if @watching

      @watching = true
      Kernel.prepend(Sleeps)
      [Thread::Queue, Thread::SizedQueue].each { |clazz| clazz.prepend(Takes) }
      Thread::ConditionVariable.prepend(Waits)
    end

    Thread.singleton_class.prepend(Starts)
    Thread.prepend(Joins)
  end
end
