# frozen_string_literal: true

require "io/wait"
require "json"

module Gstorm
  # Reads messages from the host.
  #
  # The thread that waits for a message reads the input for all threads: the handlers' thread for its next message, any
  # thread for task ids. While the handlers' thread is busy, a background thread reads what is there ten times a second,
  # so that heartbeats are answered and the end of the input is noticed. (If one thread read all input, each message
  # would cost two thread switches.)
  class Inbox
    POLL_SECS = 0.1
    CHUNK = 64 * 1024
    TERMINATOR = "\nend\n".b.freeze
    HEARTBEAT = '"__heartbeat"'

    BATCH = '{"first"'
    COMMAND = '{"command"'
    EVICT = '{"command":"evict"'
    VALUES = /\A\{"command": *"values"/

    # The block answers a heartbeat. on_level is called with the log level that the host sets for the component; ""
    # stands for the component's own level.
    def initialize(io, on_level, &on_heartbeat)
      @on_level = on_level
      @io = io
      @on_heartbeat = on_heartbeat
      @reading = Mutex.new
      @messages = Queue.new
      @waiting_for_ids = Queue.new
      @values = Queue.new
      @evictions = 0
      @heartbeats = 0 # unanswered, because messages were ahead of them
      @chunk = String.new(capacity: CHUNK, encoding: Encoding::BINARY)
      @buffer = String.new(capacity: CHUNK, encoding: Encoding::BINARY)
    end

    # Is called with the seconds for which the host wants samples.
    attr_writer :on_profile

    # How many commands to evict were read. They take effect ahead of the messages before them.
    attr_reader :evictions

    # Returns the next message as JSON text, or nil at the end of the input. Only for the handlers' thread.
    def take
      @taken = false
      while @messages.empty?
        return nil if @ended

        @reading.synchronize { read(block: true) if @messages.empty? && !@ended }
      end
      @taken = true
      @messages.pop
    end

    # Must be called when the handler of the message from take starts.
    def handling = @taken = false

    # Whether a message was read whose handler has not started.
    def pending? = any? || @taken

    # Waits until there is a message, the input has ended, another IO is readable, or secs have passed. It may return earlier. While the
    # input is paused, nothing is read, and heartbeats are sent without being asked for.
    def wait(other, secs, paused:)
      @paused = paused && !@ended
      return other.wait_readable(secs) if paused || @ended && !any?

      @reading.synchronize do
        answer_heartbeats
        read(block: false) if !any? && !@ended && IO.select([@io, other], nil, nil, secs)&.first&.include?(@io)
      end
      Thread.pass # to a thread that waits for task ids
    end

    # Whether take would return at once.
    def any? = !@messages.empty?
    def ended? = @ended

    # Returns the object by which ids finds the answer to a question for task ids. The host answers in order, so this
    # must be called in the order in which the questions are written.
    def expect_ids = Queue.new.tap { |answer| @waiting_for_ids << answer }

    # Waits for the task ids of a question. Returns [] if the input ends first.
    def ids(answer)
      @reading.synchronize { read(block: true) if answer.empty? && !@ended } while answer.empty? && !@ended
      answer.empty? ? [] : answer.pop
    end

    # Waits for the answer to a question for states, as JSON text. Returns nil if the input ends first. Only for the handlers' thread.
    def values
      @reading.synchronize { read(block: true) if @values.empty? && !@ended } while @values.empty? && !@ended
      @values.pop unless @values.empty?
    end

    # Starts the background thread. It reads the input if no other thread does, and then calls the block.
    def start_polling
      Thread.new do
        loop do
          sleep POLL_SECS
          @paused ? @on_heartbeat.call : poll
          yield
        end
      end.tap { |thread| thread.name = "gstorm input" }
    end

    def close
      @ended = true
      @io.close
    end

    private

    def poll
      return unless @reading.try_lock

      begin
        read(block: false) unless @ended
      ensure
        @reading.unlock
      end
    end

    # Tries to read without blocking first. If there is input, this avoids a switch to another thread.
    def read(block:)
      answer_heartbeats
      chunk = @io.read_nonblock(CHUNK, @chunk, exception: false)
      if chunk == :wait_readable
        return unless block

        chunk = @io.readpartial(CHUNK, @chunk)
      end
      chunk ? split(chunk) : @ended = true
    rescue Errno::EIO, IOError
      @ended = true
    end

    # A heartbeat behind messages waits for the next read. Mostly they are handled by then, which is what the host asks.
    def answer_heartbeats
      @heartbeats.times { @on_heartbeat.call }
      @heartbeats = 0
    end

    def split(chunk)
      from = [@buffer.bytesize - TERMINATOR.bytesize, 0].max
      @buffer << chunk
      @buffer.gsub!("\r\n", "\n") if chunk.include?("\r")
      return unless @buffer.index(TERMINATOR, from)

      *frames, rest = @buffer.split(TERMINATOR, -1)
      @buffer.clear
      @buffer = rest
      frames.each { |frame| dispatch(frame.force_encoding(Encoding::UTF_8)) }
    end

    def dispatch(frame)
      if frame.start_with?(BATCH) # first, because the search for a heartbeat reads all of a frame
        @messages << frame
      elsif frame.start_with?("[")
        answer_ids(frame)
      elsif frame.include?(HEARTBEAT) && heartbeat?(frame)
        any? ? @heartbeats += 1 : @on_heartbeat.call
      elsif frame.match?(VALUES)
        @values << frame
      elsif frame.start_with?(COMMAND) && frame.include?('"level"') && (level = level_of(frame))
        @on_level.call(level)
      elsif frame.start_with?(COMMAND) && frame.include?('"profile"') && (seconds = profile_of(frame))
        @on_profile&.call(seconds)
      elsif !frame.strip.empty?
        @evictions += 1 if frame.start_with?(EVICT)
        @messages << frame
      end
    end

    # The log level that a command sets, "" for the component's own, or nil for any other command.
    def level_of(frame)
      message = JSON.parse(frame, max_nesting: false)
      message["level"].to_s if message["command"] == "level"
    end

    # For how many seconds a command wants samples, or nil for any other command.
    def profile_of(frame)
      message = JSON.parse(frame, max_nesting: false)
      message["seconds"].to_f if message["command"] == "profile"
    end

    def answer_ids(frame)
      @waiting_for_ids.pop << JSON.parse(frame) unless @waiting_for_ids.empty?
    end

    def heartbeat?(frame)
      message = JSON.parse(frame, max_nesting: false)
      message["stream"] == "__heartbeat" && message["task"] == -1
    end
  end
end
