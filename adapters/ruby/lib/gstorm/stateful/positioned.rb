# frozen_string_literal: true

require "gstorm/stateful/position_collector"

module Gstorm
  # What on_position and on_seek make of a spout: gstorm knows with each tuple where the spout is in its source, and after a restart
  # tells it where to go on.
  module Positioned
    def gstorm_seek(position) = on_seek(position.is_a?(Enumerable) ? gstorm_with_defaults(position) : position)

    # SpoutTask calls this after each handler.
    def gstorm_finished?
      @gstorm_collector.complete { on_position }
      super
    rescue StateError => e
      e.place ||= Hooks.place(self, :on_position)
      raise
    end

    def gstorm_close
      @gstorm_collector.close
      super
    end

    private

    # Gives the Hashes of a stored position the defaults of those in the position at the start.
    def gstorm_with_defaults(position)
      Restorable.form(position, Defaults.of(on_position))
    rescue StandardError
      position # on_position need not work before the first tuple
    end
  end
end
