# frozen_string_literal: true

require "gstorm/protocol/wire_values"

module Gstorm
  # Collects the results of the rows of a block, and encodes many with one call. The handlers' thread adds them, and any thread may write them.
  class BlockResults
    FAILED = -1
    COMMA = ",".ord

    # The id of the block.
    attr_accessor :first

    # For a row whose values are plain and can't change, a caller may append these to values, and then its number of results to counts.
    attr_reader :values, :counts

    # width: the number of values of a result. The block returns these as JSON text without brackets, or raises an EmitError.
    # counted: false says that each row has one result, so that a caller appends only to values.
    def initialize(outbox, width, counted: true, &dump)
      @counted = counted
      @outbox = outbox
      @width = width
      @dump = dump
      @values = []
      @counts = []
      @has_texts = false # whether @values has one JSON text for each row with results, with a comma before each result
      @lock = Mutex.new # guards the two below, and removals from the two above
      @texts = []
      @encoded = [] # the counts of @texts
    end

    # Adds the results of a row, each an Array of any values. After an EmitError it has added nothing.
    def add(results) = add_texts(results.map(&@dump), results.size)

    # Adds the results of a row, given as the plain values of all.
    def add_plain(values) = add_texts(values.empty? ? [] : [text_of(values)], values.size / @width)

    # Adds the results of a row that are one String each. Returns false, and has added nothing, unless there are some and all are plain.
    # A caller of this method must not append to values.
    def add_strings(strings)
      return false if strings.empty?

      text = WireValues.text_with_strings(strings, strings) or return false
      text.setbyte(0, COMMA) # ["a","b"] becomes ,"a","b" without a copy
      @has_texts = true
      @values << text.chop!
      @counts << strings.size
    end

    # Fails the next row. That ends a message, because the host explains a failure by the last error.
    def fail
      add_texts([], FAILED)
      write
    end

    # Whether there are results that no thread is writing.
    def waiting? = !@lock.locked? && !((@counted ? @counts : @values).empty? && @encoded.empty?)

    # Writes the results so far.
    def write
      @lock.synchronize do
        next write_values if !@counted && @encoded.empty?

        encode
        next if @encoded.empty?

        rows = @encoded.minmax == [1, 1] ? @encoded.size : JSON.generate(@encoded)
        block = "[#{@texts.join(",")}]"
        [@texts, @encoded].each(&:clear)
        send_results(rows, block)
      end
    end

    private

    # Writes rows that have one plain result each.
    def write_values
      values = @values.slice!(0, @values.size)
      send_results(values.size / @width, WireValues::PLAIN.generate(values)) unless values.empty?
      values.clear # see encode
    end

    def send_results(rows, block)
      text = %({"command":"results","id":#{@first},"rows":#{rows},"block":#{block}})
      @outbox.send(text)
      @outbox.flush
      [block, text].each(&:clear) # see encode
    end

    def add_texts(texts, count)
      @lock.synchronize do
        encode
        @texts.concat(texts)
        @encoded << count
      end
    end

    def encode
      counts = @counted ? @counts.slice!(0, @counts.size) : Array.new(@values.size / @width, 1)
      return if counts.empty?

      values = @values.slice!(0, @has_texts ? counts.size - counts.count(0) : counts.sum * @width)
      @texts << (@has_texts ? values.join.byteslice(1..) : text_of(values)) unless values.empty?
      @encoded.concat(counts)
      [counts, values].each(&:clear) # numbers are no objects, so 60 MB of such Arrays would pile up before the next garbage collection
    end

    def text_of(values)
      text = WireValues::PLAIN.generate(values)
      text.byteslice(1, text.bytesize - 2)
    end
  end
end
