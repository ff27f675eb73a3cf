# frozen_string_literal: true

require "gstorm/bolt"

module Gstorm
  # Answers the calls of a function of SQL; see spec/sql.md.
  class FunctionBolt < Bolt
    MAIN = TOPLEVEL_BINDING.receiver
    private_constant :MAIN

    class << self
      attr_accessor :name, :function

      # Returns the class of the bolt for a function.
      def of(name, function)
        Class.new(self) do
          self.name = name
          self.function = function
          output_fields :result, :row
        end
      end

      def features = %w[block integers]
    end

    # Answers a call that has not come in a block. One without a list of arguments is a retraction.
    def on_receive(call)
      arguments = call.arguments
      result = arguments && (@vectorized ? column(call_columns([arguments]), 1)[0] : @function.call(*arguments))
      emit result, call.row
    end

    def gstorm_origin = @function

    # See BlockTask.
    def gstorm_results(outbox)
      @results = BlockResults.new(outbox, 1, counted: false) { |values| @gstorm_collector.dump_values([values[0], nil]).delete_suffix(",null") }
    end

    # See BlockTask.
    def gstorm_compute(tuples, values, width, from, to, &failed)
      typed = tuples if tuples.method_defined?(:gstorm_decode)
      return call_all((from...to).map { |row| arguments(typed, values[row * width, width]) }, failed) if @vectorized

      return @loops[width].call(self, @function, values, from, to, @results.values, failed) unless typed || @gstorm_executor

      (from...to).each do |row|
        gstorm_add(call(arguments(typed, values[row * width, width])))
      rescue StandardError, ScriptError, SystemStackError => e
        yield e
      end
    end

    # Adds the result of the next row. Raises an EmitError.
    def gstorm_add(result)
      return @results.add([[result]]) unless WireValues.plain?(result)

      @results.values << (String === result ? result.dup : result) # the next call may change it
    end

    # Like gstorm_add, but it calls failed with the error.
    def gstorm_add_or_fail(result, failed)
      gstorm_add(result)
    rescue EmitError => e
      failed.call(e)
    end

    private

    def on_init
      ErrorRules.check_names(config)
      @function = self.class.function
      @loops = Hash.new { |loops, width| loops[width] = loop_over(width) }
      @vectorized = config["gstorm.vectorized"]
      @gstorm_collector.ignore_undeclared
    end

    # Returns the lambda that adds the results for rows with so many arguments. It calls a method at the top of a file by its name, which takes a
    # quarter of the time of Method#call.
    #
    # Its first loop runs until a result is no Integer, and never again. It needs no call for that check: 0 | result raises for other classes.
    def loop_over(width)
      arguments = width == 1 ? "values[row]" : Array.new(width) { |place| "values[row * #{width} + #{place}]" }.join(", ")
      is_top_method = @function.is_a?(Method) && MAIN.equal?(@function.receiver) && @function.name.match?(/\A[a-z_]\w*[?!]?\z/)
      call = "#{is_top_method ? "self.#{@function.name}" : "function.call"}(#{arguments})"
      MAIN.instance_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        returns_integers = true
        lambda do |bolt, function, values, from, to, plain, failed|
          row = from - 1
          result = 0
          begin
            plain << (result = 0 | (result = #{call})) while (row += 1) < to if returns_integers
          rescue StandardError, ScriptError, SystemStackError => e
            returns_integers = Integer === result # then the function has raised
            returns_integers ? failed.call(e) : bolt.gstorm_add_or_fail(result, failed)
            retry
          end
          while (row += 1) < to
            begin
              result = #{call}
              if Integer === result then plain << result
              elsif result.instance_of?(String) && result.ascii_only? then plain << result + "" # a copy, because the next call may change it
              else bolt.gstorm_add(result)
              end
            rescue StandardError, ScriptError, SystemStackError => e
              failed.call(e)
            end
          end
        end
      RUBY
    end

    def arguments(typed, values) = typed ? typed.make(0, [values, nil]).arguments : values

    def call(arguments) = @gstorm_executor ? @gstorm_executor.wrap { @function.call(*arguments) } : @function.call(*arguments)

    # After an exception the rows are passed again, so the function must not change them.
    def call_columns(rows) = call(copied(rows.transpose))

    def copied(value)
      case value
      when Array then value.all?(Numeric) ? value.dup : value.map { |inner| copied(inner) }
      when Hash then value.transform_values { |inner| copied(inner) }
      else value.dup
      end
    end

    # Calls a vectorized function. After an exception it calls it with each half, to find the rows that fail.
    def call_all(rows, failed)
      @gstorm_collector.pace
      begin
        returned = call_columns(rows)
      rescue StandardError, ScriptError, SystemStackError => e
        return failed.call(e) if rows.size == 1
      end
      return rows.each_slice((rows.size + 1) / 2) { |half| call_all(half, failed) } if e

      add_column(returned, rows.size, failed)
    end

    def add_column(returned, count, failed)
      column(returned, count).each { |result| gstorm_add_or_fail(result, failed) }
    rescue EmitError => e
      count.times { failed.call(e) }
    end

    def column(returned, count)
      list = returned.to_a if returned && !returned.is_a?(Hash) && returned.respond_to?(:to_a)
      return list if list&.size == count

      raise EmitError, "a vectorized function has to return a list with a result for each row: it got #{count} and " \
                       "returned #{list ? "a list of #{list.size}" : returned.inspect[0, 60]}"
    end
  end
end
