# frozen_string_literal: true

require "gstorm/types/times"

module Gstorm
  # Reads times, dates and intervals in the spellings that gstorm accepts for a typed field. Each method takes a text, and returns nil if
  # it is not valid.
  module TimeSpellings
    TIMESTAMP = /\A(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:[.,](\d+))?)?)? ?(?:Z|UTC|([-+]\d\d):?(\d\d)?)?\z/
    TIME = /\A([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d+))?)?\z/
    NUMBER = /-?\d+(?:\.\d+)?/
    EPOCH = /\A#{NUMBER}\z/
    ISO_INTERVAL = /\A(-)?P(?=.)(?:(#{NUMBER})Y)?(?:(#{NUMBER})M)?(?:(#{NUMBER})W)?(?:(#{NUMBER})D)?(?:T(?:(#{NUMBER})H)?(?:(#{NUMBER})M)?(?:(#{NUMBER})S)?)?\z/
    ISO_UNITS = %w[year month week day hour minute second].freeze
    MONTHS = { "year" => 12, "quarter" => 3, "month" => 1 }.freeze
    SECONDS = { "week" => 604_800, "day" => 86_400, "d" => 86_400, "hour" => 3600, "h" => 3600, "minute" => 60, "min" => 60, "second" => 1, "sec" => 1,
                "s" => 1, "millisecond" => 0.001r, "ms" => 0.001r, "microsecond" => 0.000001r }.freeze
    private_constant(*constants)

    module_function

    # Returns a Time. Without an offset it is in UTC. The unit of a number since 1970 follows from its size, as for event times.
    def timestamp(text)
      return since_epoch(text.to_r) if EPOCH.match?(text)

      match = TIMESTAMP.match(text) or return
      day, minute, second, fraction, hours, minutes = match.captures
      local = "#{day}T#{minute || "00:00"}:#{second || "00"}"
      time = Times.time("#{local}.#{fraction.to_s[0, 6].ljust(6, "0")}#{hours ? "#{hours}:#{minutes || "00"}" : "Z"}")
      time if time.strftime("%FT%T") == local # Ruby takes February 30 for a day in March
    rescue ArgumentError
      nil
    end

    # Returns a Date. Eight digits are year, month and day, and a timestamp must be at midnight.
    def date(text)
      return if EPOCH.match?(text) && text.to_f.abs < 1e8 && !text.match?(/\A\d{8}\z/)

      time = timestamp(text.sub(/\A(\d{4})(\d\d)(\d\d)\z/, '\1-\2-\3')) or return
      Times.date(time.strftime("%F")) if time.year.between?(1, 9999) && [time.hour, time.min, time.sec, time.usec].all?(0)
    end

    # Returns the canonical text of a time of day.
    def time(text)
      match = TIME.match(text) or return
      hour, minute, second, fraction = match.captures
      "#{hour.rjust(2, "0")}:#{minute}:#{second || "00"}#{decimals(fraction.to_s[0, 6])}"
    end

    # Returns the canonical text of a duration of ISO 8601, or of pairs such as "1 hour 30 minutes".
    def interval(text)
      parts = interval_parts(text) or return
      months, seconds = [MONTHS, SECONDS].map { |units| parts.sum { |number, unit| number * units.fetch(unit, 0) } }
      return unless months == months.to_i

      whole, micros = (seconds * 1_000_000).round.abs.divmod(1_000_000)
      clock = "T#{"-" if seconds.negative?}#{whole}#{decimals(micros.to_s.rjust(6, "0"))}S"
      "P#{"#{months.to_i}M" unless months.zero?}#{clock if months.zero? || !seconds.zero?}"
    end

    def interval_parts(text)
      sign, *numbers = ISO_INTERVAL.match(text)&.captures
      return numbers.zip(ISO_UNITS).map { |number, unit| [sign ? -number.to_r : number.to_r, unit] } if numbers.any?

      parts = text.downcase.split.each_slice(2).map { |number, unit| [(number.to_r if EPOCH.match?(number)), SECONDS.key?(unit) ? unit : unit&.chomp("s")] }
      parts if parts.any? && parts.all? { |number, unit| number && (MONTHS.key?(unit) || SECONDS.key?(unit)) }
    end

    def since_epoch(number) = Time.at(number / 1000**[1e11, 1e14, 1e17].count { |limit| number.abs >= limit }).utc
    def decimals(digits) = ".#{digits}".sub(/\.?0*\z/, "")
    private_class_method :interval_parts, :since_epoch, :decimals
  end
end
