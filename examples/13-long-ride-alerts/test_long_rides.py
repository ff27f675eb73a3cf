# PYTHONPATH="$(gstorm library python)" python3 -m unittest
import unittest

from gostorm.testing import Harness
from long_rides import LIMIT, LongRideAlerts  # pyright: ignore[reportMissingImports]

NOON = 1767268800


class LongRidesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.h = Harness(LongRideAlerts)
        self.addCleanup(self.h.close)

    def test_a_ride_of_two_hours_leaves_no_alert_and_no_state(self) -> None:
        self.h.send("rides", [1, "start", NOON], [1, "end", NOON + LIMIT])
        self.h.advance_watermark(NOON + 2 * LIMIT)
        self.assertEqual(self.h.received("alerts"), [])
        self.assertIsNone(self.h.state("long_rides", "first", 1))

    def test_a_missing_end_alerts_when_the_watermark_passes_the_limit(self) -> None:
        self.h.send("rides", [1, "start", NOON])
        self.h.advance_watermark(NOON + LIMIT)
        self.assertEqual(self.h.received("alerts"), [])
        self.h.advance_watermark(NOON + LIMIT + 1)
        self.assertEqual(self.h.received("alerts"), [[1]])

    def test_the_end_can_arrive_before_the_start(self) -> None:
        self.h.send("rides", [1, "end", NOON + LIMIT + 1], [1, "start", NOON], [2, "end", NOON + 600], [2, "start", NOON])
        self.assertEqual(self.h.received("alerts"), [[1]])

    def test_an_end_after_the_alert_is_no_second_alert_and_expires(self) -> None:
        self.h.send("rides", [1, "start", NOON], [1, "end", NOON + 2 * LIMIT])
        self.assertEqual(self.h.state("long_rides", "first", 1), NOON + 2 * LIMIT)
        self.h.advance_clock(24 * 3600)
        self.assertEqual(self.h.received("alerts"), [[1]])
        self.assertIsNone(self.h.state("long_rides", "first", 1))

    def test_a_timer_survives_a_restart(self) -> None:
        self.h.send("rides", {"ride": 1, "event": "start", "at": NOON})
        self.h.restart()
        self.h.advance_watermark(NOON + LIMIT + 1)
        self.assertEqual(self.h.received("alerts"), [[1]])
