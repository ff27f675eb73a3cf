# frozen_string_literal: true

module Gstorm
  module Boot
    # Reserves the process's descriptors for the protocol before user code can use them. Programs that user code starts
    # don't inherit them. Output of user code and of these programs goes to gstorm, which shows it line by line.
    module Streams
      # Prints binary strings unchanged. Ruby would try to convert them to UTF-8, which fails.
      module Bytes
        def write(*strings)
          super(*strings.map { |string| bytes?(string) ? string.dup.force_encoding(Encoding::UTF_8) : string })
        end

        private

        def bytes?(string) = string.is_a?(String) && string.encoding == Encoding::BINARY
      end

      class << self
        # The pipes of the protocol (in a task) or of Control (in a describing process). input is nil if there are no
        # answers.
        attr_reader :input, :output

        # The pipe with what a task prints, if the host doesn't read it; otherwise nil.
        attr_reader :prints

        def take(mode)
          verbose, $VERBOSE = $VERBOSE, nil # ruby -w warns about the next line
          Encoding.default_external = Encoding::UTF_8
          $VERBOSE = verbose
          [$stdin, $stdout, $stderr].each { |io| io.set_encoding(Encoding::UTF_8) }
          %w[task preload].include?(mode) ? take_protocol : take_control
          $stdin.reopen(File::NULL)
          $stdout.set_encoding(Encoding::UTF_8) # reopen resets it on Ruby 3.4
          [$stdout, $stderr].each { |io| io.extend(Bytes) } # reopen would remove it
          $stdout.sync = true
          @output.sync = true
        end

        # Closes the pipes in a fork, which must not keep them open.
        def close = [@input, @output].compact.each(&:close)

        # Whether a person has started boot.rb, and the description goes to stdout.
        def plain? = @plain

        private

        def take_protocol
          @input = $stdin.dup.binmode
          @output = $stdout.dup.binmode
          prints = descriptor("GSTORM_STDOUT_FD", "w")
          @prints, prints = IO.pipe unless prints
          $stdout.reopen(prints)
          prints.close
        end

        def take_control
          @input = descriptor("GSTORM_CONTROL_IN", "r")
          @output = descriptor("GSTORM_CONTROL_OUT", "w")
          @plain = @output.nil?
          @output ||= $stdout.dup
          $stdout.reopen($stderr)
        end

        def descriptor(name, mode)
          number = ENV.delete(name) or return
          IO.for_fd(Integer(number), mode).tap { |io| io.close_on_exec = true }
        rescue SystemCallError, ArgumentError
          nil
        end
      end
    end
  end
end
