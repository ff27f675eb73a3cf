// Package backfill reports how far the spouts in this process are with their backfills.
package backfill

import (
	"encoding/json"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Progress publishes the progress of a gstorm.Backfiller as the metric stats.BackfillMetric.
type Progress struct {
	task      *task.Task
	spout     gstorm.Backfiller
	published *stats.Backfill // nil: nothing yet
}

// Of returns the Progress of a task's spout.
func Of(t *task.Task, spout gstorm.Backfiller) *Progress { return &Progress{task: t, spout: spout} }

// Publish is called by the spout's goroutine between its calls. It does nothing on nil.
func (p *Progress) Publish() {
	if p == nil {
		return
	}
	var now stats.Backfill
	now.Tuples, now.Until, now.Done = p.spout.Backfill()
	if p.published != nil && now == *p.published {
		return
	}
	p.published = &now
	text, _ := json.Marshal(now) // numbers and a bool always encode
	p.task.SetMetric(stats.BackfillMetric, text, false)
}
