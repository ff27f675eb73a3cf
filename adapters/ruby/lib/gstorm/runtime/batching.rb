# frozen_string_literal: true

require "gstorm/runtime/thread_death"

module Gstorm
  # Makes a bolt with on_batch keep its tuples until the next tick, and then handle them group by group. What the
  # handler returns or emits is anchored to all tuples of the group. They are acked when it returns and failed when it
  # raises an exception; other groups are not affected. The last groups are handled at the end of the input.
  module Batching
    # Returns a Proc that returns the key of a tuple's group. by: the option of on_batch.
    def self.key(by)
      case by
      when nil then ->(_tuple) {}
      when Proc then by
      when Array then ->(tuple) { by.map { |field| tuple[field] } }
      else ->(tuple) { tuple[by] }
      end
    end

    def gstorm_open(*)
      @gstorm_groups = {}
      super
    end

    def gstorm_close
      gstorm_handle_groups
      super
    end

    # Handles all groups now, because the host waits for them.
    def gstorm_flush = gstorm_handle_groups

    private

    def gstorm_tick(tuple)
      gstorm_handle_groups
      super
    end

    def gstorm_handle(tuple)
      (@gstorm_groups[self.class.batch_key.call(tuple)] ||= []) << tuple
    end

    def gstorm_handle_groups
      groups = @gstorm_groups
      @gstorm_groups = {}
      groups.each { |key, tuples| gstorm_handle_group(key, tuples) }
    end

    def gstorm_handle_group(key, tuples)
      @gstorm_tuple = tuples
      @gstorm_emitted = false
      output = on_batch(key, tuples)
      gstorm_emit_output(output) if !output.nil? && @gstorm_auto_emit && !@gstorm_emitted
      tuples.each { |tuple| ack(tuple) }
    rescue StandardError, ScriptError, SystemStackError => e
      raise if ThreadDeath.cause_of?(e, __FILE__)

      @gstorm_collector.gstorm_session.error(e, tuples.one? ? tuples.first : nil, batch: tuples)
      tuples.each { |tuple| fail(tuple) }
    ensure
      @gstorm_tuple = nil
    end
  end
end
