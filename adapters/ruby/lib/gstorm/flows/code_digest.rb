# frozen_string_literal: true

module Gstorm
  # Digests the source text of blocks and the plain values that they name, so that gstorm notices an edit of a step over a table.
  module CodeDigest
    CLOCK = /\b(Time|Date|DateTime)(\.zone)?\.(now|today|current|yesterday|tomorrow)\b|\.(ago|from_now|past\?|future\?|today\?)/

    # Returns the keys code and reads_clock of a step; none if the text is not known. Whitespace and lines with only a comment do not count.
    def self.of(block, negated)
      path, = block&.source_location
      code = path && File.file?(path) && defined?(RubyVM::InstructionSequence) && RubyVM::InstructionSequence.of(block) or return {}
      first, from, last, to = code.to_a[4][:code_location]
      file = File.binread(path)
      lines = file.lines[(first - 1)..(last - 1)]
      return {} if lines.nil? || lines.empty?

      lines[-1] = lines[-1][0, to]
      lines[0] = lines[0][from..].to_s
      require "zlib"
      text = with_methods(lines.join, file).lines.grep_v(/\A\s*#/).join
      parts = ["#{negated}#{text.gsub(/\s+/, "")}", *values_in(text, block).select { |value| plain?(value) }.map(&:inspect)]
      { "code" => parts.reduce(0) { |crc, part| Zlib.crc32(part, crc) }.to_s(16), "reads_clock" => (true if CLOCK.match?(text)) }
    end

    # Returns a text with the definitions of the methods in a file that it names.
    def self.with_methods(text, file)
      methods = file.scan(/^(([ \t]*)def (?:self\.)?(\w+)(?:[?!]?(?:\([^\n]*?\))? = [^\n]*|.*?^\2end\b))/m)
      loop do
        named, methods = methods.partition { |_, _, name| text.match?(/\b#{name}\b/) }
        return text if named.empty?

        text = [text, *named.map(&:first)].join("\n")
      end
    end

    # Returns the values of the outer variables and constants in the text of a block. It autoloads none.
    def self.values_in(text, block)
      scope = block.binding
      modules = [*scope.eval("Module.nesting"), Object]
      text.scan(/(?<![.:\w])[A-Za-z_]\w*(?:::[A-Z]\w*)*/).uniq.map do |path|
        next (scope.local_variable_get(path) if scope.local_variables.include?(path.to_sym)) unless path.match?(/\A[A-Z]/)

        first, *rest = path.split("::")
        rest.reduce(constant(modules, first)) { |owner, name| constant([owner], name) if owner.is_a?(Module) }
      end
    rescue ArgumentError # a method as a block may have no binding
      []
    end

    def self.constant(modules, name) = modules.find { |owner| owner.const_defined?(name, false) && !owner.autoload?(name) }&.const_get(name)

    # Whether a value is small, and is inspected in the same way by each process.
    def self.plain?(value, depth = 0)
      case value
      when Numeric, String, Symbol, Regexp, true, false then true
      when Range then plain?(value.begin || value.end)
      when Array, Hash then depth < 4 && value.size <= 1000 && value.all? { |item| plain?(item, depth + 1) }
      else false
      end
    end
    private_class_method :with_methods, :values_in, :constant, :plain?
  end
end
