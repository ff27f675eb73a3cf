# frozen_string_literal: true

require "json"
require "gstorm/duration"
require "gstorm/errors"
require "gstorm/stateful/conversion"
require "gstorm/stateful/record_shape"
require "gstorm/stateful/restorable"
require "gstorm/types/tags"

module Gstorm
  # A state that a bolt has declared. gstorm keeps its values as JSON, with Tags.
  class State
    MAX_DEPTH = 100
    MAX_SHOWN = 100

    # ttl: after how many seconds without a write a value ends; nil: never.
    attr_reader :name, :ttl

    # A Conversion, or nil.
    attr_reader :conversion

    # collection: the subclass of Stored, or nil. default: a Proc that returns the value of a map's missing key, or nil.
    attr_reader :collection, :default

    # The RecordShape of its class, or of its first Hash; nil: there is none so far.
    attr_reader :shape

    # Its StateSlots, once a class has declared it.
    attr_accessor :slots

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
      @ttl = Duration.in_seconds(ttl, "ttl")
      @conversion = of && Conversion.new(of, name)
      @kind = kind
      require "gstorm/stateful/stored_#{kind}" if kind
      @collection = kind && Gstorm.const_get("Stored#{kind.capitalize}")
      @default = default
      @has_defaults = true # until an initial value has shown otherwise
      @has_tags = false # until a value has one, so that other states are not searched for them
      @shape = (RecordShape.of_class(of) if of && !kind && !@conversion.declared?)
      @awaits_shape = !of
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
    def text(value)
      data = @conversion ? @conversion.dump(value) : value
      @json.generate(@has_tags ? Tags.write(data) : data)
    end

    # Returns what RecordShape#put does, or nil if restorable would not return the value as it is.
    def record_put(value, defaults, number, key, stored)
      unless @conversion
        return unless flat_hash?(value, defaults)

        @shape = RecordShape.of(value) if @awaits_shape
        @awaits_shape = false
      end
      @shape&.put(value, number, key, stored)
    end

    # Returns the JSON text of a flat Hash or Array that restorable would return as it is. Otherwise it returns nil, and the caller has to use
    # that and checked_text.
    def flat_text(value, defaults)
      return if @conversion

      if value.instance_of?(IndifferentHash)
        return unless flat_hash?(value, defaults) && value.keys.all?(String)

        items = value.values
        value = Hash[value] # JSON is faster for a Hash of no subclass
      else
        return unless value.instance_of?(Array)

        items = value
      end
      return unless items.all?(Integer) || items.all? { |item| WireValues.plain?(item) }

      text = @json.generate(value)
      text if text.ascii_only?
    rescue JSON::JSONError, EncodingError
      @json = JSON::State.new(max_nesting: MAX_DEPTH)
      nil
    end

    # Must be called before load gets data with Tags from the host.
    def expect_tags = @has_tags = true

    # Returns the Defaults of the initial value that the block makes, or nil. After a value without any, the block is not called again,
    # because it may be slow or have effects.
    def defaults
      return unless @has_defaults

      initial = yield
      @has_defaults = Defaults.of(@conversion && initial ? @conversion.dump(initial) : initial)
    rescue StandardError
      nil # the error is reported if a key needs the initial value
    end

    # Makes the next call of defaults look at its initial value.
    def expect_defaults = @has_defaults = true

    # Returns the value that data from JSON stands for. Raises a StateError if its class refuses it. key: see Stateful#key.
    def load(data, key, defaults)
      data = Tags.restore(data) if @has_tags
      data = form(data, defaults) if defaults
      @conversion ? @conversion.load(data) : data
    rescue StandardError => e
      raise error(key, "can't be read from #{shown(data)}: #{e.message[0, 2 * MAX_SHOWN]}")
    end

    # Returns a StateError that names the state and the key.
    def error(key, message) = StateError.new("state #{@name} of key #{shown(key)} #{message}")

    # Returns a value as it would be after a restart: see Restorable. Raises a StateError if it would be another one, as for a Symbol.
    def restorable(value, key, defaults)
      return form(value, defaults) unless @conversion

      data = converted(value, key)
      formed = form(data, @conversion.declared? ? defaults || false : defaults) # from_state can set defaults itself
      @conversion.declared? || data.all? { |member, each| each.equal?(formed[member]) } ? value : @conversion.load(formed)
    rescue Restorable::Refused => e
      raise StateError, "#{intro(value, key)}: #{e.message}", cause: nil
    end

    # Like text, for a value that restorable has returned. Raises a StateError.
    def checked_text(value, key)
      text = text(value)
      check_encoding(value, key) unless text.ascii_only?
      text
    rescue JSON::JSONError, EncodingError => e
      @json = JSON::State.new(max_nesting: MAX_DEPTH) # the old one counts the levels of the value that has failed
      check_encoding(value, key) unless e.is_a?(JSON::NestingError) # unlike the error of JSON, this one names the String
      raise StateError, "#{intro(value, key)}: #{e.message[0, MAX_SHOWN]}", cause: nil
    end

    private

    def flat_hash?(value, defaults)
      return false if !value.instance_of?(IndifferentHash) || value.compare_by_identity?

      defaults ? defaults.in?(value) : value.default.nil? && value.default_proc.nil?
    end

    def check_encoding(value, key)
      Restorable.check_encoding(@conversion ? @conversion.dump(value) : value)
    rescue Restorable::Refused => e
      raise StateError, "#{intro(value, key)}: #{e.message}", cause: nil
    end

    def form(value, defaults) = Restorable.form(value, defaults) { |object| Tags.restorable(object)&.tap { expect_tags } }

    def converted(value, key)
      @conversion.dump(value)
    rescue StandardError => e
      raise StateError, "#{intro(value, key)}: #{e.message[0, 2 * MAX_SHOWN]}"
    end

    def intro(value, key) = "state #{@name} of key #{shown(key)} can't #{@kind ? "have" : "be"} #{shown(value)}"

    def shown(value)
      text = value.inspect
      text.size > MAX_SHOWN ? "#{text[0, MAX_SHOWN]}..." : text
    end
  end
end
