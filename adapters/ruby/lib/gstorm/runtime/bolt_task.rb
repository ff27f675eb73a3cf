# frozen_string_literal: true

require "gstorm/runtime/task"

module Gstorm
  # Runs a bolt. It calls gstorm_open with the collector that gstorm_collector returns, gstorm_execute for each tuple,
  # and gstorm_close at the end. gstorm_survives? says whether the process continues after an exception. A Bolt without
  # Batching gets the tuples of a frame at once, by gstorm_execute_all.
  class BoltTask < Task
    private

    def open(component)
      super
      @by_frame = component.is_a?(Bolt) && !component.is_a?(Batching)
      return unless @by_frame

      @session.handles do
        component.gstorm_answer_soon
        component.gstorm_tuple
      end
    end

    def work
      return super unless @component.is_a?(Bolt)

      threads = @session.config[Bolt::CONCURRENCY_CONFIG] || @component.class.gstorm_threads || 1
      return super unless threads > 1 || @component.is_a?(Batching) && @collector.respond_to?(:cache)

      require "gstorm/runtime/thread_runner"
      @session.handles { nil }
      ThreadRunner.new(@session, @component, @collector, threads) { |message| tuple_class(message) }.run { |tick| execute(tick) }
    end

    def handle(message)
      return handle_batch(message) if message.key?("batch")
      return @component.gstorm_flush if message["command"] == "flush"
      return @collector.cache.evict if message["command"] == "evict"
      return @component.gstorm_resume(message["id"]) if message["command"] == "resume"

      values = message["tuple"] or return
      execute(tuple_class(message).make(message["id"], values))
    end

    # Handles tuples of one source with consecutive ids.
    def handle_batch(message)
      tuples = tuple_class(message)
      first = message["first"]
      rows = message["batch"]
      return @component.gstorm_execute_all(tuples, first, rows) { |error, tuple| failed(error, tuple) } if @by_frame

      rows.each.with_index(first) do |values, id|
        @session.handling
        execute(tuples.make(id, values))
      end
    end

    def execute(tuple)
      @component.gstorm_execute(tuple)
    rescue Exception => e # rubocop:disable Lint/RescueException -- the host needs to know the tuple in any case
      failed(e, tuple)
    end

    # Reports an exception of a handler and fails the tuple. Raises the exception again if it has to end the process.
    def failed(error, tuple)
      @tuple = tuple
      case error
      when StandardError, ScriptError, SystemStackError then report_or_raise(error, tuple)
      else raise error
      end
      @collector.fail(tuple)
      @tuple = nil
    end

    def tuple_class(message) = @context.tuple_class(message["comp"], message["stream"] || Outputs::DEFAULT, message["task"])
  end
end
