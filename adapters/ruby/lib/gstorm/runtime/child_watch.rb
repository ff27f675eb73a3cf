# frozen_string_literal: true

require "gstorm/runtime/background"
require "gstorm/diagnostics/position"

module Gstorm
  # Records the processes that handlers start and do not wait for. They would outlive an ordinary Ruby program. gstorm
  # kills the processes that a task leaves behind, so the task has to wait for them.
  module ChildWatch
    # Process.spawn and Kernel#spawn.
    module Spawns
      def spawn(...) = super.tap { |pid| Background.forked(pid, Position.first_caller) }
    end

    # Process.detach, which returns a thread that ends with the process.
    module Detaches
      def detach(pid) = super.tap { |thread| Background.detached(thread, Position.first_caller) }
    end

    # IO.popen, because the process may still read what user code has written.
    module Pipes
      def popen(...) = super.tap { |io| Background.piped(io, Position.first_caller) }
    end

    # Process._fork, which Ruby calls for every fork.
    module Forks
      def _fork = super.tap { |pid| Background.forked(pid, Position.first_caller) unless pid.zero? }
    end

    Process.singleton_class.prepend(Spawns, Detaches, Forks)
    IO.singleton_class.prepend(Pipes)
    Kernel.prepend(Spawns.dup.tap { |spawns| spawns.send(:private, :spawn) })
  end
end
