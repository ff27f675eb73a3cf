package once_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/stream/once"
)

// sink is the host of a bolt: it tells the time, and has what was emitted.
type sink struct {
	gstorm.BoltSink
	at  int64
	got []string
}

func (s *sink) EventTime() int64 { return s.at }
func (s *sink) EmitAt(at int64, _ string, values gstorm.Values) {
	s.got = append(s.got, fmt.Sprint(at/1000, values))
}

// run opens a bolt with what another one has saved, and gives it users, each at a second.
func run(t *testing.T, options map[string]any, stored map[string]string, users ...any) (got []string, b gstorm.Bolt) {
	t.Helper()
	d := once.Definition()
	made, err := d.Build(options, nil)
	if err != nil {
		t.Fatal(err)
	}
	b = made.NewBolt()
	if err := b.(gstorm.Opener).Open(t.Context(), &gstorm.TaskContext{Tasks: 1}); err != nil {
		t.Fatal(err)
	}
	for key, value := range stored {
		if err := b.(gstorm.Keeper).RestoreState(key, json.RawMessage(value)); err != nil {
			t.Fatal(err)
		}
	}
	s, source := &sink{}, &gstorm.Source{Fields: gstorm.Fields{"user"}}
	out := gstorm.NewCollector(s)
	for i := 0; i < len(users); i += 2 {
		s.at = int64(users[i].(int)) * 1000
		if err := b.Execute(t.Context(), &gstorm.Tuple{Source: source, Values: gstorm.Values{users[i+1]}}, out); err != nil {
			t.Fatal(err)
		}
		if err := b.(gstorm.TimeBolt).Advance(t.Context(), time.UnixMilli(s.at), out); err != nil {
			t.Fatal(err)
		}
	}
	return s.got, b
}

func TestOnePerKeyAndTime(t *testing.T) {
	stored := map[string]string{}
	save := func(b gstorm.Bolt) {
		if err := b.(gstorm.Keeper).SaveState(func(key string, value json.RawMessage) {
			if stored[key] = string(value); value == nil {
				delete(stored, key)
			}
		}); err != nil {
			t.Fatal(err)
		}
	}
	ten := map[string]any{"by": "user", "within": 10}
	got, b := run(t, ten, nil, 100, "ann", 109, "ann", 101, "bob", 95, "ann", 110, "ann", 119, "ann")
	if fmt.Sprint(got) != "[100 [ann] 101 [bob] 110 [ann]]" {
		t.Error(got)
	}
	save(b)
	if got, _ := run(t, ten, stored, 112, "ann", 112, "bob"); fmt.Sprint(got) != "[112 [bob]]" {
		t.Errorf("after a restart: %s", got)
	}
	if err := b.(gstorm.TimeBolt).Advance(t.Context(), time.Unix(111, 0), nil); err != nil {
		t.Fatal(err)
	}
	if save(b); fmt.Sprint(stored) != `map[["ann"]:110000]` {
		t.Errorf("stored are %s", stored)
	}
	_, b = run(t, ten, stored)
	if err := b.(gstorm.TimeBolt).Advance(t.Context(), time.Unix(120, 0), nil); err != nil {
		t.Fatal(err)
	}
	if save(b); len(stored) > 0 {
		t.Errorf("what is over after a restart stays stored: %s", stored)
	}
	if got, _ := run(t, map[string]any{"within": 10}, nil, 100, "ann", 101, "bob", 110, "bob"); fmt.Sprint(got) != "[100 [ann] 110 [bob]]" {
		t.Errorf("without by: %s", got)
	}
}
