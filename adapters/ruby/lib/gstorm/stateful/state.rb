# frozen_string_literal: true

require "json"
require "gstorm/errors"
require "gstorm/stateful/conversion"

module Gstorm
  # A state that a bolt has declared. gstorm keeps its values as JSON.
  class State
    # How many values are read back, to see whether they are still the same.
    CHECKED = 100

    MAX_DEPTH = 100
    MAX_SHOWN = 100

    # ttl: after how many seconds without a write a value ends; nil: never.
    attr_reader :name, :ttl

    # conversion: a Conversion, or nil. bare: whether it has neither that nor a ttl.
    attr_reader :conversion, :bare

    # collection: the subclass of Stored, or nil. default: a Proc that returns the value of a map's missing key, or nil.
    attr_reader :collection, :default

    # version: nil for 1. migrations: what converts a value to the next version, by the version that it reads.
    attr_reader :version, :migrations

    # Returns the options that declare a version to gstorm, which checks the numbers. Raises a DefinitionError.
    def self.version_options(version, migrate)
      unless migrate.is_a?(Hash) && migrate.all? { |from, migration| from.is_a?(Integer) && migration.respond_to?(:call) }
        raise DefinitionError, "migrate takes a Hash with a lambda for each earlier version: migrate: { 1 => ->(old) { ... } }"
      end

      { "version" => version, "migrate" => (migrate.keys.sort if migrate.any?) }.compact
    end

    # of: the class of the values. kind: :list, :map or :set for a collection.
    def initialize(name, ttl, of = nil, kind = nil, default = nil)
      @name = name
      @ttl = ttl
      @conversion = of && Conversion.new(of, name)
      @bare = !ttl && !of
      @kind = kind
      require "gstorm/stateful/stored_#{kind}" if kind
      @collection = kind && Gstorm.const_get("Stored#{kind.capitalize}")
      @default = default
      @checked = 0
      versioned
      @json = JSON::State.new(max_nesting: MAX_DEPTH)
    end

    # Gives the state a version and migrations, and returns it.
    def versioned(version: nil, migrate: {})
      @version_options = State.version_options(version, migrate)
      @version = version
      @migrations = migrate
      self
    end

    # Its options, as the configuration has them.
    def config = { "ttl" => @ttl, "collection" => @kind&.name, **@version_options }.compact

    # Returns a value as JSON text.
    def text(value) = @json.generate(@conversion ? @conversion.dump(value) : value)

    # Returns the value that data from JSON stands for. Raises a StateError if its class refuses it. key: see Stateful#key.
    def load(data, key)
      @conversion ? @conversion.load(data) : data
    rescue StandardError => e
      raise error(key, "can't be read from #{shown(data)}: #{e.message[0, 2 * MAX_SHOWN]}")
    end

    # Returns a StateError that names the state and the key.
    def error(key, message) = StateError.new("state #{@name} of key #{shown(key)} #{message}")

    # Like text, but raises a StateError if JSON has no form for the value, or if another value comes back from it, as for a Symbol. key:
    # see Stateful#key.
    def checked_text(value, key)
      value = converted(value, key) if @conversion
      text = @json.generate(value)
      check(value, text, key) if @checked < CHECKED
      text
    rescue JSON::JSONError, EncodingError => e
      @json = JSON::State.new(max_nesting: MAX_DEPTH) # the old one counts the levels of the value that has failed
      raise StateError, "#{intro(value, key)}: #{e.message[0, MAX_SHOWN]}", cause: nil
    end

    private

    def converted(value, key)
      @conversion.dump(value)
    rescue StandardError => e
      raise StateError, "#{intro(value, key)}: #{e.message[0, 2 * MAX_SHOWN]}"
    end

    def check(value, text, key)
      @checked += 1
      back = JSON.parse(text, max_nesting: false)
      return if back == value

      advice = ": declare the state with of: #{value.class}" if Conversion.possible?(value.class)
      raise StateError, "#{intro(value, key)}: as JSON it becomes #{shown(back)}#{advice}"
    end

    def intro(value, key) = "state #{@name} of key #{shown(key)} can't #{@kind ? "have" : "be"} #{shown(value)}"

    def shown(value)
      text = value.inspect
      text.size > MAX_SHOWN ? "#{text[0, MAX_SHOWN]}..." : text
    end
  end
end
