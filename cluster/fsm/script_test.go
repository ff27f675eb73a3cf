package fsm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/gstorm/gstorm/internal/service/standing"
)

// TestScripts has these commands:
//
//	apply              applies commands in the form of the log; prints the errors of refused commands, and the state
//	events             applies commands, one each second, and prints their events
//	again              continues with an empty state
//	snapshot           continues with the state from a snapshot
//	backup             stores the state
//	restore [replace]  restores the state that backup has stored
//	recovered          continues as a cluster that has lost most of its voters
//	versions NAME      prints the versions of a topology
//	older              deletes all versions, as older agents do
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/script", func(t *testing.T, path string) {
		s, kept := &State{}, &State{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "apply":
				return apply(s, d.Input) + show(s)
			case "events":
				return showEvents(s, d.Input)
			case "again":
				s = &State{}
			case "snapshot":
				s = throughSnapshot(t, s)
			case "backup":
				kept = throughSnapshot(t, s)
			case "restore":
				return restore(t, s, kept, d.HasArg("replace")) + show(s)
			case "recovered":
				s = s.Recovered(time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), "alice")
			case "versions":
				return versions(s, d.CmdArgs[0].Key)
			case "older":
				s.Versions = nil
			default:
				d.Fatalf(t, "no such command")
			}
			return show(s)
		})
	})
}

func apply(s *State, lines string) string {
	var out strings.Builder
	for line := range strings.Lines(lines) {
		before := s.Clone()
		c, err := Decode([]byte(line))
		if err == nil {
			if err = s.Apply(s.Revision+1, c); err != nil && show(before) != show(s) {
				out.WriteString("refused, and has changed something:\n")
			}
		}
		if err != nil {
			fmt.Fprintf(&out, "%T: %v\n", err, err)
		}
	}
	return out.String()
}

// restore restores a backup at 12:00.
func restore(t *testing.T, s, backup *State, replace bool) (out string) {
	for _, c := range NewRestore(backup, s) {
		if c.Begin != nil {
			c.Begin.Replace = replace
		}
		c.By, c.At = "alice", time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
		c.Until = c.At.Add(30 * time.Second)
		text, err := Encode(c)
		if err != nil {
			t.Fatal(err)
		}
		out += apply(s, string(text))
	}
	return out
}

func showEvents(s *State, lines string) string {
	var out strings.Builder
	last := s.Events.Last()
	for line := range strings.Lines(lines) {
		c, err := Decode([]byte(line))
		if err == nil {
			err = s.Apply(s.Revision+1, Stamped(c, time.Date(2026, 1, 1, 10, 0, int(s.Revision+1), 0, time.UTC)))
		}
		if err != nil {
			fmt.Fprintf(&out, "%T: %v\n", err, err)
		}
	}
	for _, e := range s.Events.After(last) {
		fmt.Fprintf(&out, "%s %s", e.At.Format("15:04:05"), e.Kind)
		for _, part := range []struct{ name, text string }{{"by", e.By}, {"topology", e.Topology}, {"node", e.Node}} {
			if part.text != "" {
				fmt.Fprintf(&out, " %s=%s", part.name, part.text)
			}
		}
		fmt.Fprintf(&out, ": %s\n", e.Message)
	}
	return out.String()
}

func throughSnapshot(t *testing.T, s *State) *State {
	var text bytes.Buffer
	if _, err := s.WriteTo(&text); err != nil {
		t.Fatal(err)
	}
	read, err := ReadState(&text)
	if err != nil {
		t.Fatal(err)
	}
	return read
}

func versions(s *State, name string) string {
	var out strings.Builder
	for _, v := range s.VersionsOf(name) {
		fmt.Fprintf(&out, "%d of %s: %s", v.Number, v.ID, v.Source.File)
		if !v.At.IsZero() {
			fmt.Fprintf(&out, " at %s", v.At.Format("15:04:05"))
		}
		if v.By != "" {
			fmt.Fprintf(&out, " by %s", v.By)
		}
		if v.Withdrawn {
			out.WriteString(", withdrawn")
		}
		out.WriteString("\n")
	}
	fmt.Fprintf(&out, "next: %d\n", s.NextVersion(name))
	return out.String()
}

// show formats a state, with a line for each node, topology and worker.
func show(s *State) string {
	var out strings.Builder
	for _, id := range slices.Sorted(maps.Keys(s.Nodes)) {
		n := s.Nodes[id]
		fmt.Fprintf(&out, "node %s %s slots=%d draining=%v", n.ID, n.Address, n.Slots, n.Draining)
		if !n.Lost.IsZero() {
			fmt.Fprintf(&out, " lost=%s", n.Lost.Format("15:04:05"))
		}
		out.WriteString("\n")
	}
	for _, t := range s.Sorted() {
		fmt.Fprintf(&out, "%s %s %s version=%d shape=%d epoch=%d file=%s", t.Name, t.ID, t.Status, t.Version, t.Shape, t.Placement.Epoch, t.Source.File)
		if t.Workers > 0 {
			fmt.Fprintf(&out, " workers=%d", t.Workers)
		}
		if len(t.Parallelism) > 0 {
			text, _ := json.Marshal(t.Parallelism)
			fmt.Fprintf(&out, " parallelism=%s", text)
		}
		if t.Resting() {
			fmt.Fprintf(&out, " rest=%s", t.Rest.Format("15:04:05"))
		}
		if len(t.LogLevels) > 0 {
			text, _ := json.Marshal(t.LogLevels)
			fmt.Fprintf(&out, " log=%s", text)
		}
		for _, q := range t.Queries {
			fmt.Fprintf(&out, " %s=%q/%d", q.Name, q.Text, q.Number)
		}
		if t.Previous != nil {
			fmt.Fprintf(&out, " previous=%s", t.Previous.File)
		}
		out.WriteString("\n")
		for _, w := range t.Placement.Workers {
			fmt.Fprintf(&out, "  shape %d worker %d on %s: %v\n", t.Placement.Shape, w.ID, w.Node, w.Tasks)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Secrets)) {
		secret := s.Secrets[name]
		fmt.Fprintf(&out, "secret %s %s revision=%d by=%s\n", secret.Name, secret.Sealed, secret.Revision, secret.By)
	}
	for _, id := range slices.Sorted(maps.Keys(s.Commits)) {
		fmt.Fprintf(&out, "commit %d of %s on %v, from shape %d on\n", s.Commits[id].Number, id, s.Commits[id].Nodes, s.Commits[id].Shape)
	}
	out.WriteString(showSavepoints(s))
	for _, name := range slices.Sorted(maps.Keys(s.Views)) {
		v := s.Views[name]
		fmt.Fprintf(&out, "view %s shows %s since %s by=%s before=%s\n", name, v.Of(), v.Set.Format("15:04:05"), v.By, v.Before)
	}
	if s.Protocol > 0 {
		fmt.Fprintf(&out, "protocol %d\n", s.Protocol)
	}
	for _, e := range s.Ended {
		fmt.Fprintf(&out, "ended: %s at %s, %s", e.ID, e.At.Format("15:04:05"), &e.Ending)
		if e.Trees != nil {
			fmt.Fprintf(&out, ", trees %+v", *e.Trees)
		}
		out.WriteString("\n")
	}
	if out.Len() == 0 {
		return "nothing\n"
	}
	return out.String()
}

// A large backup is restored in parts, because a large entry would block the log for too long.
func TestALargeBackupIsRestoredInParts(t *testing.T) {
	backup, s := &State{}, &State{}
	for i := range 100 {
		submit := &Submit{Name: fmt.Sprint("t", i), Status: Active, Source: Source{Description: []byte(`"` + strings.Repeat("x", 100_000) + `"`)}}
		if err := backup.Apply(uint64(i+1), submit); err != nil {
			t.Fatal(err)
		}
	}
	for i, c := range NewRestore(backup, s) {
		text, err := Encode(c)
		if err != nil || len(text) > 2*partSize {
			t.Fatalf("a part has %d bytes (%v)", len(text), err)
		}
		if err := s.Apply(uint64(i+1), c); err != nil {
			t.Fatal(err)
		}
	}
	if len(s.Topologies) != 100 {
		t.Errorf("%d topologies are restored", len(s.Topologies))
	}
}

// Data of another version must not be misinterpreted.
func TestForeignSnapshotsAndCommands(t *testing.T) {
	for text, want := range map[string]string{
		`{"gstorm_state":7,"state":{}}`: "has format 7, this gstorm reads 1 to 6",
		`{"gstorm_state":1}`:            "has format 1",
		`{}`:                            "has format 0",
		`not JSON`:                      "can't be read",
	} {
		if _, err := ReadState(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

// The number of ended topologies that are remembered is limited. A name stands for the last topology that had it.
func TestEndedTopologiesAreRememberedForAWhile(t *testing.T) {
	s := &State{}
	apply := func(c Command) {
		t.Helper()
		if err := s.Apply(s.Revision+1, c); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 150 {
		apply(&Submit{Name: "words", Status: Active})
		apply(&Kill{Name: "words", Ending: Ending{How: Failed, Why: fmt.Sprint("reason ", i+1)}})
		apply(&Kill{Name: "words", Ending: Ending{How: ByKill, By: "alice"}}) // it was already ending
		apply(&Remove{Name: "words", ID: fmt.Sprint("words-", i+1)})
	}
	if len(s.Ended) != 100 || s.Ended[0].ID != "words-51" {
		t.Fatalf("%d are remembered, the first is %s", len(s.Ended), s.Ended[0].ID)
	}
	for name, want := range map[string]string{"words": "failed: reason 150", "words-60": "failed: reason 60"} {
		if e, err := s.Past(name); err != nil || e.Ending.String() != want {
			t.Errorf("%s: %v, %v", name, e, err)
		}
	}
	if _, err := s.Past("words-50"); err == nil {
		t.Error("words-50 is remembered")
	}
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range 4 { // the limits of a leader: at most 3, which have ended within the last two hours
		apply(&Submit{Name: "words", Status: Active})
		apply(&Kill{Name: "words"})
		end := at.Add(time.Duration(i) * time.Hour)
		apply(&Remove{Name: "words", ID: fmt.Sprint("words-", 151+i), At: end, Keep: 3, Since: end.Add(-2 * time.Hour)})
	}
	if len(s.Ended) != 3 || s.Ended[0].ID != "words-152" {
		t.Errorf("%d are remembered, the first is %s", len(s.Ended), s.Ended[0].ID)
	}
	if left := Remembered(s.Ended, 3, at.Add(150*time.Minute)); len(left) != 1 {
		t.Errorf("%d have ended in the last half hour", len(left))
	}
}

// The nodes of the last workers have the final counts, also for a leader that was elected since.
func TestTheLastWorkersAreRemembered(t *testing.T) {
	s := &State{}
	workers := []Worker{{ID: 1, Node: "a", Tasks: []int{1}}}
	for i, c := range []Command{
		&Submit{Name: "words", Status: Active}, &Place{Name: "words", Shape: 1, Workers: workers}, &Kill{Name: "words"}, &Place{Name: "words", Epoch: 2, Shape: 1}, &Place{Name: "words", Epoch: 3, Shape: 1},
	} {
		if err := s.Apply(uint64(i+1), c); err != nil {
			t.Fatal(err)
		}
	}
	if p := s.Topologies["words"].Placement; len(p.Workers) != 0 || !reflect.DeepEqual(p.Last, workers) {
		t.Errorf("%+v", p)
	}
}

// The versions of a name are limited in number and size. They are kept as long as an ended topology of the name is remembered.
func TestVersionsAreBounded(t *testing.T) {
	s := &State{}
	apply := func(c Command) {
		t.Helper()
		if err := s.Apply(s.Revision+1, c); err != nil {
			t.Fatal(err)
		}
	}
	numbers := func(name string) (list []int) {
		for _, v := range s.VersionsOf(name) {
			list = append(list, v.Number)
		}
		return list
	}
	apply(&Submit{Name: "words", Status: Active})
	for range 14 {
		apply(&Upgrade{Name: "words"})
	}
	if got, want := numbers("words"), []int{6, 7, 8, 9, 10, 11, 12, 13, 14, 15}; !slices.Equal(got, want) {
		t.Errorf("kept are %v, want %v", got, want)
	}
	large := json.RawMessage(`"` + strings.Repeat("x", 400<<10) + `"`)
	for range 3 {
		apply(&Upgrade{Name: "words", Source: Source{Description: large}})
	}
	if got, want := numbers("words"), []int{17, 18}; !slices.Equal(got, want) {
		t.Errorf("of large ones are kept %v, want %v", got, want)
	}
	apply(&Kill{Name: "words"})
	apply(&Remove{Name: "words", ID: "words-1"})
	for i := range 100 {
		if got := len(numbers("words")); got != 2 {
			t.Fatalf("%d topologies later %d versions are kept, want 2", i, got)
		}
		name := fmt.Sprint("other", i)
		apply(&Submit{Name: name, Status: Active})
		apply(&Kill{Name: name})
		apply(&Remove{Name: name, ID: fmt.Sprint(name, "-", i+2)})
	}
	if got := numbers("words"); got != nil || len(s.Versions) != 100 {
		t.Errorf("kept are %v of a topology that is forgotten, and versions of %d names", got, len(s.Versions))
	}
}

// A command is applied only once, although a voter that starts reads its log from the last snapshot on.
func TestApplyOnce(t *testing.T) {
	s := &State{}
	c := &Submit{Name: "words", Status: Active}
	for _, index := range []uint64{7, 7, 5} {
		if err := s.Apply(index, c); err != nil {
			t.Error(err)
		}
	}
	if s.Revision != 7 || s.Submitted != 1 {
		t.Errorf("revision %d, %d submitted", s.Revision, s.Submitted)
	}
}

// FuzzDecode checks that any bytes are a command or an error, and that a command is the same after it was encoded and decoded.
func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"do":"submit","with":{"name":"words","status":"active"}}`))
	f.Add([]byte(`{"do":"place","with":{"name":"words","workers":[{"id":1,"node":"a","tasks":[1]}]}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := Decode(text)
		if err != nil {
			return
		}
		written, err := Encode(c)
		if err != nil {
			return // a time that can't be written as JSON
		}
		again, err := Decode(written)
		if err != nil {
			t.Fatal(err)
		}
		rewritten, err := Encode(again)
		if err != nil || !bytes.Equal(written, rewritten) {
			t.Fatalf("%s became %s (%v)", written, rewritten, err)
		}
		s := &State{}
		_ = s.Apply(1, c) // may be refused
	})
}

// TestSnapshotsOfOlderVersions: a cluster that has stored nothing of a topology can go on with an older gstorm.
func TestSnapshotsOfOlderVersions(t *testing.T) {
	old := `{"gstorm_state":1,"state":{"revision":7,"topologies":{"words":{"name":"words","id":"words-1","status":"active","shape":1}},"submitted":1}}`
	s, err := ReadState(strings.NewReader(old))
	if err != nil || s.Topologies["words"].ID != "words-1" {
		t.Fatalf("%+v, %v", s, err)
	}
	// What commit 6f3b179 has written of a topology that had ended.
	old = `{"gstorm_state":1,"state":{"revision":9,"submitted":1,"ended":[{"name":"words","id":"words-1","submitted":"2026-01-01T00:00:00Z","by":"ann",` +
		`"version":1,"at":"2026-01-01T01:00:00Z","ending":{"how":"killed","by":"bob"},"trees":{"emitted":3,"acked":3,"failed":0,"timed_out":0}}]}}`
	if past, err := ReadState(strings.NewReader(old)); err != nil {
		t.Error(err)
	} else if e, err := past.Past("words"); err != nil || e.State() != "killed by bob" || e.Trees.Acked != 3 || e.Final != nil {
		t.Errorf("%+v, %v", e, err)
	}
	for format, commits := range []map[string]*Kept{nil, {"words-1": {Shape: 1}}} {
		s.Commits = commits
		var text bytes.Buffer
		if _, err := s.WriteTo(&text); err != nil || !strings.HasPrefix(text.String(), fmt.Sprintf(`{"gstorm_state":%d,`, format+1)) {
			t.Errorf("%.40s, %v", &text, err)
		}
		if read, err := ReadState(&text); err != nil || show(read) != show(s) {
			t.Errorf("%v, %s", err, show(read))
		}
	}
	s.Topologies["words"].Queries = []standing.Query{{Name: "q", Text: "SELECT 1"}}
	var text bytes.Buffer
	if _, err := s.WriteTo(&text); err != nil || !strings.HasPrefix(text.String(), `{"gstorm_state":4,`) {
		t.Errorf("with queries: %.40s, %v", &text, err)
	}
}
