package gotask

import (
	"context"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

var gone = gstorm.Timer{Name: "gone"}

// reminding adds up the numbers of a word, and emits the sum by a timer. A negative number fails, 0 deletes the timer.
type reminding struct{}

func (reminding) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Float("n")
	if err != nil {
		return err
	}
	sum.Set(out, sum.Get(out)+n)
	gone.Set(out, time.Duration(n*float64(time.Second)))
	if n == 0 {
		gone.Delete(out)
	} else if n < 0 {
		return errOnPurpose
	}
	return nil
}

func (reminding) ExecuteTimer(_ context.Context, name string, key gstorm.Values, out *gstorm.Collector) error {
	out.Emit(name + " " + key[0].(string))
	sum.Delete(out)
	gone.Set(out, time.Minute)
	return nil
}

// What a call sets goes with the ack of its tuple. The call for a timer has the states of its key.
func TestBoltWithTimers(t *testing.T) {
	with := conf(100, sum)
	with[gstorm.Timers] = true
	h := begin(t, bolt(reminding{}), with)
	h.hear("pid")
	h.tuples(1, []any{"é", 2}, []any{"b", -1}, []any{"b", 0})
	h.hear(`get [["\u00e9"],["b"]]`)
	h.values("10", "")
	h.acked(3, `put sum ["\u00e9"] 12`, `timer gone ["\u00e9"] 2000 after 1`, "error on purpose of 2",
		`put sum ["b"] 0`, `timer gone ["b"] 0 after 3`, `timer gone ["b"] 0`)
	frame := multilang.BeginPackedTuples(nil, 4, gstorm.SystemComponent, gstorm.TimerStream, gstorm.SystemTask)
	h.write(multilang.EndPacked(packed.AppendText(frame, []byte(`["gone",["\u00e9"]]`)), 0))
	h.acked(4, "emit default [gone é] for [4]", `put sum ["\u00e9"] `, `timer gone ["\u00e9"] 60000 after 4`)
	h.end(nil)
}

func TestTuplesAfterAFailureAreReturnedUntilResume(t *testing.T) {
	with := conf(100, sum)
	with[gstorm.Timers] = true
	h := begin(t, bolt(reminding{}), with, multilang.FeatureOrder)
	h.hear("pid")
	h.tuples(1, []any{"a", -1}, []any{"a", 2}, []any{"b", 3})
	h.hear(`get [["a"],["b"]]`)
	h.values("", "")
	h.acked(3, "error on purpose of 1", `put sum ["b"] 3`, `timer gone ["b"] 3000 after 3`)
	h.write(multilang.AppendResume(nil, 1))
	h.tuples(4, []any{"a", 2})
	h.acked(4, `put sum ["a"] 2`, `timer gone ["a"] 2000 after 4`)
	h.end(nil)
}
