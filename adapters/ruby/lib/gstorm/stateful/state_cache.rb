# frozen_string_literal: true

require "gstorm/stateful/key_slots"
require "gstorm/stateful/state_slots"

module Gstorm
  # The states of the keys that a bolt has had lately. No other process changes them, so the host is only asked for what is not here.
  class StateCache
    CONFIG = "gstorm.state.cache"
    LIMIT = 100_000

    # For this part of its ttl a value from the host is used before the host is asked again. Only the host knows when it was written.
    FRESH = 0.01

    # See Lanes#by_id. Their states are in use, and so are not loaded again.
    attr_writer :lanes

    # states: see Stateful::Declarations.
    def initialize(session, context, states)
      @session = session
      @context = context
      @limit = session.config[CONFIG] || LIMIT
      @states = states
      @some_end = states.any?(&:ttl)
      @keys = {} # {id => slots}, the least recently used first
      @older = {} # those that were not used since the last eviction; no id is in both
      @evictions = 0
      @last_number = 0 # see KeySlots::NUMBER
      @host_was_empty = false # at its last answer; then it has only keys that are here too, until one is dropped here
      @has_dropped = false
      @fields = {}
    end

    # Returns the slots of each tuple's key in a frame, in one question to the host if some are not here. tuples: the class of the tuples.
    # rows: their values.
    def take(tuples, rows) = take_all(rows, @fields[tuples] ||= key_fields(tuples))

    # Like take, for keys instead of tuples.
    def take_keys(keys) = take_all(keys, [*0...keys[0].size])

    # Returns the slots, or new ones with what the host has if a handler has failed that may have changed them.
    def current(slots)
      return slots unless slots[KeySlots::FORGOTTEN]

      id = slots[KeySlots::ID]
      promote([id])
      @keys[id] || ask([id]).first
    end

    # Must be called when a handler has failed.
    def forget(slots)
      slots[KeySlots::FORGOTTEN] = @has_dropped = true
      @keys.delete(slots[KeySlots::ID])
      @older.delete(slots[KeySlots::ID])
    end

    # Removes the keys that were not used since the last eviction, if the host has asked for another one.
    def evict
      asked = @session.inbox.evictions
      return if asked == @evictions

      @evictions = asked
      @has_dropped ||= !@older.empty?
      @older = @keys
      @keys = {}
    end

    private

    # fields: the positions of the values that are the key.
    def take_all(rows, fields)
      evict
      if fields.size == 1 # most values are their own id
        field = fields[0]
        ids = rows.map { |row| row[field] }
        found = find(ids)
      end
      unless found&.all?
        unless ids && (ids.all?(String) || ids.all?(Integer))
          ids = rows.map { |row| id(row, fields) }
          found = find(ids)
        end
        add_missing(ids, found)
      end
      keep(found) if @keys.size >= @limit
      found
    end

    def promote(ids)
      ids.each { |id| @keys[id] = @older.delete(id) if @older.key?(id) }
    end

    def find(ids)
      found = @keys.values_at(*ids)
      return found unless @some_end

      now = @session.clock
      ended = found.select { |slots| slots && (expires = slots[KeySlots::EXPIRES]) && expires < now }
      return found if ended.empty?

      @has_dropped = true
      ended.each { |slots| @keys.delete(slots[KeySlots::ID]) }
      @keys.values_at(*ids)
    end

    # Removes the least recently used keys if there are too many. latest: the slots that are in use. While there is room, the order doesn't matter.
    def keep(latest)
      latest.each do |slots|
        id = slots[KeySlots::ID] # unlike the value of a tuple it is frozen, so the Hash does not copy it
        @keys.delete(id)
        @keys[id] = slots
      end
      drop_oldest(@keys) while @keys.size > @limit
    end

    def drop_oldest(keys)
      @has_dropped = true
      keys.shift
    end

    # Replaces each nil in found by the slots of the id at that place.
    def add_missing(ids, found)
      places = []
      i = -1
      (places << i unless found[i]) while (i += 1) < found.size
      missing = ids.values_at(*places)
      promote(missing) unless @older.empty?
      find(missing) if @some_end # removes those that have expired
      missing.each { |id| @keys[@lanes[id].id] = @lanes[id].slots if @lanes.key?(id) } if @lanes
      ask(missing.uniq.reject { |id| @keys.key?(id) })
      places.each { |place| found[place] = @keys[ids[place]] }
      drop_oldest(@older) while !@older.empty? && @older.size + @keys.size > @limit
    end

    # Adds the slots of keys that are not here, and returns them.
    def ask(ids)
      size = StateSlots.size(@states.size)
      added = ids.map { |id| KeySlots.make(id, @last_number += @states.size, size) }
      host_has_none = @host_was_empty && !@has_dropped
      load(added) unless added.empty? || host_has_none
      added.each { |slots| @keys[slots[KeySlots::ID]] = slots }
    end

    def load(added)
      all_values, @host_was_empty = @session.states(added.map { |slots| KeySlots.json(slots) }) { @states.each(&:expect_tags) }
      added.zip(all_values) do |slots, values|
        @states.each { |state| state.slots.load(slots, values, FRESH) } unless values.empty?
      end
    end

    # The positions of the fields by which the bolt is subscribed to the stream of the tuples.
    def key_fields(tuples)
      grouping = @context.grouping(tuples.component, tuples.stream) || {}
      (grouping["fields"] || []).map { |field| tuples.fields.index(field) }
    end

    # What a key has in @keys: the value of its field, or KeySlots::Several.
    def id(row, fields)
      values = fields.map { |field| exact(row[field]) }
      values.size == 1 ? values[0] : KeySlots::Several.new(values)
    end

    # 1 and 1.0 are the same key.
    def exact(value)
      case value
      when Float then value == value.floor ? value.to_i : value
      when Array then value.map { |element| exact(element) }
      when Hash then value.transform_values { |element| exact(element) }
      else value
      end
    end
  end
end
