# frozen_string_literal: true

module Gstorm
  # Recognises exceptions of background threads with abort_on_exception. Ruby raises these in the handlers' thread,
  # where they could be taken for exceptions of the running handler. They end the process.
  module ThreadDeath
    @possible = false

    class << self
      attr_writer :possible

      # Whether the exception came from another thread. marker: a file of this library that is in the backtrace of every
      # handler.
      def cause_of?(error, marker)
        return false unless @possible || Thread.abort_on_exception

        !error.backtrace.nil? && error.backtrace.none? { |frame| frame.start_with?(marker) }
      end
    end

    # Records whether any thread uses abort_on_exception.
    module Watch
      def abort_on_exception=(flag)
        ThreadDeath.possible = true if flag
        super
      end
    end
    Thread.prepend(Watch)
  end
end
