# frozen_string_literal: true

require "gstorm/runtime/collector"

module Gstorm
  # Emits tuples for a spout. A message id may be any object. The host gets a number for it, so that the same object can
  # be returned with the ack. The numbers differ between the processes of a task, because an answer to an earlier
  # process must not be taken for one to this process.
  class SpoutCollector < Collector
    # What settle returns for the number of another process.
    UNKNOWN = Object.new.freeze

    def initialize(session, context)
      super
      @ids = {}
      # Higher than all numbers of an earlier process, which has emitted less than one tuple in a microsecond.
      @last = Process.clock_gettime(Process::CLOCK_MONOTONIC, :microsecond)
      @lock = Mutex.new
    end

    # See Spout#emit.
    def emit_values(values, id: nil, stream: nil, task: nil, task_ids: false, optional: false)
      return write(stream, values, nil, task: task, task_ids: task_ids, optional: optional) if id.nil?

      wire_id = keep(id)
      begin
        write(stream, values, wire_id.is_a?(Integer) ? wire_id : %("#{wire_id}"), task: task, task_ids: task_ids)
      rescue EmitError
        settle(wire_id)
        raise
      end
    end

    # Returns the object that was given as the id, and forgets it. Returns UNKNOWN for numbers of another process.
    def settle(wire_id) = @ids.delete(wire_id) { UNKNOWN }

    # The fast path for a tuple of plain values on the default stream. id: nil if it has none. Returns false, without
    # having done anything, if the caller has to use emit_values.
    def emit_plain(id, values)
      return false unless @batches && values.is_a?(Array) && values.size == @arity

      bare = @arity == 1 && WireValues.bare_text?(values[0])
      return false unless bare || (text = WireValues.dump_rows([values], @arity) || dump_typed(values))

      @emitted += 1
      head = id.nil? ? "null" : keep(id)
      @outbox.emit_one(bare ? "[#{head},[\"#{values[0]}\"]]" : "[#{head},#{text}]")
      true
    end

    private

    def message(id) = %(,"id":#{id})

    def dump_typed(values)
      rows = @default.types.plain_rows([values]) or return
      WireValues::PLAIN.generate(rows[0])
    end

    def keep(id)
      number = @lock.synchronize { @last += 1 }
      wire_id = @batches ? number : "#{Process.pid}-#{number}"
      @ids[wire_id] = id
      wire_id
    end
  end
end
