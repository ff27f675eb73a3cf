# frozen_string_literal: true

require "gstorm/protocol/splitting"
require "gstorm/runtime/batching"
require "gstorm/runtime/bolt_collector"
require "gstorm/component"
require "gstorm/describe/error_rules"
require "gstorm/duration"
require "gstorm/tuple"
require "gstorm/diagnostics/block_parameters"
require "gstorm/diagnostics/result_guard"
require "gstorm/runtime/windowing"

module Gstorm
  # A bolt. What on_receive returns or emits is anchored to the tuple that it was given. The tuple is acked when
  # on_receive returns, and failed when it raises an exception. The exception is reported with file and line, and the
  # process continues.
  #
  #   class Count < Gstorm::Bolt
  #     output_fields :word, :n
  #     on_init { @n = Hash.new(0) }
  #     on_receive { |t| [t.word, @n[t.word] += 1] }
  #   end
  class Bolt
    include Component
    include Splitting
    extend ErrorRules

    RECEIVE_OPTIONS = { emit: true, ack: true, anchor: true, stream: nil }.freeze
    EMIT_OPTIONS = %i[stream anchor task task_ids].freeze
    TICK_CONFIG = "topology.tick.tuple.freq.secs"
    CONCURRENCY_CONFIG = "gstorm.concurrency"
    CONCURRENCY_MISTAKE = ["has concurrency and answers tuples after their handler", "leave out ack: false, or on_batch without state"].freeze

    class << self
      # Defines the handler: on_receive { |tuple| ... }, on_receive :method, or def on_receive(tuple). Its return value
      # is emitted: a value, an array of values, a Hash of several fields, or an array of such arrays or Hashes. If the handler
      # has called emit, its return value is ignored. One that calls emit only for some tuples has to return nil for the others, or
      # have the option emit: see ResultGuard. A block with several parameters gets the values of the tuple in order.
      # Options: emit: true (the return value is meant as a tuple), emit: false (it is ignored), emit: :each (each element of the
      # returned array is a tuple, also if it is no array), ack: false (the handler calls ack or fail itself), anchor: false, stream: :name.
      def on_receive(method_name = nil, **options, &block)
        unknown = options.keys - RECEIVE_OPTIONS.keys
        raise ArgumentError, "unknown option #{unknown.first} of on_receive" unless unknown.empty?

        @gstorm_receive_options = receive_options.merge(options)
        @gstorm_result_declared = true if options.key?(:emit) || options[:stream]
        implement(:on_receive, 1, method_name, &block)
      end

      # Defines a handler that is called every secs seconds, between tuples. What it emits has no anchor.
      def on_tick(secs, method_name = nil, &block)
        @gstorm_tick_secs = Duration.in_seconds(secs, "the interval of on_tick")
        implement(:on_tick, 1, method_name, &block)
      end

      # Defines a handler that replaces on_receive. It is called every so many seconds for each group of the tuples that
      # came since then. by: a field, several fields, or a Proc that returns the key of a tuple's group. Without it all
      # tuples are one group, whose key is nil. With state, the groups are the keys of the bolt's grouping. See Batching.
      def on_batch(method_name = nil, every:, by: nil, &block)
        include(Batching)
        @gstorm_tick_secs = Duration.in_seconds(every, "every")
        @gstorm_batch_key = Batching.key(by)
        @gstorm_batch_by = !by.nil?
        implement(:on_batch, 2, method_name, &block)
      end

      # Defines a handler that replaces on_receive. It is called with each window when it closes, and all of its tuples:
      # on_window(length: 60, slide: 10) { |window, tuples| ... }. If it raises, it gets the same window again. Options, times
      # in seconds: length, slide, gap (sessions), tuples (a number of them), by (fields), zone. docs/concepts/windows.md explains them. With
      # call: true a window has all tuples that came of a call of a function, see docs/guides/functions.md.
      def on_window(method_name = nil, **options, &block)
        include(Windowing)
        @gstorm_window = Duration.in_seconds(options, "on_window")
        implement(:on_window, 2, method_name, &block)
      end

      # Declares a state: a value for each key, which gstorm keeps. Handlers use it like an attribute: self.n += 1. The key is what the
      # bolt is grouped by: from Words, fields: :word. The block returns the value of a new key; without it that is nil, and nil
      # deletes a value. ttl: the seconds after which a value that isn't written is forgotten. See Stateful.
      # of: the class of the values, if they are not JSON: see Conversion.
      # version, migrate: the version of the values, and for each earlier one a lambda that converts a stored value to the next version:
      # state :total, version: 2, migrate: { 1 => ->(cents) { { "cents" => cents } } }.
      def state(name, ttl: nil, of: nil, version: nil, migrate: {}, &first)
        keep_state
        declare_state(State.new(name.to_s, ttl, of).versioned(version: version, migrate: migrate), first)
      end

      # Declares a state that reads like an Array and is stored item by item, so that an update costs the same whatever its length. An
      # assignment replaces the items. ttl: the seconds after its last change at which the whole list expires. The others: see state.
      def list_state(name, ttl: nil, of: nil, version: nil, migrate: {})
        keep_state
        declare_collection(State.new(name.to_s, ttl, of, :list).versioned(version: version, migrate: migrate))
      end

      # Like list_state, for a Hash whose keys are Strings. The block returns the value of a missing key, which is then added.
      def map_state(name, ttl: nil, of: nil, version: nil, migrate: {}, &default)
        keep_state
        declare_collection(State.new(name.to_s, ttl, of, :map, default).versioned(version: version, migrate: migrate))
      end

      # Like list_state, for a Set of Strings and Integers.
      def set_state(name, ttl: nil, version: nil, migrate: {})
        keep_state
        declare_collection(State.new(name.to_s, ttl, nil, :set).versioned(version: version, migrate: migrate))
      end

      # Defines a handler that a timer calls. Other handlers set the timer, which belongs to their key: timer :abandoned, after: 1800. The
      # handler has the key and its states, and can emit. If it raises an exception, it is called again. See Timers.
      def on_timer(name, method_name = nil, &block)
        require "gstorm/stateful/timers"
        keep_state
        unless self < Timers
          include(Timers)
          extend(Timers::Declarations)
        end
        declare_timer(name.to_sym, method_name, &block)
      end

      # Lets each task run the handler for so many tuples at a time, each in a thread of its own, so that it can wait for other systems. What
      # a call emits takes effect when it returns. A bolt with state gets one tuple of a key at a time, in the order of arrival. Instance
      # variables are shared by all threads. See ThreadRunner.
      def concurrency(threads)
        raise ArgumentError, "concurrency takes an Integer of at least 1, and not #{threads.inspect}" unless threads.is_a?(Integer) && threads >= 1

        @gstorm_threads = threads
      end

      def gstorm_threads = @gstorm_threads || inherited_from(:gstorm_threads, nil)

      # Whether the handler can run in threads.
      def gstorm_concurrent? = receive_options[:ack] && !features.include?("flush")
      def mistakes = gstorm_threads.to_i > 1 && !gstorm_concurrent? ? super + [["#{name} #{CONCURRENCY_MISTAKE[0]}", CONCURRENCY_MISTAKE[1]]] : super
      def batch_key = @gstorm_batch_key || inherited_from(:batch_key, nil)

      def batch_by? = @gstorm_batch_by.nil? ? inherited_from(:batch_by?, false) : @gstorm_batch_by

      def receive_options
        @gstorm_receive_options || inherited_from(:receive_options, RECEIVE_OPTIONS)
      end

      def tick_secs = @gstorm_tick_secs || inherited_from(:tick_secs, nil)
      def window_options = @gstorm_window || inherited_from(:window_options, nil)

      def component_config(*)
        gstorm_with_rules({ TICK_CONFIG => tick_secs, Windowing::CONFIG => window_options, CONCURRENCY_CONFIG => gstorm_threads }.compact.merge(super))
      end

      def kind = "bolt"
      def features = self < Batching ? ["flush"] : super

      def required_hook
        return :on_batch if self < Batching

        self < Windowing ? :on_window : :on_receive
      end

      Blockless.guard(self, %i[list_state set_state concurrency])

      private

      # A block that has become a method no longer destructures its argument, so the values are passed one by one.
      def define_block(name, arguments, block)
        required = Hooks.required(block)
        return super unless name == :on_receive && required > 1

        @gstorm_values_block = block
        body = :"#{name} as written"
        most = Hooks.arguments(block, Float::INFINITY)
        define_method(body, &block)
        define_method(name) do |tuple|
          values = tuple.deconstruct
          __send__(body, *values.values_at(0...values.size.clamp(required, most)))
        end
      end

      def keep_state
        require "gstorm/stateful/stateful"
        return if self < Stateful

        include(Stateful)
        extend(Stateful::Declarations)
      end
    end

    # Emits a tuple on the default stream or on stream:. anchor: a tuple, several, or false for none; by default the
    # tuple that is being handled, which only the handlers' thread has. task: the only task that is to get it. Returns
    # nil; with task_ids: true the ids of the tasks that get it, which takes a round trip to the host.
    #
    # The values can be given by name: emit(user: "ann", n: 1), or as one Hash if the stream has several fields. A keyword
    # that is both a field and an option is the field; emit(hash, **options) keeps them apart.
    #
    # emit(*values, stream: nil, anchor: :current, task: nil, task_ids: false)
    def emit(*values, **options)
      @gstorm_emitted = true
      return if @gstorm_id && options.empty? && Thread.current.equal?(@gstorm_thread) && @gstorm_collector.emit_text(@gstorm_id, values)

      values, options = @gstorm_collector.from_keywords(options, EMIT_OPTIONS) if values.empty?
      gstorm_emit(values, **options)
    end

    # Acks the tuple. Only needed with on_receive ack: false, or to ack before on_receive returns.
    def ack(tuple) = @gstorm_collector.ack(tuple)

    # Fails the tuple, so that its spout can replay it. With any other argument this is Ruby's own fail.
    def fail(tuple = nil, *rest)
      return super(*[tuple, *rest].compact) unless tuple.is_a?(Tuple)

      @gstorm_collector.fail(tuple)
    end

    # BoltTask calls this method and the others that begin with gstorm_.
    def gstorm_open(config, context, collector)
      gstorm_connect(config, context, collector)
      options = self.class.receive_options
      @gstorm_thread = Thread.current
      @gstorm_auto_emit = options[:emit]
      @gstorm_each = @gstorm_auto_emit == :each
      @gstorm_auto_ack = options[:ack]
      @gstorm_auto_anchor = options[:anchor]
      @gstorm_stream = options[:stream]
      @gstorm_fast = @gstorm_auto_ack && @gstorm_auto_anchor && !@gstorm_stream # whether BoltCollector#answer fits these options
      @gstorm_guard = ResultGuard.of(self, collector)
      collector.leave_results if @gstorm_guard
      gstorm_check_parameters
      on_init
    end

    def gstorm_execute(tuple)
      tuple.tick? ? gstorm_tick(tuple) : gstorm_handle(tuple)
    end

    # Handles the tuples of a frame. tuples: their class. rows: their values. first: the id of the first tuple; the ids
    # are consecutive. A bolt spends most of its time here, so BoltCollector#answer is a fast path for most tuples. The
    # others are finished as in gstorm_execute. A split has a faster loop in Splitting.
    #
    # If a handler raises an exception, the method yields the exception and the tuple, and continues with the next tuple
    # unless the block raises too.
    def gstorm_execute_all(tuples, first, rows)
      count = rows.size
      i = look = gstorm_split(tuples, first, rows)
      begin
        while i < count
          look += @gstorm_collector.pace if i == look
          id = first + i
          @gstorm_id = id if @gstorm_auto_anchor
          @gstorm_tuple = tuple = tuples.allocate.gstorm_fill(id, rows[i])
          i += 1
          @gstorm_emitted = false
          output = on_receive(tuple)
          output = nil if @gstorm_emitted || !@gstorm_auto_emit
          gstorm_finish_tuple(tuple, output) unless @gstorm_fast && @gstorm_collector.answer(id, tuple, output, @gstorm_each)
        end
      rescue Exception => e # rubocop:disable Lint/RescueException -- the host needs to know the tuple in any case
        yield e, tuple
        retry
      ensure
        @gstorm_tuple = @gstorm_id = nil
      end
    end

    # The tuple that is being handled, or nil.
    def gstorm_tuple = @gstorm_tuple

    def gstorm_collector(session, context) = BoltCollector.new(session, context)
    def gstorm_close = on_close
    def gstorm_survives?(_error) = true

    private

    def on_tick(*) = nil

    # Only the first task warns, because all have the same code.
    def gstorm_check_parameters
      gstorm_parameter_mistakes.each { |mistake| log.warn(mistake) } unless @gstorm_context.task_index&.positive?
    end

    # Returns a warning for each block whose parameters don't get the fields that they are named after.
    def gstorm_parameter_mistakes
      owner = self.class.ancestors.grep(Class).find { |ancestor| ancestor.method_defined?(:on_receive, false) }
      block = owner&.instance_variable_get(:@gstorm_values_block) or return []
      @gstorm_context.input_fields.filter_map { |fields| BlockParameters.mistake(block, fields) }.first(1)
    end

    def gstorm_tick(tuple)
      on_tick(tuple)
    ensure
      @gstorm_collector.ack(tuple)
    end

    def gstorm_handle(tuple)
      @gstorm_tuple = tuple
      @gstorm_emitted = false
      gstorm_finish_tuple(tuple, on_receive(tuple))
    ensure
      @gstorm_tuple = nil
    end

    # Emits what the handler has returned for the tuple, and acks the tuple, as far as the options say so.
    def gstorm_finish_tuple(tuple, output)
      gstorm_emit_output(output) if !output.nil? && @gstorm_auto_emit && !@gstorm_emitted
      @gstorm_collector.ack(tuple) if @gstorm_auto_ack
    end

    def gstorm_emit(values, stream: nil, anchor: :current, task: nil, task_ids: false)
      anchor = gstorm_current_tuple if anchor == :current
      @gstorm_collector.emit_values(values, stream: stream, anchors: anchor || nil, task: task, task_ids: task_ids)
    end

    def gstorm_current_tuple
      @gstorm_tuple if @gstorm_auto_anchor && Thread.current.equal?(@gstorm_thread)
    end

    # The name of the handler that is running, or has just returned.
    def gstorm_hook = self.class.required_hook

    # Emits a handler's result, which is not nil.
    def gstorm_emit_output(output)
      return gstorm_note_boolean(false) unless output
      return if @gstorm_guard && !@gstorm_guard.allow?(gstorm_hook, output)

      gstorm_note_boolean(true) if true.equal?(output)
      output = [output.gstorm_values] if output.is_a?(Tuple)
      rows = output.is_a?(Array) ? output : [output]
      rows = rows.map { |row| row.is_a?(Array) ? row : [row] } if @gstorm_each || @gstorm_collector.named_tuples?(rows, @gstorm_stream)
      rows = [rows] unless @gstorm_collector.several_tuples?(rows, @gstorm_stream)
      @gstorm_collector.emit_rows(rows, stream: @gstorm_stream, anchors: (@gstorm_tuple if @gstorm_auto_anchor))
    rescue EmitError => e
      e.place = Hooks.place(self, gstorm_hook)
      raise
    end

    # A returned false emits nothing, as `condition && value` needs. A handler that also returns true probably means it as a value.
    def gstorm_note_boolean(value)
      return unless @gstorm_collector.second_boolean?(value, @gstorm_stream)

      log.warn("#{Hooks.place(self, gstorm_hook)}: #{gstorm_hook} returns true, which is emitted, and false, which emits nothing. " \
               "Return [false] to emit it, or nil to emit nothing")
    end
  end
end
