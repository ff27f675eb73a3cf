package join_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/stream/join"
)

// tasks runs the tasks of a join and keeps their state, as the host does.
type tasks struct {
	gstorm.BoltSink // nil: the bolt calls only the methods that are defined below
	options         map[string]any
	sides           int
	bolts           []gstorm.Bolt
	stored          map[string]json.RawMessage
	at              int64 // time of the current tuple
	results         []string
}

var fields = gstorm.Fields{"user", "n"}

// EventTime implements gstorm.TimeSink.
func (s *tasks) EventTime() int64 { return s.at }

// EmitAt implements gstorm.TimeSink.
func (s *tasks) EmitAt(at int64, _ string, values gstorm.Values) {
	s.results = append(s.results, fmt.Sprint(at, values))
}

// Emit implements gstorm.Sink.
func (s *tasks) Emit(stream string, _ int, values gstorm.Values) {
	s.results = append(s.results, fmt.Sprint(stream, values))
}

// start starts tasks that go on with what is stored.
func (s *tasks) start(n int) error {
	definition := join.Definition()
	made, err := definition.Build(s.options, slices.Repeat([]gstorm.Fields{fields}, s.sides))
	if err != nil {
		return err
	}
	var sources []gstorm.Source
	for i := range s.sides {
		sources = append(sources, gstorm.Source{Component: fmt.Sprint("s", i), Stream: "default", Fields: fields})
	}
	s.bolts = nil
	for i := range n {
		b := made.NewBolt()
		if err := b.(gstorm.Opener).Open(context.Background(), &gstorm.TaskContext{Index: i, Tasks: n, GroupedBy: gstorm.Fields{"user"}, Sources: sources, Subscribers: map[string][]string{"late": {"log"}}}); err != nil {
			return err
		}
		s.bolts = append(s.bolts, b)
	}
	for key, value := range s.stored {
		var values []json.RawMessage
		if err := json.Unmarshal([]byte(key), &values); err != nil {
			return err
		}
		owners := s.bolts
		if len(values) > 0 {
			owners = []gstorm.Bolt{s.owner(values[0])}
		}
		for _, b := range owners {
			if err := b.(gstorm.Keeper).RestoreState(key, value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *tasks) owner(user any) gstorm.Bolt {
	text, _ := json.Marshal([]any{user})
	hash, _ := route.Hash(text)
	return s.bolts[hash%uint64(len(s.bolts))]
}

func (s *tasks) save() error {
	for _, b := range s.bolts {
		err := b.(gstorm.Keeper).SaveState(func(key string, value json.RawMessage) {
			if value == nil {
				delete(s.stored, key)
			} else {
				s.stored[key] = value
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *tasks) advance(to int64) error {
	for _, b := range s.bolts {
		if err := b.(gstorm.TimeBolt).Advance(context.Background(), time.UnixMilli(to), gstorm.NewCollector(s)); err != nil {
			return err
		}
	}
	return nil
}

// event is a tuple of one side.
type event struct {
	side int
	user any
	at   int64
	n    int
}

func (s *tasks) give(e event) error {
	s.at = e.at
	t := &gstorm.Tuple{Source: &gstorm.Source{Component: fmt.Sprint("s", e.side), Stream: "default", Fields: fields}, Values: gstorm.Values{e.user, e.n}}
	return s.owner(e.user).Execute(context.Background(), t, gstorm.NewCollector(s))
}

// nested joins events by loops over all of them.
func nested(events []event, sides int, within int64, table, left bool) []string {
	var results []string
	for _, main := range events {
		if main.side != 0 {
			continue
		}
		rows := [][]event{{main}}
		for side := 1; side < sides; side++ {
			var found []event
			for _, e := range events {
				switch {
				case e.side != side || e.user != main.user || e.user == nil:
				case !table && max(e.at-main.at, main.at-e.at) <= within:
					found = append(found, e)
				case table && e.at <= main.at && (found == nil || found[0].at <= e.at):
					found = []event{e}
				}
			}
			if found == nil && left {
				found = []event{{side: -1}}
			}
			var longer [][]event
			for _, row := range rows {
				for _, e := range found {
					longer = append(longer, append(slices.Clone(row), e))
				}
			}
			rows = longer
		}
		for _, row := range rows {
			at, values := main.at, gstorm.Values{main.user}
			for _, e := range row {
				if e.side < 0 {
					values = append(values, nil)
					if !table {
						at = main.at + within
					}
					continue
				}
				values, at = append(values, e.n), max(at, e.at)
			}
			results = append(results, fmt.Sprint(at, values))
		}
	}
	slices.Sort(results)
	return results
}

// In whatever order tuples come, and wherever a run ends and goes on with another number of tasks, a join gives what loops over all tuples
// give.
func TestJoinsEqualNestedLoops(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sides := rapid.IntRange(2, 3).Draw(t, "sides")
		within := rapid.Int64Range(0, 20).Draw(t, "within")
		table, left := rapid.Bool().Draw(t, "table"), rapid.Bool().Draw(t, "left")
		s := &tasks{sides: sides, stored: map[string]json.RawMessage{}, options: map[string]any{"on": "user", "sides": []any{"s0", "s1", "s2"}[:sides]}}
		if table {
			s.options["table"] = []any{"s1", "s2"}[:sides-1]
		} else {
			s.options["within"] = float64(within) / 1000
		}
		if left {
			s.options["kind"] = "left"
		}
		must := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		must(s.start(1))
		var events []event
		reached := int64(0)
		for range rapid.IntRange(0, 60).Draw(t, "steps") {
			switch n := rapid.IntRange(0, 9).Draw(t, "step"); {
			case n < 7:
				e := event{
					side: rapid.IntRange(0, sides-1).Draw(t, "side"), user: rapid.SampledFrom([]any{"ann", 1, nil}).Draw(t, "user"),
					at: reached + rapid.Int64Range(0, 40).Draw(t, "at"), n: len(events),
				}
				events = append(events, e)
				must(s.give(e))
			case n < 9:
				reached += rapid.Int64Range(0, 30).Draw(t, "by")
				must(s.advance(reached))
			default:
				must(s.save())
				if n := rapid.IntRange(0, 3).Draw(t, "restart"); n > 0 {
					must(errors.Join(s.start(n), s.advance(-1e12))) // the clock begins anew
				}
			}
		}
		must(s.advance(math.MaxInt64))
		slices.Sort(s.results)
		if diff := cmp.Diff(nested(events, sides, within, table, left), s.results); diff != "" {
			t.Fatalf("-nested loops +join:\n%s", diff)
		}
		must(s.save())
		for key := range s.stored {
			if key != "[]" && !table {
				t.Fatalf("%s is still stored at the end of time", key)
			}
		}
	})
}

// Rows come as soon as no older tuple can come, and those without a partner when their time is over.
func TestWhenResultsCome(t *testing.T) {
	s := &tasks{sides: 2, stored: map[string]json.RawMessage{}, options: map[string]any{"on": "user", "within": 10, "kind": "left", "sides": []any{"s0", "s1"}}}
	if err := errors.Join(s.start(1), s.give(event{0, "ann", 1000, 1}), s.give(event{1, "ann", 3000, 2}), s.give(event{0, "bob", 2000, 3})); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		to   int64
		want string
	}{{3000, ""}, {3001, "3000[ann 1 2]"}, {12000, "3000[ann 1 2]"}, {12001, "3000[ann 1 2]; 12000[bob 3 <nil>]"}} {
		if err := s.advance(step.to); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(s.results, "; "); strings.ReplaceAll(got, " [", "[") != step.want {
			t.Errorf("at %d: %q, want %q", step.to, got, step.want)
		}
	}
}

// A late tuple finds nobody, but a table takes it for what is to come.
func TestLateTuples(t *testing.T) {
	s := &tasks{sides: 2, stored: map[string]json.RawMessage{}, options: map[string]any{"on": "user", "table": "s1", "sides": []any{"s0", "s1"}}}
	if err := errors.Join(s.start(1), s.advance(5000), s.give(event{0, "ann", 4999, 1}), s.give(event{1, "ann", 4000, 2}),
		s.give(event{1, "ann", 3000, 3}), s.give(event{0, "ann", 5000, 4}), s.advance(5001)); err != nil {
		t.Fatal(err)
	}
	want := []string{"late[s0 map[n:1 user:ann]]", "late[s1 map[n:3 user:ann]]", "5000 [ann 4 2]"}
	if diff := cmp.Diff(want, s.results); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// A join whose streams or fields have changed does not go on with stored tuples as if they had the new fields.
func TestOtherSidesThanThoseOfTheStoredTuples(t *testing.T) {
	s := &tasks{sides: 2, stored: map[string]json.RawMessage{}, options: map[string]any{"on": "user", "within": 10, "sides": []any{"s0", "s1"}}}
	if err := errors.Join(s.start(1), s.advance(1), s.give(event{0, "ann", 1000, 1}), s.save()); err != nil {
		t.Fatal(err)
	}
	s.options["sides"] = []any{"s1", "s0"}
	if err := s.start(1); err == nil || !strings.Contains(err.Error(), "can't restore them") {
		t.Errorf("the error is %v", err)
	}
}

// Whatever is stored, a join reads it or says that it can't.
func FuzzRestoreState(f *testing.F) {
	f.Add("[]", `{"time":5,"sides":[["s0","user","n"],["s1","user","n"]],"on":["user"]}`)
	f.Add(`["ann",0,1000,1]`, `["ann",{"$int":1}]`)
	f.Fuzz(func(t *testing.T, key, value string) {
		if !json.Valid([]byte(key)) || !json.Valid([]byte(value)) {
			return
		}
		s := &tasks{sides: 2, options: map[string]any{"on": "user", "within": 10, "kind": "left", "sides": []any{"s0", "s1"}}}
		if err := s.start(1); err != nil {
			t.Fatal(err)
		}
		if s.bolts[0].(gstorm.Keeper).RestoreState(key, json.RawMessage(value)) != nil {
			return
		}
		s.stored = map[string]json.RawMessage{}
		if err := errors.Join(s.give(event{1, "ann", 1000, 2}), s.advance(2000), s.save(), s.advance(math.MaxInt64)); err != nil {
			t.Error(err)
		}
	})
}
