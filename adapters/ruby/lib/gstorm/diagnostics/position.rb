# frozen_string_literal: true

module Gstorm
  # A line in a user's file. The path is relative to the working directory if the file is below it.
  Position = Struct.new(:file, :line) do
    # The line of user code that has called this library.
    def self.of_caller
      from_frames(caller_locations(2).map { |frame| [frame.absolute_path || frame.path, frame.lineno] })
    end

    # The line of user code that has raised an exception, or nil.
    def self.of_error(error)
      frames = (error.backtrace || []).filter_map { |line| line =~ /\A(.+?):(\d+)/ && [$1, $2.to_i] }
      from_frames(frames)
    end

    # The line of user code that a thread or fiber is executing, or nil.
    def self.of_running(thread)
      frames = (thread.backtrace_locations if thread&.alive?) || []
      from_frames(frames.map { |frame| [frame.absolute_path || frame.path, frame.lineno] })
    end

    # The line where a method was written, or nil if it belongs to this library.
    def self.of_method(method)
      from_frames([method.source_location].compact)
    end

    # The path of the file that has called this library or Ruby's own code. It may belong to the user, a gem or Ruby's
    # library.
    def self.first_caller
      caller_locations(2).map { |frame| frame.absolute_path || frame.path.to_s }
                         .find { |file| !file.start_with?(*Position::LIBRARIES, "<internal:") }.to_s
    end

    # Whether a file belongs to the user, and not to this library, a gem or Ruby's library.
    def self.users?(file) = !file.empty? && !file.start_with?(*Position::LIBRARIES, "<internal:") && !file.match?(Position::INSTALLED)

    # Prefers frames of the user's project to those of gems and of Ruby's library.
    def self.from_frames(frames)
      foreign = frames.reject { |file, _| file.start_with?(*Position::LIBRARIES, "<internal:", "(eval") }
      own = foreign.select { |file, _| users?(file) }
      file, line = own.find { |path, _| path.start_with?("#{Dir.pwd}/") } || own.first || foreign.first
      file && at(file, line)
    end
    private_class_method :from_frames

    def self.at(file, line)
      path = File.expand_path(file)
      new(path.delete_prefix("#{Dir.pwd}/"), line)
    end

    def to_s = "#{file}:#{line}"
    def to_h = { "file" => file, "line" => line }
  end

  # The paths of gems, of Ruby's library, and of Rails in a checkout of its sources.
  Position::INSTALLED = %r{/gems/|/ruby/(site_ruby|vendor_ruby|\d+\.\d+\.\d+)/|/acti(ve|on)[a-z]+/lib/acti(ve|on)_|/railties/lib/}
  Position::LIBRARY = "#{File.expand_path("../..", __dir__)}/"

  # If the Gemfile has gstorm, a process is started by the copy of this library in gstorm, and continues in the gem.
  Position::LIBRARIES = [Position::LIBRARY, *("#{Boot::Library::EMBEDDED}/" if defined?(Boot::Library))].uniq.freeze
end
