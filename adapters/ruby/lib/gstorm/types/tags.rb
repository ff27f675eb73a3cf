# frozen_string_literal: true

require "gstorm/types/nested"
require "gstorm/types/times"

module Gstorm
  # Writes decimals, times and dates as tagged objects, such as {"__decimal": "9.50"}, and restores them. State needs that, because it has no
  # declared types. The libraries of all languages have the same tags.
  module Tags
    # What a JSON text with a tag contains.
    MARK = '"__'

    DECIMAL = /\A-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?\z/
    DATE = /\A\d{4}-\d\d-\d\d\z/
    TIMESTAMP = /\A(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?)(Z|[-+]\d\d:\d\d)?(?:\[(.+)\])?\z/
    YEARS = (1..9999)
    private_constant :DECIMAL, :DATE, :TIMESTAMP, :YEARS

    class << self
      # Returns an object as its tag restores it, or nil if it has no tag. That is the same object unless a restart would change it.
      def restorable(object)
        tagged = tag(object) or return
        return object unless tagged.key?("__timestamp")

        exact = object.subsec * 1_000_000_000 == object.nsec && object.utc_offset % 60 == 0
        exact && (object.utc? || object.zone.nil? || zone_name(object)) ? object : restore(tagged)
      end

      # Returns a value with tagged objects for its decimals, times and dates.
      def write(value) = Nested.map(value) { |part| tag(part) || part }

      # Returns the tag of a decimal, or nil for any other value. It is much faster than write, and money is the usual state.
      def of_decimal(value) = ({ "__decimal" => value.to_s("F") } if WireValues.decimal?(value))

      # Like write, only for decimals.
      def write_decimals(value) = Nested.map(value) { |part| class_name(part) == "BigDecimal" && tag(part) || part }

      # Returns a value from JSON with the objects that its tags stand for. A Hash whose text does not fit its tag stays as it is.
      def restore(value)
        case value
        when Array then value.map { |inner| restore(inner) }
        when Hash then value.size == 1 && untag(*value.first) || value.transform_values { |inner| restore(inner) }
        else value
        end
      end

      private

      def class_name(object) = WireValues::CLASS.bind_call(object).name

      def tag(object)
        case class_name(object)
        when "BigDecimal" then { "__decimal" => object.to_s("F") } if object.finite?
        when "Time", "ActiveSupport::TimeWithZone" then { "__timestamp" => timestamp(object) } if YEARS.cover?(object.year)
        when "Date" then { "__date" => object.gregorian.iso8601 } if YEARS.cover?(object.gregorian.year)
        end
      end

      def timestamp(time)
        text = Times.text(time).sub(/\.?0*(?=[-+]\d\d:\d\d\z)/, "")
        zone = zone_name(time)
        return "#{text}[#{zone}]" if zone

        time.utc? ? text.sub(/[-+]00:00\z/, "Z") : text
      end

      # The zone of a plain Time is an abbreviation, unless it was made with an object such as one of TZInfo.
      def zone_name(time)
        zone = time.respond_to?(:time_zone) ? time.time_zone.tzinfo : time.zone
        zone.name if zone.respond_to?(:name)
      end

      def untag(key, text)
        return unless text.is_a?(String)

        case key
        when "__decimal" then decimal(text) if DECIMAL.match?(text)
        when "__timestamp" then TIMESTAMP.match(text) { |match| time(*match.captures) }
        when "__date" then date(text) if DATE.match?(text)
        when "__bigint" then Integer(text, 10, exception: false)
        end
      rescue ArgumentError
        nil # there is no such day
      end

      def decimal(text)
        require "bigdecimal" unless defined?(BigDecimal)
        BigDecimal(text)
      end

      def date(text)
        require "date" unless defined?(Date::ITALY)
        Times.date(text)
      end

      # Ruby has no database of zones, so the time keeps only its offset if the program has loaded none.
      def time(local, offset, name)
        time = Times.time("#{local}#{offset || "Z"}")
        return time unless name && defined?(::TZInfo)

        zone = ::TZInfo::Timezone.get(name)
        time = zone.local_to_utc(time) { |periods| periods.first } unless offset
        time.respond_to?(:in_time_zone) ? time.in_time_zone(name) : time.getlocal(zone)
      rescue StandardError
        time or raise # this machine does not know the zone
      end
    end
  end
end
