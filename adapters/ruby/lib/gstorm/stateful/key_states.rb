# frozen_string_literal: true

require "gstorm/protocol/wire_values"

module Gstorm
  # The values of a bolt's states for one key, as its process knows them. Each value has the number of its state: see
  # Stateful::Declarations#states.
  #
  # All that is known of them is in one Array, so that a key takes little of the CPU's cache. A state has WIDTH slots there:
  #
  #   the value
  #   READY    the value again, if a handler may get it without a call of read
  #   WATCH    how changes finds out whether a handler has changed it. nil: it can't have. ANY: by all checks. A RecordShape: by its text,
  #            after each handler; the default of such a Hash is not checked again
  #   DIGEST   String#hash of the JSON text that the host has; nil: unknown, or the handler has assigned the value
  #   HEAD     the beginning of a change
  class KeyStates
    READY = 1
    WATCH = 2
    DIGEST = 3
    HEAD = 4
    WIDTH = 5
    ANY = true

    # Precedes the name of a state in the values from the host.
    EXPIRES = "gstorm.expires."

    # A value from the host that State#load has not converted yet. That is done for a handler, so that an error only fails its tuple, and
    # because it needs the initial value.
    Unconverted = Struct.new(:data)

    # See StateCache#id.
    attr_reader :id

    # See Stateful#key.
    attr_reader :key

    # The key as JSON text.
    attr_reader :json

    # When the first of the values ends, by the monotonic clock; nil: never.
    attr_reader :ends

    # Whether a handler that may have changed the values has failed.
    attr_accessor :forgotten

    # See the class. Others only read the slots READY.
    attr_reader :slots

    # states: those of the class. json: the Array of the values that are the key, as JSON text.
    def initialize(states, id, key, json)
      @slots = Array.new(WIDTH * states.size)
      @forgotten = nil
      @states = states
      @id = id
      @key = key
      @json = json
      @defaults = nil # by number; most states have none
    end

    # Takes the values that the host has, by name. fresh: see StateCache::FRESH.
    def load(values, fresh)
      @states.each_with_index do |state, number|
        value = values[state.name]
        next if value.nil?

        expires = state.ttl && values["#{EXPIRES}#{state.name}"]&.fdiv(1000)
        next @slots[WIDTH * number] = state.collection.new(state, key, value, expires) if state.collection

        @slots[WIDTH * number] = state.conversion || value.is_a?(Enumerable) ? Unconverted.new(value) : value
        end_after(expires ? expires - Time.now.to_f : state.ttl * fresh, number) if state.ttl
      end
    end

    # Returns a list, map or set, see Stored.
    def collection(number)
      at = WIDTH * number
      stored = @slots[at] ||= @states[number].collection.new(@states[number], key, [], nil)
      write(number, stored.gstorm_begin) unless @slots[at + WATCH]
      stored
    end

    # Returns a value. The block makes that of a new key. A handler can change an Array without assigning it, so its text is taken before.
    def read(number)
      at = WIDTH * number
      ready = @slots[at + READY] and return ready
      value = @slots[at]
      value = @slots[at] = @states[number].load(value.data, key, defaults(number) { yield }) if Unconverted === value
      return initial(number, yield) if value.nil? # a block parameter would slow each call

      unless fixed?(value)
        state = @states[number]
        @slots[at + DIGEST] ||= (state.record_text(value, @defaults&.[](number)) || state.text(value)).hash
        @slots[at + WATCH] = ANY
      end
      @slots[at + READY] = value
    end

    # Returns the Defaults of a value, or nil. The block makes the value of a new key.
    def defaults(number, &)
      found = @defaults&.[](number) || @states[number].defaults(&) or return
      (@defaults ||= [])[number] = found
    end

    def write(number, value)
      slots = @slots
      at = WIDTH * number
      slots[at + WATCH] = ANY
      slots[at + DIGEST] = nil
      slots[at] = slots[at + READY] = value
    end

    # Returns what the handler has changed, with two elements for each state: see Effects#put. Raises a StateError.
    def changes
      list = []
      slots = @slots
      at = -WIDTH
      number = -1
      while (state = @states[number += 1])
        watch = slots[(at += WIDTH) + WATCH] or next
        value = slots[at]
        if watch == ANY && Integer === value && !state.conversion
          slots[at + WATCH] = nil
        else
          value = (watch.text(value) unless watch == ANY) || checked_text(number, state)
          next add_untexted(list, number, state) unless value
          next if (digest = value.hash) == slots[at + DIGEST]

          slots[at + DIGEST] = digest
        end
        end_after(state.ttl, number) if state.ttl
        list << (slots[at + HEAD] || head(number)) << value
      end
      list
    end

    private

    # Says in how many seconds a value ends.
    def end_after(secs, number)
      @ends = Process.clock_gettime(Process::CLOCK_MONOTONIC) + secs
      return if @states.size == 1

      (@times ||= {})[number] = @ends
      @ends = @times.values.min
    end

    # Whether a value can only be changed by an assignment.
    def fixed?(value) = WireValues.plain_other?(value) || WireValues.decimal?(value)

    # Writes the value of a new key, and returns it. One that can't be stored is refused later, unless the handler replaces it.
    def initial(number, value)
      return if value.nil?
      return write(number, value) if value.is_a?(Integer)

      state = @states[number]
      record = state.shape&.adopt(value) and return write(number, record)
      state.expect_defaults # the initial values of keys may differ
      defaults(number) { value }
      write(number, state.restorable(value, key, @defaults&.[](number)))
    rescue StateError
      write(number, value)
    end

    # Returns the JSON text of a value, and decides how the next handlers get it. Returns nil for a deleted value and for a collection.
    def checked_text(number, state)
      at = WIDTH * number
      value = @slots[at]
      @slots[at + READY] = @slots[at + WATCH] = nil
      return if value.nil? || state.collection

      defaults = @defaults&.[](number)
      if (text = state.record_text(value, defaults))
        @slots[at + WATCH] = state.shape
      elsif !(text = state.flat_text(value, defaults))
        value = @slots[at] = state.restorable(value, key, defaults)
        text = state.checked_text(value, key)
      end
      @slots[at + READY] = value if @slots[at + WATCH] || fixed?(value)
      text
    end

    # Adds the change of a deleted value or of a collection.
    def add_untexted(list, number, state)
      value = @slots[WIDTH * number]
      return list << head(number) << nil unless state.collection

      change = value.gstorm_change(head(number))
      list.concat(change) if change
    end

    # The beginning of a change. It is frozen, because a Hash would copy it as its key.
    def head(number) = @slots[(WIDTH * number) + HEAD] ||= "[\"#{@states[number].name}\",#{@json}".freeze
  end
end
