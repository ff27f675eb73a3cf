# frozen_string_literal: true

module Gstorm
  # Converts times and dates to the texts of RFC 3339, and back.
  module Times
    FORMAT = "%FT%T.%N%:z"
    MAX_DAYS = 4096
    ZERO = "0".ord

    # Nanoseconds for each unit of a fraction, by its number of digits.
    UNITS = Array.new(10) { |digits| 10**(9 - digits) }.freeze
    private_constant :FORMAT, :MAX_DAYS, :ZERO, :UNITS

    @midnights = {} # seconds since 1970, by the text of the date

    class << self
      # Returns the text of a Time or DateTime, with nanoseconds. RFC 3339 has no offset with seconds, as zones had before 1972.
      def text(time) = (time.is_a?(Time) && time.utc_offset % 60 != 0 ? time.getutc : time).strftime(FORMAT)

      # Returns the Time of a valid text that has Z or an offset, and up to 9 fractional digits. Time.iso8601 takes five times as long.
      def time(text)
        utc = text.end_with?("Z")
        zone = text.bytesize - (utc ? 1 : 6)
        nanos = zone > 20 ? text.byteslice(20, zone - 20).to_i * UNITS[zone - 20] : 0
        seconds = midnight(text.byteslice(0, 10)) + seconds_at(text, 11) + pair_at(text, 17)
        return Time.at(seconds, nanos, :nsec).utc if utc

        offset = text.getbyte(zone) == "-".ord ? -seconds_at(text, zone + 1) : seconds_at(text, zone + 1)
        Time.at(seconds - offset, nanos, :nsec).localtime(offset)
      end

      # Returns the Date of a valid text in the proleptic Gregorian calendar. The caller requires date. After 1582 it has Ruby's default
      # calendar, because that is a part of its hash.
      def date(text)
        year = text.to_i
        Date.new(year, pair_at(text, 5), pair_at(text, 8), year > 1582 ? Date::ITALY : Date::GREGORIAN)
      end

      private

      def pair_at(text, at) = (text.getbyte(at) - ZERO) * 10 + text.getbyte(at + 1) - ZERO

      # Reads hh:mm.
      def seconds_at(text, at) = pair_at(text, at) * 3600 + pair_at(text, at + 3) * 60

      def midnight(day)
        @midnights[day] || begin
          @midnights.clear if @midnights.size >= MAX_DAYS
          @midnights[day] = Time.utc(day.to_i, pair_at(day, 5), pair_at(day, 8)).to_i
        end
      end
    end
  end
end
