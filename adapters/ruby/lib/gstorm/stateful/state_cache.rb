# frozen_string_literal: true

require "gstorm/stateful/key_states"

module Gstorm
  # The states of the keys that a bolt has had lately. No other process changes them, so the host is only asked for what is not here.
  class StateCache
    CONFIG = "gstorm.state.cache"
    LIMIT = 100_000

    # For this part of its ttl a value from the host is used before the host is asked again. Only the host knows when it was written.
    FRESH = 0.01

    # The id of a key that has several fields or none: see take. It equals no value of a single field.
    Several = Struct.new(:key)

    # See Lanes#by_id. Their states are in use, and so are not loaded again.
    attr_writer :lanes

    # states: see Stateful::Declarations.
    def initialize(session, context, states)
      @session = session
      @context = context
      @limit = session.config[CONFIG] || LIMIT
      @states = states
      @some_end = states.any?(&:ttl)
      @keys = {} # {id => KeyStates}, the least recently used first
      @older = {} # those that were not used since the last eviction; no id is in both
      @evictions = 0
      @fields = {}
    end

    # Returns the KeyStates of each tuple of a frame, in one question to the host if some are not here. tuples: the class of the tuples.
    # rows: their values.
    def take(tuples, rows) = take_all(rows, @fields[tuples] ||= key_fields(tuples))

    # Like take, for keys instead of tuples.
    def take_keys(keys) = take_all(keys, [*0...keys[0].size])

    # Returns the states, or what the host has of them if a handler has failed that may have changed them.
    def current(states)
      return states unless states.forgotten

      promote([states.id])
      @keys[states.id] || ask([states.id]).first
    end

    # Must be called when a handler has failed.
    def forget(states)
      states.forgotten = true
      @keys.delete(states.id)
      @older.delete(states.id)
    end

    # Removes the keys that were not used since the last eviction, if the host has asked for another one.
    def evict
      asked = @session.inbox.evictions
      return if asked == @evictions

      @evictions = asked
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
        ids = rows.map { |row| id(row, fields) } unless ids&.all?(String)
        promote(ids) unless @older.empty?
        found = find(ids)
        unless found.all?
          ids.each { |id| @keys[@lanes[id].id] = @lanes[id].states if @lanes.key?(id) } if @lanes
          ask(ids.uniq.reject { |id| @keys.key?(id) })
          found = @keys.values_at(*ids)
          @older.shift while !@older.empty? && @older.size + @keys.size > @limit
        end
      end
      keep(ids) if @keys.size > @limit / 2
      found
    end

    def promote(ids)
      ids.each { |id| @keys[id] = @older.delete(id) if @older.key?(id) }
    end

    def find(ids)
      found = @keys.values_at(*ids)
      return found unless @some_end

      now = @session.clock
      ended = found.select { |states| (ends = states&.ends) && ends < now }
      ended.each { |states| @keys.delete(states.id) }
      ended.empty? ? found : @keys.values_at(*ids)
    end

    # Removes the least recently used keys if there are too many. ids: the latest ones. While there are few keys, their order doesn't matter.
    def keep(ids)
      ids.each { |id| @keys[id] = @keys.delete(id) }
      @keys.shift while @keys.size > @limit
    end

    # Asks the host for the states of keys.
    def ask(ids)
      keys = ids.map { |id| key_text(id) }
      ids.zip(keys, @session.states(keys) { @states.each(&:expect_tags) }).map do |id, key, values|
        id = id.dup.freeze if id.is_a?(String) # the tuple has the same object
        states = KeyStates.new(@states, id, id.is_a?(Several) ? id.key : id, key)
        states.load(values, FRESH) unless values.empty?
        @keys[id] = states
      end
    end

    def key_text(id) = WireValues.bare_text?(id) ? "[\"#{id}\"]" : JSON.generate(id.is_a?(Several) ? id.key : [id])

    # The positions of the fields by which the bolt is subscribed to the stream of the tuples.
    def key_fields(tuples)
      grouping = @context.grouping(tuples.component, tuples.stream) || {}
      (grouping["fields"] || []).map { |field| tuples.fields.index(field) }
    end

    # What a key has in @keys: the value of its field, or Several.
    def id(row, fields)
      values = fields.map { |field| exact(row[field]) }
      values.size == 1 ? values[0] : Several.new(values)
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
