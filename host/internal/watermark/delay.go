package watermark

import "time"

// mostDelayed is how many event times a delay keeps, if the source does not answer.
const mostDelayed = 1024

// delay holds the event time of a source back until the source has confirmed that it had no unknown partition then (eventtime.Growing).
type delay struct {
	confirmed int64
	pending   []delayed // ascending
}

type delayed struct {
	reached int64
	at      time.Time
}

// waiting reports whether an event time is not confirmed.
func (d *delay) waiting() bool { return len(d.pending) > 0 }

// confirm takes the event time that the known partitions have reached now, and returns how much of it is certain. All partitions that existed
// at the moment known are known.
func (d *delay) confirm(reached int64, now, known time.Time) int64 {
	for len(d.pending) > 0 && !d.pending[0].at.After(known) {
		d.confirmed, d.pending = d.pending[0].reached, d.pending[1:]
	}
	latest := d.confirmed
	if n := len(d.pending); n > 0 {
		latest = d.pending[n-1].reached
	}
	if reached > latest {
		d.pending = append(d.pending[:min(len(d.pending), mostDelayed)], delayed{reached, now})
	}
	return min(reached, d.confirmed) // a partition that was found since then may be behind
}
