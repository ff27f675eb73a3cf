# frozen_string_literal: true

require "gstorm/runtime/call_limit"
require "gstorm/runtime/threaded"
require "gstorm/stateful/lanes"

module Gstorm
  # Runs the handlers of a bolt in up to `concurrency` threads; with state, one call for each key at a time, in the order of arrival. What a
  # call has emitted and changed is sent with the acks of its tuples. If it fails, they and all later tuples of the key go back to the host.
  #
  # The threads run only handlers. Everything else, including the use of the state cache, is done by the task's own thread.
  class ThreadRunner
    ORDERED_CONFIG = "gstorm.concurrency.ordered"

    # limit: the number of threads. The block returns the class of the tuples of a message.
    def initialize(session, bolt, collector, limit, &tuple_class)
      @session = session
      @bolt = bolt.extend(Threaded)
      @collector = collector
      @limit = limit
      @tuple_class = tuple_class
      @lanes = Lanes.new
      @time_limit = CallLimit.new(session)
      @running = {}.compare_by_identity # {Call => its start}, oldest first
      @blocked = {} # keys whose tuples go back unhandled, each with the tuple that has failed
      @threads = 0
      @todo = Queue.new
      @done = Queue.new
      @woken, @wake = IO.pipe
      prepare
    end

    # Handles messages until the input has ended and all tuples are answered. Yields the ticks.
    def run(&)
      inbox = @session.inbox
      loop do
        finish_calls
        take_messages(&) if room?
        ended = inbox.ended? && !inbox.any?
        @lanes.close_all if ended || @lanes.full? # no tick can arrive
        start(@lanes.ready.shift) until @lanes.ready.empty? || @running.size >= @limit
        @session.busy_since = @running.first&.last
        @session.flush
        break if ended && @lanes.by_id.empty?

        inbox.wait(@woken, @time_limit.enforce(@running, @session.clock), paused: !room?)
      end
    end

    private

    def prepare
      raise DefinitionError, "#{@bolt.class} #{Bolt::CONCURRENCY_MISTAKE.join(": ")}" unless @bolt.class.gstorm_concurrent?

      @bolt.gstorm_hold(@session)
      @ordered = @session.config[ORDERED_CONFIG]
      @gathers = @bolt.is_a?(Batching)
      return unless @collector.respond_to?(:cache)
      raise Error, "#{@bolt.class} needs order by key from its host: run it with gstorm" unless @collector.ordered?

      @cache = @collector.cache
      @cache.lanes = @lanes.by_id
      @effects = @collector.effects
    end

    def room? = @running.size + @lanes.ready.size < @limit && !@lanes.full?

    # Puts all tuples that were read into lanes. It asks for their states at once, because more input arrives ahead of each answer.
    def take_messages(&)
      messages = []
      messages << @session.take while @session.inbox.any?
      @session.outbox.busy = false
      @session.handling
      messages.compact!
      frames = messages.select { |message| message["batch"] }
      frames.group_by(&@tuple_class).each { |tuples, some| slots_of(tuples, some.flat_map { |frame| frame["batch"] }) } if frames.size > 1
      messages.each { |message| take(message, &) }
    end

    def take(message)
      # Failures with lower ids stay, because the host may not have read them yet.
      return @blocked.delete_if { |_, failed| failed == message["id"] } if message["command"] == "resume"
      return @cache.evict if message["command"] == "evict"
      return @lanes.close_all if message["command"] == "flush"
      return take_frame(@tuple_class.call(message), message["first"], message["batch"]) if message["batch"]
      return unless message["tuple"]

      tuple = @tuple_class.call(message).make(message["id"], message["tuple"])
      return @lanes.add(tuple, nil, false) unless tuple.tick?

      @lanes.close_all if @gathers
      yield tuple
    end

    def take_frame(tuples, first, rows)
      rows.zip(slots_of(tuples, rows)).each.with_index(first) do |(row, slots), id|
        slots && @blocked.key?(KeySlots.json(slots)) ? @session.fail(id) : @lanes.add(tuples.make(id, row), slots, @gathers)
      end
    end

    def slots_of(tuples, rows)
      return [] if !@cache || rows.empty?

      tuples.stream == Tuple::TIMER ? @cache.take_keys(rows.map(&:last)) : @cache.take(tuples, rows)
    end

    def start(lane)
      now = @session.clock
      if lane.slots&.[](KeySlots::EXPIRES)&.<(now) && !@session.inbox.ended? # the ttl of a value may be over
        @cache.forget(lane.slots)
        lane.slots = @cache.current(lane.slots)
      end
      @running[lane.calls[0]] = now
      @todo << lane.calls[0]
      return if @threads >= @running.size

      Thread.new { loop { work(@todo.pop) } }.name = "gstorm handler #{@threads += 1}"
    end

    # Runs in the threads.
    def work(call)
      call.output = call.within { @time_limit.watch(call) { @bolt.gstorm_call(call) } }
    rescue Exception => e # rubocop:disable Lint/RescueException -- the task's own thread decides
      call.error = e
    ensure
      @done << call
      @wake.write_nonblock(".", exception: false)
    end

    def finish_calls
      @woken.read_nonblock(Inbox::CHUNK, exception: false)
      until @done.empty?
        call = @done.pop
        call.ended = true
        finish(call) unless @ordered
      end
      finish(@running.first[0]) while @running.first&.first&.ended
    end

    def finish(call)
      @running.delete(call)
      raise call.error if call.error
      return refuse(call) if call.refused

      @bolt.gstorm_emit_result(call)
      @effects ? @effects.answer_call(call) : answer(call)
      @lanes.advance(call.lane)
    rescue StandardError, ScriptError, SystemStackError, CallTimeout => e
      e.place ||= Hooks.place(@bolt, @bolt.class.required_hook) if e.is_a?(StateError)
      @session.error(e, (call.tuples[0] if call.tuples.one?), batch: call.tuples)
      refuse(call)
    end

    # Acks the tuple of a bolt without state.
    def answer(call)
      tuple = call.tuples[0]
      return @collector.ack(tuple) unless @session.batches?

      @session.outbox.together do |batch|
        call.emits.each { |emit| batch.emit(*emit) }
        batch.ack(Integer(tuple.gstorm_id))
      end
    end

    # Discards what a call has done, and fails its tuples and all later ones of its key.
    def refuse(call)
      if (slots = call.lane.slots)
        @effects.undo
        @cache.forget(slots)
        @blocked[KeySlots.json(slots)] = call.tuples[0].gstorm_wire_id
      end
      @lanes.remove(call.lane).each { |tuple| @collector.fail(tuple) }
    end
  end
end
