# frozen_string_literal: true

require "gstorm/diagnostics/problem"
require "gstorm/describe/topology_registry"

module Gstorm
  # Calls the start method of a topology: start(env), or start(base_class_path, env) as in older versions of RedStorm.
  Start = Struct.new(:clazz, :options) do
    def run
      topology = clazz.new
      unless topology.respond_to?(:start)
        raise ProblemsError, Problem.error("#{clazz} has no method start", at: TopologyRegistry.position(clazz))
      end

      env = options.env
      topology.method(:start).arity.abs == 2 ? topology.start(options.file, env) : topology.start(env)
    end
  end
end
