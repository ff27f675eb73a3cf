# frozen_string_literal: true

module Gstorm
  # What on_timer adds to a bolt: timers that belong to a key, as states do. See Stateful.
  module Timers
    CONFIG = "gstorm.timers"
    NAMES_CONFIG = "gstorm.timers.names"

    # The class methods of such bolts.
    module Declarations
      # The names of the timers.
      def timers = inherited_from(:timers, []) | (@gstorm_timers || [])
      def component_config(*) = super.merge(CONFIG => true, NAMES_CONFIG => timers.map(&:to_s))
      def gstorm_implicit_results = gstorm_result_declared? ? [] : super + timers.map { |name| :"on_timer_#{name}" }

      private

      def declare_timer(name, method_name, &block)
        (@gstorm_timers ||= []) << name
        implement(:"on_timer_#{name}", 0, method_name, &block)
      end
    end

    # The seconds after which the handlers are called, by the names of the timers. Only without a task, as in a unit test.
    def timers = @gstorm_timers ||= {}

    # Calls the handler of a timer later, for the same key: timer :abandoned, after: 1800. after: the seconds from the time of the tuple on;
    # nil deletes the timer. A timer that was set before is set anew.
    def timer(name, after:)
      unless self.class.timers.include?(name.to_sym)
        raise ArgumentError, "there is no on_timer(:#{name})#{Spelling.suggestion(name, self.class.timers.map(&:name))}"
      end

      after = Duration.in_seconds(after, "after")
      raise ArgumentError, "after: takes seconds, or nil to delete the timer, and not #{after.inspect}" unless after.nil? || after.is_a?(Numeric) && after >= 0

      slots = gstorm_slots
      return @gstorm_effects.timer(name.to_s, KeySlots.json(slots), after && (after * 1000).round) if @gstorm_effects

      after ? timers[name.to_sym] = after : timers.delete(name.to_sym)
    end

    private

    def gstorm_hook = @gstorm_tuple.gstorm_class.stream == Tuple::TIMER ? :"on_timer_#{@gstorm_tuple[0]}" : super

    # Called for a tuple that stands for a timer, instead of on_receive.
    def gstorm_timer(tuple)
      name = tuple.gstorm_values[0]
      return __send__(:"on_timer_#{name}") if self.class.timers.include?(name.to_sym)

      raise StateError, "the timer #{name} was set before, and now there is no on_timer(:#{name})"
    end
  end
end
