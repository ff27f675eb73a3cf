# frozen_string_literal: true

require "json"
require "socket"
require_relative "streams"

module Gstorm
  module Boot
    # The process that tasks are forked from; see spec/preload.md.
    class Preloader
      IGNORED = %w[INT TERM].freeze

      # Returns the preloader for gstorm's socket, or nil if gstorm has passed none.
      def self.open
        number = ENV.delete("GSTORM_PRELOAD_FD") or return
        new(UNIXSocket.for_fd(Integer(number)).tap { |socket| socket.close_on_exec = true })
      end

      def initialize(requests)
        @requests = requests
        @children = {}
      end

      # Forks a process for each request. It returns only in these processes, with the id of their component. last: loading has failed.
      def run(last: false)
        Streams.close
        Process.warmup if Process.respond_to?(:warmup)
        @woken, @wake = IO.pipe
        @handlers = [*IGNORED, "CHLD"].to_h { |name| [name, trap(name) { @wake.write_nonblock(".", exception: false) }] }
        until @requests.closed? && @children.empty?
          ready, = IO.select([@woken, @requests].reject(&:closed?))
          reap if ready.include?(@woken)
          component = serve(last) if ready.include?(@requests)
          return component if component
        end
        exit!(0) # the application's at_exit blocks belong to the tasks
      end

      # Runs the preloader in a process of its own, which outlives this one. Returns nil here, and what run returns in the forks.
      def detach
        pid = Process.fork
        return leave(pid) if pid

        Process.setpgid(0, 0)
        [$stdout, $stderr].each { |io| io.reopen(File::NULL, "w") }
        run
      end

      private

      def leave(pid)
        lead(pid)
        @requests.close
        nil
      end

      def serve(last)
        *, rights = @requests.recvmsg(1, scm_rights: true)
        return @requests.close unless rights.is_a?(Socket::AncillaryData)

        client, *files = rights.unix_rights
        line = client.gets
        return fork_task(JSON.parse(line), client, files, last) if line&.end_with?("\n") # otherwise gstorm has given up

        [client, *files].each(&:close)
        nil
      end

      def fork_task(request, client, files, last)
        pid = Process.fork or return become_task(request, client, files)
        lead(pid)
        files.each(&:close)
        tell(@children[pid] = client, pid: pid, last: last)
        nil
      end

      def become_task(request, client, files)
        Process.setpgid(0, 0)
        @handlers.each { |name, handler| trap(name, handler) }
        [@requests, @woken, @wake, client, *@children.values].each(&:close)
        *standard, prints = files
        # Received files are open for reading and writing as far as Ruby knows, which reopen refuses.
        [STDIN, STDOUT, STDERR].zip(standard, %w[r w w]) do |io, file, mode|
          io.reopen(IO.for_fd(file.fileno, mode, autoclose: false))
          file.close
        end
        prints.autoclose = false
        ENV.update(request["env"].merge("GSTORM_STDOUT_FD" => prints.fileno.to_s)) # 3 may be a file of the application
        Streams.take("task")
        request["component"]
      end

      def lead(pid)
        Process.setpgid(pid, pid)
      rescue SystemCallError
        nil # it has done that itself, or has ended
      end

      def reap
        @woken.read_nonblock(4096, exception: false)
        @children.delete_if do |pid, client|
          _, status = Process.wait2(pid, Process::WNOHANG)
          next false unless status

          tell(client, status.signaled? ? { signal: status.termsig } : { code: status.exitstatus })
          client.close
          true
        end
      end

      def tell(client, message)
        client.syswrite("#{JSON.generate(message)}\n")
      rescue SystemCallError
        nil # gstorm has given up the start, and the child finds its input closed
      end
    end
  end
end
