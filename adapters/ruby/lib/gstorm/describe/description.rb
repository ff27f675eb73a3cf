# frozen_string_literal: true

require "gstorm/diagnostics/position"
require "gstorm/diagnostics/problem"
require "gstorm/describe/topology_registry"
require "gstorm/protocol/wire_values"

module Gstorm
  # The topology description, by which gstorm knows a topology. Its form is the same for all languages.
  class Description
    VERSION = 1

    # Returns the description of single components, without a topology. definitions: by the names by which they were asked for. steps: those
    # of flows, if gstorm has to make some of the components.
    def self.of_components(definitions, steps: nil, warnings: [])
      components = definitions.map { |name, definition| definition.to_h.merge("id" => name, "inputs" => []) }
      { "gstorm" => VERSION, "name" => "", "language" => "ruby", "file" => file, "components" => components, "steps" => steps&.to_a,
        "problems" => (warnings + definitions.values.flat_map(&:problems)).map(&:to_h) }.compact
    end

    # The path of the topology's file, as messages show it.
    def self.file = Position.at(Gstorm.topology_file, nil).file

    # name: replaces the topology's own name, if given. warnings: problems that were found earlier.
    def initialize(submission, name: nil, warnings: [])
      @submission = submission
      @name = name || submission.name
      @warnings = warnings
    end

    def to_h
      { "gstorm" => VERSION, "name" => @name, "language" => "ruby", "file" => self.class.file, "class" => @submission.clazz.name,
        "classes" => TopologyRegistry.classes.map(&:name), "status" => @submission.status, "driver" => @submission.driver,
        "config" => WireValues.convert(@submission.config, "config"), "components" => @submission.components.map(&:to_h),
        **queries, **steps, "problems" => (@warnings + @submission.problems).map(&:to_h) }
    end

    private

    def steps = @submission.flow_steps ? { "steps" => @submission.flow_steps.to_a } : {}
    def queries = @submission.queries.to_a.group_by { |query| query.key?("functions") ? "sql" : "queries" }
  end
end
