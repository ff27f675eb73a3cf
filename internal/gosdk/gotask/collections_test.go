package gotask

import (
	"context"
	"fmt"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/multilang"
)

var amounts = gstorm.ListState[float64]{Name: "amounts"}

// appending emits the length of a word's list. A negative number fails.
type appending struct{}

func (appending) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Float("n")
	amounts.Append(out, n)
	out.Emit(amounts.Len(out))
	if n < 0 {
		return errOnPurpose
	}
	return err
}

// The list of b has expired since the host sent it.
func TestABoltSendsTheEditsOfItsCollections(t *testing.T) {
	h := begin(t, bolt(appending{}), conf(100, amounts))
	h.hear("pid")
	h.tuples(1, []any{"a", 1}, []any{"a", -5}, []any{"a", 2}, []any{"b", 3})
	h.hear(`get [["a"],["b"]]`)
	stored := multilang.StateValue{State: "amounts", Value: []byte("[8,9]")}
	h.write(multilang.AppendStates(nil, [][]multilang.StateValue{{stored}, {stored, {State: multilang.ExpiresPrefix + "amounts", Value: []byte("1")}}}))
	failed := h.acked(4, "emit default [3] for [1]", `put amounts ["a"] [[2,0,1]]`, "error on purpose of 2",
		"emit default [4] for [3]", `put amounts ["a"] [[3,0,2]]`, "emit default [1] for [4]", `put amounts ["b"] [[],[0,0,3]]`)
	if fmt.Sprint(failed) != "[2]" {
		t.Errorf("%v failed", failed)
	}
	h.end(nil)
}
