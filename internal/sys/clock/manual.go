package clock

import (
	"sync/atomic"
	"time"
)

// Manual is a wall clock that only moves when it is set, in whole milliseconds. A nil *Manual is the system's clock. Any goroutine
// may use it.
type Manual struct {
	origin time.Time
	now    atomic.Int64 // in ms since 1970
}

// NewManual returns a clock that stands at start.
func NewManual(start time.Time) *Manual {
	m := &Manual{origin: time.UnixMilli(start.UnixMilli() - 1)}
	m.Set(start)
	return m
}

// Now returns the current time.
func (m *Manual) Now() time.Time {
	if m == nil {
		return time.Now()
	}
	return time.UnixMilli(m.now.Load())
}

// Set moves the clock.
func (m *Manual) Set(to time.Time) { m.now.Store(to.UnixMilli()) }

// Origin returns a time just before the start, so that durations since then are never 0.
func (m *Manual) Origin() time.Time { return m.origin }
