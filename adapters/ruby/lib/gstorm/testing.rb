# frozen_string_literal: true

require "json"
require "open3"
require "gstorm"
require "gstorm/describe/program"
require "gstorm/types/stream_types"

module Gstorm
  # For tests of topologies, in any test framework:
  #
  #   require "gstorm/testing"
  #   require_relative "../word_count"
  #
  #   done = Gstorm::Testing.complete(WordCount, mock: { lines: [["to be"], ["or not to be"]] })
  #   done["split"]       # => [["to"], ["be"], ["or"], ...]
  #   done.acked          # => 2
  #
  # Testing.harness drives a topology step by step instead. gstorm/minitest and gstorm/rspec have helpers for it.
  #
  # The topology runs in processes of its own, as with gstorm run. The program gstorm has to be on the PATH, or the
  # environment variable GSTORM has to name it.
  module Testing
    # gstorm could not run the topology. The message is that of gstorm.
    class Failed < Error; end

    # A component has reported an error. The message has its position and backtrace.
    class ComponentFailed < Failed; end

    # Keeps minitest from running the tests of a file that gstorm has loaded for its topology.
    module NoTests
      def autorun = nil
      def run(*) = true
    end

    module_function

    # Starts a topology for a test that drives it step by step, and returns a Harness or raises Failed. With a block, it yields the
    # harness and closes it afterwards. Its bolts run with checkpoints; built-in sinks and writers are captured.
    #
    # topology: its class, or the path of its file. args: ARGV for the file. config: overrides its configuration. start: the processing
    # time at the start; by default the next midnight in UTC. run: sinks that are not captured. capture: other bolts that are.
    # allow_errors: errors of components are only recorded. timeout: the seconds that one wait may take; by default 30.
    def harness(topology, args: [], config: {}, start: nil, run: [], capture: [], allow_errors: false, timeout: nil)
      file, *arguments = topology.is_a?(Module) ? [file_of(topology), "--class", topology.name] : [topology.to_s]
      share_database
      config.each { |key, value| arguments.push("--set", "#{key}=#{JSON.generate(ConfigKeys.value(key, value))}") }
      harness = Harness.new(Connection.take(file, [*arguments, "--", *args.map(&:to_s)]),
                            time: start, run: Array(run), capture: Array(capture), allow_errors: allow_errors, seconds: timeout&.to_f)
      block_given? ? yield(harness) : harness
    ensure
      harness&.close if block_given?
    end

    # Runs a topology to its end, and returns a Completion or raises Failed. Each spout in mock emits the given tuples
    # once instead of its own; failed tuples are not replayed. mock: {spout id => tuples} or {spout id => {stream =>
    # tuples}}. topology: its class, or the path of its file. args: ARGV for the file. timeout: after how many seconds
    # the other spouts are stopped.
    def complete(topology, mock: {}, args: [], timeout: nil)
      file, clazz = topology.is_a?(Module) ? [file_of(topology), topology.name] : [topology.to_s, nil]
      command = [Program.find, "complete", file, "--mock", "-"]
      command.push("--class", clazz) if clazz
      command.push("--for", "#{timeout}s") if timeout
      share_database
      out, log, status = Open3.capture3(*command, "--", *args.map(&:to_s), stdin_data: JSON.generate(StreamTypes.exact(mock)))
      RailsApplication.clear_query_cache if defined?(RailsApplication)
      raise Failed, log.strip if out.empty?

      Completion.new(JSON.parse(out, object_class: IndifferentHash), log, status.success?)
    rescue Errno::ENOENT
      raise Failed, "there is no program #{command.first}: install gstorm, or set GSTORM to its path"
    end

    def file_of(clazz)
      raise ArgumentError, "#{clazz} is not a topology" unless clazz.respond_to?(:components)
      raise Failed, "the topology has no name, by which its tasks would find it: assign its class to a constant" unless clazz.name

      # Before Ruby 3.3, const_source_location of an autoloaded class is in the autoloader.
      File.expand_path(clazz.instance_variable_get(:@gstorm_file) || Object.const_source_location(clazz.name).first)
    end

    def share_database
      return unless defined?(::Rails.application)

      require "gstorm/rails/application"
      RailsApplication.share_database
    end
    private_class_method :file_of, :share_database

    # The results of a topology.
    class Completion
      # The text that gstorm has written to stderr: the components' output, log lines and errors.
      attr_reader :log

      def initialize(result, log, success)
        @result = result
        @log = log
        @success = success
      end

      # The tuples that a component has emitted on a stream, each an array of its values, in the order of the emits. If
      # a component has several tasks, the order between these is undefined. Raises KeyError if the topology has no such
      # component or stream.
      def emitted(component, stream = "default")
        check_names(component.to_s, stream.to_s)
        @result["emitted"].dig(component.to_s, stream.to_s) || []
      end
      alias [] emitted

      # Whether the topology ran to its end.
      def success? = @success

      # How many of the spouts' tuples were acked, and how many have failed or timed out.
      def acked = @result["trees"]["acked"]
      def failed = @result["trees"]["failed"] + @result["trees"]["timed_out"]

      # The messages of the errors that components reported.
      def errors = @result["errors"].map { |error| error["message"] }

      private

      def check_names(component, stream)
        return unless (all = @result["streams"]) # an older gstorm doesn't list them

        streams = all[component]
        raise KeyError, %(the topology has no component "#{component}" (its components: #{all.keys.join(", ")})) unless streams
        return if streams.include?(stream)

        raise KeyError, %(component "#{component}" has no stream "#{stream}" (its streams: #{streams.join(", ")}))
      end
    end
  end
end

require "gstorm/testing/harness"

if ENV.key?("GSTORM_ROLE")
  module Minitest; end
  Minitest.singleton_class.prepend(Gstorm::Testing::NoTests)
end
