package events

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var start = time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)

// TestAFloodKeepsWhatPeopleDid checks that many decisions of the cluster don't displace the event that says who has killed a
// topology.
func TestAFloodKeepsWhatPeopleDid(t *testing.T) {
	var l List
	id := uint64(0)
	add := func(e Event) {
		id++
		e.ID, e.At = id, start.Add(time.Duration(id)*time.Second)
		l = l.With(e)
	}
	add(Event{Kind: Kill, By: "anna", Topology: "words"})
	for i := range 3000 {
		add(Event{Kind: WorkerRestart, Topology: "words", Node: "a", Worker: 1, Message: fmt.Sprint("exit status ", i)})
		add(Event{Kind: Place, Topology: "words", Message: fmt.Sprint("worker ", i)})
	}
	if len(l.Acts) != 1 || l.Acts[0].By != "anna" || len(l.Decisions) != mostDecisions {
		t.Fatalf("%d acts, %d decisions", len(l.Acts), len(l.Decisions))
	}
	restarts := (&Query{Kinds: []string{WorkerRestart}, Last: Most}).Of(l)
	if len(restarts) != 1 || restarts[0].Count != 3000 || !restarts[0].First.Equal(start.Add(2*time.Second)) || restarts[0].Message != "exit status 2999" {
		t.Errorf("%d, the first %+v", len(restarts), restarts[0])
	}
	for range 2 * mostActs {
		add(Event{Kind: Submit, By: "ci", Topology: "words"})
	}
	if len(l.Acts) != mostActs || len(l.Decisions) != mostDecisions {
		t.Errorf("%d acts, %d decisions", len(l.Acts), len(l.Decisions))
	}
	if !slices.IsSortedFunc(l.After(0), func(a, b *Event) int { return int(a.ID) - int(b.ID) }) {
		t.Error("they are not in order")
	}
}

// TestWhatIsARepetition checks that only events that happen again soon are counted as repetitions.
func TestWhatIsARepetition(t *testing.T) {
	first := Event{ID: 1, At: start, Kind: NodeLost, Node: "a", Message: "x"}
	for name, tc := range map[string]struct {
		change func(e *Event)
		same   bool
	}{
		"the same":       {func(*Event) {}, true},
		"other details":  {func(e *Event) { e.Message = "y" }, true},
		"an hour later":  {func(e *Event) { e.At = start.Add(time.Hour) }, false},
		"another node":   {func(e *Event) { e.Node = "b" }, false},
		"something else": {func(e *Event) { e.Kind = NodeBack }, false},
		"by somebody":    {func(e *Event) { e.By = "anna" }, false},
	} {
		second := first
		second.ID = 2
		tc.change(&second)
		before := List{}.With(first)
		after := before.With(second)
		if got := len(after.After(0)) == 1; got != tc.same || len(before.After(0)) != 1 {
			t.Errorf("%s: is it counted? %v", name, got)
		}
	}
	places := List{}.With(Event{ID: 1, Kind: Place, Topology: "words", Message: "1 worker on a"}).With(Event{ID: 2, Kind: Place, Topology: "words", Message: "1 worker on b"})
	if len(places.Decisions) != 2 {
		t.Error("two places are one event")
	}
}

func TestQueries(t *testing.T) {
	var l List
	for i, e := range []Event{
		{Kind: Submit, By: "anna@desk", Topology: "words", Message: "words.rb"},
		{Kind: Place, Topology: "words", Message: "1 worker on a, 1 worker on b"},
		{Kind: NodeLost, Node: "b", Message: "its agent does not answer any more"},
		{Kind: Kill, By: "ci", Topology: "other"},
	} {
		e.ID, e.At = uint64(i+1), start.Add(time.Duration(i)*time.Hour)
		l = l.With(e)
	}
	for want, q := range map[string]Query{
		"1 2 3 4": {Last: Most},
		"3 4":     {Last: 2},
		"":        {},
		"1 2":     {Last: Most, Topology: "words"},
		"2 3":     {Last: Most, Node: "b"},
		"1":       {Last: Most, By: "ANNA"},
		"4":       {Last: Most, By: "ci"},
		"2 4":     {Last: Most, Kinds: []string{Place, Kill}},
		"3":       {Last: Most, Contains: "Not Answer"},
		"2 3 4":   {Last: Most, Since: start.Add(time.Hour)},
		"1 2 3":   {Last: Most, Until: start.Add(2 * time.Hour)},
	} {
		var got []string
		for _, e := range q.Of(l) {
			got = append(got, fmt.Sprint(e.ID))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%+v: %v, want %s", q, got, want)
		}
	}
	for want, q := range map[string]Query{
		"expected 0 or more":    {Last: -1},
		"can't be combined":     {Follow: true, Until: start},
		"which is before since": {Since: start, Until: start.Add(-1)},
	} {
		if err := q.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %s", q, err, want)
		}
	}
}

func TestText(t *testing.T) {
	for text, want := range map[string]string{
		"a\nb\t c\x1b[31m":                 "a b c [31m",
		strings.Repeat("é", longest):       strings.Repeat("é", longest/2) + "…",
		"x" + strings.Repeat("é", longest): "x" + strings.Repeat("é", longest/2-1) + "…",
		"a\xffb":                           "a?b",
	} {
		if got := Text(text); got != want {
			t.Errorf("%.20q: %q", text, got)
		}
	}
}
