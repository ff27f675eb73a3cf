# frozen_string_literal: true

require "json"
require "gstorm/errors"

module Gstorm
  # A state that a bolt has declared. gstorm keeps its values as JSON.
  class State
    # How many values are read back, to see whether they are still the same.
    CHECKED = 100

    MAX_DEPTH = 100
    MAX_SHOWN = 100

    # ttl: after how many seconds without a write a value ends; nil: never.
    attr_reader :name, :ttl

    def initialize(name, ttl)
      @name = name
      @ttl = ttl
      @checked = 0
      @json = JSON::State.new(max_nesting: MAX_DEPTH)
    end

    # Its options, as the configuration has them.
    def config = { "ttl" => @ttl }.compact

    # Returns a value as JSON text.
    def text(value) = @json.generate(value)

    # Like text, but raises a StateError if JSON has no form for the value, or if another value comes back from it, as for a Symbol. key:
    # see Stateful#key.
    def checked_text(value, key)
      text = @json.generate(value)
      check(value, text, key) if @checked < CHECKED
      text
    rescue JSON::JSONError, EncodingError => e
      @json = JSON::State.new(max_nesting: MAX_DEPTH) # the old one counts the levels of the value that has failed
      raise StateError, "#{intro(value, key)}: #{e.message[0, MAX_SHOWN]}", cause: nil
    end

    private

    def check(value, text, key)
      @checked += 1
      back = JSON.parse(text, max_nesting: false)
      raise StateError, "#{intro(value, key)}: as JSON it becomes #{shown(back)}" unless back == value
    end

    def intro(value, key) = "state #{@name} of key #{shown(key)} can't be #{shown(value)}"

    def shown(value)
      text = value.inspect
      text.size > MAX_SHOWN ? "#{text[0, MAX_SHOWN]}..." : text
    end
  end
end
