# frozen_string_literal: true

require "time"
require "gstorm/diagnostics/quiet"
require "gstorm/indifferent_hash"
require "gstorm/runtime/destructuring"

module Gstorm
  # What on_window makes of a bolt: gstorm's built-in bolt window sends it each window as one tuple.
  module Windowing
    CONFIG = "gstorm.window"

    # start and end are Times: the first moment of the window, and the first one after it; nil with call: true. tuple is what the window
    # came in; it has the fields of by:.
    Window = Struct.new(:start, :end, :tuple)

    # What the tuples of windows have beside the methods of Struct.
    module Row
      include Destructuring

      # Returns the values by field. The keys are Symbols, and Strings find them too.
      def to_h = IndifferentHash::SymbolKeys[super]

      # Returns to_h as JSON text, and not the text of inspect.
      def to_json(...) = to_h.to_json(...)
    end

    # Classes for the tuples of windows, by the names of their fields: t.page, t[:page], t["page"] or t.to_h.
    @rows = {}

    # Returns a tuple of a window. fields: its values by name.
    def self.row(fields)
      (@rows[fields.keys] ||= row_class(fields.keys.map(&:to_sym))).new(*fields.values)
    end

    def self.row_class(names)
      make = -> { Struct.new(*names) { include Row } }
      names.include?(:object_id) ? Quiet.run(&make) : make.call
    end
    private_class_method :row_class

    def on_receive(tuple)
      times = self.class.window_options[:call] ? [nil, nil] : %w[window_start window_end].map { |name| Time.iso8601(tuple.gstorm_row[tuple.gstorm_index(name)]) }
      window = Window.new(*times, tuple)
      on_window(window, tuple["tuples"].map { |fields| Windowing.row(fields) })
    end
  end
end
