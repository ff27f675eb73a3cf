# frozen_string_literal: true

require "gstorm/diagnostics/emit_calls"
require "gstorm/errors"
require "gstorm/runtime/hooks"

module Gstorm
  # Catches a handler that calls emit under a condition, and otherwise returns its last expression by accident:
  #
  #   emit t.user if t.amount > 500
  #   self.total += t.amount           # would be emitted for each small amount
  #
  # Such a value is not emitted. It is reported as lost, so that the run fails, because only the author knows whether it is a tuple. Failing
  # the tuple or the process instead would have both retried without end.
  #
  # The value is emitted, with one warning, if it is probably meant as a tuple: the handler returns an Array literal, or all of its emits
  # name a stream.
  class ResultGuard
    ADVICE = "End the handler with nil if that is no tuple, or else pass it to emit"

    # Returns the guard of a component, or nil if it needs none.
    def self.of(component, collector)
      return unless collector.consumed?

      clazz = component.class
      calls = clazz.gstorm_implicit_results.to_h { |hook| [hook, EmitCalls.new(clazz, Hooks.method_names(clazz, hook))] }
      calls.select! { |_, found| found.default? || found.named? }
      new(component, collector, calls) unless calls.empty?
    end

    # calls: the EmitCalls by hook.
    def initialize(component, collector, calls)
      @component = component
      @collector = collector
      @calls = calls
      @places = calls.keys.to_h { |hook| [hook, Hooks.place(component, hook)] }
      @warned = {}
    end

    # Whether a value is to be emitted that a handler has returned without calling emit. Reports it if that is in doubt.
    def allow?(hook, value)
      calls = @calls[hook]
      return true if !calls || value == []

      meant = !calls.default? || calls.returns_array? && value.is_a?(Array)
      meant ? warn_once(hook, value) : report(hook)
      meant
    end

    private

    def warn_once(hook, value)
      return if @warned[hook]

      @warned[hook] = true
      @component.log.warn("#{@places[hook]}: #{hook} calls emit for some tuples, and otherwise its return value is emitted: #{value.inspect[0, 100]}. #{ADVICE}")
    end

    # The message leaves the value out, so that the host can count the reports as one error.
    def report(hook)
      error = EmitError.new("#{hook} calls emit for some tuples, and otherwise returns a value, which is not emitted. #{ADVICE}")
      error.place = @places[hook]
      @collector.lost(error)
    end
  end
end
