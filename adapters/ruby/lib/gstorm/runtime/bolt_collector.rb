# frozen_string_literal: true

require "gstorm/runtime/collector"

module Gstorm
  # Emits, acks and fails tuples for a bolt.
  class BoltCollector < Collector
    # Fewer returned tuples are cheaper as they are than as a column.
    MIN_COLUMN = 3

    def initialize(...)
      super
      @texts = @outbox.texts
      @result_arity = @arity
      @sends_columns = @arity == 1 && @session.feature?("columns")
      @awaits_true = @awaits_false = true # answer leaves the first of each to its caller: see second_boolean?
      @order = Mutex.new if @session.classic?
    end

    # anchors: a tuple, several, or nil. Bolt#emit describes the other arguments.
    def emit_values(values, stream: nil, anchors: nil, task: nil, task_ids: false, optional: false)
      in_order { write(stream, values, anchors && wire_ids(anchors), task: task, task_ids: task_ids, optional: optional) }
    end

    # The fast path for a tuple of one text on the default stream. It is anchored to the tuple that is being handled,
    # which came in a batch and has this id. Returns false, without having done anything, if the caller has to use
    # emit_values.
    def emit_text(id, values)
      text = values[0]
      return false unless @arity == 1 && values.size == 1 && WireValues.bare_text?(text)

      @outbox.flush_texts if @texts.emit(id, text) >= Outbox::LIMIT
      true
    end

    # Emits what a handler has returned, as an Array of the values of each tuple.
    def emit_rows(rows, stream: nil, anchors: nil)
      in_order { write_rows(stream, rows, anchors && wire_ids(anchors)) }
      nil
    end

    # The fast path after the handler of a tuple that came in a batch: emits the handler's output on the default stream,
    # anchored to the tuple, and acks the tuple. output: nil or false to emit nothing. each: whether each element of the
    # output is a tuple. Returns false, without having done anything, if the caller has to use emit_rows and ack.
    def answer(id, tuple, output, each)
      return false if tuple.gstorm_settled

      if output
        text = column_text(id, output, each) if @sends_columns && output.is_a?(Array)
        text ||= result_text(id, output, each) or return false
      elsif @awaits_false && !output.nil?
        return false
      end

      tuple.gstorm_settled = true
      @outbox.answer(id, text)
      true
    end

    # Whether the default stream has one field, and results may be sent as columns.
    def sends_columns? = @sends_columns

    # Like answer, for the tuples with the ids first to last. results: [id, 1, Strings] for each tuple that emits some. Returns false, without
    # having done anything, if a String needs a conversion.
    def answer_columns(first, last, results)
      unless results.empty?
        text = WireValues.text_with_columns(results) or return false
        text.delete_prefix!("[").chop!
      end
      @outbox.answer_all(first, last, text)
      true
    end

    # Notes that a handler has returned true or false. Returns true once, when it has returned both for a consumed stream with one field.
    def second_boolean?(value, stream_id)
      return false unless value ? @awaits_true : @awaits_false

      value ? @awaits_true = false : @awaits_false = false
      stream = result_stream(stream_id)
      !@awaits_true && !@awaits_false && stream.arity == 1 && stream.consumed
    end

    # Makes answer leave all output to its caller, which checks it first.
    def leave_results = @result_arity = @sends_columns = nil

    # Only the first ack or fail of a tuple has an effect.
    def ack(tuple)
      in_order { settle(tuple) && @session.ack(tuple.gstorm_wire_id) }
      nil
    end

    def fail(tuple)
      in_order { settle(tuple) && @session.fail(tuple.gstorm_wire_id) }
      nil
    end

    private

    # Returns the output of a handler as TupleTexts has it, or nil if it needs a conversion or a check.
    def result_text(id, output, each)
      return if each
      return rows_text(id, output[0].is_a?(Array) ? output : [output]) if output.is_a?(Array)

      is_first_true = @awaits_true && true == output
      rows_text(id, [[output]]) unless is_first_true
    end

    # Like result_text, for an Array of tuples that have one String each.
    def column_text(id, output, each)
      column = output
      unless each
        return unless output.size >= MIN_COLUMN && output[0].is_a?(Array) && output[0][0].is_a?(String)

        column, other_column = output.transpose # the fastest check that all rows have the same size
        return if other_column
      end
      WireValues.text_with_strings([id, 1, column], column) if !column.empty? && column.size <= MAX_ROWS
    rescue IndexError, TypeError
      nil
    end

    def rows_text(id, rows)
      return unless @result_arity && rows.size <= MAX_ROWS

      rows = @default.types.plain_rows(rows) unless WireValues.plain_rows?(rows, @result_arity)
      WireValues::PLAIN.generate([id, *rows]) if rows
    end

    # Storm ends its worker if a tuple is anchored to one that was answered before. So with Storm no other thread may answer a tuple between
    # the look at it and the emit. gstorm ignores such anchors.
    def in_order(&) = @order ? @order.synchronize(&) : yield

    # Returns false if the tuple was answered before.
    def settle(tuple) = !tuple.gstorm_settled && tuple.gstorm_settled = true

    def wire_ids(anchors)
      return anchor?(anchors) ? anchors.gstorm_wire_id : "[]" if anchors.is_a?(Tuple)

      "[#{anchors.select { |tuple| anchor?(tuple) }.map(&:gstorm_wire_id).join(",")}]"
    end

    def anchor?(tuple) = !tuple.tick? && !(@order && tuple.gstorm_settled)

    def message(anchors)
      anchors = anchors.to_s
      %(,"anchors":#{anchors.start_with?("[") ? anchors : "[#{anchors}]"})
    end
  end
end
