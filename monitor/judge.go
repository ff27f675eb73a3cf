package monitor

import (
	"time"

	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Judge gives the advice about a run to those who have no Monitor, such as the live table of gstorm run. One goroutine uses it.
type Judge struct {
	record *record
	last   []Advice
}

// NewJudge returns a Judge for a run that has just begun.
func NewJudge(p *plan.Plan) *Judge {
	j := &Judge{record: newRecord()}
	j.record.look(&Topology{Name: p.Topology, Status: Active, Plan: p})
	return j
}

// Advise returns the advice after a snapshot, the worst first. Within a second after the last call it returns the same again.
func (j *Judge) Advise(now time.Time, s stats.Snapshot) []Advice {
	if n := len(j.record.recent); n > 0 && now.Sub(j.record.now().at) < often {
		return j.last
	}
	j.record.take(now, s, nil)
	j.last = viewTopology(j.record, RunKind, now, Read).Advice
	return j.last
}
