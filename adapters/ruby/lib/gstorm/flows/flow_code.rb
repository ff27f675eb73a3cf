# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/diagnostics/position"
require "gstorm/tuple"
require "gstorm/runtime/named_values"
require "gstorm/runtime/windowing"
require "gstorm/types/records"

module Gstorm
  # Makes one method of the steps of a flow. It has a variable for each value, and is made of source code, because a lambda for each step
  # and an Array for each tuple between them would take twice the time. These are flat_map(:word), filter and map(:word):
  #
  #   def on_receive(t0)
  #     rows = []
  #     a1 = elements(@flow0.call(t0))
  #     i1 = -1
  #     while (i1 += 1) < a1.size
  #       v1 = a1[i1]
  #       t2 = @flow2.make(0, [v1])
  #       next unless @flow1.call(t2)
  #       v3 = @flow3.call(t2)
  #       rows << v3
  #     end
  #     rows unless rows.empty?
  #   end
  #
  # The method returns the tuples behind the last step: their values if they have one field, otherwise Arrays.
  class FlowCode
    # How many results of an each are checked for nesting. A mistake shows in the first ones, and the others should cost nothing.
    WATCHED_RESULTS = 16

    # The types that leave those of their values open.
    OPEN_COLLECTIONS = [{ "array" => "ANY" }, { "map" => "ANY" }].freeze
    OPEN_TYPES = ["ANY", "JSON", *OPEN_COLLECTIONS].freeze

    # The objects that the method uses, by the names of its instance variables.
    attr_reader :objects

    # fields: those of the tuples that come. log: gets the warnings. points: those of a StepMeter, or none.
    # output_types: by field, if the results go to gstorm.
    def initialize(steps, fields, log, points, output_types = {})
      @log = log
      @output_types = output_types
      @objects = {}
      @only_counting = {} # what replaces the lines that use a point, while none wants to see a row
      @lines = ["rows = []"]
      @fields = fields
      @values = fields.each_index.map { |place| "t0.gstorm_values[#{place}]" }
      @tuple = "t0"
      @loops = 0
      @variables = 0
      restore_tags if steps[0].tagged
      count(points[0])
      steps.each_with_index do |step, at|
        add(step)
        count(points[at + 1])
      end
      pass_on_undecoded
      finish
    end

    # The source text of the method on_receive.
    def source = "def on_receive(t0)\n#{@lines.join("\n")}\nend"

    private

    # What the names of the instance variables begin with.
    def prefix = "@flow"

    # The statement for a tuple that a filter drops.
    def no_result = "return"

    def finish = @lines << "rows << #{@values.size == 1 ? @values[0] : row}" << ("end\n" * @loops) << "rows unless rows.empty?"

    # A typed field that no step has read leaves in its wire form, because decoding and encoding a Time take longer than all else.
    # A decimal does so unless a step has replaced it, because a BigDecimal would lose its trailing zeros.
    def pass_on_undecoded
      @values = @values.zip(@fields).map do |value, name|
        type = @output_types[name]
        place = value[/\At0\.gstorm_values\[(\d+)\]\z/, 1]
        next value unless place && type.is_a?(String)

        type.start_with?("DECIMAL") ? "t0.gstorm_digits(#{place})" : "t0.gstorm_as_read[#{place}]"
      end
    end

    def row = "[#{@values.join(", ")}]"

    # Counts the current tuple, unless the point is nil.
    def count(point)
      @point = point
      return unless point

      @lines << point.counting(@tuple == "t0" ? "t0.gstorm_values" : row)
      @only_counting.update(@lines.last => point.only_counting, point.timing => "")
    end

    # Adds the call of a step, and returns the variable with its result.
    def timed(call)
      result = variable("c")
      @lines << "#{result} = #{call}"
      @lines << @point.timing if @point
      result
    end

    def restore_tags
      require "gstorm/types/tags"
      @lines << "t0.gstorm_values.map! { |value| Gstorm::Tags.restore(value) }"
    end

    def add(step)
      case step.kind
      when :filter then @lines << "#{@loops.zero? ? no_result : "next"} #{step.negated ? "if" : "unless"} #{timed(call(step))}"
      when :peek then timed(call(step))
      when :project then follow(step, step.names.map { |name| @values[@fields.index(name)] })
      when :each then follow(step, @values + watched(step, assigned(step, timed(call(step)))))
      when :map then follow(step, assigned(step, timed(call(step))))
      when :flat_map then follow(step, repeated(step))
      when :aggregate then follow(step, @values[0...-1] + assigned(step, timed("#{object(step.block)}.call(windowed(#{@values.last}))")))
      when :persistent_aggregate then add_persistent_aggregate(step)
      when :map_with_state then add_map_with_state(step)
      end
    end

    def call_with_state(step) = timed("#{object(step.block)}.call(value, #{tuple(step)})")

    def add_persistent_aggregate(step)
      keys = step.fields[0...-1].map { |name| "t0[#{object(name)}]" } # by name, because merged flows may have other fields
      result = call_with_state(step)
      made = step.record ? members(step, result) : assigned(step, result)
      @lines << "self.value = #{step.record ? result : accumulator(step, result, made[0])}"
      follow(step, keys + made)
    end

    # Returns the expression for the state: the converted result, but with its decimals and times where the type has made text of them.
    def accumulator(step, result, converted)
      return converted unless OPEN_TYPES.include?(step.types[step.names[0]])

      require "gstorm/types/tags"
      with_objects = ->(value) { Tags.restore(WireValues.load(WireValues.dump([Tags.write(value)], ["the state"]))[0]) }
      "#{converted} && #{object(with_objects)}.call(#{result})"
    end

    # Returns a variable with the Hash of a Struct. Its members are not converted, because they have no types.
    def members(step, record)
      require "gstorm/types/named_row"
      rows = object(NamedRow.decoder(step.record.members.map { |name| [name.name] }, ->(value) { value&.to_h&.transform_keys(&:name) }))
      [variable("v")].tap { |(made)| @lines << "#{made} = #{rows}.call(#{record})" }
    end

    def add_map_with_state(step)
      result = variable("r")
      @lines << "self.value, #{result} = #{object(pair_check(step))}.call(#{call_with_state(step)})" << "return if #{result}.nil?"
      follow(step, assigned(step, result))
    end

    # Returns a lambda that checks what the block of map_with_state has returned.
    def pair_check(step)
      lambda do |pair|
        return pair if pair.is_a?(Array) && pair.size == 2

        error = EmitError.new("map_with_state needs [state, result], with nil as the result for no tuple, not #{pair.inspect[0, 100]}")
        error.place = Position.of_method(step.block)
        raise error
      end
    end

    # Goes on with the tuples that a step makes.
    def follow(step, values)
      @fields = step.fields
      @values = values
      @tuple = nil
    end

    def call(step) = "#{object(step.block)}.call(#{tuple(step)})"

    # Returns the variable with the current tuple, which steps that don't change it share.
    def tuple(step)
      return @tuple if @tuple

      made = object(Tuple.of(@fields).from(step.source, Outputs::DEFAULT, nil))
      @tuple = variable("t")
      @lines << "#{@tuple} = #{made}.make(0, #{row})"
      @tuple
    end

    # Begins a loop over what the block of a flat_map has returned. Returns the variables with the values of each tuple.
    def repeated(step)
      all = timed("elements(#{call(step)})")
      place = variable("i")
      @lines << "#{place} = -1" << loop_head(step, all, place)
      @loops += 1
      assigned(step, "#{all}[#{place}]")
    end

    def loop_head(_step, all, place) = "while (#{place} += 1) < #{all}.size"

    # Assigns the result of a block to a variable for each field of the step.
    def assigned(step, result)
      made = step.names.map { variable("v") }
      result = "#{object(several(step))}.call(#{result})" if made.size > 1
      result = "#{object(single(step))}.call(#{result})" if made.size == 1 && Records.any?
      @lines << "#{made.join(", ")} = #{result}"
      step.names.zip(made) { |name, value| convert(step, name, value) if step.types.key?(name) }
      made
    end

    # Gives a variable the value that a process behind the step would get.
    def convert(step, name, value)
      require "gstorm/types/coercion"
      if OPEN_COLLECTIONS.include?(step.types[name])
        check = object(element_check(step, name))
        @lines << "#{check} = nil if #{check}&.call(#{value})"
      end
      coercion = object(Coercion.new(name, step.types[name], Position.of_method(step.block)))
      @lines << "#{value} = #{coercion}.call(#{value}) unless #{Coercion.keeps(step.types[name], value)}"
    end

    # Returns a lambda that warns of elements which the conversion of a field turns into strings. It returns true when it has.
    def element_check(step, name)
      lambda do |value|
        message = StreamTypes.undeclared_element(name, value) or return false
        @log.warn([Position.of_method(step.block), message].compact.join(": "))
        true
      end
    end

    # Returns a lambda that takes the value of a step with one field out of a record.
    def single(step) = ->(result) { Records.fit?(result, step.names) ? result.__send__(step.names[0]) : result }

    # Adds the check of the first results of an each with one field. made: the variables of the step, which it returns.
    def watched(step, made)
      return made unless made.size == 1

      check = object(nesting_check(step))
      @lines << "#{check} = nil if #{check}&.call(#{made[0]})"
      made
    end

    # Returns a lambda that warns of a Hash which has the step's field as a key. It returns true when it has seen enough.
    def nesting_check(step)
      name = step.names[0]
      left = WATCHED_RESULTS
      lambda do |value|
        if left.positive? && Hash === value && (value.key?(name) || value.key?(name.to_sym))
          left = 0
          message = "the block of each returns a Hash with the key #{name}, and the whole Hash becomes the value of the field #{name}. " \
                    "Return only the value, or use map to make several fields"
          @log.warn([Position.of_method(step.block), message].compact.join(": "))
        end
        (left -= 1) <= 0
      end
    end

    def variable(kind) = "#{kind}#{@variables += 1}"

    def object(object)
      name = "#{prefix}#{@objects.size}"
      @objects[name] = object
      name
    end

    # Returns a lambda that checks what the block of a step with several fields has returned.
    def several(step)
      lambda do |values|
        return values if values.is_a?(Array) && values.size == step.names.size
        return NamedValues.ordered(values, step.names) if values.is_a?(Hash)
        return Records.values(values, step.names) if Records.fit?(values, step.names)

        raise EmitError, "#{step.kind} needs an Array or Hash with the values of #{step.names.join(", ")}, not #{values.inspect}"
      rescue EmitError => e
        e.place = Position.of_method(step.block)
        raise
      end
    end
  end
end
