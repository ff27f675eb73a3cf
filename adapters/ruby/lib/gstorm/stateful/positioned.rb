# frozen_string_literal: true

require "gstorm/stateful/position_collector"

module Gstorm
  # What on_position and on_seek make of a spout: gstorm knows with each tuple where the spout is in its source, and after a restart
  # tells it where to go on.
  module Positioned
    def gstorm_seek(position) = on_seek(position)

    # SpoutTask calls this after each handler.
    def gstorm_finished?
      @collector.complete { on_position }
      super
    end

    def gstorm_close
      @collector.close
      super
    end
  end
end
