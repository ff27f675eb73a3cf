# frozen_string_literal: true

require "json"

module Gstorm
  # Collects emits, fails and acks for one message to a host with the feature batch. The host applies the emits before
  # the others.
  class BatchFrame
    # The value of @last while no range of acks is open. No id follows it.
    NONE = -2

    # The position of a spout behind the last of its tuples: an Integer or JSON text.
    attr_writer :position

    def initialize
      @emits = String.new(capacity: 64 * 1024, encoding: Encoding::UTF_8)
      @fails = +""
      @acks = +""
      @puts = +""
      @timers = +""
      clear
    end

    # Adds tuples. stream: the JSON text of the stream's name, the same object each time; nil for the default stream.
    # head: the anchors or the message id, as JSON text or an Integer. rows: the JSON text of the tuples, separated by
    # commas. Consecutive tuples with the same stream, task and head share these in the message.
    #
    # emit, ack and fail return how many bytes of that kind the message has.
    def emit(stream, task, head, rows)
      if !@open || !stream.equal?(@stream) || task != @task
        open_group(stream, task, "[#{head || "null"},#{rows}")
      elsif head == @head
        @emits << "," << rows
      else
        @emits << "],[#{head || "null"},#{rows}"
      end
      @head = head
      @emits.bytesize
    end

    # Acks the tuples with the ids first to last, and emits on the default stream. texts: see TupleTexts.
    def answer(first, last, texts)
      unless texts.empty?
        text = texts.join(",").chop! # the last one stays open
        @open && @stream.nil? && @task.nil? ? @emits << "]," << text : open_group(nil, nil, text)
        @head = false # the next emit begins an Array of its own
      end
      return if last < first

      close_range unless first == @last + 1
      @first = first if @last == NONE
      @last = last
    end

    # Adds changes of states: see Effects#put. shapes: those of all records so far, if there are records among the changes.
    def put(changes, shapes = nil)
      @shapes = shapes if shapes
      @puts << changes
    end

    # Adds timers: see Effects#timer.
    def set_timers(timers)
      @timers << timers
    end

    # The length of the message so far, in bytes.
    def size = @emits.bytesize + @puts.bytesize + @timers.bytesize + @acks.bytesize + @fails.bytesize

    # Acks a tuple by its id, an Integer. Consecutive ids become one range.
    def ack(id)
      if id == @last + 1
        @last = id
      else
        close_range
        @first = @last = id
      end
      @acks.bytesize
    end

    def fail(id)
      @fails << "," unless @fails.empty?
      @fails << id.to_s
      @fails.bytesize
    end

    # Changes of states and timers always come with an ack.
    def empty? = !@open && @last == NONE && @fails.empty?

    # Returns the JSON text of the message, and starts a new one. sync: whether the message also answers the host's
    # command.
    def take(sync: false)
      close_range
      text = +'{"command":"batch"'
      text << ',"emits":[' << @emits << "]]}]" if @open
      text << ',"position":' << @position.to_s if @position
      text << ',"shapes":' << JSON.generate(@shapes) if @shapes
      text << ',"puts":[' << @puts.delete_prefix(",") << "]" unless @puts.empty?
      text << ',"timers":[' << @timers.delete_prefix(",") << "]" unless @timers.empty?
      text << ',"fails":[' << @fails << "]" unless @fails.empty?
      text << ',"acks":[' << @acks << "]" unless @acks.empty?
      text << ',"sync":true' if sync
      clear
      text << "}"
    end

    def clear
      [@emits, @fails, @acks, @puts, @timers].each(&:clear)
      @open = false
      @position = @shapes = nil
      @first = @last = NONE
    end

    private

    # text: the JSON text of the group's first Array, without its last bracket.
    def open_group(stream, task, text)
      @emits << "]]}," if @open
      @emits << "{"
      @emits << '"stream":' << stream << "," if stream
      @emits << '"task":' << task.to_s << "," if task
      @emits << '"tuples":[' << text
      @open = true
      @stream = stream
      @task = task
    end

    def close_range
      return if @last == NONE

      @acks << "," unless @acks.empty?
      @acks << (@first == @last ? @first.to_s : "[#{@first},#{@last}]")
      @last = NONE
    end
  end
end
