package window

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// timedSink is the sink of a bolt that is told the time. Each tuple has the time at.
type timedSink struct {
	connectortest.Recorder
	at   time.Time
	lost []string
}

func (s *timedSink) EventTime() int64                    { return s.at.UnixMilli() }
func (s *timedSink) EmitAt(int64, string, gstorm.Values) {}
func (s *timedSink) Lost(err error)                      { s.lost = append(s.lost, err.Error()) }

// A tuple that closes a window is in it, and would be counted again if it failed.
func TestATupleDoesNotFailWithAFormula(t *testing.T) {
	definition := Definition()
	made, err := definition.Build(map[string]any{"tuples": 1, "fields": []any{map[string]any{"n": "first(a) - 1"}}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	b := made.NewBolt().(*bolt)
	connectortest.Open(t, b)
	sink := &timedSink{}
	if err := b.Execute(t.Context(), connectortest.Tuple(gstorm.Fields{"a"}, "text"), gstorm.NewCollector(sink)); err != nil {
		t.Errorf("the tuple fails: %v", err)
	}
	if len(sink.lost) != 1 || !strings.Contains(sink.lost[0], "first(a) - 1") {
		t.Errorf("reported are %q", sink.lost)
	}
}

// The errors about late tuples say how much lag is missing. They are the same for tuples that are about as late.
func TestLateTuplesSayHowLateTheyAre(t *testing.T) {
	definition := Definition()
	made, err := definition.Build(map[string]any{"length": 60}, nil)
	if err != nil {
		t.Fatal(err)
	}
	b := made.NewBolt().(*bolt)
	connectortest.Open(t, b)
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	sink := &timedSink{}
	out := gstorm.NewCollector(sink)
	if err := b.Advance(t.Context(), noon, out); err != nil {
		t.Fatal(err)
	}
	for _, late := range []time.Duration{200 * time.Second, 300 * time.Second, time.Hour, 30 * time.Hour} {
		sink.at = noon.Add(-late)
		if err := b.Execute(t.Context(), connectortest.Tuple(gstorm.Fields{"a"}, 1), out); err != nil {
			t.Fatal(err)
		}
	}
	var want []string
	for _, late := range []string{"10 minutes", "10 minutes", "an hour", "2 days"} {
		want = append(want, "a tuple came up to "+late+" late, after its window had closed: raise gstorm.time.lag.secs at its spout by that, "+
			`or subscribe to the stream "late", which has such tuples`)
	}
	if diff := cmp.Diff(want, sink.lost); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
