# frozen_string_literal: true

require "gstorm/protocol/wire_values"
require "gstorm/runtime/collector"

module Gstorm
  # The loop of a Bolt whose handler returns many tuples of one String, as a split does. It does what Bolt#gstorm_execute_all and
  # BoltCollector#answer do for such results, without their calls, which take a tenth of a split's time.
  module Splitting
    private

    # Handles the rows from...to while the results are columns, and returns the index of the next row. The other arguments are those of
    # gstorm_execute_all. It sets @gstorm_id for each tuple.
    def gstorm_split(tuples, first, rows, from, to)
      outbox = @gstorm_collector.gstorm_session.outbox
      texts = outbox.answer_from(first + from)
      @gstorm_emitted = false
      while from < to
        @gstorm_id = id = first + from
        @gstorm_tuple = tuple = tuples.allocate.gstorm_fill(id, rows[from])
        from += 1
        output = on_receive(tuple)
        break if @gstorm_emitted || tuple.gstorm_settled
        break unless Array === output && output.size <= Collector::MAX_ROWS && Array === output[0]

        text = begin
          column, other_column = output.transpose
          WireValues::PLAIN.generate([id, 1, column]) if !other_column && column&.all?(String)
        rescue IndexError, TypeError, EncodingError, JSON::JSONError
          WireValues::PLAIN.depth = 0 # it counts the levels of the value that has failed
          nil
        end
        break unless text && (text.ascii_only? || column.all? { |string| WireValues.plain_text?(string) })

        texts << text
        outbox.answered = id
        tuple.gstorm_settled = true
        tuple = nil
      end
      gstorm_end_split(id, tuple, output) if tuple
      from
    end

    # Answers a tuple whose output is no column.
    def gstorm_end_split(id, tuple, output)
      @gstorm_splits = false
      output = nil if @gstorm_emitted
      gstorm_finish_tuple(tuple, output) unless @gstorm_collector.answer(id, tuple, output, false)
    end
  end
end
