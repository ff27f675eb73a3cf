# frozen_string_literal: true

module Gstorm
  # Counts and samples the rows before or after a step of a flow. Its counters are variables of the bolt, where generated code needs no call
  # to reach them.
  class StepPoint
    CLOCK = "Process.clock_gettime(Process::CLOCK_MONOTONIC)"
    OMITTED = "…"
    LONGEST = 104
    MOST_ELEMENTS = 16 # of all Arrays and Hashes in a value
    SHOWN_ROWS = 5
    PRINTABLE = %w[Time Date DateTime BigDecimal Rational].freeze
    CLASS_OF = Kernel.instance_method(:class)

    # null: the places of the fields to check. before_filter: whether the host needs more than the last samples.
    def initialize(bolt, number, null, before_filter)
      @bolt = bolt
      @name, @rows, @due = %w[point rows due].map { |name| :"@gstorm_#{name}#{number}" }
      { @name => self, @rows => 0, @due => 0 }.each { |name, value| bolt.instance_variable_set(name, value) }
      @checked = @null = null
      @before_filter = before_filter
      @sample = []
      @seen = @sampled = @reported = @next = @skipped = @seconds = @stopped = 0
    end

    # The statement that counts a row, which is given as an expression.
    def counting(row) = "start = (#{@rows} += 1) >= #{@due} && #{@name}.see(#{@rows}, #{row})"

    # The statement that only counts a row. It may replace counting unless the expression due is true.
    def only_counting = adding(1)
    def adding(rows) = "#{@rows} += #{rows}"
    def due = "#{@rows} >= #{@due}"

    # The statement after the call of the next step.
    def timing = "#{@name}.spend(#{CLOCK} - start) if start"

    # Looks at the row that was just counted. Returns the time if the caller is to time the next step.
    def see(rows, row)
      @null = @null.select { |place| nil.equal?(row[place]) } unless @null.all? { |place| nil.equal?(row[place]) }
      @seen = rows if rows > @seen
      return if rows < @next

      @skipped = [rows - @sampled - 1, 0].max
      @sampled = rows
      @next = rows + 1 + ((rows - @reported) / 2)
      @bolt.instance_variable_set(@due, @next) if @null.empty?
      keep(row)
      Process.clock_gettime(Process::CLOCK_MONOTONIC)
    end

    # Adds the seconds of a timed call. The skipped rows count alike, as far as there was time for that.
    def spend(took)
      now = Process.clock_gettime(Process::CLOCK_MONOTONIC)
      @seconds += took + (now - took - @stopped).clamp(0, took * @skipped)
      @stopped = now
    end

    # Returns the figures, and has the next rows sampled.
    def report
      @reported = @null.empty? ? @bolt.instance_variable_get(@rows) : @seen # the newest row may not be checked yet
      @bolt.instance_variable_set(@due, @next = 0)
      sample = @sample.shift(@sample.size)
      { rows: @reported, seconds: @seconds, filled: @checked - @null, sample: @before_filter ? sample : sample.last(SHOWN_ROWS) }
    end

    private

    def keep(row)
      @sample << row.map { |value| shortened(value, [MOST_ELEMENTS]) }
    rescue StandardError
      nil # a sample must not fail its tuple
    end

    # Returns a small copy that JSON can encode. left: has how many elements may follow.
    def shortened(value, left)
      case value
      when nil, true, false then value
      when String then String.new(value)[0, LONGEST].encode(Encoding::UTF_8, invalid: :replace, undef: :replace).scrub
      when Symbol then shortened(value.inspect, left) # it equals no String
      when Integer then value.bit_length < 256 ? value : "<Integer>"
      when Float then value.finite? ? value : value.to_s
      when Array then first_of(value, left, OMITTED).map { |inner| shortened(inner, left) }
      when Hash then first_of(value, left, [OMITTED, OMITTED]).to_h { |key, inner| [shortened(key, left).to_s, shortened(inner, left)] }
      else described(value)
      end
    end

    def first_of(all, left, rest)
      first = all.first(left[0])
      left[0] -= first.size
      first.size < all.size ? first << rest : first
    end

    def described(value)
      name = CLASS_OF.bind_call(value).name
      PRINTABLE.include?(name) ? value.to_s[0, LONGEST] : "<#{name || "Object"}>"
    end
  end
end
