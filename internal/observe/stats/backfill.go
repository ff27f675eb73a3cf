package stats

import (
	"encoding/json"
	"fmt"
	"time"
)

// BackfillMetric is the name of the metric of a spout that reads an archive first. Its value is a Backfill.
const BackfillMetric = "backfill"

// Backfill is the progress of a spout through its archive.
type Backfill struct {
	Done   bool  `json:"done"`
	Tuples int64 `json:"tuples"`          // read from the archive since the task started
	Until  int64 `json:"until,omitempty"` // the latest event time so far, in ms since 1970; 0: there is none yet
}

// Backfills returns a sentence for each spout that is still reading its archive.
func (s *Snapshot) Backfills() (lines []string) {
	for _, m := range s.Metrics {
		b := Backfill{Done: true} // a component's own metric of this name is no backfill
		if m.Name != BackfillMetric || json.Unmarshal(m.Value, &b) != nil || b.Done {
			continue
		}
		line := fmt.Sprintf("spout %q is still reading its archive: %s so far", m.Component, Quantity(int(b.Tuples), "tuple"))
		if b.Until != 0 {
			line += ", up to " + time.UnixMilli(b.Until).UTC().Format(time.RFC3339)
		}
		lines = append(lines, line)
	}
	return lines
}
