# frozen_string_literal: true

require "gstorm/protocol/pure_code"
require "gstorm/protocol/wire_values"
require "gstorm/runtime/collector"

module Gstorm
  # The loop of a Bolt whose handler is pure (see PureCode) and returns tuples of one String, as a split does.
  #
  # The results of other handlers are encoded one by one, because the next call may change their Strings. A pure handler can't do that, so
  # its results are encoded for many rows at once. It can also be called twice for a row. So this loop handles no errors and no conversions:
  # it stops, and Bolt#gstorm_execute_all runs the rows that are not answered again.
  module Splitting
    # Makes the loop answer its rows after the current one. A background thread calls it regularly, because calls may suddenly become slow.
    def gstorm_answer_soon = @gstorm_split_to = 0

    private

    # Handles as many of the first rows as it can, and returns their number. The arguments are those of gstorm_execute_all.
    def gstorm_split(tuples, first, rows)
      done = 0
      while done < rows.size && gstorm_splits?(tuples)
        @gstorm_split_to = [done + @gstorm_collector.pace, rows.size].min
        to = gstorm_split_some(tuples, first, rows, done) or break
        done = to
      end
      done
    end

    def gstorm_splits?(tuples)
      (@gstorm_splits ||= {}).fetch(tuples) do
        sends_columns = @gstorm_fast && @gstorm_auto_emit && @gstorm_collector.sends_columns?
        @gstorm_splits[tuples] = sends_columns && PureCode.pure?(WireValues::METHOD.bind_call(self, :on_receive), tuples.fields)
      end
    end

    # Answers the rows from an index up to @gstorm_split_to, and returns the index of the next row. Returns nil if it has answered none.
    def gstorm_split_some(tuples, first, rows, from)
      tuple = tuples.allocate # the handler can't keep it
      results = []
      i = from
      while i < @gstorm_split_to
        column = on_receive(tuple.gstorm_fill(id = first + i, rows[i]))
        i += 1
        next if !column || Array === column && column.empty?
        return gstorm_no_split(tuples) unless Array === column && (@gstorm_each || Array === column[0])

        column, other_column = column.transpose unless @gstorm_each
        return gstorm_no_split(tuples) if other_column || !column&.all?(String)
        return if column.size > Collector::MAX_ROWS

        results << [id, 1, column]
      end
      i if i > from && @gstorm_collector.answer_columns(first + from, first + i - 1, results)
    rescue StandardError, SystemStackError
      nil
    end

    # Leaves all later rows to gstorm_execute_all, because the handler returns other things too.
    def gstorm_no_split(tuples)
      @gstorm_splits[tuples] = false
      nil
    end
  end
end
