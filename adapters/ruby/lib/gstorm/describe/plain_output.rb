# frozen_string_literal: true

require "json"

module Gstorm
  # Replaces Control if a person runs boot.rb: prints the description to stdout and problems to stderr.
  class PlainOutput
    def initialize(output)
      @output = output
    end

    def send(message)
      if message.key?("topology")
        @output.puts(JSON.pretty_generate(message["topology"]))
      else
        message.fetch("problems", []).each { |problem| $stderr.puts text(problem) }
      end
    end

    private

    def text(problem)
      at = problem["at"]&.values&.join(":")
      [at, problem["severity"], problem["message"]].compact.join(": ") + (problem["hint"] ? " (#{problem["hint"]})" : "")
    end
  end
end
