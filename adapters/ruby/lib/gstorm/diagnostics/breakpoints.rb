# frozen_string_literal: true

require "gstorm/errors"

module Gstorm
  # Makes breakpoints fail with advice in the processes that gstorm starts. These have no terminal, so a console would read the end of
  # its input and continue, or exit. A debugger that listens on a socket needs no terminal, and is left alone.
  module Breakpoints
    ADVICE = "can't stop here, because gstorm's processes have no terminal. Call the handler in a test, or debug remotely: " \
             'write require "debug/open_nonstop" and debugger, run with --set topology.subprocess.timeout.secs=0, and then run rdbg --attach'

    # Returns a module with methods of these names. prefix: what precedes a name in code.
    def self.refusing(prefix, names)
      Module.new do
        names.each do |name|
          define_method(name) do |*args, **options, &block|
            return super(*args, **options, &block) if defined?(::DEBUGGER__::UI_ServerBase) && %i[break b debugger].include?(name)

            raise FatalError, "#{prefix}#{name} #{ADVICE}"
          end
        end
      end
    end

    # Both come before the methods that a debugger defines later in Binding and Kernel.
    Binding.prepend(refusing("binding.", %i[irb pry break b]))
    Object.include(refusing("", %i[debugger byebug]).tap { |methods| methods.module_eval { private(*instance_methods) } })
  end
end
