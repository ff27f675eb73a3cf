# frozen_string_literal: true

require "gstorm/runtime/spout_collector"
require "gstorm/stateful/restorable"

module Gstorm
  # The collector of a spout with positions. What a handler has emitted is sent together with the position behind it, so the collector takes
  # the places of Session and Outbox, and gives Outbox what is complete.
  class PositionCollector < SpoutCollector
    def initialize(...)
      super
      @sender = @outbox
      @sender.effects = @outbox = @emitter = self
      @held = [] # what was emitted since the last position: a text, or the arguments of emit
      @positions = []
      @texts = []
    end

    # See Session#emit.
    def emit(*emit) = @held << emit

    # See Outbox#emit_one.
    def emit_one(text) = @held << text

    # Must be called after each handler. The block returns the position. There is no lock, because this is called for each tuple. Instead the
    # element of @texts comes last, and says that the tuple is complete.
    def complete
      return if @held.empty?

      count = @held.size # other threads may emit more
      position = yield
      raise Error, "on_position has to return where the spout is in its source, it has returned nil" if position.nil?

      position = text_of(position) unless position.is_a?(Integer)
      return send_all(count, position) unless count == 1 && @held[0].is_a?(String)

      @positions << position
      @texts << @held.shift
    end

    # Must be called before the spout is closed. What an interrupted handler has emitted is forgotten, because its source has no position
    # behind it. From now on tuples are sent at once.
    def close
      @held.clear
      @outbox = @sender
      @emitter = @session
    end

    def any? = !@texts.empty?

    # The number of complete tuples.
    def size = @texts.size

    # Moves complete tuples to a BatchFrame. Only with the lock of Outbox.
    def add_to(batch)
      count = @texts.size
      return if count.zero?

      batch.answer(0, -1, @texts.shift(count))
      batch.position = @positions.shift(count).last
    end

    private

    def text_of(position)
      JSON.generate(Restorable.form(position, false))
    rescue Restorable::Refused => e
      raise StateError, "on_position has returned #{position.inspect[0, 100]}, which on_seek would not get back: #{e.message}", cause: nil
    end

    def send_all(count, position)
      @sender.together do |batch|
        @held.shift(count).each { |emit| emit.is_a?(String) ? batch.answer(0, -1, [emit]) : batch.emit(*emit) }
        batch.position = position
      end
    end
  end
end
