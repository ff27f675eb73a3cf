import unittest

from gostorm.testing import ComponentFailed, Harness
from taxi import HourlyTips, RideCleansing, RidesAndFares

NOON = 1767268800
MIDTOWN, QUEENS, BOSTON = [-73.98, 40.75], [-73.8, 40.7], [-71.06, 42.36]


class RideCleansingTest(unittest.TestCase):
    def test_only_rides_within_the_city_pass(self):
        with Harness(RideCleansing) as h:
            h.send("rides", [1, MIDTOWN, QUEENS], [2, MIDTOWN, BOSTON], [3, BOSTON, QUEENS], [4, [0, 0], [0, 0]])
            self.assertEqual(h["in_city"], [[1, MIDTOWN, QUEENS]])

    def test_a_ride_without_a_position_fails_at_its_line(self):
        with Harness(RideCleansing) as h, self.assertRaisesRegex(ComponentFailed, r'"in_city" failed at taxi.py:15: TypeError'):
            h.send("rides", [1, None, QUEENS])


class RidesAndFaresTest(unittest.TestCase):
    def test_either_side_can_come_first_and_no_state_is_left(self):
        with Harness(RidesAndFares) as h:
            h.send("rides", [1, "start", "ann"], [2, "end", "bob"])
            h.send("fares", [1, 5], [2, 0])
            self.assertEqual((h.received("save"), h.state("pair", "tip", 2)), ([[1, "ann", 5]], 0))
            h.advance_clock(7 * 24 * 3600)
            h.send("rides", [2, "start", "bob"])
            self.assertEqual(h.received("save"), [[1, "ann", 5], [2, "bob", 0]])
            self.assertEqual([h.state("pair", name, ride) for name in ("driver", "tip") for ride in (1, 2)], [None] * 4)

    def test_a_fare_that_fails_after_a_restart_is_paired_once(self):
        with Harness(RidesAndFares) as h:
            h.send("rides", [1, "start", "ann"])
            h.restart()
            h.fail_next("pair")
            h.send("fares", [1, 5])
            self.assertEqual(h.received("save"), [])
            h.advance_clock(60)
            self.assertEqual(h.received("save"), [[1, "ann", 5]])


class HourlyTipsTest(unittest.TestCase):
    @staticmethod
    def best(h):
        return [tuple(row["top"][0]) for row in h.emitted("best", named=True)]

    def test_each_hour_has_a_best_driver_when_the_watermark_reaches_its_end(self):
        with Harness(HourlyTips) as h:
            h.send("fares", ["ann", 4, NOON], ["bob", 5, NOON + 10], ["bob", 1, NOON + 3600], ["ann", 2, NOON + 3599])
            h.advance_watermark(NOON + 3599)
            self.assertEqual(self.best(h), [])
            h.advance_watermark(NOON + 3600)
            self.assertEqual(self.best(h), [("ann", 6)])
            h.restart()
            h.finish()
            self.assertEqual(self.best(h), [("ann", 6), ("bob", 1)])

    def test_a_late_fare_is_an_error_also_after_a_restart(self):
        with Harness(HourlyTips) as h:
            h.advance_watermark(NOON + 3600)
            h.restart()
            with self.assertRaisesRegex(ComponentFailed, "late"):
                h.send("fares", ["ann", 4, NOON])
