# frozen_string_literal: true

require "gstorm/runtime/native_spout"
require "red_storm/dsl/component"

module RedStorm
  module DSL
    class SpoutError < StandardError; end

    # RedStorm's spout. RedStorm waited for 0.1 s after an on_send without a result. Here the host waits instead.
    class Spout
      include Component

      hook :on_activate
      hook :on_deactivate
      hook :on_ack, :id
      hook :on_fail, :id

      class << self
        # on_send([method,] :emit => true, :reliable => false, :stream => nil) { ... }
        # With :emit the return value is emitted as one tuple; nested arrays are flattened. With :reliable the first
        # value is the message's id.
        def on_send(*args, &block)
          options = args.last.is_a?(Hash) ? args.pop : {}
          send_options.merge!(options)
          implement(:on_send, 0, args.first, &block)
        end

        def send_options = @send_options ||= { emit: true, reliable: false }
        def emit? = !!send_options[:emit]
        def reliable? = !!send_options[:reliable]

        def storm_features = %i[on_fail fail].all? { |name| instance_method(name).owner == Spout } ? [] : ["fail"]
        def kind = "spout"
        def required_hook = :on_send
        def new_component(args) = Gstorm::NativeSpout.new(instance(args), optional: true)

        # A class may override next_tuple instead.
        def handles?
          method_defined?(:on_send) || private_method_defined?(:on_send) || instance_method(:next_tuple).owner != Spout
        end
      end

      # Emits on the default stream. on_ack or on_fail gets the id, which may be any object.
      def reliable_emit(id, *values)
        @collector.emit(Values.new(*values), id)
        nil
      end

      def unreliable_emit(*values)
        @collector.emit(Values.new(*values))
        nil
      end
      alias emit unreliable_emit

      def reliable_stream_emit(stream, id, *values)
        @collector.emit(stream, Values.new(*values), id)
        nil
      end

      def unreliable_stream_emit(stream, *values)
        @collector.emit(stream, Values.new(*values))
        nil
      end

      # The methods of Storm's interface. A class may override them.
      def open(config, context, collector)
        @collector = collector
        @context = context
        @config = config
        on_init
      end

      def next_tuple
        output = on_send
        emit_output(output) if self.class.emit? && output
      end

      def close = on_close
      def activate = on_activate
      def deactivate = on_deactivate
      def ack(id) = on_ack(id)
      def fail(id) = on_fail(id)

      private

      # Calls the methods above, because a class may have overridden them.
      def emit_output(output)
        values = [output].flatten
        id = values.shift if self.class.reliable?
        emit_row(self.class.send_options[:stream], id, values) unless values.empty?
      rescue Gstorm::EmitError => e
        e.place = Gstorm::Hooks.place(self, :on_send)
        raise
      end

      def emit_row(stream, id, values)
        if self.class.reliable?
          stream ? reliable_stream_emit(stream, id, *values) : reliable_emit(id, *values)
        else
          stream ? unreliable_stream_emit(stream, *values) : unreliable_emit(*values)
        end
      end
    end
  end

  SimpleSpout = DSL::Spout
end
