package gotask

import (
	"context"
	"fmt"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/multilang"
)

// gated emits the sum of a word's numbers. The call for a number that has a gate then waits until that is closed. Negative numbers fail.
type gated struct {
	gates     map[float64]chan struct{}
	stateless bool
	returned  chan float64
}

func newGated(numbers ...float64) gated {
	g := gated{gates: map[float64]chan struct{}{}, returned: make(chan float64, 100)}
	for _, n := range numbers {
		g.gates[n] = make(chan struct{})
	}
	return g
}

func (g gated) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Float("n")
	if err != nil {
		return err
	}
	defer func() { g.returned <- n }()
	total := n
	if !g.stateless {
		total += sum.Get(out)
		sum.Set(out, total)
	}
	out.Emit(total)
	if gate := g.gates[n]; gate != nil {
		<-gate
	}
	if n < 0 {
		return errOnPurpose
	}
	return nil
}

func concurrent(cache int) map[string]any {
	with := conf(cache, sum)
	with[gstorm.Concurrency] = 8
	return with
}

func TestAWaitingCallHoldsBackOnlyItsKey(t *testing.T) {
	g := newGated(100)
	h := begin(t, bolt(g), concurrent(1), multilang.FeatureOrder)
	h.hear("pid")
	h.tuples(1, []any{"a", 100}, []any{"a", 1}, []any{"b", 2})
	h.hear(`get [["a"],["b"]]`)
	h.values("10", "")
	h.acked(3, "emit default [2] for [3]", `put sum ["b"] 2`)
	h.tuples(4, []any{"c", 3})
	h.hear(`get [["c"]]`)
	h.values("")
	h.acked(4, "emit default [3] for [4]", `put sum ["c"] 3`)
	h.tuples(5, []any{"a", 5}, []any{"d", 4})
	h.hear(`get [["d"]]`) // the cache has no room for a, but it is in use
	h.values("")
	h.acked(6, "emit default [4] for [6]", `put sum ["d"] 4`)
	close(g.gates[100])
	h.acked(5, "emit default [110] for [1]", `put sum ["a"] 110`, "emit default [111] for [2]", `put sum ["a"] 111`,
		"emit default [116] for [5]", `put sum ["a"] 116`)
	h.end(nil)
}

func TestAFailureReturnsTheTuplesOfItsKeyUntilItsOwnResume(t *testing.T) {
	g := newGated(-1)
	h := begin(t, bolt(g), concurrent(100), multilang.FeatureOrder)
	h.hear("pid")
	h.tuples(1, []any{"a", -1}, []any{"a", 1}, []any{"b", -2})
	h.hear(`get [["a"],["b"]]`)
	h.values("", "")
	h.hear("error on purpose of 3", "fail 3")
	close(g.gates[-1])
	h.hear("error on purpose of 1")
	for h.m.Command != multilang.Fail || h.m.LastID != 2 { // 1 and 2 may fail in one message, or in two
		if err := h.reader.Next(&h.m); err != nil || h.m.Command != multilang.Fail {
			t.Fatalf("it says %q (%v), expected a fail", heard(&h.m), err)
		}
	}
	h.write(multilang.AppendResume(nil, 3))
	h.tuples(4, []any{"a", 7}, []any{"b", 8})
	failed := h.acked(5, "emit default [8] for [5]", `put sum ["b"] 8`)
	if fmt.Sprint(failed) != "[4]" {
		t.Errorf("%v failed", failed)
	}
	h.write(multilang.AppendResume(nil, 1))
	h.tuples(6, []any{"a", 1})
	h.acked(6, "emit default [1] for [6]", `put sum ["a"] 1`)
	h.end(nil)
}

func TestOrderedCallsEmitInTheOrderOfArrival(t *testing.T) {
	g := newGated(1)
	g.stateless = true
	h := begin(t, bolt(g), map[string]any{gstorm.Concurrency: 3, gstorm.ConcurrencyOrdered: true})
	h.hear("pid")
	h.tuples(1, []any{"a", 1}, []any{"a", -2}, []any{"a", 3})
	<-g.returned
	<-g.returned
	close(g.gates[1])
	h.acked(3, "emit default [1] for [1]", "error on purpose of 2", "emit default [3] for [3]")
	h.end(nil)
}
