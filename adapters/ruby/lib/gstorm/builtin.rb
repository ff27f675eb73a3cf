# frozen_string_literal: true

require "gstorm/describe/blockless"
require "gstorm/describe/implicit_id"
require "gstorm/describe/outputs"
require "gstorm/duration"
require "gstorm/protocol/wire_values"
require "gstorm/types/fields"

module Gstorm
  # A component that is built into gstorm, with its options:
  #
  #   spout Builtin["lines", path: "posts.txt"]
  #   bolt(Builtin["filter", when: "len(line) > 3"]) { from :lines }
  #
  # `gstorm builtins` lists them. gstorm knows their streams. The default id is made from the name. The option types takes the types of
  # output_fields: types: { amount: BigDecimal }.
  class Builtin
    def self.[](name, **options) = new(name, options)
    Blockless.guard(singleton_class, %i[[]])

    def initialize(name, options)
      @name = name.to_s
      options = options.merge(types: types_of(Fields.new(options[:types]), options)) if options[:types].is_a?(Hash)
      @options = WireValues.convert(Duration.in_seconds(options, name), "options of #{name}")
    end

    attr_reader :name

    def to_s = ImplicitId.of(name)
    def component_class(_args) = self
    def config = {}
    def outputs = Outputs.new
    def problems(_kind) = []

    def implementation
      { "type" => "builtin", "name" => name }.merge(@options.empty? ? {} : { "options" => @options })
    end

    private

    # Without the option fields, the types also name the fields that have none.
    def types_of(declared, options) = options[:fields] ? declared.types : declared.names.to_h { |name| [name, declared.types.fetch(name, "ANY")] }
  end
end
