# frozen_string_literal: true

require "rbconfig"
require "gstorm/protocol/wire_values"
require "gstorm/describe/program"
require "gstorm/types/decoders"

module Gstorm
  module Testing
    # A gstorm process that has loaded a topology, and answers the calls of one Harness at a time. The last one is kept for the next
    # test, which then need not load the file again. It exits when its input ends, at the latest with this process.
    class Connection
      ERRORS = { "name" => KeyError, "usage" => ArgumentError, "component" => ComponentFailed }.freeze
      LOCK = Mutex.new

      class << self
        # Returns a connection that nobody else uses. arguments: those of the command after the file.
        def take(file, arguments)
          command = [Program.find, "__harness", file, *arguments]
          identity = [command, ENV.to_h, Dir.pwd, $LOAD_PATH.dup, File.exist?(file) && File.mtime(file), Process.pid]
          idle = swap(nil)
          return idle if idle&.identity == identity

          idle&.close
          new(command, identity)
        end

        # Keeps a connection for the next call of take, and returns the one that was kept before.
        def swap(connection) = LOCK.synchronize { @idle.tap { @idle = connection } }
      end

      attr_reader :identity

      def initialize(command, identity)
        @identity = identity
        @program = command.first
        @pipe = IO.popen(environment, command, "r+", encoding: "UTF-8")
      rescue Errno::ENOENT
        raise Failed, "there is no program #{@program}: install gstorm, or set GSTORM to its path"
      end

      # Returns the value of a call, or raises its error. A value that can't be sent raises EmitError.
      def call(name, **arguments)
        request = arguments.compact.to_h { |key, value| [key, WireValues.convert(value, key.name)] }
        reply = WireValues.load(exchange(JSON.generate({ call: name, **request }, max_nesting: 0)))
        RailsApplication.clear_query_cache if defined?(RailsApplication)
        return decoded(*reply.values_at("value", "type")) unless reply["error"]

        error = ERRORS.fetch(reply["kind"], Failed).new(reply["error"])
        error.set_backtrace(["#{reply["file"]}:#{reply["line"]}", *caller]) if reply["file"]
        raise error
      end

      # Kills the topology, and keeps the connection.
      def release
        return if @pipe.closed?

        call("stop")
        self.class.swap(self)&.close
      end

      def close = @pipe.closed? || @pipe.close

      private

      # type: that of the whole value, if it has tuples with typed fields.
      def decoded(value, type) = value && type && Decoders.of(type)&.call(value) || value

      # After an interrupt the next reply would belong to this call, so the connection ends.
      def exchange(line)
        raise Failed, "the harness is closed" if @pipe.closed?

        @pipe.puts(line)
        reply = @pipe.gets or raise Errno::EPIPE
      rescue Errno::EPIPE
        raise Failed, "#{@program} has exited, and its error is on stderr; it must have the version of this library, #{VERSION}"
      ensure
        abandon unless reply || @pipe.closed?
      end

      def abandon
        Process.kill("TERM", @pipe.pid)
        close
      end

      # The tasks run with this interpreter, and find the project's files as the test does.
      def environment
        own = $LOAD_PATH.map { |dir| File.expand_path(dir) }.select { |dir| dir.start_with?("#{Dir.pwd}/") && !dir.include?("/gems/") }
        { "GSTORM_RUBY" => ENV.fetch("GSTORM_RUBY", RbConfig.ruby), "RUBYLIB" => [*own, *ENV.fetch("RUBYLIB", nil)].join(File::PATH_SEPARATOR) }
      end
    end
  end
end
