# frozen_string_literal: true

module Gstorm
  module Boot
    # Caches the compiled files of the library, which halves the start of a process. Only the copy in gstorm's cache has the directory
    # for that. Users' files and gems are never cached.
    module Bytecode
      LIBRARY = File.join(File.expand_path("../..", __dir__), "")
      DIRECTORY = "#{LIBRARY}bytecode".freeze

      # Leaves Ruby as it is if there is no such directory, or other code compiles files already.
      def self.install
        return unless defined?(RubyVM::InstructionSequence) && File.directory?(DIRECTORY)

        RubyVM::InstructionSequence.singleton_class.prepend(self) unless RubyVM::InstructionSequence.respond_to?(:load_iseq)
      end

      # Returns the instructions of a file of the library; nil: Ruby has to compile it, and reports what is wrong with it.
      def self.instructions(path)
        file = "#{DIRECTORY}/#{RUBY_VERSION}-#{RUBY_PLATFORM}-#{path.delete_prefix(LIBRARY).tr("/", "-")}.bin"
        source = File.stat(path)
        origin = "#{RUBY_REVISION} #{path.dump} #{source.size} #{source.mtime.to_f}"
        read(file, origin) || write(file, origin, path)
      rescue StandardError, ScriptError
        nil
      end

      # Ruby can crash on damaged instructions, so the first line has their length and checksum.
      def self.header(origin, binary) = "#{origin} #{binary.bytesize} #{binary.sum(32)}"

      def self.read(file, origin)
        return unless File.exist?(file)

        first, _, binary = File.binread(file).partition("\n")
        RubyVM::InstructionSequence.load_from_binary(binary) if first == header(origin, binary)
      end

      def self.write(file, origin, path)
        return unless File.writable?(DIRECTORY)

        instructions = RubyVM::InstructionSequence.compile_file(path)
        binary = instructions.to_binary
        temporary = "#{file}.#{Process.pid}"
        File.binwrite(temporary, "#{header(origin, binary)}\n".b << binary)
        File.rename(temporary, file)
        instructions
      end
      private_class_method :header, :read, :write

      # Ruby calls this for each file that it loads.
      def load_iseq(path)
        return Bytecode.instructions(path) if path.start_with?(LIBRARY)

        super if defined?(super)
      end
    end
  end
end
