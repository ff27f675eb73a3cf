package stats

import (
	"encoding/json"
	"fmt"
)

// RebuildMetric is the name of the metric of a bolt whose state is rebuilt. Its value is a Rebuild.
const RebuildMetric = "rebuild"

// The values of Rebuild.Phase.
const (
	replaying  = "replaying"
	correcting = "correcting"
	catchingUp = "catching up"
	rebuilt    = "complete"
)

// RebuildPhases has the values of Rebuild.Phase, in their order.
var RebuildPhases = [...]string{replaying, correcting, catchingUp, rebuilt}

// Rebuild is the progress of a rebuild.
type Rebuild struct {
	Of       string  `json:"of"`
	Phase    string  `json:"phase"`
	Fraction float64 `json:"fraction"`            // of the history of the slowest source that is read; -1: unknown
	Replayed int64   `json:"replayed"`            // tuples of the history since the worker started
	Buffered int64   `json:"buffered"`            // live tuples that wait
	WaitsFor string  `json:"waits_for,omitempty"` // a component that has not finished its part of the replay
}

// String returns the progress as a sentence; "": the rebuild is complete.
func (r Rebuild) String() string {
	var does string
	switch r.Phase {
	case replaying:
		does = fmt.Sprintf("has read %s of history", Quantity(int(r.Replayed), "tuple"))
		if r.Fraction >= 0 {
			does = fmt.Sprintf("has read %d %% of the history", int(100*r.Fraction))
		}
		if r.WaitsFor != "" {
			does += " and waits for " + r.WaitsFor
		}
	case correcting:
		does = "is correcting the sinks"
	case catchingUp:
		does = "is catching up"
	default:
		return ""
	}
	return fmt.Sprintf("the rebuild of %s %s, with %s buffered", r.Of, does, Quantity(int(r.Buffered), "live tuple"))
}

// Rebuilds returns a sentence for each rebuild that is not complete.
func (s *Snapshot) Rebuilds() (lines []string) {
	for _, r := range s.RebuildProgress() {
		lines = append(lines, r.String())
	}
	return lines
}

// RebuildProgress returns the rebuilds that are not complete.
func (s *Snapshot) RebuildProgress() (all []Rebuild) {
	for _, m := range s.Metrics {
		var r Rebuild
		if m.Name == RebuildMetric && json.Unmarshal(m.Value, &r) == nil && r.String() != "" {
			all = append(all, r)
		}
	}
	return all
}
