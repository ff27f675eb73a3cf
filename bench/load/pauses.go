package main

import (
	"slices"
	"time"
)

// pauses are those of the checkpoints of a run, in milliseconds.
type pauses struct {
	last time.Time // of the newest checkpoint
	all  []float64
}

// waitNoting is wait, and notes the pauses of the checkpoints meanwhile if the options ask for that.
func (l *load) waitNoting(ended <-chan error, d time.Duration) error {
	if !l.notesPauses {
		return wait(ended, d)
	}
	for until := time.Now().Add(d); time.Now().Before(until); {
		if c := l.worker.Snapshot().Commit; c != nil && c.At.After(l.pauses.last) {
			l.pauses.last, l.pauses.all = c.At, append(l.pauses.all, 1000*c.Paused)
		}
		if err := wait(ended, 40*time.Millisecond); err != nil {
			return err
		}
	}
	slices.Sort(l.pauses.all)
	if n := len(l.pauses.all); n > 0 {
		l.result.PauseP50, l.result.PauseP99 = l.pauses.all[n/2], l.pauses.all[n*99/100]
	}
	return nil
}
