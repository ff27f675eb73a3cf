# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/runtime/fork_guard"
require "gstorm/diagnostics/position"

module Gstorm
  # Reports a call of exit!, which ends the process without running any other code.
  module ExitWatch
    def exit!(*)
      begin
        place = Position.of_caller
        ForkGuard.session.tell_exit(place, "exit!") if place && ForkGuard.session && !ForkGuard.session.left?
      rescue ThreadError, Hangup
        nil # a signal handler can't write, or the host has ended
      end
      super
    end

    Process.singleton_class.prepend(self)
    Kernel.prepend(dup.tap { |own| own.send(:private, :exit!) })
  end
end
