package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// Now returns the time since the machine was started. It can be compared only on the same machine.
func Now() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		panic("clock: " + err.Error()) // Linux has this clock since 2.6.39
	}
	return time.Duration(t.Nano())
}
