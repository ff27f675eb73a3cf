# frozen_string_literal: true

require "rails/generators/named_base"

module Gstorm
  module Generators
    # bin/rails generate gstorm:topology NAME
    class TopologyGenerator < ::Rails::Generators::NamedBase
      desc "Creates a topology in app/topologies, with a test for RSpec if there is a folder spec, else for minitest."
      source_root File.expand_path("templates", __dir__)
      check_class_collision suffix: "Topology"

      def create_topology
        template "topology.rb.tt", path_in("app", "topology")
      end

      def create_test
        if File.directory?(File.join(destination_root, "spec"))
          template "spec.rb.tt", path_in("spec", "topology_spec")
        else
          template "test.rb.tt", path_in("test", "topology_test")
        end
      end

      # gstorm submit uploads the whole application.
      def create_ignore_file
        return if behavior == :revoke || File.exist?(File.join(destination_root, ".gstormignore"))

        create_file ".gstormignore", %w[/.env* /config/master.key /config/credentials/*.key /log/ /storage/ /tmp/].map { |line| "#{line}\n" }.join
      end

      private

      def file_name = @file_name_without_suffix ||= super.delete_suffix("_topology")
      def path_in(folder, suffix) = File.join(folder, "topologies", class_path, "#{file_name}_#{suffix}.rb")
    end
  end
end
