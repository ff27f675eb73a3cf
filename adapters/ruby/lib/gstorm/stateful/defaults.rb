# frozen_string_literal: true

module Gstorm
  # The defaults of the Hashes in a value, such as that of Hash.new(0). JSON has no form for them, so they are taken from the initial value
  # of a state, and given to the Hash at the same place in each stored value.
  class Defaults
    # Returns those of a value, or nil if none of its Hashes has a default.
    def self.of(value)
      return if value.is_a?(Hash) && !any?(value) && value.values.none?(Enumerable)

      inner = case value
              when Hash then value.to_a.to_h { |key, each| [key.to_s, of(each)] }
              when Array then value.each_with_index.to_h { |each, index| [index, of(each)] }
              else return
              end
      own = value if value.is_a?(Hash) && any?(value)
      new(own, inner) if own || inner.values.any?
    end

    # Whether a Hash has a default.
    def self.any?(hash) = !(hash.default_proc.nil? && hash.default.nil?)

    # hash: the Hash with the default, or nil. inner: the Defaults by key or index.
    def initialize(hash, inner)
      @block = hash&.default_proc
      @default = hash&.default.dup # a handler may change the original
      @inner = inner
    end

    # Returns the Defaults of an entry, or nil. For all keys that the initial value lacks, they are those of the default of the first one.
    def [](key)
      @inner.fetch(key) { (@missing ||= [of_missing(key)])[0] }
    end

    # Whether a Hash has this default.
    def in?(hash) = hash.default == @default && hash.default_proc&.source_location == @block&.source_location

    # Gives a Hash this default.
    def apply(hash)
      @block ? hash.default_proc = @block : hash.default = @default.dup
    end

    private

    def of_missing(key)
      Defaults.of(@block ? Hash.new(&@block)[key] : @default)
    rescue StandardError
      nil # the block refuses missing keys
    end
  end
end
