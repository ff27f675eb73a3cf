# frozen_string_literal: true

require "json"
require "gstorm/diagnostics/text_advice"
require "gstorm/protocol/wire_values"

module Gstorm
  # The copy of a list, map or set that the process has for one key. A handler changes it in place, and a log of the changes becomes the
  # edits for the host. After a failure it is loaded again, like all states of the key.
  #
  # An item is a Box, or a value that can't be changed; Strings are frozen.
  class Stored
    include Enumerable

    # A value that can be changed in place. Between handlers it is only JSON, so no reference to it outlives one. data: from the host, until
    # there is a text. open: whether the handler uses value. removed: whether that handler has removed it. changed: whether its text is new.
    Box = Struct.new(:data, :text, :value, :open, :removed, :changed)

    # Methods that Enumerable has, and that need not read all entries.
    LAZY = %i[any? all? none? take take_while find_index].freeze

    # Defines the methods of a class of Ruby that this one lacks. They run on a copy, whose differences are then stored.
    def self.reads_like(plain)
      (plain.public_instance_methods(false) - public_instance_methods(false) - Stored.public_instance_methods(false) - LAZY - %i[hash eql? freeze]).each do |name|
        define_method(name) { |*arguments, &block| on_copy(name, arguments, block) }
        ruby2_keywords(name)
      end
    end

    # key: see Stateful#key. values: from the host. expires: in seconds since 1970, or nil.
    def initialize(state, key, values, expires)
      @state = state
      @key = key
      @data = data_of(values)
      @expires = expires
      @log = nil # while a handler uses it: lambdas that return an edit as JSON text, or nil
      @boxes = [] # that the handler uses
    end

    def size = @data.size
    alias length size
    def empty? = @data.empty?
    def dup = copy
    alias clone dup
    def inspect = @log ? copy.inspect : "#<state #{@state.name}>"
    alias to_s inspect
    def to_json(*) = JSON.generate(WireValues.convert(copy, @state.name), max_nesting: 0)

    def clear
      return self if empty?

      record { "[]" }
      @data = data_of([])
      @boxes.each { |box| box.removed = true }
      self
    end

    # Replaces all entries; nil: by none.
    def replace(values)
      return self if equal?(values)
      raise @state.error(@key, "is a collection, and can't be #{values.inspect}") unless values.nil? || values.is_a?(Enumerable)

      values = values.to_a.dup
      clear
      add_all(values)
      self
    end

    # Called before a handler uses the collection. Returns it.
    def gstorm_begin
      @data = data_of([]) if @expires && @expires <= Time.now.to_f
      @log = []
      @began_empty = empty?
      self
    end

    # Called after a handler that has succeeded. Returns its edits as JSON text, or nil if there are none. Raises a StateError.
    def gstorm_edits
      @boxes.each { |box| close(box) }.clear
      edits = @log.filter_map(&:call)
      @log = nil
      return if edits.empty?

      @expires = Time.now.to_f + @state.ttl - 0.002 if @state.ttl # not after the host, which counts whole milliseconds
      "[#{"[]," if @began_empty}#{edits.join(",")}]"
    end

    private

    def on_copy(name, arguments, block)
      before = copy
      after = before.dup
      result = after.public_send(name, *arguments.map { |argument| argument.is_a?(Stored) ? argument.dup : argument }, &block)
      return enum_for(name, *arguments) if result.is_a?(Enumerator) && !block && name != :cycle

      store_differences(before, after)
      result.equal?(after) && !name.start_with?("to_", "deconstruct") ? self : result
    end

    # Logs a change before it is made. The block is called when the handler has ended.
    def record(&edit)
      raise @state.error(@key, "is used after the handler of its tuple has ended: keep a copy instead") unless @log

      @log << edit
    end

    def fixed?(value) = !@state.conversion && (WireValues.plain_other?(value) || value.instance_of?(String))

    def loaded(value) = fixed?(value) ? value.freeze : Box.new(value)

    def wrap(value)
      return value.frozen? ? value : value.dup.freeze if fixed?(value)

      @boxes.push(Box.new(nil, nil, value, true)).last
    end

    # Returns the value of an item. place: its index or key.
    def unwrap(item, place)
      return item unless item.is_a?(Box)
      return item.value if item.open

      record { edit_of(place, item.text) if item.changed }
      item.text ||= JSON.generate(item.data, max_nesting: 0)
      item.value = @state.load(WireValues.load("[#{item.text}]")[0], @key, defaults(place))
      item.data = nil
      item.open = true
      @boxes.push(item).last.value
    end

    # The Defaults of the entries. place: the index or key of one, if it is known.
    def defaults(_place) = nil

    def removed(item)
      item.removed = true if item.is_a?(Box) && item.open
    end

    def close(box)
      text = box.removed ? "null" : @state.checked_text(@state.restorable(box.value, @key, defaults(nil)), @key)
      box.changed = !box.removed && text != box.text
      box.text = text
      box.value = box.open = nil
    end

    def text_of(item)
      return item.text if item.is_a?(Box)

      item.is_a?(Integer) ? item.to_s : json_of(item)
    end

    def json_of(value)
      raise @state.error(@key, "can't have #{value.inspect[0, 100]}: it #{TextAdvice.for_state(value)}") unless WireValues.plain?(value)

      JSON.generate(value)
    end
  end
end
