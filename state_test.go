package gstorm_test

import (
	"encoding/json"
	"errors"
	"math/big"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/gstorm/gstorm"
)

// states is a sink that has the states of one key.
type states struct {
	gstorm.BoltSink
	values  map[string]any
	decoded int
}

func (s *states) State(name string) any { return s.values[name] }

func (s *states) SetState(name string, value any) { s.values[name] = value }

func (s *states) StateDecoded(name string, value any) {
	s.decoded++
	s.values[name] = value
}

func TestStateOfAKey(t *testing.T) {
	sink := &states{values: map[string]any{}}
	out := gstorm.NewCollector(sink)
	items := gstorm.State[[]string]{Name: "items"}
	if got := items.Get(out); got != nil {
		t.Errorf("a new key has %v", got)
	}
	items.Set(out, append(items.Get(out), "a"))
	items.Set(out, append(items.Get(out), "b"))
	if diff := cmp.Diff([]string{"a", "b"}, items.Get(out)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	items.Delete(out)
	if got := items.Get(out); got != nil || sink.values["items"] != nil {
		t.Errorf("a deleted value is %v", got)
	}
}

// After a restart the host has the text of values. Each is decoded once.
func TestStoredState(t *testing.T) {
	sink := &states{values: map[string]any{
		"cart": json.RawMessage(`{"items":["a"],"price":12345678901234567890}`), "seen": json.RawMessage("7"), "n": json.RawMessage(`"x"`),
	}}
	out := gstorm.NewCollector(sink)
	cart := gstorm.State[map[string]any]{Name: "cart"}
	want := map[string]any{"items": []any{"a"}, "price": json.Number("12345678901234567890")}
	if diff := cmp.Diff(want, cart.Get(out)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	seen := gstorm.State[int]{Name: "seen", TTL: time.Hour}
	for range 2 {
		if got := seen.Get(out); got != 7 || sink.decoded != 2 {
			t.Errorf("%d, decoded %d values", got, sink.decoded)
		}
	}
	if got := panics(func() { gstorm.State[int]{Name: "n"}.Get(out) }); !strings.Contains(got, `the stored value of state "n" is no int`) {
		t.Error(got)
	}
	if got := panics(func() { gstorm.State[int]{Name: "cart"}.Get(out) }); !strings.Contains(got, `state "cart" has a map[string]interface {}, not a int`) {
		t.Error(got)
	}
}

// panics returns the text with which f panics.
func panics(f func()) (text string) {
	defer func() {
		if err, ok := recover().(error); ok {
			text = err.Error()
		}
	}()
	f()
	return ""
}

func TestDeclaredStates(t *testing.T) {
	b := gstorm.NewBuilder("t")
	b.Bolt("cart", nil).State(gstorm.State[[]string]{Name: "items"}, gstorm.State[int]{Name: "seen", TTL: 90 * time.Second}).State(gstorm.State[big.Int]{Name: "sum"})
	want := map[string]any{"items": map[string]any{}, "seen": map[string]any{"ttl": 90.0}, "sum": map[string]any{}}
	if diff := cmp.Diff(want, b.Topology().Component("cart").Config[gstorm.States]); diff != "" || len(b.Topology().Problems) > 0 {
		t.Errorf("%v (-want +got):\n%s", b.Topology().Problems, diff)
	}
}

type (
	list struct {
		Value any
		Next  *list
		Since func() time.Time `json:"-"`
	}
	halfStored struct {
		Name string
		mu   *sync.Mutex //nolint:unused // encoding/json does not see it
	}
)

// A type whose values would not survive a restart is a mistake of the topology, with the line.
func TestStatesThatCanNotBeStored(t *testing.T) {
	for want, state := range map[string]gstorm.AnyState{
		"": gstorm.State[map[int]list]{Name: "s"},
		`the state "s" can't be stored: JSON has no form for the type chan int`:                                        gstorm.State[map[string][]chan int]{Name: "s"},
		`the state "s" can't be stored: JSON has no maps whose keys are a [2]int`:                                      gstorm.State[map[[2]int]bool]{Name: "s"},
		`the state "s" can't be stored: the field mu of gstorm_test.halfStored is not exported, so JSON would lose it`: gstorm.State[*halfStored]{Name: "s"},
	} {
		b := gstorm.NewBuilder("t")
		b.Bolt("cart", nil).State(state)
		problems := b.Topology().Problems
		switch {
		case want == "" && len(problems) > 0, want != "" && len(problems) != 1:
			t.Errorf("%v, expected %q", problems, want)
		case want != "" && (problems[0].Message != `bolt "cart": `+want || problems[0].At.File != "state_test.go" || problems[0].At.Line == 0):
			t.Errorf("%v, expected %q", problems, want)
		}
	}
	b := gstorm.NewBuilder("t")
	b.Bolt("cart", nil).State(gstorm.State[int]{Name: "n"}, gstorm.State[string]{Name: "n"})
	if err := b.Topology().Problems; len(err) != 1 || !strings.Contains(errors.Join(err).Error(), `declares the state "n" twice`) {
		t.Errorf("%v", err)
	}
}
