package worker

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/service/history"
)

// markSubmission gives the built-in spouts history.Submission. It is not the topology's ID, because another cluster uses the same IDs, and
// restoring a backup changes them.
func markSubmission(p *plan.Plan, t *fsm.Topology) {
	submission := gstorm.Config{history.Submission: t.Submitted.UTC().Format(time.RFC3339Nano)}
	for i, c := range p.Components {
		if c.Kind == gstorm.SpoutKind && c.Implementation.Type == gstorm.BuiltinImplementation {
			p.Components[i].Config = c.Config.Merge(submission)
		}
	}
}
