package native

import (
	"encoding/json"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// backfill publishes the progress of a gstorm.Backfiller as the metric stats.BackfillMetric.
type backfill struct {
	task      *task.Task
	spout     gstorm.Backfiller
	published *stats.Backfill // nil: nothing yet
}

// publish is called by the spout's goroutine between its calls. b may be nil.
func (b *backfill) publish() {
	if b == nil {
		return
	}
	var now stats.Backfill
	now.Tuples, now.Until, now.Done = b.spout.Backfill()
	if b.published != nil && now == *b.published {
		return
	}
	b.published = &now
	text, _ := json.Marshal(now) // numbers and a bool always encode
	b.task.SetMetric(stats.BackfillMetric, text, false)
}
