# frozen_string_literal: true

require "gstorm/describe/component_class"
require "gstorm/runtime/native_bolt"
require "gstorm/runtime/native_spout"
require "gstorm/describe/output_fields_declarer"

module Gstorm
  # Describes one of Storm's plain components: a class with the methods of Storm's spout interface (open, next_tuple) or
  # bolt interface (prepare, execute), in Ruby's or Java's spelling. Storm declares streams and configuration by methods
  # of the object, so this makes an object and calls them.
  class NativeClass
    HANDLERS = { "spout" => %i[next_tuple nextTuple], "bolt" => %i[execute] }.freeze

    # fields: the fields that the topology declares instead of the class (JRubyBolt's third argument).
    def initialize(clazz, args, fields: nil)
      @clazz = clazz
      @args = args
      @fields = fields
    end

    def name = class_of.name
    def implementation = { "type" => "file" }

    def outputs
      return Outputs.parse(*@fields) if @fields && !@fields.empty?

      declarer = OutputFieldsDeclarer.new
      call(%i[declare_output_fields declareOutputFields], declarer)
      declarer.outputs
    end

    def config
      (call(%i[get_component_configuration getComponentConfiguration]) || {}).to_h.transform_keys(&:to_s)
    end

    # The host offers a spout and a bolt only their own features.
    def features = NativeBolt.features(class_of) + (class_of.public_method_defined?(:fail) ? ["fail"] : [])

    # Returns the object that the task runs.
    def new_instance
      return NativeSpout.new(instance) if HANDLERS["spout"].any? { |name| instance.respond_to?(name) }

      NativeBolt.new(instance)
    end

    def problems(kind)
      return [] if (HANDLERS.fetch(kind) & class_of.public_instance_methods).any?

      other = HANDLERS.keys.find { |k| (HANDLERS[k] & class_of.public_instance_methods).any? }
      return [["#{name} is a #{other}, it is declared as a #{kind}", nil]] if other

      [["#{name} is not a #{kind}", "derive it from Gstorm::#{kind.capitalize}, or give it #{HANDLERS[kind].first}"]]
    end

    private

    def class_of = @clazz.is_a?(Class) ? @clazz : @clazz.class
    def instance = @instance ||= @clazz.is_a?(Class) ? ComponentClass.instance(@clazz, @args) : @clazz

    def call(names, *args)
      name = names.find { |candidate| instance.respond_to?(candidate) }
      name && instance.public_send(name, *args)
    end
  end
end
