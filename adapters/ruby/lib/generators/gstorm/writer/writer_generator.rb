# frozen_string_literal: true

require "rails/generators/named_base"
require "rails/generators/active_record/migration"

module Gstorm
  module Generators
    # bin/rails generate gstorm:writer NAME
    class WriterGenerator < ::Rails::Generators::NamedBase
      include ::ActiveRecord::Generators::Migration

      desc "Creates a transactional sink for Active Record in app/topologies, and the migration for the table that all such sinks share."
      source_root File.expand_path("templates", __dir__)
      check_class_collision suffix: "Writer"

      def create_writer
        template "writer.rb.tt", File.join("app/topologies", class_path, "#{file_name}_writer.rb")
      end

      # The migration stays when a writer is destroyed, because others may need it.
      def create_table_migration
        return if behavior == :revoke || self.class.migration_exists?(File.expand_path(db_migrate_path, destination_root), "create_gstorm_commits")

        migration_template "migration.rb.tt", File.join(db_migrate_path, "create_gstorm_commits.rb")
      end

      private

      def file_name = @file_name_without_suffix ||= super.delete_suffix("_writer")
    end
  end
end
