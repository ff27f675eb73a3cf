# frozen_string_literal: true

module Gstorm
  # Collects the JSON texts of tuples on the default stream. The handlers' thread adds them without a lock, because it
  # does so for each tuple. Any thread that holds the lock of Outbox may take them.
  #
  # Each text is an Array: the id of an anchor, followed by the tuples that are anchored to it or their column, or the id of a spout's
  # message and its tuple. It ends with "]]" once it is complete. Only the last one may be incomplete: then the handler
  # of its anchor can still add tuples.
  class TupleTexts
    def initialize
      @texts = []
      @open_id = nil # the id of the anchor of @open, the incomplete text; nil if there is none
      @taken = nil # an incomplete text of which take has returned the first @length bytes
    end

    def empty? = @texts.empty? && !@taken

    # Adds a complete text.
    def add(text)
      close if @open_id
      @texts << text
    end

    # Adds a tuple of one text, in which JSON must not need escapes. Returns the length of the anchor's text.
    def emit(id, text)
      if id == @open_id
        @open << ",[\"#{text}\"]"
      else
        close
        @open = "[#{id},[\"#{text}\"]"
        @open_id = id
        @texts << @open
      end
      @open.bytesize
    end

    # Completes the last text. The next emit begins a new one.
    def close
      return unless @open_id

      @open << "]"
      @open_id = nil
    end

    # Returns all texts and removes them. What a handler adds later to an incomplete text is returned next time.
    def take
      texts = @texts.shift(@texts.size)
      texts.unshift(*take_rest) if @taken
      texts << take_part(texts.pop) unless texts.empty? || texts.last.end_with?("]]")
      texts
    end

    private

    # Returns the tuples that an incomplete text has now. The handler can complete the text at any time, so only the
    # copy is checked.
    def take_part(text)
      part = text.dup
      return part if part.end_with?("]]")

      @taken = text
      @length = part.bytesize
      part << "]"
    end

    # Returns the tuples that were added since the last call, as a text of their own, or nil.
    def take_rest
      rest = @taken.byteslice(@length..)
      head = @taken[/\A\[\d+/]
      @length += rest.bytesize
      complete = rest == "]" || rest.end_with?("]]")
      @taken = nil if complete
      "#{head}#{rest}#{"]" unless complete}" if rest.start_with?(",")
    end
  end
end
