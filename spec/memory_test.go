package spec

import (
	"strings"
	"testing"
)

// TestABatchHasAllOfATuple finds batches that a host could apply without the rest of what came of a tuple.
func TestABatchHasAllOfATuple(t *testing.T) {
	states := newMemory()
	for _, test := range []struct{ batch, want string }{
		{`{"command":"batch","emits":[{"tuples":[[1,["x"]],[null,["y"]]]}],"puts":[["n",["a"],1]],"acks":[[1,2]]}`, ""},
		{`{"command":"batch","emits":[{"tuples":[[2,["late"]]]}]}`, ""}, // its handler has ended
		{`{"command":"batch","emits":[{"tuples":[[[2,3],["x"]]]}]}`, "anchored to tuple 3"},
		{`{"command":"batch","puts":[["n",["a"],2]]}`, "acks no tuple"},
		{`{"command":"batch","puts":[["n"]],"acks":[3]}`, "a put is an array"},
		{`{"command":"batch","emits":[{"tuples":[[4,1,["x","y"]]]}],"shapes":[["s","x"]],"puts":[[0,"b",2]],"acks":[4]}`, ""},
		{`{"command":"batch","emits":[{"tuples":[[4,1,"x"]]}]}`, "the mark of a column"},
		{`{"command":"batch","puts":[[0,"b",2]],"acks":[4]}`, "which the batch lacks"},
		{`{"command":"batch","shapes":[["s","x"]],"puts":[[0,"b"]],"acks":[4]}`, "a value for each member"},
	} {
		_, err := unpack([]byte(test.batch), Bolt, states)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, not %q", test.batch, err, test.want)
		}
	}
	if answer, err := states.answer([]byte(`{"command":"get","keys":[["a"],["b"]]}`)); err != nil || answer != `{"command":"values","values":[{"n":1},{"s":{"x":2}}]}` {
		t.Errorf("%s, %v", answer, err)
	}
}
