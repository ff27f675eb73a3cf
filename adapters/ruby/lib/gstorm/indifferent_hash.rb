# frozen_string_literal: true

module Gstorm
  # A Hash with String keys that also accepts Symbols as keys, because a Hash that was emitted with Symbol keys arrives
  # with String keys. Each method of Hash that returns a Hash returns such a one, unless it was told to make Symbol keys.
  #
  # Ruby reads the keys directly for **hash, so that gives String keys.
  class IndifferentHash < Hash
    alias stored? key?
    alias stored_value []
    alias store_value []=
    private :stored?, :stored_value, :store_value

    # These two are written out and avoid super, because JSON and handlers call them most.
    def [](key) = stored_value(key.instance_of?(Symbol) && !stored?(key) ? key.name : key)

    def []=(key, value)
      store_value(key.instance_of?(Symbol) && !stored?(key) ? key.name : key, value)
    end

    def store(key, value) = self[key] = value

    def key?(key) = super(stored_key(key))
    alias has_key? key?
    alias include? key?
    alias member? key?

    def fetch(key, *default, &block) = super(stored_key(key), *default, &block)
    def delete(key, &block) = super(stored_key(key), &block)
    def dig(key, *rest) = rest.empty? ? self[key] : self[key]&.dig(*rest)
    def assoc(key) = super(stored_key(key))
    def to_proc = method(:[]).to_proc

    %i[values_at fetch_values slice except].each do |name|
      define_method(name) { |*keys, &block| like_self(super(*keys.map { |key| stored_key(key) }, &block)) }
    end

    %i[select filter reject transform_values].each do |name|
      define_method(name) { |&block| block ? like_self(super(&block)) : enum_for(name) { size } }
    end

    %i[== < <= > >=].each do |name|
      define_method(name) { |other| super(other.is_a?(Hash) ? with_stored_keys(other) : other) }
    end

    def compact = like_self(super)
    def invert = rekeyed(super)
    def to_h = block_given? ? rekeyed(super) : dup

    def transform_keys(*names, &block)
      return enum_for(:transform_keys) { size } if names.empty? && !block

      rekeyed(super(*names.map { |mapping| with_stored_keys(mapping) }, &block))
    end

    def transform_keys!(*names, &) = super(*names.map { |mapping| with_stored_keys(mapping) }, &)
    def merge(*others, &block) = dup.update(*others, &block)
    def update(*others, &block) = super(*others.map { |other| with_stored_keys(other.to_h) }, &block)
    alias merge! update

    # case hash in { user: { name: } }
    def deconstruct_keys(_keys) = plain.transform_keys { |key| key.is_a?(String) ? key.to_sym : key }

    # These replace methods of ActiveSupport that would compare Symbols with the String keys, or turn new Symbol keys into Strings.
    def reverse_merge(other) = like_self(with_stored_keys(other)).update(self)
    alias with_defaults reverse_merge
    def excluding(*keys) = except(*keys.flatten(1))
    alias without excluding
    def slice!(*keys) = except(*keys).each_key { |key| delete(key) }
    def deep_transform_keys(&) = rekeyed(plain.deep_transform_keys(&))

    # Has YAML write a plain mapping, without the name of this class.
    def encode_with(coder) = coder.represent_object(nil, plain)

    private

    # Returns the key under which an entry is stored, or would be. Only transform_keys! and replace store Symbols.
    def stored_key(key) = key.is_a?(Symbol) && !stored?(key) ? key.name : key

    def plain = {}.update(self)
    def with_stored_keys(other) = {}.update(other).transform_keys { |key| stored_key(key) }
    def like_self(result) = result.instance_of?(Hash) ? self.class[result] : result

    # A caller that has made Symbol keys wants to pass them as keywords. An empty Hash may be meant for that too.
    def rekeyed(result) = result.empty? || result.keys.any?(Symbol) ? result : IndifferentHash[result]

    # The same for a Hash with Symbol keys, which Strings find too. A new key is stored as it is given.
    class SymbolKeys < IndifferentHash
      def [](key) = fetch(key) { default(key) }

      def []=(key, value)
        update(key => value)
      end

      private

      def rekeyed(result) = SymbolKeys[result]

      def stored_key(key)
        return key if stored?(key)

        other = key.is_a?(Symbol) ? key.name : (key.to_sym if key.is_a?(String))
        other && stored?(other) ? other : key
      end
    end
  end
end
