# frozen_string_literal: true

require "gstorm/component"
require "gstorm/describe/config_keys"
require "gstorm/diagnostics/result_guard"
require "gstorm/runtime/source"
require "gstorm/runtime/spout_collector"

module Gstorm
  # A spout. on_send is called repeatedly, and returns or emits the next tuples, or nil if there are none now.
  #
  #   class Lines < Gstorm::Spout
  #     output_fields :line
  #     def initialize(path) = @lines = File.foreach(path, chomp: true)
  #     on_send { @lines.next }             # StopIteration: the spout has finished
  #   end
  #
  # Or each_tuple yields all tuples, and the spout has finished when it returns:
  #
  #   def each_tuple
  #     @paths.each { |path| File.foreach(path, chomp: true) { |line| yield line } }
  #   end
  #
  # An exception is reported with file and line, and the process continues.
  class Spout
    include Component

    SEND_OPTIONS = { emit: true, reliable: false, stream: nil }.freeze
    EMIT_OPTIONS = %i[id stream task task_ids].freeze

    hook :on_activate
    hook :on_deactivate
    hook :on_ack, :id
    hook :on_fail, :id

    # on_position returns where the spout is in its source, behind what it has emitted last: any value that JSON has, but nil. After a
    # restart on_seek gets the last position, before on_activate.
    hook :on_position
    hook :on_seek, :position

    class << self
      # Defines the handler: on_send { ... }, on_send :method, or def on_send. Its return value is emitted: a value, an
      # array of values, a Hash of several fields, or an array of such arrays or Hashes. If the handler has called emit, its
      # return value is ignored.
      # Options: reliable: true (the first value is the message's id), emit: false, stream: :name.
      def on_send(method_name = nil, **options, &block)
        unknown = options.keys - SEND_OPTIONS.keys
        raise ArgumentError, "unknown option #{unknown.first} of on_send" unless unknown.empty?

        @gstorm_send_options = send_options.merge(options)
        @gstorm_result_declared = true if options.values.any? || options.key?(:emit)
        implement(:on_send, 0, method_name, &block)
      end

      def send_options
        @gstorm_send_options || inherited_from(:send_options, SEND_OPTIONS)
      end

      # Says which field has the time of a tuple, and how many seconds older than the latest tuple before it one may be.
      # Without it a tuple has the time of its emission. docs/concepts/windows.md explains both, and
      # docs/reference/timestamps.md the format and the zone.
      def event_time(field, lag: 0, format: nil, zone: nil)
        @gstorm_event_time = ConfigKeys.event_time(field, lag, format, zone)
      end

      def event_times = @gstorm_event_time || inherited_from(:event_times, {})
      def component_config(*) = event_times.merge(positions? ? { "gstorm.positions" => true } : {}, super)
      def positions? = hooks_for_positions.size == 2
      def features = positions? ? ["position"] : []

      def mistakes
        return super unless hooks_for_positions.size == 1

        missing = (%i[on_position on_seek] - hooks_for_positions).first
        [["#{name} has #{hooks_for_positions.first}, but no #{missing}", "a spout that can go back in its source needs both"]]
      end

      def kind = "spout"
      def required_hook = :on_send

      def handles?
        instance_method(:on_send).owner != Spout || method_defined?(:each_tuple) || private_method_defined?(:each_tuple)
      end

      Blockless.guard(self, %i[event_time])

      private

      def hooks_for_positions = %i[on_position on_seek].reject { |hook| instance_method(hook).owner == Spout }
    end

    # Emits a tuple on the default stream or on stream:. task: the only task that is to get it. If there is an id, the
    # tuple is tracked, and on_ack or on_fail is called later with the same object. Returns nil; with task_ids: true the
    # ids of the tasks that get the tuple. The values can be given by name, as in Bolt#emit.
    #
    # emit(*values, id: nil, stream: nil, task: nil, task_ids: false)
    def emit(*values, **options)
      @gstorm_emitted = true
      values, options = @gstorm_collector.from_keywords(options, EMIT_OPTIONS) if values.empty?
      options.empty? ? gstorm_emit(values) : gstorm_emit(values, **options)
    end

    # Says that there is nothing more to emit. The run can end once all tuples are handled. on_send is called again only
    # after a message has failed. Raising StopIteration in on_send has the same effect.
    def finish
      @gstorm_finished = true
      nil
    end

    # SpoutTask calls this method and the others that begin with gstorm_.
    def gstorm_open(config, context, collector)
      gstorm_connect(config, context, collector)
      options = self.class.send_options
      @gstorm_auto_emit = options[:emit]
      @gstorm_reliable = options[:reliable]
      @gstorm_stream = options[:stream]
      @gstorm_guard = ResultGuard.of(self, collector)
      on_init
    end

    def gstorm_next
      @gstorm_emitted = false
      output = on_send
      gstorm_emit_output(output) if output && @gstorm_auto_emit && !@gstorm_emitted
    rescue StopIteration
      finish
    end

    def gstorm_collector(session, context)
      return SpoutCollector.new(session, context) unless session.feature?("position")

      require "gstorm/stateful/positioned"
      extend(Positioned)
      PositionCollector.new(session, context)
    end

    def gstorm_ack(id) = on_ack(id)
    def gstorm_fail(id) = on_fail(id)
    def gstorm_activate = on_activate
    def gstorm_deactivate = on_deactivate
    def gstorm_close = on_close
    def gstorm_survives?(_error) = true

    # Whether finish was called since the previous call of this method.
    def gstorm_finished?
      finished = @gstorm_finished
      @gstorm_finished = false
      finished
    end

    private

    def gstorm_emit(values, id: nil, stream: nil, task: nil, task_ids: false)
      return if !stream && !task && !task_ids && @gstorm_collector.emit_plain(id, values)

      @gstorm_collector.emit_values(values, id: id, stream: stream, task: task, task_ids: task_ids)
    end

    def on_send
      tuple = (@gstorm_source ||= Source.new(method(:each_tuple))).next
      @gstorm_emitted = false # each_tuple may call emit and yield a tuple, too
      tuple
    end

    def gstorm_emit_output(output)
      return if @gstorm_guard && !@gstorm_guard.allow?(:on_send, output)
      return gstorm_emit_row([output]) unless output.is_a?(Array)
      return gstorm_emit_row(output) if @gstorm_reliable
      return output.each { |row| gstorm_emit_row(row) } if @gstorm_collector.several_tuples?(output, @gstorm_stream)
      return output.each { |hash| gstorm_emit_row([hash]) } if @gstorm_collector.named_tuples?(output, @gstorm_stream)

      gstorm_emit_row(output)
    end

    # A tuple of on_send's return value that can't be sent is lost; the others are sent.
    def gstorm_emit_row(row)
      gstorm_send_row(row)
    rescue EmitError => e
      e.place ||= @gstorm_source ? @gstorm_source.position : Hooks.place(self, :on_send)
      @gstorm_collector.lost(e)
    end

    def gstorm_send_row(values)
      id, *values = values if @gstorm_reliable
      return if !@gstorm_stream && @gstorm_collector.emit_plain(id, values)

      @gstorm_collector.emit_values(values, id: id, stream: @gstorm_stream, optional: true) unless values == []
    end
  end
end
