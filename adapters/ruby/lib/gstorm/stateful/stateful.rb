# frozen_string_literal: true

require "gstorm/runtime/background"
require "gstorm/stateful/state"
require "gstorm/stateful/state_cache"
require "gstorm/stateful/state_collector"
require "gstorm/stateful/state_slots"

module Gstorm
  # What `state` makes of a bolt. gstorm keeps a value of each state for each key, and a key is what the bolt's tuples are grouped by.
  #
  # What a handler emits and changes takes effect when it returns, together with the ack of its tuple. If it raises an exception, nothing
  # of that remains, and gstorm gives the tuple to the bolt again.
  module Stateful
    CONFIG = "gstorm.state"

    NAME = /\A[[:alpha:]_][[:alnum:]_]*\z/

    # The source of the check that code runs in the handlers' thread.
    IN_OWN_THREAD = "(Gstorm::Background::OTHER_THREADS.empty? || Thread.current == @gstorm_thread)"
    private_constant :IN_OWN_THREAD

    # Whether no class or module between this one and Bolt has a method emit of its own.
    def self.before_bolt_emit?(bolt)
      bolt.ancestors.drop_while { |owner| owner != Stateful }.drop(1).find { |owner| owner.method_defined?(:emit, false) } == Bolt
    end

    # The class methods of such bolts.
    module Declarations
      # The states of the class. The number of a state, by which its methods find the values, is its place here.
      def states = inherited_from(:states, []) + (@gstorm_states || [])
      def component_config(*) = super.merge(CONFIG => states.to_h { |state| [state.name, state.config] })
      def features = %w[state order evict records] + (self < Batching ? ["batching"] : [])

      # A bolt with state answers its tuples when their handler returns, and each call is about one key.
      def mistakes
        return super + [["#{name} has state and ack: false", "leave ack: false out: a tuple is acked when on_receive returns"]] unless receive_options[:ack]
        return super + [["#{name} has state and on_batch with by:", "leave by: out: each batch has the tuples of one key of the grouping"]] if batch_by?
        return super + [["#{name} has on_timer and on_batch", "use on_receive, or give the timer to another bolt"]] if self < Batching && respond_to?(:timers)
        return super if %i[on_receive on_batch].include?(required_hook)

        super + [["#{name} has state and #{required_hook}", "use on_receive, or give the state to another bolt"]]
      end

      private

      # Returns the StateSlots of the state.
      def add_state(state)
        check_state(state.name.to_sym)
        (@gstorm_states ||= []) << state
        state.slots = StateSlots.new(state, states.size - 1)
      end

      def declare_collection(state)
        slots = add_state(state)
        define_method(state.name) { slots.collection(gstorm_slots) }
        define_method(:"#{state.name}=") { |values| slots.collection(gstorm_slots).replace(values) }
      end

      def declare_state(state, first)
        name = state.name
        slots = add_state(state)
        constant = :"GSTORM_STATE_#{states.size}"
        const_set(constant, slots)
        private_constant constant
        define_method(:"gstorm_first_#{name}", &first || -> {})
        # A source with the name in it, because closures are slower.
        class_eval(<<~RUBY, __FILE__, __LINE__ + 1)
          def #{name}
            (@gstorm_slots[#{slots.ready}] if @gstorm_slots && #{IN_OWN_THREAD}) ||
              #{constant}.read(gstorm_slots) { gstorm_first_#{name} }
          end

          def #{name}=(value)
            slots = @gstorm_slots && #{IN_OWN_THREAD} ? @gstorm_slots : gstorm_slots
            #{constant}.defaults(slots) { gstorm_first_#{name} } if #{state.conversion ? "value" : "value.is_a?(Enumerable)"}
            #{constant}.write(slots, value)
          end
        RUBY
      end

      def check_state(name)
        raise DefinitionError, "a state can't be called #{name.inspect}: use letters, digits and _" unless name.match?(NAME)
        raise DefinitionError, "declare state #{name} before the subclasses of #{self}" unless subclasses.empty?
        return unless method_defined?(name) || private_method_defined?(name) && !Kernel.private_method_defined?(name)

        raise DefinitionError, "a state can't be called #{name}: #{self.name || "the bolt"} has a method of that name"
      end
    end

    # The key of the tuple that is being handled: the value of the field that the bolt's tuples are grouped by, or an Array if there
    # are several or none.
    def key
      key = KeySlots.key(gstorm_slots)
      key.frozen? ? key : KeySlots.copy(key)
    end

    # See Bolt#emit. Most emits have plain values and no options.
    ruby2_keywords def emit(*values)
      return super unless @gstorm_plain_id && (Background::OTHER_THREADS.empty? || Thread.current == @gstorm_thread)

      if values.size == @gstorm_arity
        return super unless @gstorm_effects.emit_plain(@gstorm_plain_id, values, @gstorm_slots[KeySlots::TEXT])
      else
        is_one_hash = values.size == 1 && Hash === values[0]
        return super unless is_one_hash && @gstorm_arity && @gstorm_collector.emit_plain_names(@gstorm_plain_id, values[0], @gstorm_slots)
      end

      @gstorm_emitted = true
      nil
    end

    def gstorm_open(config, context, collector)
      @gstorm_arity = (collector.plain_arity if self.class.receive_options[:anchor] && Stateful.before_bolt_emit?(self.class))
      @gstorm_cache = collector.cache
      @gstorm_effects = collector.effects
      @gstorm_blocked = collector.ordered? ? {} : nil # keys whose tuples go back unhandled, each with the tuple that has failed
      super
    end

    def gstorm_collector(session, context) = StateCollector.new(session, context, self.class.states)

    # Called when the host itself holds back the tuples that follow the failed ones up to an id.
    def gstorm_resume(id) = @gstorm_blocked.delete_if { |_, failed| failed <= id }

    # For a tuple in a frame of its own.
    def gstorm_execute(tuple)
      return super if tuple.tick?

      gstorm_execute_all(tuple.gstorm_class, Integer(tuple.gstorm_id), [tuple.gstorm_row]) { |error| raise error }
    end

    # Like that of Bolt. What comes of a tuple goes to @gstorm_effects, and takes effect when it is answered.
    def gstorm_execute_all(tuples, first, rows)
      timers = tuples.stream == Tuple::TIMER
      keys = timers ? @gstorm_cache.take_keys(rows.map(&:last)) : @gstorm_cache.take(tuples, rows)
      effects = @gstorm_effects
      @gstorm_has_undone = @gstorm_blocked&.any? # otherwise no key of the frame is blocked or forgotten
      count = rows.size
      i = look = 0
      begin
        while i < count
          look += @gstorm_collector.pace if i == look
          @gstorm_plain_id = id = first + i
          @gstorm_tuple = tuple = tuples.allocate.gstorm_fill(id, rows[i])
          slots = keys[i]
          i += 1
          if @gstorm_has_undone
            next @gstorm_collector.fail(tuple) if @gstorm_blocked&.key?(KeySlots.json(slots))

            slots = @gstorm_cache.current(slots)
          end
          @gstorm_slots = slots
          @gstorm_emitted = false
          effects.tuple = tuple
          output = timers ? gstorm_timer(tuple) : on_receive(tuple)
          output = nil if @gstorm_emitted || !@gstorm_auto_emit
          if !tuple.gstorm_settled && (output.nil? || @gstorm_fast && @gstorm_collector.emit_plain_output(id, output, @gstorm_each, slots))
            effects.answer_plain(id, slots)
            tuple.gstorm_settled = true
          else
            effects.slots = slots
            gstorm_finish_tuple(tuple, output) unless @gstorm_fast && @gstorm_collector.answer(id, tuple, output, @gstorm_each)
          end
        end
      rescue Exception => e # rubocop:disable Lint/RescueException -- the host needs to know the tuple in any case
        gstorm_undo(tuple) if @gstorm_effects.tuple
        e.place ||= Hooks.place(self, :on_receive) if e.is_a?(StateError)
        yield e, tuple
        retry
      ensure
        @gstorm_tuple = @gstorm_slots = @gstorm_plain_id = nil
      end
    end

    private

    # Only a warning, because the variable may have another purpose. Only the first task warns, because all have the same code.
    def gstorm_check_variables(uses)
      return if @gstorm_context.task_index&.positive?

      self.class.states.map(&:name).each do |name|
        place = uses.assignment(:"@#{name}") or next
        log.warn("#{place}: @#{name} is not the state #{name}: it is shared by all keys, and is not stored. " \
                 "Write self.#{name} = ... to change the state, or rename the variable")
      end
    end

    # Emits what the handler has returned, and acks the tuple. For tuples that BoltCollector#answer doesn't answer.
    def gstorm_finish_tuple(tuple, output)
      if tuple.gstorm_settled # the handler has called fail
        gstorm_undo(tuple)
        return @gstorm_collector.fail(tuple)
      end
      gstorm_emit_output(output) unless output.nil?
      @gstorm_effects.answer(tuple.gstorm_wire_id, nil)
      tuple.gstorm_settled = true
    end

    # Forgets what the handler of the tuple has done, so that the tuple can fail.
    def gstorm_undo(tuple)
      @gstorm_has_undone = true
      @gstorm_effects.undo
      @gstorm_cache.forget(@gstorm_slots)
      @gstorm_blocked&.store(KeySlots.json(@gstorm_slots), tuple.gstorm_wire_id)
      tuple.gstorm_settled = false
    end

    # The slots of the current key. Without a task, as in a unit test, the object has one value of each state.
    def gstorm_slots
      slots = @gstorm_slots
      return slots if slots && Thread.current == @gstorm_thread
      raise StateError, "state can only be used in on_receive and on_timer, and in the thread that calls them: only there it has a key" if @gstorm_thread

      @gstorm_slots ||= KeySlots.make(nil, 0, StateSlots.size(self.class.states.size))
    end
  end
end
