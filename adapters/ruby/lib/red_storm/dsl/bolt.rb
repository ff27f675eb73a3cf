# frozen_string_literal: true

require "gstorm/runtime/native_bolt"
require "red_storm/dsl/component"

module RedStorm
  module DSL
    class BoltError < StandardError; end

    # RedStorm's bolt. Tuples are only anchored and acked if the options of on_receive say so, and an exception ends the
    # process.
    class Bolt
      include Component

      STRICT_ACK = "redstorm.strict_ack"

      class << self
        # on_receive([method,] :emit => true, :ack => false, :anchor => false, :stream => nil) { |tuple| ... }
        # With :emit the return value is emitted: a value, an array of values, or an array of such arrays.
        def on_receive(*args, &block)
          options = args.last.is_a?(Hash) ? args.pop : {}
          receive_options.merge!(options)
          implement(:on_receive, 1, args.first, &block)
        end

        def receive_options = @receive_options ||= { emit: true, ack: false, anchor: false }
        def emit? = !!receive_options[:emit]
        def ack? = !!receive_options[:ack]
        def anchor? = !!receive_options[:anchor]

        def storm_features = Gstorm::NativeBolt.features(self) + (ack? ? ["auto_ack"] : [])
        def kind = "bolt"
        def required_hook = :on_receive
        def new_component(args) = Gstorm::NativeBolt.new(instance(args), optional: true)
        def stream = receive_options[:stream]
        def stream? = !stream.to_s.empty?

        # A class may override execute instead.
        def handles?
          method_defined?(:on_receive) || private_method_defined?(:on_receive) || instance_method(:execute).owner != Bolt
        end
      end

      # Emits on the default stream. The methods return nil, because the return value of a handler is emitted.
      def unanchored_emit(*values) = collect(:emit_tuple, Values.new(*values))
      def anchored_emit(tuple, *values) = collect(:emit_anchor_tuple, tuple, Values.new(*values))
      def unanchored_stream_emit(stream, *values) = collect(:emit_tuple_stream, stream, Values.new(*values))
      def anchored_stream_emit(stream, tuple, *values) = collect(:emit_anchor_tuple_stream, stream, tuple, Values.new(*values))

      # Replaces the four methods above, as in Gstorm::Bolt.
      def emit(*values, anchor: nil, stream: nil, task: nil)
        @collector.emit_values(values, stream: stream, anchors: anchor || nil, task: task, optional: true)
        nil
      end

      def stream = self.class.stream

      def ack(tuple) = @collector.ack(tuple)

      # With any argument other than a tuple this is Ruby's own fail.
      def fail(tuple = nil, *rest)
        return super(*[tuple, *rest].compact) unless tuple.is_a?(Gstorm::Tuple)

        @collector.fail(tuple)
      end

      # The methods of Storm's interface. A class may override them.
      def prepare(config, context, collector)
        @collector = collector
        @context = context
        @config = config
        @strict_ack = config.is_a?(Hash) && config[STRICT_ACK]
        on_init
      end

      def execute(tuple)
        output = on_receive(tuple)
        emitting = output && self.class.emit?
        emit_output(tuple, output) if emitting
        @collector.ack(tuple) if self.class.ack? && (emitting || !@strict_ack)
      end

      def cleanup = on_close

      private

      # RedStorm 0.7 gave the collector a method for each kind of emit. Mocks of collectors in older tests only have
      # emit.
      def collect(method, *args)
        @collector.__send__(@collector.respond_to?(method) ? method : :emit, *args)
        nil
      end

      # Calls the methods above, because a class may have overridden them.
      def emit_output(tuple, output)
        rows = output.is_a?(Array) ? (output.first.is_a?(Array) ? output : [output]) : [[output]]
        rows.each { |row| emit_row(tuple, Array(row)) unless row.empty? }
      rescue Gstorm::EmitError => e
        e.place = Gstorm::Hooks.place(self, :on_receive)
        raise
      end

      def emit_row(tuple, values)
        if self.class.stream?
          self.class.anchor? ? anchored_stream_emit(stream, tuple, *values) : unanchored_stream_emit(stream, *values)
        else
          self.class.anchor? ? anchored_emit(tuple, *values) : unanchored_emit(*values)
        end
      end
    end
  end

  SimpleBolt = DSL::Bolt
end
