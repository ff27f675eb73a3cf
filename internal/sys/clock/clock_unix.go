//go:build unix && !linux

package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// Now returns the time since some moment before the start of the process. It can be compared only on the same machine. Whether
// the clock continues while the machine sleeps depends on the system: on macOS it does.
func Now() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		panic("clock: " + err.Error()) // POSIX requires this clock
	}
	return time.Duration(t.Nano())
}
