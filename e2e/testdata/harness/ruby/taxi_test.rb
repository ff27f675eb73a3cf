require "minitest/autorun"
require "gstorm/minitest"
require_relative "taxi"

class TaxiTest < Minitest::Test
  include Gstorm::Testing::Assertions

  NOON = Time.utc(2026, 1, 1, 12)
  MIDTOWN = [-73.98, 40.75].freeze
  QUEENS = [-73.8, 40.7].freeze
  BOSTON = [-71.06, 42.36].freeze

  def best = harness.emitted(:best, named: true).map { |row| row[:top][0] }

  def test_only_rides_within_the_city_pass
    start_topology(RideCleansing).send_to(:rides, [1, MIDTOWN, QUEENS], [2, MIDTOWN, BOSTON], [3, BOSTON, QUEENS], [4, [0, 0], [0, 0]])
    assert_emitted [{ ride: 1 }], :in_city
  end

  def test_a_ride_without_a_position_fails_at_its_line
    error = assert_raises(Gstorm::Testing::ComponentFailed) { start_topology(RideCleansing).send_to(:rides, [1, nil, QUEENS]) }
    assert_match(/"in_city" failed at taxi.rb:6: .*nil/, error.message)
    assert_equal "taxi.rb:6", error.backtrace.first
  end

  def test_either_side_can_come_first_and_no_state_is_left
    start_topology(RidesAndFares).send_to(:rides, [1, "start", "ann"], [2, "end", "bob"]).send_to(:fares, [1, 5], [2, 0])
    assert_received [[1, "ann", 5]], :save
    assert_state 0, :pair, :tip, 2
    harness.advance_clock(7 * 24 * 3600).send_to(:rides, [2, "start", "bob"])
    assert_received [[1, "ann", 5], [2, "bob", 0]], :save, ordered: true
    %i[driver tip].product([1, 2]) { |name, ride| assert_state nil, :pair, name, ride }
  end

  def test_a_fare_that_fails_after_a_restart_is_paired_once
    start_topology(RidesAndFares).send_to(:rides, [1, "start", "ann"]).restart.fail_next(:pair).send_to(:fares, [1, 5])
    refute_emitted :pair
    harness.advance_clock(60)
    assert_received [[1, "ann", 5]], :save
  end

  def test_each_hour_has_a_best_driver_when_the_watermark_reaches_its_end
    start_topology(HourlyTips).send_to(:fares, ["ann", 4, NOON], ["bob", 5, NOON + 10], ["bob", 1, NOON + 3600], ["ann", 2, NOON + 3599])
    harness.advance_watermark(NOON + 3599)
    assert_empty best
    harness.advance_watermark(NOON + 3600)
    assert_equal [["ann", 6]], best
    harness.restart.finish
    assert_equal [["ann", 6], ["bob", 1]], best
  end

  def test_a_late_fare_is_an_error_also_after_a_restart
    start_topology(HourlyTips).advance_watermark(NOON + 3600).restart
    assert_match(/late/, assert_raises(Gstorm::Testing::ComponentFailed) { harness.send_to(:fares, ["ann", 4, NOON]) }.message)
  end
end
