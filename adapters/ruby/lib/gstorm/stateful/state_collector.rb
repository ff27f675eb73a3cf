# frozen_string_literal: true

require "gstorm/runtime/bolt_collector"
require "gstorm/stateful/effects"
require "gstorm/stateful/state_cache"

module Gstorm
  # The collector of a bolt with state.
  class StateCollector < BoltCollector
    attr_reader :cache, :effects

    # states: see Stateful::Declarations.
    def initialize(session, context, states)
      raise Error, "#{context.component_id} has state, which this host can't keep: run it with gstorm" unless session.feature?("state")

      super(session, context)
      @names = (@default.fields.map(&:to_sym) if @default.fields.size > 1)
      @cache = StateCache.new(session, context, states)
      @emitter = @outbox = @effects = Effects.new(@outbox, states, @default.types.typed_places, records: session.feature?("records"))
      @effects.define_emit_plain(@arity) if @arity
    end

    # Whether the host wants the tuples back that follow a failed one of their key.
    def ordered? = @session.feature?("order")

    # The number of fields of the default stream, or nil if plain values need a conversion.
    def plain_arity = @arity

    # Emits what a handler has returned if that is one tuple of several plain values, and returns whether it has. See BoltCollector#answer.
    # slots: those of the tuple's key.
    def emit_plain_output(id, output, each, slots)
      return false if each || !@result_arity || @result_arity == 1
      return emit_plain_names(id, output, slots) if Hash === output
      return false unless Array === output

      row = output.size == 1 ? output[0] : output
      Array === row && row.size == @result_arity && @effects.emit_plain(id, [*row], slots[KeySlots::TEXT])
    end

    # Emits a Hash with plain values whose keys are the several fields in their order, and returns whether it has.
    def emit_plain_names(id, hash, slots) = @names == hash.keys && @effects.emit_plain(id, hash.values, slots[KeySlots::TEXT])

    # A tuple is acked when its handler returns.
    def ack(tuple)
      super unless tuple.equal?(@effects.tuple)
    end

    # A tuple fails when its handler returns: see Stateful#gstorm_execute_all.
    def fail(tuple)
      tuple.equal?(@effects.tuple) ? tuple.gstorm_settled = true : super
      nil
    end
  end
end
