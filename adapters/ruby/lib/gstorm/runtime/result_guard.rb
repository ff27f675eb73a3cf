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
  # Only the author knows whether that value is a tuple, so a bolt is stopped before the first one is emitted. A handler whose emits all
  # name a stream gets a warning, because side outputs beside a returned tuple are common. So does a spout, which would emit its first
  # tuples again after each restart.
  class ResultGuard
    ADVICE = "End the handler with nil if that is no tuple, or else pass it to emit"

    # Returns the guard of a component, or nil if none of these handlers can call emit.
    def self.of(component, hooks)
      calls = hooks.to_h { |hook| [hook, EmitCalls.new(component.class, Hooks.method_names(component.class, hook))] }
      calls.select! { |_, found| found.default? || found.named? }
      new(component, calls) unless calls.empty?
    end

    # calls: the EmitCalls by hook.
    def initialize(component, calls)
      @component = component
      @calls = calls
    end

    # Must be called before a value is emitted that a handler has returned without calling emit. Raises a FatalError.
    def check(hook, value)
      calls = @calls[hook]
      return if !calls || value == []

      place = Hooks.place(@component, hook)
      message = "#{hook} calls emit for some tuples, and otherwise its return value is emitted: #{value.inspect[0, 100]}. #{ADVICE}"
      raise FatalError.new(message, place) if calls.default? && @component.is_a?(Bolt)

      @calls.delete(hook)
      @component.log.warn("#{place}: #{message}")
    end
  end
end
