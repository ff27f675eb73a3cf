# frozen_string_literal: true

require "gstorm/protocol/batch_frame"
require "gstorm/errors"
require "gstorm/protocol/tuple_texts"

module Gstorm
  # Writes messages to the host. Any thread may call it.
  #
  # Normally each message is written at once. While more input waits for the handlers' thread (busy = true), its
  # messages are collected for at most MAX_DELAY seconds or LIMIT bytes, so that a loaded bolt doesn't pay for a system
  # call and a wake-up of the host with each message. The handlers' thread is the one that has made the outbox.
  #
  # If the host takes batches, emits, acks and fails are always collected within the same limits, until the handlers'
  # thread waits for input or another message is sent, which follows them. Quick handlers with a backlog have BACKLOG_DELAY instead.
  class Outbox
    LIMIT = 32 * 1024
    MAX_DELAY = 0.002

    # Replaces MAX_DELAY while quick handlers have a backlog. Then each write would cost as much as several of them.
    BACKLOG_DELAY = 0.008

    # How many tuples @effects keeps before they are added to the next message, unless it is written earlier. Of the changes that are added
    # together only the last one of each value is sent.
    MANY = 2000

    # Without state, how many tuples are answered before the length of their texts is compared with LIMIT.
    SOME = 128

    TERMINATOR = "\nend\n".b.freeze

    # A Proc that is called before each write. It returns a message to write first, or nil.
    attr_writer :preface

    # The TupleTexts by which a handler emits texts that are anchored to its tuple.
    attr_reader :texts

    # Whether more input waits for the handlers' thread.
    attr_writer :busy

    # The Effects of a bolt with state, or the PositionCollector of a spout. Each message takes what they have complete.
    attr_writer :effects

    # Whether the component is closing. Then it goes on to its end if the host reads nothing more: Storm stops to read before it ends a
    # component.
    attr_writer :ending

    def initialize(io)
      @io = io
      @lock = Mutex.new
      @owner = Thread.current
      @buffer = String.new(capacity: LIMIT * 2, encoding: Encoding::BINARY)
      @batch = BatchFrame.new
      @busy = false
      @texts = TupleTexts.new
      @answered = @acked = 0 # the last id that answer was called with, and the last one that add_answers has added
      @effects = nil
      @closed = @ending = false
      @length = 0 # what emit_one has added since the last write, in bytes
      @since = nil # when the oldest of the collected messages came
      @interrupt = nil
    end

    # Sends a message, the JSON text of an object on one line. The block is called in the order of the messages. If the
    # host has closed the pipe, this raises Hangup in the handlers' thread and does nothing in others.
    def send(text)
      @lock.synchronize do
        yield if block_given?
        @since ||= clock
        add_answers
        add_batch unless @batch.empty?
        add(text)
        write unless may_wait?
      end
      raise_interrupt if @interrupt
    end

    # emit, emit_one, ack, fail and answer are for hosts that take batches: see BatchFrame. The age of the collected
    # messages is checked between handlers (flush_old), and by the background thread of Inbox while a handler runs.
    def emit(stream, task, head, rows)
      @lock.synchronize do
        @since ||= clock
        add_answers
        write unless @batch.emit(stream, task, head, rows) < LIMIT && @owner.equal?(Thread.current)
      end
      raise_interrupt if @interrupt
    end

    # Emits a spout's tuple on the default stream. text: see TupleTexts. In the handlers' thread it takes no lock,
    # because a spout calls it for each tuple.
    def emit_one(text)
      return emit_from_thread(text) unless @owner.equal?(Thread.current)

      @texts.add(text)
      @length += text.bytesize
      flush if @length >= LIMIT
    end

    def ack(id)
      @lock.synchronize do
        @since ||= clock
        write unless @batch.ack(id) < LIMIT && @owner.equal?(Thread.current)
      end
      raise_interrupt if @interrupt
    end

    def fail(id)
      @lock.synchronize do
        @since ||= clock
        write unless @batch.fail(id) < LIMIT && @owner.equal?(Thread.current)
      end
      raise_interrupt if @interrupt
    end

    # Adds several things to the same message. The block gets the BatchFrame.
    def together
      @lock.synchronize do
        @since ||= clock
        add_answers
        yield @batch
        write if @batch.size >= LIMIT
      end
      raise_interrupt if @interrupt
    end

    # Acks a tuple that came in a batch, and emits on the default stream. text: the tuples that are anchored to it, or
    # nil: see TupleTexts. Only for the handlers' thread, after the tuple's handler.
    #
    # It takes no lock, because it is called for each tuple. Instead it stores the text before the id: see add_answers.
    def answer(id, text)
      skip_to(id) unless id == @answered + 1
      @texts.add(text) if text
      @answered = id
      flush if text && text.bytesize >= LIMIT
    end

    # Like answer, for the tuples with the ids first to last. text: the texts of all of them, separated by commas, or nil.
    def answer_all(first, last, text)
      skip_to(first) unless first == @answered + 1
      @texts.add(text) if text
      @answered = last
      flush if text && text.bytesize >= LIMIT
    end

    # Sends the answer to a command, together with the collected messages.
    def sync
      @lock.synchronize do
        add_answers
        @batch.empty? ? add('{"command":"sync"}') : add_batch(sync: true)
        write
      end
      raise_interrupt if @interrupt
    end

    # Writes the collected messages if they are older than MAX_DELAY or longer than LIMIT. For the handlers' thread.
    # quick: whether the last handlers were quick, so that BACKLOG_DELAY applies while more input waits.
    def flush_old(now, quick: false)
      since = @since
      return flush if since && now - since >= (quick && @busy ? BACKLOG_DELAY : MAX_DELAY)
      return if @answered == @acked && @texts.empty? && !@effects&.any?

      @since ||= now
      return if @effects ? @effects.size < MANY : @answered - @acked < SOME

      @lock.synchronize do
        add_answers
        write if @batch.size >= LIMIT
      end
      raise_interrupt if @interrupt
    end

    # Completes the text of the current tuple, which has become long, and writes the collected messages.
    def flush_texts
      @texts.close
      flush
    end

    # Writes the collected messages.
    def flush
      @lock.synchronize { write }
      raise_interrupt if @interrupt
    end

    # Writes the collected messages, unless another thread is writing. For a thread that must not wait.
    def try_flush
      return unless @lock.try_lock

      begin
        write
      ensure
        @lock.unlock
      end
    end

    # Raises the error in the handlers' thread, but never in the middle of a message. Must be called by a signal handler
    # in that thread.
    def interrupt(error)
      raise error unless @lock.owned?

      @interrupt = error
    end

    # Whether the current thread is the handlers' thread.
    def owner? = @owner.equal?(Thread.current)

    # Closes the pipe and discards everything that is sent later.
    def close
      @closed = true
      @io.close
    end

    private

    def emit_from_thread(text)
      @lock.synchronize do
        add_answers
        @batch.answer(0, -1, [text])
        write
      end
    end

    def may_wait?
      @busy && @owner.equal?(Thread.current) && @buffer.bytesize < LIMIT && clock - @since < MAX_DELAY
    end

    # Adds to the batch what answer has collected. It reads the last id before it takes the texts, so that no tuple is
    # acked before everything that it emits is in the batch.
    def add_answers
      answered = @answered
      return @effects&.add_to(@batch) if answered == @acked && @texts.empty?

      @batch.answer(@acked + 1, answered, @texts.take)
      @acked = answered
    end

    # Makes answer continue with this id. The tuples before it were acked or failed one by one, or went to another
    # process.
    def skip_to(id)
      @lock.synchronize do
        add_answers
        @answered = @acked = id - 1
      end
      raise_interrupt if @interrupt
    end

    def add(text)
      bytes = text.b
      @buffer << bytes << TERMINATOR
      bytes.clear
    end

    def add_batch(sync: false)
      add(@batch.take(sync: sync))
    end

    def write
      @since = nil
      @length = 0
      add_answers
      add_batch unless @batch.empty?
      return if @buffer.empty?
      return hang_up if @closed

      preface = @preface&.call
      put(preface.b << TERMINATOR) if preface
      put(@buffer)
      @buffer.clear
    rescue Errno::EPIPE, IOError
      hang_up
    end

    # The pipe takes most messages at once. Then Ruby has no reason to switch to another thread.
    def put(bytes)
      written = @io.write_nonblock(bytes, exception: false)
      written = 0 if written == :wait_writable
      @io.write(bytes.byteslice(written..)) if written < bytes.bytesize
    end

    def hang_up
      @closed = true
      @buffer.clear
      @batch.clear
      raise Hangup, "the host has closed the pipe, or this is a fork of a task" if @owner.equal?(Thread.current) && !@ending
    end

    # Raises the error of interrupt, if this is the handlers' thread.
    def raise_interrupt
      return unless @owner.equal?(Thread.current)

      error = @interrupt
      @interrupt = nil
      raise error
    end

    def clock = Process.clock_gettime(Process::CLOCK_MONOTONIC)
  end
end
