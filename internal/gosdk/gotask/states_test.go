package gotask

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/multilang"
)

var sum, seen = gstorm.State[float64]{Name: "sum"}, gstorm.State[[]string]{Name: "seen", TTL: 1}

// summing emits the sum of a word's numbers. A negative number fails, 0 deletes.
type summing struct{}

func (summing) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Float("n")
	if err != nil {
		return err
	}
	total := sum.Get(out) + n
	sum.Set(out, total)
	out.Emit(total)
	switch {
	case n == 0:
		sum.Delete(out)
	case n == 0.5:
		sum.Set(out, math.NaN())
	case n == 0.25:
		out.Hold(t)
	case n == 0.125:
		gstorm.State[int]{Name: "other"}.Get(out)
	case n < 0:
		return errOnPurpose
	}
	return nil
}

func (summing) Tick(_ context.Context, out *gstorm.Collector) error {
	sum.Get(out)
	return nil
}

// conf is the configuration of a bolt with some states, as gstorm passes it on.
func conf(size int, states ...gstorm.AnyState) map[string]any {
	b := gstorm.NewBuilder("t")
	b.Bolt("subject", nil).State(states...)
	conf := b.Topology().Component("subject").Config
	conf[gstorm.StateCache] = size
	return conf
}

// values answers a get with the sums of its keys; "": none.
func (h *host) values(sums ...string) {
	keys := make([][]multilang.StateValue, len(sums))
	for i, sum := range sums {
		if sum != "" {
			keys[i] = []multilang.StateValue{{State: "sum", Value: []byte(sum)}}
		}
	}
	h.write(multilang.AppendStates(nil, keys))
}

// A bolt asks for the states of all new keys of a frame at once. What comes of a tuple goes with its ack, or not at all.
func TestBoltWithState(t *testing.T) {
	h := begin(t, bolt(summing{}), conf(100, sum))
	h.hear("pid")
	h.tuples(1, []any{"a", 1}, []any{"b", 2}, []any{"a", 3}, []any{"a", -5}, []any{"a", 1})
	h.hear(`get [["a"],["b"]]`)
	h.tuples(6, []any{"b", 0}, []any{"b", 1}) // comes before the answer
	h.values("10", "")
	failed := h.acked(7, "emit default [11] for [1]", `put sum ["a"] 11`, "emit default [2] for [2]", `put sum ["b"] 2`,
		"emit default [14] for [3]", `put sum ["a"] 14`, "error on purpose of 4",
		"emit default [15] for [5]", `put sum ["a"] 15`, "emit default [2] for [6]", `put sum ["b"] `, "emit default [1] for [7]", `put sum ["b"] 1`)
	if fmt.Sprint(failed) != "[4]" {
		t.Errorf("%v failed", failed)
	}
	h.tuples(8, []any{"a", 0.5}, []any{"a", 0.25}, []any{"a", 0.125})
	h.hear(`error state "sum" of key ["a"] can't be stored: json: unsupported value: NaN of 8`, "fail 8",
		"error panic: gstorm: Hold in a bolt with state, where a tuple is answered at the end of its call (at a line) of 9", "fail 9",
		`error panic: gstorm: the bolt does not declare the state "other" (its states: sum) (at a line) of 10`, "fail 10")
	h.write(multilang.AppendTick(nil, 11, 1))
	h.hear(`error panic: gstorm: state "sum" belongs to the key of a tuple, so only Execute can use it, and not for a tick (at a line)`, "ack 11")
	h.end(nil)
}

// acked reads messages until a tuple is acked, and returns those that have failed. The others are compared. Where answers stand among them
// depends on how many tuples share a batch.
func (h *host) acked(last uint64, want ...string) (failed []uint64) {
	h.Helper()
	for {
		if err := h.reader.Next(&h.m); err != nil {
			h.Fatalf("%v before the ack of %d", err, last)
		}
		if h.m.Command == multilang.Ack {
			if h.m.LastID == last && len(want) == 0 {
				return failed
			}
			continue
		}
		if h.m.Command == multilang.Fail {
			for id := h.m.TupleID; id <= h.m.LastID; id++ {
				failed = append(failed, id)
			}
			continue
		}
		if len(want) == 0 || heard(&h.m) != want[0] {
			h.Fatalf("it says %q, expected %q", heard(&h.m), want)
		}
		want = want[1:]
	}
}

// Equal numbers are one key, whatever they are written like. Keys that were not used lately are asked for again.
func TestKeysOfStates(t *testing.T) {
	h := begin(t, bolt(summing{}), conf(2, sum))
	h.hear("pid")
	h.tuples(1, []any{1, 1}, []any{1.0, 1}, []any{json.Number("1.0"), 1}, []any{[]any{json.Number("2.50"), map[string]any{"é": nil}}, 1}, []any{[]any{2.5, map[string]any{"é": nil}}, 1})
	h.hear(`get [[1],[[2.5,{"\u00e9":null}]]]`)
	h.values("", "")
	h.acked(5, "emit default [1] for [1]", "put sum [1] 1", "emit default [2] for [2]", "put sum [1] 2", "emit default [3] for [3]", "put sum [1] 3",
		"emit default [1] for [4]", `put sum [[2.5,{"é":null}]] 1`, "emit default [2] for [5]", `put sum [[2.5,{"é":null}]] 2`)
	for i, word := range []string{"a", "b"} {
		h.tuples(uint64(6+i), []any{word, 1})
		h.hear(fmt.Sprintf(`get [["%s"]]`, word))
		h.values("")
		h.acked(uint64(6+i), "emit default [1] for ["+fmt.Sprint(6+i)+"]", fmt.Sprintf(`put sum ["%s"] 1`, word))
	}
	h.tuples(8, []any{1, 1})
	h.hear("get [[1]]")
	h.values("3")
	h.acked(8, "emit default [4] for [8]", "put sum [1] 4")
	h.end(nil)
}

// What gstorm says while the bolt waits for states may be more than the backlog holds.
func TestStatesBehindManyTuples(t *testing.T) {
	h := begin(t, bolt(summing{}), conf(100, sum))
	h.hear("pid")
	h.tuples(1, []any{"a", 1})
	h.hear(`get [["a"]]`)
	big := make([]any, 2)
	big[0], big[1] = strings.Repeat("b", 100_000), 1
	for i := range uint64(10) {
		h.tuples(2+i, big)
	}
	h.values("1")
	h.hear("emit default [2] for [1]", `put sum ["a"] 2`, "ack 1")
	for h.m.Command != multilang.Get {
		if err := h.reader.Next(&h.m); err != nil {
			t.Fatal(err)
		}
	}
	_ = h.to.Close()
	for h.reader.Next(&h.m) == nil {
	}
	if err := <-h.ended; err != errNoAnswer {
		t.Errorf("it ended with %v", err)
	}
	h.ended <- nil
}

// Some types write themselves only by pointers. Their values must not be stored as {}.
func TestAStateOfATypeWithMethodsOfItsPointer(t *testing.T) {
	large := gstorm.State[struct{ N big.Int }]{Name: "sum"}
	h := begin(t, bolt(gstorm.BoltFunc(func(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
		n := large.Get(out)
		n.N = *new(big.Int).Add(&n.N, big.NewInt(1<<62))
		large.Set(out, n)
		return nil
	})), conf(100, large))
	h.hear("pid")
	h.tuples(1, []any{"a", 1}, []any{"a", 1})
	h.hear(`get [["a"]]`)
	h.values("")
	h.acked(2, `put sum ["a"] {"N":4611686018427387904}`, `put sum ["a"] {"N":9223372036854775808}`)
	h.end(nil)
}

// A bolt that takes whole batches can't have state.
func TestABatchBoltWithState(t *testing.T) {
	h := begin(t, bolt(batches{}), conf(100, sum, seen))
	h.hear("error a bolt with state handles one tuple after the other, so it can't have the method ExecuteBatch")
	if err := <-h.ended; err == nil {
		t.Error("it went on")
	}
	h.ended <- nil
}

// lines is a spout that can go back to any line.
type lines struct{ at, end int }

func (s *lines) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	switch {
	case s.at == 7:
		out.Emit("half a line")
		return errOnPurpose
	case s.at == s.end:
		return gstorm.ErrFinished
	}
	s.at++
	out.Emit(s.at)
	return nil
}

func (s *lines) Positions() (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{"a.txt": json.RawMessage(fmt.Sprint(s.at))}, nil
}

func (s *lines) Seek(positions map[string]json.RawMessage) error {
	return json.Unmarshal(positions["a.txt"], &s.at)
}

// A spout says where it is behind what it has emitted, and goes on there in the next process.
func TestSpoutWithPositions(t *testing.T) {
	h := begin(t, spout(&lines{end: 5}), nil)
	h.hear("pid")
	h.write(multilang.AppendSeek(nil, []byte(`{"a.txt":3}`)))
	h.hear("sync")
	h.write(multilang.AppendActivate(nil))
	h.hear("sync")
	h.write(multilang.AppendCredit(nil, 1, nil, nil))
	h.hear("emit default [4]", `position {"a.txt":4}`, "sync")
	h.write(multilang.AppendCredit(nil, 1, nil, nil))
	h.hear("emit default [5]", `position {"a.txt":5}`, "sync")
	h.write(multilang.AppendCredit(nil, 1, nil, nil))
	h.hear("finished", "sync")
	h.end(nil)
}

// What a call has emitted before it failed was not sent, because the next process emits it again.
func TestASpoutWithPositionsThatFails(t *testing.T) {
	h := begin(t, spout(&lines{at: 7}), nil)
	h.hear("pid")
	h.write(multilang.AppendCredit(nil, 1, nil, nil))
	h.hear("error on purpose")
	h.end(errOnPurpose)
}
