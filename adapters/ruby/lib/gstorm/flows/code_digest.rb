# frozen_string_literal: true

module Gstorm
  # Digests the source text of blocks, and the definitions and plain values that they name, so that gstorm notices an edit of a step over a table.
  module CodeDigest
    CLOCK = /\b(Time|Date|DateTime)(\.zone)?\.(now|today|current|yesterday|tomorrow)\b|\.(ago|from_now|past\?|future\?|today\?)/

    # What may precede the definition of a method or constant in its line.
    BEFORE = /(?:private |[^#\n]*?[;{] *)?/

    HEREDOC = /<<[~-]["'`]?(\w+)/

    # Matches at each line that defines a method, module, class or constant. Its text has the following lines that are indented more.
    DEFINITION = /^(?=(([ \t]*)(?:#{BEFORE}def (?:self\.)?(\w+)|(?:module|class) (?:\w+::)*(\w+)|#{BEFORE}([A-Z]\w*) = ).*(?:\n\2[ \t].*|\n(?=\r?\n)|\n\r)*))/

    # Matches a path, relative to the project, of code that a package manager has installed.
    INSTALLED = %r{(\A|/)(vendor|gems|ruby|\.[^/]+)/}

    # The directory of this library, which may lie inside the project.
    LIBRARY = File.join(File.dirname(__FILE__, 3), "")

    # Returns the keys code and reads_clock of a step; none if the text is not known. Whitespace and lines with only a comment do not count.
    # callers: the blocks that name this one.
    def self.of(block, negated, callers = [])
      path, = block&.source_location
      own = own_text(block) or return {}
      require "zlib"
      text = with_definitions([own, *assignments(own, block)].join("\n"), path)
      values = values_in(text, block)
      values += constants_in(text, values.grep(Module))
      values += settings_in(text, block, values.grep(Module))
      parts = ["#{negated}#{text.gsub(/\s+/, "")}", *values.select { |value| plain?(value) }.map(&:inspect)]
      parts += values.grep(Hash).map(&:default).select { |default| plain?(default) }.map(&:inspect)
      parts += (values.grep(Proc) - callers - [block]).filter_map { |inner| of(inner, nil, [block, *callers])["code"] }
      parts += text.scan(/\b[A-Z][A-Z\d_]+\b/).map { |name| ENV.fetch(name, "") } if text.match?(/\bENV\b/)
      parts += [1, 7].map { |month| Time.local(2020, month).utc_offset.to_s } if text.match?(/\.(getlocal|localtime)\b/)
      reads_clock = CLOCK.match?(with_definitions(own, path, only: /\A\s*def /))
      { "code" => parts.reduce(0) { |crc, part| Zlib.crc32(part, crc) }.to_s(16), "reads_clock" => reads_clock || nil }
    end

    # Returns the key code of a step with several functions.
    def self.of_all(functions)
      digests = functions.select { |function| function.respond_to?(:to_proc) }.map { |function| of(function.to_proc, nil)["code"] }
      digests.any? ? { "code" => digests.join } : {}
    end

    # Returns the text of a block, the first line of a method that is passed as one, or the name of a Symbol. nil: it is not known.
    def self.own_text(block)
      path, line = block&.source_location
      return block&.inspect&.[](/\(&(:.*)\) /, 1) unless path && File.file?(path)

      lines = File.binread(path).lines
      code = (RubyVM::InstructionSequence.of(block) if defined?(RubyVM::InstructionSequence)) or return lines[line - 1]
      first, from, last, to = code.to_a[4][:code_location]
      following = lines.drop(last)
      lines = lines[(first - 1)..(last - 1)]
      return if lines.nil? || lines.empty?

      lines[-1] = lines[-1][0, to]
      lines[0] = lines[0][from..].to_s
      ending = lines[-1].scan(HEREDOC).flatten.last
      without_comments([*lines, *(following.take_while { |each| each.strip != ending } if ending)].join)
    end

    # Removes the lines with only a comment, unless they may be the text of a heredoc.
    def self.without_comments(text) = HEREDOC.match?(text) ? text : text.lines.grep_v(/\A\s*#/).join

    # Returns the lines before a block that assign the objects which it captures, because their values can't be compared.
    def self.assignments(text, block)
      path, line = block.source_location
      return [] unless path && File.file?(path)

      scope = block.binding
      names = text.scan(/(?<![.:\w])[a-z_]\w*/).uniq & scope.local_variables.map(&:name)
      objects = names.reject { |name| [Proc, Flow, nil, method(:plain?)].any? { |kind| kind === scope.local_variable_get(name) } }
      objects.empty? ? [] : File.binread(path).lines.first(line - 1).grep(/\A\s*(#{objects.join("|")}) = /)
    rescue ArgumentError # a method as a block may have no binding
      []
    end

    # Returns a text with the definitions that it names, from the files of files_of. only: matches their texts.
    def self.with_definitions(text, path, only: //)
      left = (@definitions ||= {})[path] ||= files_of(path).flat_map { |file| File.binread(file).scan(DEFINITION) }
      left = left.select { |definition, *| only.match?(definition) }
      loop do
        names = text.scan(/\w+/)
        named, left = left.partition { |_, _, *name| names.include?(name.compact.first) }
        return text if named.empty?

        text = [text, *named.map { |definition, *| without_comments(definition) }].join("\n")
      end
    end

    # Returns a file, those that it loads by require_relative, and the loaded ones in and below its directory but for installed code.
    def self.files_of(path)
      return [] unless path && File.file?(path)

      path = File.realpath(path)
      directory = File.join(File.dirname(path), "")
      beside = $LOADED_FEATURES.select { |file| file.start_with?(directory) && file.end_with?(".rb") && !file.delete_prefix(directory).match?(INSTALLED) }
      [path] | beside.sort.select { |file| File.file?(file) && !file.start_with?(LIBRARY) } | required_by(path)
    end

    def self.required_by(path, found = [])
      return found if found.include?(path) || !File.file?(path)

      found << path
      File.binread(path).scan(/^require_relative[ (]["']([^"']+?)(?:\.rb)?["']/) do |(name)|
        required_by(File.expand_path("#{name.force_encoding(path.encoding)}.rb", File.dirname(path)), found)
      end
      found
    end

    # Returns the values of the instance variables that a text names, and of those of the modules that it names.
    def self.settings_in(text, block, modules)
      names = text.scan(/\w+/)
      [block.binding.receiver, *modules].flat_map do |owner|
        owner.instance_variables.select { |name| names.include?(name[1..]) && !name.start_with?("@gstorm") }.map { |name| owner.instance_variable_get(name) }
      end
    rescue ArgumentError # a method as a block may have no binding
      []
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

    # Returns the values of the constants that a text names without their module, as the methods of a helper module do.
    def self.constants_in(text, modules)
      names = text.scan(/(?<![.:\w])[A-Z]\w*/).uniq
      (modules - [Object]).flat_map { |owner| names.filter_map { |name| constant([owner], name) } }
    end

    def self.constant(modules, name) = modules.find { |owner| owner.const_defined?(name, false) && !owner.autoload?(name) }&.const_get(name)

    # Whether a value is small, and is inspected in the same way by each process.
    def self.plain?(value, depth = 0)
      case value
      when Numeric, String, Symbol, Regexp, Time, true, false then true
      when Range then plain?(value.begin || value.end)
      when Array, Hash then depth < 4 && value.size <= 1000 && value.all? { |item| plain?(item, depth + 1) }
      when Struct then plain?(value.to_a, depth + 1)
      else
        name = Kernel.instance_method(:class).bind_call(value).name
        name == "Set" ? plain?(value.to_a, depth + 1) : %w[Date DateTime ActiveSupport::Duration].include?(name)
      end
    end
    private_class_method :own_text, :without_comments, :assignments, :with_definitions, :files_of, :required_by, :settings_in, :values_in,
                         :constants_in, :constant, :plain?
  end
end
