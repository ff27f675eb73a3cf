# frozen_string_literal: true

require "json"
require "gstorm/protocol/wire_values"

module Gstorm
  # All that a process knows of the states of one key is in one plain Array, its slots: each further object would cost a miss of the CPU's
  # cache for each tuple. The slots below come first, and then those of each state: see StateSlots.
  module KeySlots
    # See StateCache#id.
    ID = 0

    JSON_TEXT = 1
    private_constant :JSON_TEXT

    # Whether a handler that may have changed the values has failed.
    FORGOTTEN = 2

    # When the first of the values expires, by the monotonic clock; nil: never.
    EXPIRES = 3

    # The key as a record has it: see spec/protocol.md. Each tuple reads the slots from here on, so they are next to those of the states.
    RECORD_KEY = 4

    # Plus the number of a state, it identifies a value among those of all keys.
    NUMBER = 5

    # The key if it is one text that JSON can write as it is; otherwise nil.
    TEXT = 6

    # The number of these slots.
    WIDTH = 7

    # The id of a key that has several fields or none. It equals no value of a single field.
    Several = Struct.new(:key)

    module_function

    # Returns the slots of a key without values. size: how many there are in all.
    def make(id, number, size)
      slots = Array.new(size)
      if String === id
        slots[ID] = slots[RECORD_KEY] = id = "#{id}".freeze # a handler can change the values of its tuple
        slots[TEXT] = id if WireValues.plain_text?(id)
      else
        slots[ID] = id = copy(id)
        slots[RECORD_KEY] = Array === id ? [id] : key(slots)
      end
      slots[NUMBER] = number
      slots
    end

    # Returns a value that shares nothing changeable with the given one.
    def copy(value)
      case value
      when String then "#{value}"
      when Array then value.map { |element| copy(element) }
      when Hash then value.transform_values { |element| copy(element) }
      when Several then Several.new(copy(value.key))
      else value
      end
    end

    # Returns the key, which nobody may change: see Stateful#key.
    def key(slots) = Several === slots[ID] ? slots[ID].key : slots[ID]

    # Returns the Array of the values that are the key, as JSON text.
    def json(slots)
      id = slots[ID]
      slots[JSON_TEXT] ||= WireValues.bare_text?(id) ? "[\"#{id}\"]" : JSON.generate(Several === id ? id.key : [id])
    end
  end
end
