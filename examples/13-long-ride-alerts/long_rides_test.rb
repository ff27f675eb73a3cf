# ruby -I "$(gstorm library ruby)" long_rides_test.rb
require "minitest/autorun"
require "gstorm/minitest"
require_relative "long_rides"

class LongRidesTest < Minitest::Test
  include Gstorm::Testing::Assertions

  NOON = 1_767_268_800
  LIMIT = LongRides::LIMIT

  def setup = start_topology(LongRideAlerts)

  def test_a_ride_of_two_hours_leaves_no_alert_and_no_state
    harness.send_to(:rides, [1, "start", NOON], [1, "end", NOON + LIMIT]).advance_watermark(NOON + 2 * LIMIT)
    assert_received [], :alerts
    assert_state nil, :long_rides, :first, 1
  end

  def test_a_missing_end_alerts_when_the_watermark_passes_the_limit
    harness.send_to(:rides, [1, "start", NOON]).advance_watermark(NOON + LIMIT)
    assert_received [], :alerts
    harness.advance_watermark(NOON + LIMIT + 1)
    assert_received [[1]], :alerts
  end

  def test_the_end_can_arrive_before_the_start
    harness.send_to(:rides, [1, "end", NOON + LIMIT + 1], [1, "start", NOON], [2, "end", NOON + 600], [2, "start", NOON])
    assert_received [[1]], :alerts
  end

  def test_an_end_after_the_alert_is_no_second_alert_and_expires
    harness.send_to(:rides, [1, "start", NOON], [1, "end", NOON + 2 * LIMIT])
    assert_state NOON + 2 * LIMIT, :long_rides, :first, 1
    harness.advance_clock(24 * 3600)
    assert_received [[1]], :alerts
    assert_state nil, :long_rides, :first, 1
  end

  def test_a_timer_survives_a_restart
    harness.send_to(:rides, ride: 1, event: "start", at: NOON).restart.advance_watermark(NOON + LIMIT + 1)
    assert_received [{ ride: 1 }], :alerts
  end
end
