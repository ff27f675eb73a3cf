# frozen_string_literal: true

module Gstorm
  # Closes the pipes to the host in processes that user code forks from a task, so that they can't write to them or keep
  # them open.
  module ForkGuard
    class << self
      # The Session of this process.
      attr_accessor :session
    end

    def _fork
      super.tap { |pid| ForkGuard.session&.leave if pid.zero? }
    end

    Process.singleton_class.prepend(self)
  end
end
