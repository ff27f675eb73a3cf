package monitor_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/monitor/monitortest"
)

// TestWhatIsKeptOfATopology: the last counts and errors are those that the monitor has heard, also if the last workers are gone with their node.
func TestWhatIsKeptOfATopology(t *testing.T) {
	source, m := newMonitor(t)
	v, err := m.Topology(t.Context(), "words", monitor.Read)
	if err != nil {
		t.Fatal(err)
	}
	final := m.Final(source.Look().Topologies[0].ID, stats.Snapshot{}, nil)
	if len(final.Components) != 3 || final.Components[1].Executed == 0 || final.Components[1].Executed != v.Components[1].Totals.Executed || final.Trees.Acked == 0 {
		t.Errorf("%+v of %+v", final, v.Components)
	}
	var s stats.Snapshot
	for i := range 12 {
		s.Errors = append(s.Errors, stats.ComponentError{Component: fmt.Sprint("c", i), Message: strings.Repeat("é", 5000)})
	}
	final = m.Final("another-1", s, nil)
	if n := len(final.Errors); n != 10 || final.Errors[9].Component != "c11" || len(final.Errors[0].Message) > 2100 {
		t.Errorf("%d errors, the first with %d bytes", n, len(final.Errors[0].Message))
	}
}

// TestAnEndedTopology: it has a document as long as it is remembered, with how it ended, its counts and its errors.
func TestAnEndedTopology(t *testing.T) {
	end := monitor.End{At: time.Now().Add(-time.Hour), How: "killed", By: "ann"}
	m := monitor.New(monitor.Options{
		Source: monitortest.NewSource(t), Logger: slog.New(slog.DiscardHandler), Every: time.Second,
		Ended: func(name string) (*monitor.Topology, *stats.Snapshot) {
			if name != "sums-1" {
				return nil, nil
			}
			return &monitor.Topology{Name: "sums", ID: "sums-1", Status: monitor.Ended, End: &end}, &stats.Snapshot{
				Seconds: 5, Components: []stats.Component{{ID: "sum", Kind: "bolt", Executed: 40}}, Errors: []stats.ComponentError{{Component: "sum", Reason: "boom", Count: 3}},
			}
		},
	})
	v, err := m.Topology(t.Context(), "sums-1", monitor.Admin)
	if err != nil {
		t.Fatal(err)
	}
	if *v.End != end || v.Uptime != 5 || v.Components[0].Totals.Executed != 40 || v.Components[0].Rates.Executed != 0 || len(v.Errors) != 1 || len(v.Actions) != 0 {
		t.Errorf("%+v", v)
	}
	if c, err := m.Component(t.Context(), "sums-1", "sum", monitor.Read); err != nil || c.End == nil || len(c.AllErrors) != 1 {
		t.Errorf("%+v, %v", c, err)
	}
	if _, err := m.Topology(t.Context(), "sums", monitor.Read); err == nil {
		t.Error("a topology that is forgotten has a document")
	}
}
