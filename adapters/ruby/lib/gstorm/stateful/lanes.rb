# frozen_string_literal: true

module Gstorm
  # The unanswered tuples of a bolt with threads, by key. Only the first call of a lane runs. Without state, each tuple has its own lane.
  class Lanes
    # A task reads no more while the tuples that wait for their turn have this weight. A tuple weighs 1, and 1 more for each WEIGHT_BYTES of
    # its values.
    MOST_WAITING = 10_000
    WEIGHT_BYTES = 2048

    # The calls of one key, oldest first. slots: see KeySlots; nil without state.
    Lane = Struct.new(:id, :slots, :calls)

    # One call of a handler: about one tuple, or about a batch. While it is gathering, later tuples of the key join it, and it can't start.
    # emits and timers are held until it has ended.
    class Call
      attr_reader :lane, :tuples, :emits, :timers
      attr_accessor :gathering, :weight, :emitted, :refused, :output, :error, :ended

      # For CallLimit: the thread that runs the handler at this moment, and the CallTimeout that was raised in it.
      attr_accessor :thread, :timeout

      # The call that the current thread runs, or nil.
      def self.current = Thread.current.thread_variable_get(:gstorm_call)

      def initialize(lane, tuple, gathering)
        @lane = lane
        @tuples = [tuple]
        @batch = @gathering = gathering
        @weight = 0
        @emits = []
        @timers = []
      end

      def batch? = @batch
      def anchors = @batch ? @tuples : @tuples[0]

      # Makes this the current call while the block runs.
      def within
        Thread.current.thread_variable_set(:gstorm_call, self)
        yield
      ensure
        Thread.current.thread_variable_set(:gstorm_call, nil)
      end
    end

    # by_id: {id of the key => Lane}. ready: the lanes whose first call can start.
    attr_reader :by_id, :ready

    def initialize
      @by_id = {}
      @ready = []
      @weight = 0
    end

    # Whether so many tuples wait that the task must read no more.
    def full? = @weight >= MOST_WAITING

    # Adds a tuple behind the others of its key. gathers: whether it waits for close_all, together with later ones.
    def add(tuple, slots, gathers)
      id = slots ? slots[KeySlots::ID] : tuple.gstorm_wire_id
      lane = @by_id[id] ||= Lane.new(id, slots, [])
      if lane.calls.last&.gathering
        lane.calls.last.tuples << tuple
      else
        lane.calls << Call.new(lane, tuple, gathers)
        return @ready << lane if lane.calls.one? && !gathers
      end
      weight = 1 + tuple.gstorm_row.inspect.bytesize / WEIGHT_BYTES
      lane.calls.last.weight += weight
      @weight += weight
    end

    # Lets the calls start that gather tuples.
    def close_all = @by_id.each_value { |lane| close(lane) }

    # Removes the first call of a lane, which has succeeded. The next one waits behind the other ready keys.
    def advance(lane)
      @weight -= lane.calls.shift.weight
      return @by_id.delete(lane.id) if lane.calls.empty?

      @ready << lane unless lane.calls[0].gathering
    end

    # Removes a lane whose first call has failed. Returns the tuples of all its calls, in order.
    def remove(lane)
      @by_id.delete(lane.id)
      @weight -= lane.calls.sum(&:weight)
      lane.calls.flat_map(&:tuples)
    end

    private

    def close(lane)
      return unless lane.calls.last&.gathering

      lane.calls.last.gathering = false
      @ready << lane if lane.calls.one?
    end
  end
end
