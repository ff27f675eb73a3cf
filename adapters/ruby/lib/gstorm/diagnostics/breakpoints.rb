# frozen_string_literal: true

require "gstorm/errors"

module Gstorm
  # Makes breakpoints fail with advice in the processes that gstorm starts. These have no terminal, so a console would read the end of
  # its input and continue, or exit. A debugger that listens on a socket needs no terminal, and is left alone.
  module Breakpoints
    ADVICE = "can't stop here, because gstorm's processes have no terminal. Call the handler in a test, or debug remotely: " \
             'write on_init { require "debug/open_nonstop" } and debugger, run with --set topology.subprocess.timeout.secs=0, and then run rdbg --attach'

    # Returns a module whose methods refuse. prefix: what precedes their names in code.
    def self.refusing(prefix, names, visibility)
      Module.new do
        names.each do |name|
          define_method(name) do |*args, **options, &block|
            raise FatalError, "#{prefix}#{name} #{ADVICE}" unless Breakpoints.remote? && %i[break b debugger].include?(name)

            super(*args, **options, &block)
          end
        end
        __send__(visibility, *names)
      end
    end

    # Both come before the methods that a debugger defines later in Binding and Kernel.
    IN_BINDING = refusing("binding.", %i[irb pry break b], :public).tap { |methods| Binding.prepend(methods) }
    IN_OBJECT = refusing("", %i[debugger byebug], :private).tap { |methods| Object.include(methods) }

    # Whether the gem debug listens on a socket.
    def self.remote? = defined?(::DEBUGGER__::UI_ServerBase)

    # Removes the methods that a remote debugger has too, because it would stop in them instead of their caller.
    def self.leave_to_remote
      return unless remote?

      IN_BINDING.remove_method(:break, :b)
      IN_OBJECT.remove_method(:debugger)
      %i[break b].each do |name| # newer versions of the gem have made these aliases of the removed method
        Binding.alias_method(name, :debugger) if Binding.instance_method(name).source_location&.first == __FILE__
      end
    end
  end
end
