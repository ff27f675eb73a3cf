package process

import (
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
)

// lifetime counts how much a process has done, to replace it as gstorm.restart.after says.
type lifetime struct {
	tuples, most int64         // tuples that it got or emitted, counted by one goroutine; most 0: no limit
	age          time.Duration // 0: no limit
	expired      atomic.Bool   // it is to be replaced
}

// newLifetime returns the limits for a new process. The later tasks of a component get up to a tenth more, so that they are not
// all replaced at the same time.
func newLifetime(t *task.Task) lifetime {
	index, all := slices.Index(t.Component.TaskIDs, t.ID), len(t.Component.TaskIDs)
	turn := 1 + float64(index)/float64(10*all)
	return lifetime{most: int64(turn * float64(t.Settings.RestartTuples)), age: time.Duration(turn * float64(t.Settings.RestartAge))}
}

// countTuple counts a tuple. It reports whether the process must get no more of them.
func (s *childSession) countTuple() (enough bool) {
	if s.lifetime.most == 0 {
		return false
	}
	if s.lifetime.tuples++; s.lifetime.tuples >= s.lifetime.most {
		s.expire(slog.Int64("tuples", s.lifetime.tuples))
	}
	return s.lifetime.expired.Load()
}

// checkAge has the process replaced if it is too old.
func (s *childSession) checkAge() {
	if age := time.Since(s.started); s.lifetime.age > 0 && age >= s.lifetime.age {
		s.expire(slog.Duration("age", age.Round(time.Second)))
	}
}

func (s *childSession) expire(reason slog.Attr) {
	if s.Ending() || s.Env.Drain.State().Requested() || s.lifetime.expired.Swap(true) {
		return
	}
	s.Log.Info("the component's process is replaced, as "+gstorm.RestartAfter+" says", slog.Int("pid", s.p.PID()), reason)
	s.Replace()
}
