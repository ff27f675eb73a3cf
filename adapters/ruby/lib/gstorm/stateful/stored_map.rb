# frozen_string_literal: true

require "gstorm/stateful/stored"

module Gstorm
  # The value of a map_state. It has the methods of Hash. Those that are defined here only touch the entries that they are about. A Symbol as
  # a key stands for its String.
  class StoredMap < Stored
    def each
      return enum_for(:each) { size } unless block_given?

      @data.each { |key, item| yield [key, unwrap(item, key)] }
      self
    end
    alias each_pair each

    def keys = @data.keys
    def key?(key) = @data.key?(name_of(key))
    alias has_key? key?
    alias include? key?
    alias member? key?

    def [](key) = fetch(key) { store(key, initial(key)) if @state.default }
    def values_at(*keys) = keys.map { |key| self[key] }
    def dig(key, *more) = more.empty? ? self[key] : self[key]&.dig(*more)

    def fetch(key, *default, &)
      name = name_of(key)
      @data.key?(name) ? unwrap(@data[name], name) : {}.fetch(key, *default, &)
    end

    def store(key, value)
      name = name_of(key)
      raise @state.error(@key, "can't have the key #{key.inspect}: the keys of a map are Strings, so use to_s") unless name.instance_of?(String)

      name = -name
      item = nil
      record { edit_of(name, text_of(item)) }
      removed(@data[name])
      @data[name] = item = wrap(value)
      value
    end
    alias []= store

    def delete(key)
      return (yield key if block_given?) unless key?(key)

      name = -name_of(key)
      value = fetch(name)
      record { "[#{json_of(name)}]" }
      removed(@data.delete(name))
      value
    end

    def shift = @data.first&.then { |key, _| [key, delete(key)] }

    def merge!(*others)
      others.flat_map(&:to_a).each { |key, value| store(key, block_given? && key?(key) ? yield(key, fetch(key), value) : value) }
      self
    end
    alias update merge!

    reads_like Hash

    private

    # Returns the value of a missing key. One that can't be stored is refused later, unless the handler replaces it.
    def initial(key)
      value = @state.default.call(key)
      return value if fixed?(value)

      @defaults ||= @state.defaults { value }
      @state.restorable(value, @key, @defaults)
    rescue StateError
      value or raise
    end

    def defaults(key) = @defaults ||= @state.default && @state.defaults { @state.default.call(key || @data.first&.first) }
    def name_of(key) = key.is_a?(Symbol) ? key.name : key
    def copy = IndifferentHash[@data.map { |key, item| [key, unwrap(item, key)] }]
    def data_of(pairs) = pairs.to_h.transform_values! { |value| loaded(value) }
    def add_all(pairs) = merge!(pairs)

    def store_differences(before, after)
      before.each_key { |key| delete(key) unless after.key?(key) }
      after.each { |key, value| store(key, value) unless before.key?(key) && before[key].equal?(value) }
    end

    def edit_of(name, text) = "[#{json_of(name)},#{text}]"
  end
end
