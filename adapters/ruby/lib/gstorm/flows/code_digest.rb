# frozen_string_literal: true

module Gstorm
  # Digests the source text of blocks, so that gstorm notices an edit of a step over a table.
  module CodeDigest
    # Returns nil if the text is not known. Whitespace and lines with only a comment do not count.
    def self.of(block, negated)
      path, = block&.source_location
      code = path && File.file?(path) && defined?(RubyVM::InstructionSequence) && RubyVM::InstructionSequence.of(block) or return
      first, from, last, to = code.to_a[4][:code_location]
      lines = File.binread(path).lines[(first - 1)..(last - 1)]
      return if lines.nil? || lines.empty?

      lines[-1] = lines[-1][0, to]
      lines[0] = lines[0][from..].to_s
      require "zlib"
      Zlib.crc32("#{negated}#{lines.grep_v(/\A\s*#/).join.gsub(/\s+/, "")}").to_s(16)
    end
  end
end
