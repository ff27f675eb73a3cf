# frozen_string_literal: true

module Gstorm
  # A mistake in a topology file: what is wrong, where, and how to correct it.
  Problem = Struct.new(:severity, :message, :hint, :at, keyword_init: true) do
    def self.error(message, hint: nil, at: nil) = new(severity: "error", message: message, hint: hint, at: at)
    def self.warning(message, hint: nil, at: nil) = new(severity: "warning", message: message, hint: hint, at: at)

    def to_h
      { "severity" => severity, "message" => message, "hint" => hint, "at" => at&.to_h }.compact
    end

    def to_s
      "#{"#{at}: " if at}#{severity}: #{message}#{" (#{hint})" if hint}"
    end
  end

  # Carries problems to the code that reports them.
  class ProblemsError < Error
    attr_reader :problems

    def initialize(*problems)
      @problems = problems
      super(problems.join("\n"))
    end
  end
end
