# frozen_string_literal: true

require "gstorm/flows/function_bolt"

module Gstorm
  # The functions that SQL can call, and the bolts that answer these calls; see spec/sql.md.
  module SqlFunctions
    @passed = {}

    class << self
      # Records a function that was passed to Topology.sql.
      def add(name, function)
        return if function.respond_to?(:call) && (@passed[name.to_s] ||= function) == function

        raise ArgumentError, "#{name} has to be a lambda or method, and the same one in all calls of sql, not #{function.inspect}"
      end

      # Returns the class of the bolt for a passed function or a method at the top of a file; nil if there is none.
      def bolt(name)
        main = TOPLEVEL_BINDING.receiver
        function = @passed.fetch(name) { main.method(name) if main.respond_to?(name, true) && main.method(name).owner == Object } or return
        FunctionBolt.of(name, function)
      end
    end
  end
end
