# frozen_string_literal: true

require "gstorm/runtime/task"

module Gstorm
  # Runs a spout. It calls gstorm_open with the collector that gstorm_collector returns, gstorm_activate, gstorm_next,
  # gstorm_ack(id), gstorm_fail(id), gstorm_deactivate and gstorm_close, and asks gstorm_finished? after each command.
  class SpoutTask < Task
    # For how many seconds the component is asked for more tuples, before the task reads the next acks.
    MAX_SECS = 0.005

    private

    def handle(message)
      return seek(message["position"]) if message["command"] == "seek"

      finished = message.key?("n") ? handle_credit(message) : run_command(message["command"], message["id"])
      @session.finished if finished
      @finished ||= finished && @session.classic?
      @session.answer
    end

    # An exception ends the process, because the spout would go on at a wrong place.
    def seek(position)
      @component.gstorm_seek(position)
      @session.answer
    end

    # Runs a command and returns whether the component has finished.
    def run_command(name, id)
      guard { command(name, id) }
      @component.gstorm_finished?
    end

    # Handles a next that reports the acks and fails of several tuples and asks for several new ones. After a fail the
    # component may have more to emit, even if it had finished before.
    def handle_credit(message)
      finished = message["acks"] ? handle_acks(message["acks"]) : false
      message["fails"]&.each { |id| finished = run_command("fail", id) }
      finished || !message["n"].zero? && send_up_to(message["n"])
    end

    # Calls the component for each ack. Returns whether it has finished.
    def handle_acks(ids)
      i = -1
      begin
        ack(ids[i]) while (i += 1) < ids.size
      rescue StandardError, ScriptError, SystemStackError => e
        report_or_raise(e)
        retry
      end
      @component.gstorm_finished?
    end

    # Lets the component emit until it has emitted count tuples, has none, has raised an exception, or the time is up.
    # Returns whether it has finished.
    def send_up_to(count)
      emitted = @collector.emitted
      limit = emitted + count
      deadline = @session.clock + MAX_SECS
      finished = false
      guard do
        activate unless @active
        until finished
          @component.gstorm_next
          before = emitted
          emitted = @collector.emitted
          finished = @component.gstorm_finished?
          break if emitted == before || emitted >= limit || @session.clock > deadline
        end
      end
      finished || @component.gstorm_finished?
    end

    def command(name, id)
      case name
      when "next" then next_tuple unless @finished # other hosts send no next after finished until a message has failed
      when "ack" then ack(id)
      when "fail" then fail_and_resume(id)
      when "activate" then activate
      when "deactivate" then deactivate
      end
    end

    def ack(wire_id)
      id = @collector.settle(wire_id)
      @component.gstorm_ack(id) unless id.equal?(SpoutCollector::UNKNOWN)
    end

    def fail(wire_id)
      id = @collector.settle(wire_id)
      @component.gstorm_fail(id) unless id.equal?(SpoutCollector::UNKNOWN)
    end

    def fail_and_resume(wire_id)
      @finished = false
      fail(wire_id)
    end

    # Storm before 1.1 doesn't send activate.
    def next_tuple
      activate unless @active
      @component.gstorm_next
    end

    def activate
      @active = true
      @component.gstorm_activate
    end

    def deactivate
      @active = false
      @component.gstorm_deactivate
    end
  end
end
