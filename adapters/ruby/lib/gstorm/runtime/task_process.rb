# frozen_string_literal: true

require "gstorm/flows/block_task"
require "gstorm/runtime/bolt_task"
require "gstorm/runtime/child_watch"
require "gstorm/runtime/exit_watch"
require "gstorm/describe/file_components"
require "gstorm/runtime/fork_guard"
require "gstorm/diagnostics/printed_lines"
require "gstorm/runtime/process_end"
require "gstorm/protocol/session"
require "gstorm/runtime/spout_task"
require "gstorm/runtime/thread_watch"
require "gstorm/describe/topology_file"
require "gstorm/runtime/yjit"

module Gstorm
  # The process of one task: loads the topology's file, finds the component by its name and runs it. Errors before the
  # component runs are reported to the host like errors of the component.
  class TaskProcess
    # options: file, class_name, env, name, component. prints: the pipe with what the process prints, if the host doesn't read it.
    def initialize(session, options, prints = nil)
      @session = session
      @options = options
      @prints = PrintedLines.new(prints, session) if prints
    end

    # Returns the exit status.
    def run
      Gstorm.role = :task
      Logger.sink = ->(level, message) { @session.log(level, message) }
      @prints&.start
      definition = begin
        definition_of_component
      rescue ScriptError, StandardError, SystemStackError => e
        failure = e
      end
      @session.handshake(failure ? [] : definition.features + ["migrate"])
      return fail_with(failure) if failure

      Yjit.start(@session.config)
      prepare_exits
      @session.feature?("migrate") ? run_migrations(definition) : run_task(definition)
    rescue Hangup
      0
    end

    private

    def definition_of_component
      plan = ENV.delete("GSTORM_STEPS")
      file = TopologyFile.new(@options.file, @options.class_name)
      file.load
      components = FileComponents.new(file, @options)
      plan ? components.of_flow(@options.component, plan) : components.find(@options.component)
    end

    def run_migrations(definition)
      require "gstorm/stateful/migration_task"
      MigrationTask.new(@session, definition.clazz.states).run
    end

    def run_task(definition)
      task_class = definition.kind == "spout" ? SpoutTask : BoltTask
      task_class = BlockTask if @session.feature?("block")
      status = task_class.new(@session).run { in_rails(definition.new_instance) }
      @session.done! if status.zero?
      status
    ensure
      ProcessEnd.begin(@session) unless @session.left?
    end

    def in_rails(component)
      return component unless defined?(::Rails.application) && ::Rails.application&.initialized?

      require "gstorm/rails/executor"
      RailsExecutor.wrap(component)
    end

    # Reports the original exception of the user's file, and not the Problem that a describing process would make of it.
    def fail_with(error)
      @prints&.finish
      @session.error(error.is_a?(ProblemsError) && error.cause || error)
      @session.flush
      1
    end

    def finish
      @prints&.finish
      @session.finish
    end

    # Sends the collected messages if user code calls exit. Forked processes don't do that.
    def prepare_exits
      ForkGuard.session = @session
      at_exit { finish unless @session.left? }
    end
  end
end
