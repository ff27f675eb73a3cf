package rebuild

import (
	"encoding/json"
	"math"
	"time"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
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
	if time.Since(s.logged) >= logEvery && s.Phase() < plan.Rebuilt && !s.plan.Compares {
		s.logged = time.Now()
		s.env.Log.Info(shown.String())
	}
}
