# frozen_string_literal: true

require "json"

module Gstorm
  # Makes generators that raise a JSON::GeneratorError for an object that they would write as its to_s. Such a generator finds the values that
  # need a conversion at no cost, where a check of each value would take a twentieth of a split's time.
  module StrictJson
    # The class of these generators.
    class State < JSON::State; end

    # Does what the option strict does from json 2.7 on. Other generators are not affected.
    module Backport
      ruby2_keywords def to_json(*arguments)
        Kernel.raise JSON::GeneratorError, "not a value of JSON" if State === arguments[0]

        super
      end
    end

    # Returns a generator for values up to a depth, which one thread at a time may use. Returns nil if a library has replaced to_json.
    def self.generator(depth:)
      JSON::Ext::Generator::GeneratorMethods::Object.prepend(Backport) unless JSON::State.method_defined?(:strict)
      generator = State.new(strict: true, max_nesting: depth)
      generator if [Object.new, Time.now].all? { |sample| refuses?(generator, sample) }
    rescue NameError # that library has also replaced the classes
      nil
    end

    def self.refuses?(generator, value)
      generator.generate([value])
      false
    rescue JSON::JSONError
      true
    ensure
      generator.depth = 0 # it counts the levels of the value that has failed
    end
    private_class_method :refuses?
  end
end
