# frozen_string_literal: true

require "gstorm/spout"

module Gstorm
  # A spout that replays failed tuples by itself. It makes its own message ids, so on_send returns or emits values as in
  # a Spout. It has finished when on_send has finished (finish, or StopIteration) and there is nothing left to replay.
  #
  # If the process is killed, its pending messages are forgotten. A source that has to survive that must store its own
  # position, in a Spout with on_ack and on_fail.
  class ReliableSpout < Spout
    # A pending message: its values, where it goes, and how often it has failed.
    Message = Struct.new(:tuple, :stream, :task, :fails)

    # Any thread may emit. All spouts share this lock, because a subclass may define initialize without calling super.
    LOCK = Mutex.new
    private_constant :LOCK

    # Called with the values of a message that has failed more than max_fails times.
    hook :on_give_up, :values

    class << self
      def mistakes
        return super unless positions?

        super << ["#{name} has positions and replays failed tuples", "derive it from Gstorm::Spout: gstorm repeats what fails behind a spout with positions"]
      end

      # How often a message may fail and be replayed. There is no limit by default.
      def max_fails(limit = nil)
        @gstorm_max_fails = limit if limit
        @gstorm_max_fails || inherited_from(:max_fails, nil)
      end

      Blockless.guard(self, %i[max_fails], advice: "pass a number, and put the block on on_give_up")
    end

    def gstorm_next
      id = gstorm_replays.shift
      return gstorm_send_message(id) if id
      return finish if @gstorm_exhausted

      super
    end

    # After finish on_send isn't called again; only failed messages are replayed.
    def finish
      @gstorm_exhausted = true
      super
    end

    def gstorm_ack(id)
      gstorm_messages.delete(id)
      super
    end

    def gstorm_fail(id)
      message = gstorm_messages[id] or return
      message.fails += 1
      limit = self.class.max_fails
      if limit && message.fails > limit
        gstorm_messages.delete(id)
        on_give_up(message.tuple)
      else
        gstorm_replays << id
      end
      super
    end

    # The task calls this after finish. Messages may have failed in the meantime.
    def gstorm_finished? = super && gstorm_replays.empty?

    private

    # on_ack and on_fail get the id of emit. An id of your own has to be unique among the pending messages.
    def gstorm_emit(values, id: nil, stream: nil, task: nil, task_ids: false)
      id = gstorm_next_id if id.nil?
      gstorm_messages[id] = Message.new(values, stream, task, 0)
      gstorm_send_message(id, task_ids: task_ids)
    end

    def gstorm_next_id = LOCK.synchronize { @gstorm_last_id = (@gstorm_last_id || 0) + 1 }
    def gstorm_messages = @gstorm_messages || LOCK.synchronize { @gstorm_messages ||= {} }
    def gstorm_replays = @gstorm_replays ||= []

    def gstorm_send_message(id, task_ids: false)
      message = gstorm_messages.fetch(id)
      return if !message.stream && !message.task && !task_ids && @gstorm_collector.emit_plain(id, message.tuple)

      @gstorm_collector.emit_values(message.tuple, id: id, stream: message.stream, task: message.task, task_ids: task_ids)
    rescue EmitError
      gstorm_messages.delete(id)
      raise
    end

    def gstorm_send_row(values)
      id, *values = values if @gstorm_reliable
      return if values.empty?

      id.nil? && !@gstorm_stream ? emit(*values) : emit(*values, id: id, stream: @gstorm_stream)
    end
  end
end
