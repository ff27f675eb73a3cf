# frozen_string_literal: true

require "gstorm/protocol/wire_values"

module Gstorm
  # The values of a bolt's states for one key, as its process knows them. Each value has the number of its state: see
  # Stateful::Declarations#states.
  class KeyStates
    # Values that can only be changed by an assignment.
    FIXED = [Integer, Float, TrueClass, FalseClass].freeze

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

    # The value of a bolt's only state, while it has the RecordShape of that state. A handler then gets it without read, and Effects#answer_record
    # finds its changes. Its default is not checked again meanwhile. record_head: see head.
    attr_reader :record, :record_head

    # states: those of the class. json: the Array of the values that are the key, as JSON text.
    def initialize(states, id, key, json, values)
      @states = states
      @id = id
      @key = key
      @json = json
      @values = values # by number. Their digests and heads follow, so that a key takes little of the CPU's cache
      @digests = states.size # from where @values has String#hash of the JSON texts that the host has, for values that handlers have read
      @heads = 2 * states.size # see head
      @defaults = nil # by number; most states have none
      @used = nil # the number of the first value that the current handler has assigned, or may have changed otherwise
      @record = @record_head = @forgotten = nil
      @others = nil # the numbers of the other ones
    end

    # Takes the values that the host has, by name. fresh: see StateCache::FRESH.
    def load(values, fresh)
      @states.each_with_index do |state, number|
        value = values[state.name]
        next if value.nil?

        expires = state.ttl && values["#{EXPIRES}#{state.name}"]&.fdiv(1000)
        next @values[number] = state.collection.new(state, key, value, expires) if state.collection

        @values[number] = state.conversion || value.is_a?(Enumerable) ? Unconverted.new(value) : value
        end_after(expires ? expires - Time.now.to_f : state.ttl * fresh, number) if state.ttl
      end
    end

    # Returns a list, map or set, see Stored.
    def collection(number)
      stored = @values[number] ||= @states[number].collection.new(@states[number], key, [], nil)
      write(number, stored.gstorm_begin) unless used?(number)
      stored
    end

    # Returns a value. The block makes that of a new key. A handler can change an Array without assigning it, so its text is taken before.
    def read(number)
      value = @values[number]
      return value if value && @used == number || Integer === value
      return read_first(number) { yield } unless @used.nil? && @values[@digests + number] # a block parameter would slow each call

      @used = number
      value
    end

    # Returns the Defaults of a value, or nil. The block makes the value of a new key.
    def defaults(number, &)
      found = @defaults&.[](number) || @states[number].defaults(&) or return
      (@defaults ||= [])[number] = found
    end

    def write(number, value)
      if @used.nil?
        @used = number
      elsif !used?(number)
        (@others ||= []) << number
      end
      @record = @values[@digests + number] = nil
      @values[number] = value
    end

    # Adds what the handler has changed to a list, as two elements: see Effects#puts. Most handlers assign a number to one state.
    def add_changes(list)
      number = @used or return list.push(nil, nil)
      @used = nil
      return list.push(false, all_changes(number)) if @others

      value = @values[number]
      state = @states[number]
      if Integer === value && state.bare
        list.push(@values[@heads + number] || head(number), value)
      elsif (text = state.record_text(value, @defaults&.[](number)))
        add_text(list, number, text)
        keep_record(value) if @states.size == 1
      elsif (text = state.flat_text(value, @defaults&.[](number)))
        add_text(list, number, text)
      else
        list.push(*change(number) || [nil, nil])
      end
    end

    # Has add_changes send the record if the current handler has changed it. before: its values before.
    def check_record(before)
      write(0, @record) unless @states[0].shape.changed(@record, before) == false
    end

    # Says in how many seconds a value ends.
    def end_after(secs, number)
      @times ||= {}
      @times[number] = Process.clock_gettime(Process::CLOCK_MONOTONIC) + secs
      @ends = @times.values.min
    end

    private

    def add_text(list, number, text) = new_text?(number, text) ? list.push(@values[@heads + number] || head(number), text) : list.push(nil, nil)

    def keep_record(value)
      @record = value
      @record_head = head(0)
      @values[@digests] = nil # it will change unseen
    end

    # Like read, for a value that may be new or unconverted, or whose digest is not known.
    def read_first(number, &)
      value = @values[number]
      value = @values[number] = @states[number].load(value.data, key, defaults(number, &)) if value.is_a?(Unconverted)
      if value.nil?
        value = initial(number, yield)
      elsif !FIXED.include?(value.class) && !used?(number)
        digest = @values[@digests + number] || @states[number].text(value).hash
        write(number, value)
        @values[@digests + number] = digest
      end
      value
    end

    # Writes the value of a new key, and returns it. One that can't be stored is refused later, unless the handler replaces it.
    def initial(number, value)
      return if value.nil?
      return write(number, value) if value.is_a?(Integer)

      state = @states[number]
      state.expect_defaults # the initial values of keys may differ
      defaults(number) { value }
      write(number, state.restorable(value, key, @defaults&.[](number)))
    rescue StateError
      write(number, value)
    end

    def used?(number) = number == @used || @others&.include?(number)

    # Whether a text differs from what the host has. It notes that the host gets it.
    def new_text?(number, text)
      place = @digests + number
      digest = text.hash
      @values[place] = digest unless @values[place] == digest
    end

    def all_changes(first)
      numbers = [first, *@others]
      @others = nil
      numbers.flat_map { |number| change(number) || [] }
    end

    # The beginning of a change. It is frozen, because a Hash would copy it as its key.
    def head(number) = @values[@heads + number] ||= "[\"#{@states[number].name}\",#{@json}".freeze

    # Returns a change as two elements, or nil if the value is still the same.
    def change(number)
      value = @values[number]
      return [head(number), nil] if value.nil?

      state = @states[number]
      return value.gstorm_change(head(number)) if state.collection

      if state.conversion || !WireValues.plain_other?(value)
        @values[number] = state.restorable(value, key, @defaults&.[](number))
        value = state.checked_text(@values[number], key)
        return unless new_text?(number, value)
      end
      end_after(state.ttl, number) if state.ttl
      [head(number), value]
    end
  end
end
