# frozen_string_literal: true

require "time"

module Gstorm
  # What on_window makes of a bolt: gstorm's built-in bolt window sends it each window as one tuple.
  module Windowing
    CONFIG = "gstorm.window"

    # start and end are Times: the first moment of the window, and the first one after it; nil with call: true. tuple is what the window
    # came in; it has the fields of by:.
    Window = Struct.new(:start, :end, :tuple)

    # Classes for the tuples of windows, by the names of their fields: t.page, t[:page], t["page"] or t.to_h.
    @rows = {}

    # Returns a tuple of a window. fields: its values by name.
    def self.row(fields)
      (@rows[fields.keys] ||= Struct.new(*fields.keys.map(&:to_sym))).new(*fields.values)
    end

    def on_receive(tuple)
      times = self.class.window_options[:call] ? [nil, nil] : %w[window_start window_end].map { |name| Time.iso8601(tuple[name]) }
      window = Window.new(*times, tuple)
      on_window(window, tuple["tuples"].map { |fields| Windowing.row(fields) })
    end
  end
end
