package host

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// progressLogInterval is the time between two log lines about the progress.
const progressLogInterval = 10 * time.Second

// logProgress says how much a run has read, until it drains. A run that does not end by itself would only fill its log.
func (w *Worker) logProgress(ctx context.Context) {
	if len(w.env.Loops) == 0 {
		return
	}
	isEndless := func(c plan.Component) bool { return c.Kind == gstorm.SpoutKind && !c.Ends() }
	if !w.env.CatchUp && slices.ContainsFunc(w.env.Plan.Components, isEndless) {
		return
	}
	tick := time.NewTicker(progressLogInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.env.Drain.Requested:
			return
		case <-tick.C:
			w.logRead()
		}
	}
}

func (w *Worker) logRead() {
	var read uint64
	var reading []string
	for _, l := range w.env.Loops {
		read += l.Emitted()
		isDone := l.Over()
		if w.env.CatchUp && !isDone {
			isDone, _ = l.Time.CatchUpStatus()
		}
		if !isDone {
			reading = append(reading, l.Component.Visible().ID)
		}
	}
	text := stats.Quantity(int(read), "tuple") + " read"
	if reading == nil {
		w.env.Log.Info(text + ", which is all; the bolts are finishing")
		return
	}
	w.env.Log.Info(text, slog.Any("reading", slices.Compact(reading)))
}
