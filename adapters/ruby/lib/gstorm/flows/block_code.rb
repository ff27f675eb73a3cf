# frozen_string_literal: true

require "gstorm/flows/flow_code"

module Gstorm
  # Makes the method gstorm_compute of the steps of a flow: see BlockTask. It has the lines of FlowCode in a loop over the rows.
  class BlockCode < FlowCode
    # The types whose values are plain in their wire form.
    ENCODED = /\A(DECIMAL|TIMESTAMP|DATE)/

    # plain: whether JSON can write plain values as they are. executor: whether each row runs in that of Rails.
    def initialize(steps, fields, log, points, output_types, plain:, executor:)
      @plain = plain
      @points = points
      @executor = executor
      @width = fields.size
      @last_step = steps.last
      super(steps, fields, log, points, output_types)
    end

    def source
      lines = @loops.zero? ? @lines.drop(1) : @lines
      <<~RUBY
        def gstorm_compute(tuples, values, _width, from, to)
          plain = @results.values
          counts = @results.counts
          at = (from - 1) * #{@width}
          if #{[*@points.map(&:due), false].join(" || ")}
            #{loop_of(lines)}
          else
            #{loop_of(lines.map { |line| @only_counting.fetch(line, line) })}
          end
        end
      RUBY
    end

    private

    def loop_of(lines)
      <<~RUBY
        while (at += #{@width}) < to * #{@width}
          begin
            #{"@gstorm_executor.wrap do" if @executor}
            t0 = tuples.make(0, [#{Array.new(@width) { |place| "values[at + #{place}]" }.join(", ")}])
            #{lines.join("\n")}
            #{"end" if @executor}
          rescue StandardError, ScriptError, SystemStackError => e
            yield e
          end
        end
      RUBY
    end

    # The Strings of a last flat_map are added as a whole while no point wants to see them.
    def loop_head(step, all, place)
      makes_results = step.equal?(@last_step) && @loops.zero? && step.names.one? && step.types.values.all?("STRING")
      return super unless makes_results && @plain

      super.tap do |head|
        @only_counting[head] = "if @results.add_strings(#{all})\n#{@points.last&.adding("#{all}.size")}\nnext\nend\n#{head}"
      end
    end

    def prefix = "@block"

    def no_result = "next counts << 0"

    def finish
      return @lines << "rows.push(#{@values.join(", ")})" << ("end\n" * @loops) << "add_all(rows, #{@values.size}, #{@plain})" unless @loops.zero?

      names = @values.map { |value| variable("r").tap { |name| @lines << "#{name} = #{value}" } }
      names.zip(@fields) { |name, field| encode(name) if @plain && ENCODED.match?(@output_types[field].to_s) }
      checks = names.map { |name| "(String === #{name} ? #{name}.ascii_only? : Integer === #{name}) || Gstorm::WireValues.plain?(#{name})" }
      # A later call can change a String that an earlier one has returned.
      copies = names.zip(@values).map { |name, value| value.start_with?("t0.") ? name : "(String === #{name} ? #{name}.dup : #{name})" }
      @lines << "next @results.add([[#{names.join(", ")}]]) unless #{@plain} && (#{checks.join(") && (")})"
      @lines << "plain << #{copies.join(" << ")}" << "counts << 1"
    end

    def encode(name) = @lines << "#{name} = Gstorm::StreamTypes.exact(#{name}) unless String === #{name}"
  end
end
