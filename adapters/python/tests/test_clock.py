"""Reading the clock between the handlers of a batch."""
from __future__ import annotations

import os

import pytest
from gostorm.protocol import session as session_module
from gostorm.protocol.session import FAST_HANDLERS, Session

FAST, SLOW = 0.00001, 1.0


@pytest.fixture
def clock(monkeypatch):
    """The current time, in a list that the test may change."""
    now = [100.0]
    monkeypatch.setattr(session_module, "monotonic", lambda: now[0])
    return now


def busy(clock, durations, monitor=lambda session, number: None):
    """Runs handlers and returns for how long the session says that each has run when it ends. monitor is called in each handler."""
    with open(os.devnull, "rb") as input, open(os.devnull, "wb") as output:
        session = Session(input.fileno(), output.fileno())
        session.handling()
        times = []
        for number, duration in enumerate(durations, 17):
            if number >= session.clock_due:
                session.read_clock(number)
            clock[0] += duration
            monitor(session, number)
            times.append(clock[0] - session.busy_since)
        return times


def test_slow_handlers_are_timed_one_by_one(clock):
    assert busy(clock, [SLOW] * 20) == pytest.approx([SLOW] * 20)


def test_fast_handlers_are_timed_together(clock):
    assert max(busy(clock, [FAST] * 50)) == pytest.approx(FAST_HANDLERS * FAST)


def test_handlers_that_become_slow_are_timed_one_by_one_once_the_monitor_thread_has_looked(clock):
    def monitor(session, number):
        if clock[0] > 101:
            session._check_host()

    assert max(busy(clock, [FAST] * 20 + [SLOW] * 20, monitor)) < SLOW + FAST_HANDLERS * FAST + 0.001
