package rebuild

import (
	"encoding/json"
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// logEvery is the time between two lines of the log about the progress.
const logEvery = 10 * time.Second

// status reports the progress in the metric stats.RebuildMetric and in the log.
type status struct {
	*Rebuild
	logged time.Time
}

func (s *status) publish() {
	shown := stats.Rebuild{Of: s.name(), Phase: stats.RebuildPhases[s.Phase()], Fraction: 1}
	for _, rd := range s.readers {
		shown.Replayed += int64(rd.loop.Emitted())
		if !rd.loop.Over() {
			shown.Fraction = min(shown.Fraction, math.Float64frombits(rd.replayed.Load()))
		}
	}
	for _, b := range s.buffers {
		shown.Buffered += b.tuples.Load()
	}
	if c := s.awaited(); c != nil && s.Phase() == plan.Replaying && c.Hidden == nil {
		shown.WaitsFor = c.ID
	}
	text, _ := json.Marshal(shown) // strings and finite numbers
	s.anchor().SetMetric(stats.RebuildMetric, text, false)
	if time.Since(s.logged) >= logEvery && s.Phase() < plan.Rebuilt {
		s.logged = time.Now()
		s.env.Log.Info(shown.String())
	}
}

// dropLetters removes the dead letters that the rebuild supersedes, once a checkpoint has the rebuild. Replaying them would count them twice.
func (r *Rebuild) dropLetters() {
	if _, stored := r.env.Checkpoints.Counts(); stored == 0 || r.letters == nil || !r.plan.Supersedes {
		return
	}
	letters, _, err := r.letters.All()
	var superseded stats.LetterChoice
	for i := range letters {
		if l := &letters[i]; r.Supersedes(l) {
			superseded.IDs = append(superseded.IDs, l.ID)
		}
	}
	if superseded.IDs != nil {
		_, err = r.letters.Drop(superseded)
	}
	switch {
	case err != nil:
		r.env.Log.Error("the dead letters that the rebuild supersedes can't be removed: do not replay them", slog.Any("error", err))
	case superseded.IDs != nil:
		r.env.Log.Info("dead letters are removed, because the rebuild computes their tuples again", slog.Int("letters", len(superseded.IDs)))
	}
	r.letters = nil
}

// Supersedes reports whether the results of the rebuild include the tuple of a dead letter. r may be nil, and any goroutine may call it.
func (r *Rebuild) Supersedes(l *deadletters.Letter) bool {
	if r == nil || !r.plan.Supersedes || !l.First.Before(r.began) {
		return false
	}
	keepsOldWindows := slices.ContainsFunc(r.plan.Exits, func(e plan.Exit) bool { return !e.Upserts })
	if l.Stream == deadletters.LateStream && keepsOldWindows {
		return false
	}
	return slices.Contains(r.plan.Branch, l.Component) || slices.ContainsFunc(r.plan.Exits, func(e plan.Exit) bool { return e.To == l.Component && e.Prunes })
}
