# frozen_string_literal: true

require "gstorm/describe/blockless"
require "gstorm/describe/implicit_id"
require "gstorm/describe/outputs"

module Gstorm
  # A component of another file, in Ruby or any other language that gstorm runs:
  #
  #   bolt(External["report.py:Report"]) { from Count }
  #
  # The file is searched for beside the topology's file, then in the working directory. The name is that of a class (or
  # function) in it, or the id of a component of its topology. The other file declares the streams. The default id is made
  # from the name.
  class External
    def self.[](reference) = new(reference)
    Blockless.guard(singleton_class, %i[[]])

    # reference: FILE:NAME.
    def initialize(reference)
      @file, colon, @name = reference.to_s.rpartition(":")
      return unless colon.empty? || @file.empty? || @name.empty?

      raise DefinitionError, "External[#{reference.inspect}]: expected FILE:COMPONENT, as in report.py:Report"
    end

    attr_reader :name

    def to_s = ImplicitId.of(name)
    def component_class(_args) = self
    def config = {}
    def outputs = Outputs.new
    def implementation = { "type" => "file", "file" => @file, "component" => name }
    def problems(_kind) = []
  end
end
