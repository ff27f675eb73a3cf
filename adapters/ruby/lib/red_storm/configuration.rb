# frozen_string_literal: true

require "gstorm/describe/topology_registry"

module RedStorm
  # The topology that is started. A class may set itself here: RedStorm::Configuration.topology_class = self. The
  # declarations of DSL::Topology do the same.
  module Configuration
    module_function

    def topology_class=(clazz)
      Gstorm::TopologyRegistry.choose(clazz)
    end

    def topology_class = Gstorm::TopologyRegistry.chosen
  end
end
