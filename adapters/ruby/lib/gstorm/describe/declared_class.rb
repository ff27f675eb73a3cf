# frozen_string_literal: true

require "gstorm/describe/component_class"

module Gstorm
  # Describes a component whose class declares its streams and configuration: Gstorm::Spout and Bolt,
  # RedStorm::DSL::Spout and Bolt. The class has the methods kind, component_outputs(args), component_config(args),
  # handles?, required_hook and mistakes.
  class DeclaredClass
    UNANCHORED_CONFIG = { "gstorm.guarantee" => "at least once" }.freeze

    # outputs: the streams that the topology declares instead of the class, if any.
    def initialize(clazz, args, outputs: nil)
      @clazz = clazz
      @args = args
      @outputs = outputs
    end

    def name = @clazz.name
    def implementation = { "type" => "file" }
    def outputs = @outputs ||= @clazz.component_outputs(@args)
    def config = (unanchored? ? UNANCHORED_CONFIG : {}).merge(@clazz.component_config(@args))
    def features = @clazz.respond_to?(:storm_features) ? @clazz.storm_features : @clazz.features
    def new_instance = @clazz.new_component(@args)

    # Returns [message, hint] for each reason why the class can't be used as a component of that kind.
    def problems(kind)
      return [["#{name} is a #{@clazz.kind}, it is declared as a #{kind}", nil]] unless @clazz.kind == kind
      return @clazz.mistakes if @clazz.handles?

      [["#{name} has no #{@clazz.required_hook}", "define it with a block, #{@clazz.required_hook} { ... }, or as a method"]]
    end

    private

    # Whether it is a bolt whose results are emitted without an anchor, which gstorm can't make exactly-once.
    def unanchored? = @clazz.respond_to?(:receive_options) && @clazz.receive_options[:emit] && !@clazz.receive_options[:anchor] && !outputs.empty?
  end
end
