# frozen_string_literal: true

require "gstorm/diagnostics/position"

module Gstorm
  # The topologies of a file, in the order of their first declarations. The one with the latest declaration is run,
  # which is RedStorm's rule.
  module TopologyRegistry
    @classes = []
    @positions = {}
    @chosen = nil

    class << self
      attr_reader :classes, :chosen

      # Records a class that may become a topology.
      def seen(clazz, at)
        @positions[clazz] ||= at
      end

      # Records a class that is a topology, because it has declared a component or a configuration.
      def choose(clazz)
        seen(clazz, Position.of_caller)
        @classes << clazz unless @classes.include?(clazz)
        @chosen = clazz
      end

      # Chooses the last topology of a file, or none. Rails may have loaded this file and others before gstorm does.
      def narrow(path)
        @chosen = @classes.reverse.find { |clazz| @positions[clazz] && File.identical?(@positions[clazz].file, path) }
      end

      # The recorded classes that declare nothing, so they are no topologies.
      def empty_classes = @positions.keys - @classes

      # The line where the class was first recorded.
      def position(clazz) = @positions[clazz]

      # Finds a topology by the name of its class, with or without modules, or by its own name. Returns nil if there is
      # none.
      def find(name)
        @classes.reverse.find { |clazz| names(clazz).include?(name) }
      end

      private

      def names(clazz)
        [clazz.name, clazz.name.to_s.split("::").last, (clazz.topology_name if clazz.respond_to?(:topology_name))]
      end
    end
  end
end
