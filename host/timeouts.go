package host

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// expire times out the tuples that bolts hold for too long, and the calls of functions, until ctx ends.
func (w *Worker) expire(ctx context.Context) {
	ticker := time.NewTicker(tree.ExpiryInterval(w.shortestTimeout()))
	defer ticker.Stop()
	log := timeoutLog{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		for _, t := range w.env.Own {
			switch {
			case t.Settings.MessageTimeout == 0:
			case t.Component.Kind == gstorm.BoltKind:
				log.add(t, t.TimeOut())
			case t.Component.Function() != "":
				w.env.Trackers[t.ID].Advance()
			}
		}
	}
}

func (w *Worker) shortestTimeout() time.Duration {
	shortest := time.Hour
	for _, t := range w.env.Own {
		if timeout := t.Settings.MessageTimeout; timeout > 0 {
			shortest = min(shortest, timeout)
		}
	}
	return shortest
}

// timeoutLog has the timeouts of each bolt. They are logged at once, and then every remindEvery.
type timeoutLog map[string]timedOut

type timedOut struct {
	logged time.Time
	tuples int // since then
}

// add counts tuples of a task that have timed out, and logs those of its bolt if it is time.
func (l timeoutLog) add(t *task.Task, tuples int) {
	entry := l[t.Component.ID]
	entry.tuples += tuples
	if entry.tuples == 0 {
		return
	}
	if time.Since(entry.logged) >= remindEvery {
		text := fmt.Sprintf("%s timed out: %s held %s for %s without an ack or a fail. A replay repeats side effects; if the bolt needs more time, raise %s",
			stats.Quantity(entry.tuples, "tuple"), t.Reports.Describe(t.Component.ID), itOrThem(entry.tuples), t.Timeout(), gstorm.TopologyMessageTimeout)
		if !task.InProcess(t.Component) && t.CallLimit() > 0 && t.CallLimit() <= t.Timeout() {
			text += ", and for one long call also " + gstorm.TopologySubprocessTimeout
		}
		t.Reports.Logger.Warn(text, slog.String("component", t.Component.ID))
		entry = timedOut{logged: time.Now()}
	}
	l[t.Component.ID] = entry
}

func itOrThem(n int) string {
	if n == 1 {
		return "it"
	}
	return "them"
}
