# frozen_string_literal: true

require "rbconfig"
require "gstorm/cluster"
require "gstorm/describe/description"
require "gstorm/describe/file_components"
require "gstorm/describe/launch"
require "gstorm/diagnostics/load_problem"
require "gstorm/describe/start"
require "gstorm/describe/topology_file"

module Gstorm
  # Runs the process that describes a topology: loads the file and sends the description. If the file has code to run
  # after the submission, the process waits for the submission and runs that code.
  class Driver
    # options: file, class_name, env, name, components. warnings: problems that were found earlier. lasting: whether
    # gstorm will report that the topology was submitted; otherwise the process ends after the description.
    # preloads: whether this process has forked a preloader.
    def initialize(control, options, warnings: [], lasting: true, preloads: false)
      @preload = preloads ? { "preload" => { "all" => true, "running" => true } } : {}
      @control = control
      @options = options
      @warnings = warnings
      @lasting = lasting
      @file = TopologyFile.new(options.file, options.class_name)
    end

    # Returns the exit status: 0, 1 for an error after the submission, 2 for one before it.
    def run
      Gstorm.role = :describe
      Launch.target = self
      @file.load
      return describe_components if @options.components.any?

      @class = @file.topology
      catch(:described) { drive }
      0
    rescue ProblemsError => e
      report(e.problems)
    rescue ScriptError, StandardError, SystemStackError, SystemExit, FatalError => e
      report([LoadProblem.of(e)])
    end

    # Called by Launch: sends the description and waits for the submission.
    def submit(submission)
      raise DefinitionError, "#{@class} submits a second topology, but gstorm runs only one" if @submitted

      submission.clazz ||= @class
      describe(Description.new(submission, name: @options.name, warnings: @warnings).to_h)
      throw :described unless submission.driver && @lasting

      @submitted = true
      @control.event
      Cluster.new(@control)
    end

    private

    # Includes the path of the interpreter, because this process may have been started through the script of a version
    # manager.
    def describe(topology)
      @control.send({ "topology" => topology, "interpreter" => RbConfig.ruby, **@preload })
    end

    # Describes the components that the command line names.
    def describe_components
      definitions, steps = FileComponents.new(@file, @options).select(@options.components)
      describe(Description.of_components(definitions, steps: steps, warnings: @warnings))
      0
    end

    def drive
      Start.new(@class, @options).run
      raise ProblemsError, nothing_submitted unless @submitted

      @control.send("event" => "done")
    end

    def nothing_submitted
      Problem.error("#{@class}#start has submitted no topology", at: TopologyRegistry.position(@class))
    end

    def report(problems)
      @control.send("problems" => (problems + (@submitted ? [] : @warnings)).map(&:to_h))
      @submitted ? 1 : 2
    end
  end
end
