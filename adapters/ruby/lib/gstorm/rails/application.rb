# frozen_string_literal: true

require "gstorm/diagnostics/load_problem"

module Gstorm
  # The Rails application that a topology's file is in.
  module RailsApplication
    HINT = "check that bin/rails runner 1 works; GSTORM_RAILS=0 runs the file without Rails"

    # The variable with the database of the test that has started gstorm. Parallel tests each have their own.
    DATABASE = "GSTORM_RAILS_DATABASE"

    class << self
      # Boots the application in the folder root. Raises ProblemsError, whose cause is the application's exception.
      # gemfile_trouble: the warning of Bundle.setup, if any.
      def boot(root, gemfile_trouble: nil)
        Boot::LazyGems.load
        refuse(*gemfile_trouble) if gemfile_trouble
        require File.join(root, "config/environment")
        use_database(ENV.fetch(DATABASE)) if ENV.key?(DATABASE)
        disconnect
      rescue ProblemsError
        raise
      rescue ScriptError, StandardError, SystemStackError, SystemExit, FatalError => e
        found = LoadProblem.of(e)
        raise ProblemsError, Problem.error("the Rails application does not boot: #{found.message}", at: found.at, hint: found.hint || HINT)
      end

      # Has the topologies that this test process starts use its database.
      def share_database
        ENV[DATABASE] = ::ActiveRecord::Base.connection_db_config.database if active_record?
      end

      # Makes the next queries of a test see what bolts have written. Rails only clears the cache for writes of the same process.
      def clear_query_cache
        ::ActiveRecord::Base.clear_query_caches_for_current_thread if active_record?
      end

      private

      def active_record? = defined?(::ActiveRecord::Base) && !::ActiveRecord.autoload?(:Base)

      def use_database(name)
        ::ActiveRecord::Base.establish_connection(::ActiveRecord::Base.connection_db_config.configuration_hash.merge(database: name))
      end

      def refuse(message, gemfile)
        raise ProblemsError, Problem.error("the Rails application does not boot: #{message}", at: Position.at(gemfile, 1), hint: "run bundle install")
      end

      # Otherwise the preloader would hold the connections that initializers have used.
      def disconnect
        return unless active_record?

        handler = ::ActiveRecord::Base.connection_handler
        ::ActiveRecord::VERSION::STRING >= "7.1" ? handler.clear_all_connections!(:all) : handler.clear_all_connections!
      end
    end
  end
end
