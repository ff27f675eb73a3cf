# frozen_string_literal: true

require "gstorm/runtime/background"
require "gstorm/context"
require "gstorm/diagnostics/breakpoints"
require "gstorm/logger"
require "gstorm/runtime/process_end"
require "gstorm/protocol/session"
require "gstorm/runtime/thread_death"

module Gstorm
  # Runs a component from the handshake to the end of the input. The subclasses BoltTask and SpoutTask handle the
  # messages.
  class Task
    # How many seconds the remaining work may take after a SIGTERM. gstorm kills the process a second later.
    CLOSE_SECS = 4

    # The exit status after a SIGTERM. Not 0: that would mean that a spout has finished.
    TERMINATED = 128 + 15

    # Raised in the handlers' thread by SIGTERM.
    class Terminated < Exception; end # rubocop:disable Lint/InheritException

    def initialize(session)
      @session = session
      @context = Context.new(session.context, session.config)
    end

    # Runs until the host closes the input and all work is finished. Returns the exit status. The block makes the
    # component.
    def run
      trap_signals
      open(yield)
      work
      finish
      0
    rescue Hangup
      finish
      0
    rescue Terminated => e
      terminate(e)
      TERMINATED
    rescue SystemExit => e # user code has called exit
      tell_exit(e)
      raise
    rescue Exception => e # rubocop:disable Lint/RescueException -- every exception is reported to the host
      @session.error(e, @tuple, lost: (lost_by(e, @tuple) if @opened))
      finish_background(CLOSE_SECS)
      1
    end

    private

    def open(component)
      @component = component
      @collector = component.gstorm_collector(@session, @context)
      @session.handling
      @component.gstorm_open(@session.config, @context, @collector)
      Breakpoints.leave_to_remote
      Background.handlers_begin
      @session.initialized!
      @opened = true
    end

    def work
      while (message = @session.take)
        @session.handling
        handle(message)
      end
    end

    # Closes the component and waits for its background work.
    def finish
      @finishing = true
      close
      finish_background
    end

    def close
      return if @session.left?

      @session.outbox.ending = true
      @component.gstorm_close if @opened
      @session.flush
    rescue Hangup
      nil
    end

    # limit: the maximum time in seconds, for ends that the host doesn't wait for.
    def finish_background(limit = nil)
      return if @session.left?

      Background.cut_off(@session) unless Background.finish(@session, limit)
    rescue Hangup
      nil
    end

    # After a SIGTERM the component is closed, but its background work isn't waited for. If the end had begun before,
    # the SIGTERM means that closing, or the background work, takes too long.
    def terminate(error)
      place = Position.of_error(error)
      @finishing ? cut_off_closing(place) : close
      Background.cut_off(@session)
      @session.flush
    rescue Hangup
      nil
    rescue StandardError, ScriptError, SystemStackError => e
      @session.error(e)
    end

    def cut_off_closing(place)
      @session.error(CutOffError.new("closing", place), lost: 1) if place
    end

    def tell_exit(error)
      return if @session.left?

      @session.tell_exit(Position.of_error(error), "exit(#{error.status})")
      finish_background(CLOSE_SECS)
    end

    # Calls the block, and reports its exception if the process can continue.
    def guard
      yield
    rescue StandardError, ScriptError, SystemStackError => e
      report_or_raise(e)
    end

    # Reports an exception of a handler if the process continues, and raises it again otherwise. The component decides
    # that, except for EmitErrors, after which the process always continues.
    def report_or_raise(error, tuple = nil)
      raise error unless error.is_a?(EmitError) || !ThreadDeath.cause_of?(error, __FILE__) && @component.gstorm_survives?(error)

      @session.error(error, tuple, lost: lost_by(error, tuple))
    end

    # A tuple that can't be sent is lost, unless it is anchored to a tuple that fails with it and may be sent again.
    def lost_by(error, tuple) = (1 if error.is_a?(EmitError) && (tuple.nil? || tuple.tick?))

    def trap_signals
      Signal.trap("INT", "IGNORE") # Ctrl-C reaches gstorm too, which then ends its tasks in order
      Signal.trap("TERM") do
        Signal.trap("TERM", "DEFAULT")
        Thread.new do
          sleep CLOSE_SECS
          ProcessEnd.now(@session, "closing")
        end
        @session.interrupt(Terminated.new)
      end
    end
  end
end
