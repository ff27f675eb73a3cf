package host

import (
	"context"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

const (
	// awaitGiveUp is how long GiveUp waits for the tasks. It is shorter than the time for which an agent waits for its workers.
	awaitGiveUp = time.Second
	// remindEvery is the time between two warnings about the same component.
	remindEvery = time.Minute
	// bugsLoggedAfter is how long an error of the program is not logged, because it may end the run; see Options.StopAtBugs.
	bugsLoggedAfter = 4 * time.Second
)

// stuck returns the stuck tuples of this worker's bolts, by component.
func (w *Worker) stuck() (list []stats.Stuck) {
	for _, t := range w.env.Own {
		if _, sum := t.StuckTuples(); sum.Tuples > 0 {
			list = stats.AddStuck(list, sum)
		}
	}
	return list
}

// GiveUp makes dead letters of the stuck tuples with some IDs, as Failures lists them. It waits up to a second, and returns the outcomes
// for the IDs that this worker knows. A repeated call changes nothing, and returns the same dead letters.
func (w *Worker) GiveUp(ids []string) []stats.GivenUp {
	wanted := map[string]bool{}
	for _, id := range ids {
		wanted[id] = true
	}
	for _, t := range w.env.Own {
		t.RequestGiveUp(wanted)
	}
	look := time.NewTicker(drain.PollInterval)
	defer look.Stop()
	for limit := time.Now().Add(awaitGiveUp); ; <-look.C {
		var list []stats.GivenUp
		pending := false
		for _, t := range w.env.Own {
			for _, o := range t.GivenUp(wanted) {
				list, pending = append(list, o), pending || o.Outcome == stats.GiveUpPending
			}
		}
		if !pending || time.Now().After(limit) {
			return list
		}
	}
}

// logStalls warns of stuck tuples and of sinks that are behind, until ctx ends.
func (w *Worker) logStalls(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	type subject struct {
		component  string
		sink, full bool // backpressure is reported when it begins
	}
	warned := map[subject]time.Time{}
	warn := func(of subject, text string, attrs ...any) {
		if last, ok := warned[of]; !ok || time.Since(last) >= remindEvery {
			warned[of] = time.Now()
			w.env.Reports.Logger.Warn(text, append([]any{slog.String("component", of.component)}, attrs...)...)
		}
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		w.env.Reports.LogBugs(time.Now().Add(-bugsLoggedAfter))
		for _, s := range w.stuck() {
			if time.Since(s.Since) >= stats.ReportAfter {
				warn(subject{s.Component, false, s.Full}, s.String()+"; "+w.stuckAdvice(s.Component),
					slog.Int("attempts", s.Attempts), slog.Int("waiting", s.Waiting), slog.String("error", s.Reason))
			}
		}
		for _, s := range w.env.Sinks.Stats() {
			if s.Behind(time.Now()) {
				cause := slog.String("error", s.Error)
				if s.Error == "" {
					cause = slog.String("cause", "no write has failed: the write or its checkpoint is slow")
				}
				warn(subject{s.Component, true, s.Full}, s.String(), cause)
			}
		}
	}
}

// stuckAdvice says how a bolt's stuck tuple can end.
func (w *Worker) stuckAdvice(id string) string {
	advice := "it is retried until it is handled, or " + gstorm.RetryMax + " or gstorm failed NAME give-up makes it a dead letter"
	c := w.env.Plan.Component(id)
	if c != nil && c.Config[gstorm.RetryMax] != nil {
		advice = "it is retried until it is handled or becomes a dead letter, which an error of retry_on never does. If their list is full, replay or drop some, or raise " + gstorm.RetryDeadLetters
	}
	if c != nil && c.IsSQLFunction() {
		advice += ". The query has made this call already, so a new WHERE does not remove it"
	}
	return advice
}
