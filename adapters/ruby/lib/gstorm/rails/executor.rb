# frozen_string_literal: true

module Gstorm
  # Runs each call of a component's handlers in Rails' executor, as Rails does with requests and jobs. After the call it returns database
  # connections to their pool, which replaces broken ones, and resets CurrentAttributes and the query cache.
  module RailsExecutor
    HANDLERS = %i[on_init on_close on_receive on_tick on_batch gstorm_timer
                  on_send on_ack on_fail on_activate on_deactivate on_position on_seek].freeze

    # What tasks call on the classes of Storm and RedStorm, one tuple at a time.
    CALLS = %i[gstorm_open gstorm_close gstorm_execute gstorm_next gstorm_ack gstorm_fail gstorm_activate gstorm_deactivate].freeze

    class << self
      # Makes the handlers of a component run in the executor, and returns it.
      def wrap(component)
        executor = ::Rails.application.executor
        wrapper = Module.new { def self.gstorm_wrapper? = true }
        (component.is_a?(Component) ? HANDLERS : CALLS).select { |name| handles?(component.class, name) }.each do |name|
          wrapper.define_method(name) { |*args| executor.wrap { super(*args) } }
        end
        component.instance_variable_set(:@gstorm_executor, executor) # for the rows of blocks
        component.singleton_class.prepend(wrapper)
        component
      end

      private

      # Hooks that do nothing are left out, because the executor takes longer than many a handler. Spout#on_send calls each_tuple.
      def handles?(clazz, name)
        return false unless clazz.method_defined?(name) || clazz.private_method_defined?(name)

        name == :on_send || ![Spout, Bolt].include?(clazz.instance_method(name).owner)
      end
    end
  end
end
