# frozen_string_literal: true

require_relative "bundle"
require_relative "lazy_gems"
require_relative "library"
require_relative "options"

module Gstorm
  module Boot
    # Runs boot.rb after Streams has secured the descriptors. It loads the rest of the library only after it is known
    # which copy of the library and which version of json are used.
    class Main
      def initialize(argv)
        @argv = argv
      end

      # Returns the exit status.
      def run
        options = Options.parse(@argv)
        ENV["GSTORM_ROLE"] = options.mode == "describe" ? "describe" : "task"
        ARGV.replace(options.rest)
        LazyGems.install
        @rails = ENV.delete("GSTORM_RAILS_ROOT")
        @warning = Bundle.setup(options.file, @rails)
        select_library
        start(options)
      rescue ArgumentError => e
        warn e.message
        2
      end

      private

      # The copy in gstorm is used to report a mismatch.
      def select_library
        Library.select
      rescue Library::Mismatch => e
        @mismatch = e
        $LOAD_PATH.unshift(Library::EMBEDDED)
      end

      def start(options)
        require "gstorm"
        require "gstorm/diagnostics/breakpoints"
        require "gstorm/java_import"
        if @rails && !@mismatch
          boot_rails
          fork_tasks(options) unless options.mode == "task"
        end
        options.mode == "task" ? task(options) : describe(options)
      end

      def boot_rails
        require "gstorm/rails/application"
        Gstorm.role = ENV["GSTORM_ROLE"].to_sym
        RailsApplication.boot(@rails, gemfile_trouble: @warning)
      rescue ProblemsError => e
        @failure = e
      end

      # Returns in the describing process, and in each task that is forked, with options for that task.
      def fork_tasks(options)
        require_relative "preloader"
        preloader = Preloader.open or return
        component = options.mode == "preload" ? preloader.run(last: !@failure.nil?) : (preloader.detach unless @failure)
        return @preloads = true unless component

        ENV.delete("GSTORM_RAILS_ROOT")
        options.mode = "task"
        options.components = [component]
      end

      def describe(options)
        require "gstorm/describe/driver"
        require "gstorm/describe/plain_output" if Streams.plain?
        control = Streams.plain? ? PlainOutput.new(Streams.output) : control_line
        return refuse(control) if @mismatch || @failure

        Driver.new(control, options, warnings: warnings, lasting: !Streams.input.nil?, preloads: @preloads).run
      end

      def control_line
        require "gstorm/describe/control"
        Control.new(Streams.input, Streams.output)
      end

      def task(options)
        require "gstorm/runtime/task_process"
        $stderr.sync = true
        session = Session.new(Streams.input, Streams.output)
        return TaskProcess.new(session, options, Streams.prints).run unless @mismatch || @failure

        session.handshake
        session.error(@mismatch || @failure.cause || @failure)
        session.flush
        1
      end

      def refuse(control)
        problems = @failure&.problems || [Problem.error(@mismatch.message, hint: @mismatch.hint)]
        control.send("problems" => problems.map(&:to_h))
        2
      end

      def warnings
        message, gemfile = @warning
        message ? [Problem.warning(message, at: Position.at(gemfile, 1))] : []
      end
    end
  end
end
