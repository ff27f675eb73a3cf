# frozen_string_literal: true

require "gstorm/protocol/wire_values"
require "gstorm/stateful/key_slots"
require "gstorm/stateful/record_shape"

module Gstorm
  # Reads and writes the value of one state in the slots of any key: see KeySlots. The state has these slots there:
  #
  #   value
  #   ready     the value again, if a handler may get it without a call of read
  #   watch     how change finds out whether a handler has changed it. nil: it can't have. ANY: by all checks. RECORD: by the state's shape,
  #             after each handler; the default of such a Hash is not checked again
  #   stored    what the host has: the values of a record, or String#hash of a JSON text; nil: unknown, or the handler has assigned the value
  #   defaults  its Defaults; most states have none
  #   expires   as KeySlots::EXPIRES, of this value
  class StateSlots
    WIDTH = 6
    ANY = 1
    RECORD = 2

    # See change.
    NONE = [].freeze

    # Precedes the name of a state in the values from the host.
    EXPIRES = "gstorm.expires."

    # A value from the host that State#load has not converted yet. That is done for a handler, so that an error only fails its tuple, and
    # because it needs the initial value.
    Unconverted = Struct.new(:data)

    # The index of the slot ready, which others may read.
    attr_reader :ready

    # The number of slots that a key needs for so many states.
    def self.size(states) = KeySlots::WIDTH + (WIDTH * states)

    # number: see Stateful::Declarations#states.
    def initialize(state, number)
      @state = state
      @number = number
      @value, @ready, @watch, @stored, @defaults, @expires = *StateSlots.size(number)...StateSlots.size(number + 1)
      @scalar_shape = 2 * number
      @record_shape = @scalar_shape + 1
      @shape = nil # that of the state, from the first value on that is watched as a RECORD
      @ttl = state.ttl
      @takes_scalars = !state.conversion
      @puts_texts = false
    end

    # Whether change has ever returned JSON text, and not only records.
    def puts_texts? = @puts_texts

    # The state's two elements in the shapes of a message: that for a single value, and that for a record.
    def shapes = [[@state.name], [@state.name, *@shape&.keys]]

    # Takes its value from those that the host has, by name. fresh: see StateCache::FRESH.
    def load(slots, values, fresh)
      value = values[@state.name]
      return if value.nil?

      expires = @ttl && values["#{EXPIRES}#{@state.name}"]&.fdiv(1000)
      return slots[@value] = @state.collection.new(@state, KeySlots.key(slots), value, expires) if @state.collection

      slots[@value] = @state.conversion || value.is_a?(Enumerable) ? Unconverted.new(value) : value
      expire_after(slots, expires ? expires - Time.now.to_f : @ttl * fresh) if @ttl
    end

    # Returns a list, map or set, see Stored.
    def collection(slots)
      stored = slots[@value] ||= @state.collection.new(@state, KeySlots.key(slots), [], nil)
      write(slots, stored.gstorm_begin) unless slots[@watch]
      stored
    end

    # Returns the value. The block makes that of a new key. A handler can change an Array without assigning it, so its text is taken before.
    def read(slots)
      ready = slots[@ready] and return ready
      value = slots[@value]
      value = slots[@value] = @state.load(value.data, KeySlots.key(slots), defaults(slots) { yield }) if Unconverted === value
      return initial(slots, yield) if value.nil? # a block parameter would slow each call

      unless fixed?(value)
        slots[@stored] ||= record_put(slots, nil)&.drop(2) || @state.text(value).hash
        slots[@watch] = ANY
      end
      slots[@ready] = value
    end

    # Returns the Defaults of the value, or nil. The block makes the value of a new key.
    def defaults(slots, &) = slots[@defaults] ||= @state.defaults(&)

    # Assigns the value, and returns it.
    def write(slots, value)
      slots[@watch] = ANY
      slots[@stored] = nil
      slots[@value] = slots[@ready] = value
    end

    # Returns NONE, or the two elements for what the handler has changed: see Effects#put. Raises a StateError.
    def change(slots)
      return NONE unless slots[@watch]

      put = checked_put(slots)
      return put.nil? ? valueless_change(slots) : NONE unless put

      expire_after(slots, @ttl) if @ttl
      [slots[KeySlots::NUMBER] + @number, put]
    end

    private

    # Gives change a fast path for values that are watched as a RECORD. It is source code, because calls would take half of its time.
    def watch_records(shape)
      @shape = shape
      @of = shape.of
      singleton_class.class_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        # frozen_string_literal: true
        def change(slots)
          return super unless slots[#{@watch}] == #{RECORD}

          record = slots[#{@value}]
          stored = slots[#{@stored}]
          #{shape.reading_source(unfit: "return super")}
          #{shape.storing_source(unchanged: "return NONE")}
          #{"expire_after(slots, @ttl)" if @ttl}
          [slots[#{KeySlots::NUMBER}] + #{@number}, [#{@record_shape}, slots[#{KeySlots::RECORD_KEY}], #{shape.values_source}]]
        end
      RUBY
    end

    def expire_after(slots, secs)
      earliest = slots[@expires] = Process.clock_gettime(Process::CLOCK_MONOTONIC) + secs
      at = KeySlots::WIDTH - 1
      while (at += WIDTH) < slots.size # expires is the last slot of each state
        earliest = slots[at] if slots[at] && slots[at] < earliest
      end
      slots[KeySlots::EXPIRES] = earliest
    end

    # Whether a value can only be changed by an assignment.
    def fixed?(value) = WireValues.plain_other?(value) || WireValues.decimal?(value)

    # Writes the value of a new key, and returns it. One that can't be stored is refused later, unless the handler replaces it.
    def initial(slots, value)
      return if value.nil?
      return write(slots, value) if value.is_a?(Integer)

      record = @state.shape&.adopt(value) and return write(slots, record)
      @state.expect_defaults # the initial values of keys may differ
      write(slots, @state.restorable(value, KeySlots.key(slots), defaults(slots) { value }))
    rescue StateError
      write(slots, value)
    end

    # Returns the put of the value, and decides how the next handlers get it. Returns false if the host has this value, and nil for a deleted
    # value and for a collection.
    def checked_put(slots)
      value = slots[@value]
      slots[@watch] = nil
      return [@scalar_shape, slots[KeySlots::RECORD_KEY], value] if @takes_scalars && Integer === value

      slots[@ready] = nil
      return if value.nil? || @state.collection

      stored = slots[@stored]
      put = record_put(slots, (stored if Array === stored))
      return other_put(slots, value) if put.nil?

      watch_records(@state.shape) unless @shape
      slots[@watch] = RECORD
      slots[@ready] = value
      slots[@stored] = put.drop(2) if put
      put
    end

    def record_put(slots, stored) = @state.record_put(slots[@value], slots[@defaults], @record_shape, slots[KeySlots::RECORD_KEY], stored)

    # Like checked_put, for a value that is no record.
    def other_put(slots, value)
      if @takes_scalars && fixed?(value)
        slots[@ready] = value
        return [@scalar_shape, slots[KeySlots::RECORD_KEY], RecordShape.scalar(value)]
      end

      unless (text = @state.flat_text(value, slots[@defaults]))
        value = slots[@value] = @state.restorable(value, KeySlots.key(slots), slots[@defaults])
        text = @state.checked_text(value, KeySlots.key(slots))
      end
      slots[@ready] = value if fixed?(value)
      return false if (digest = text.hash) == slots[@stored]

      slots[@stored] = digest
      text_put(slots, text)
    end

    # Returns the change of a deleted value or of a collection. No later change replaces the edits of a collection.
    def valueless_change(slots)
      @puts_texts = true
      return [slots[KeySlots::NUMBER] + @number, "[\"#{@state.name}\",#{KeySlots.json(slots)}]"] unless @state.collection

      edits = slots[@value].gstorm_edits
      edits ? [Object.new, text_put(slots, edits)] : NONE
    end

    def text_put(slots, text)
      @puts_texts = true
      "[\"#{@state.name}\",#{KeySlots.json(slots)},#{text}]"
    end
  end
end
