package process

import (
	"time"

	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// restartDelay determines how long to wait before a process that has ended is started again: not at all after the first end, and then
// longer each time, until the process has run for some time.
type restartDelay struct {
	first, longest, steady time.Duration
	row                    int // number of consecutive early ends
}

// ended notes the end of a process that ran for the time ran, and returns how long to wait.
func (b *restartDelay) ended(ran time.Duration) time.Duration {
	if ran >= b.steady {
		b.row = 0
	}
	b.row++
	return backoff.Policy{First: b.first, Max: b.longest}.Delay(b.row - 1)
}
