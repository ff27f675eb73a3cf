# frozen_string_literal: true

require "gstorm/runtime/background"
require "gstorm/errors"
require "gstorm/diagnostics/position"

module Gstorm
  # Ends a task's process after its component has closed. Ruby then runs the at_exit blocks and writes the buffers of
  # open files.
  module ProcessEnd
    class << self
      # A SIGTERM after this call means that the end takes too long.
      def begin(session)
        Signal.trap("TERM") { Thread.new { now(session, "at_exit") } }
      end

      # Ends the process at once and reports the unfinished work to the host. what: a description of what the handlers'
      # thread is doing.
      def now(session, what)
        place = Position.of_running(Thread.main)
        session.error(CutOffError.new(what, place), lost: 1) if place
        Background.cut_off(session)
        session.flush
        flush_files
      ensure
        exit!(Task::TERMINATED)
      end

      private

      # Writes the buffers of the user's files. Pipes are left out, because writing to them might block.
      def flush_files
        ObjectSpace.each_object(File) do |file|
          file.flush if !file.closed? && file.stat.file?
        rescue SystemCallError, IOError
          next # it is open for reading
        end
      end
    end
  end
end
