# frozen_string_literal: true

module Gstorm
  # Converts ActiveSupport's durations, such as 5.minutes, to the seconds that gstorm takes.
  module Duration
    module_function

    # Returns the value with seconds in place of each duration, also in Hashes and Arrays. Raises an ArgumentError for months and years,
    # which ActiveSupport would turn into their average length. name: what the value is, for that message.
    def in_seconds(value, name)
      return value unless defined?(::ActiveSupport::Duration)

      case value
      when ::ActiveSupport::Duration then seconds(value, name)
      when Hash then value.to_h { |key, inner| [key, in_seconds(inner, key)] }
      when Array then value.map { |inner| in_seconds(inner, name) }
      else value
      end
    end

    def seconds(duration, name)
      if duration.parts.key?(:months) || duration.parts.key?(:years)
        raise ArgumentError, "#{name} can't be #{duration.inspect}, because months and years differ in length: use days, as in 30.days, " \
                             "or for windows the calendar, as in calendar_window(:month) or on_window(calendar: :month)"
      end

      seconds = duration.value
      seconds == seconds.to_i ? seconds.to_i : seconds.to_f
    end
    private_class_method :seconds
  end
end
