package stats

import "testing"

func TestAckedTicksDoNotHideABoltThatOnlyFails(t *testing.T) {
	for acked, want := range []string{`bolt "parse" only fails: it reports no error`, ""} {
		s := Snapshot{Components: make([]Component, 1), Edges: []Edge{{Component: "parse", Stream: "__tick", Executed: 4, Acked: 4}}}
		c := &s.Components[0]
		c.ID, c.Kind, c.Executed, c.Acked, c.Failed = "parse", "bolt", 10, 4+uint64(acked), 5
		if got, crashed := s.Broken(); got != want || crashed {
			t.Errorf("with %d acked tuples: %q", acked, got)
		}
	}
}
