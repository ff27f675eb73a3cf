package packed_test

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/value/packed"
)

func TestACallIsARowOfAListAndAString(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	others := []any{nil, true, 1.5, "", "ann", "\"", strings.Repeat("x", 200), json.Number("1e3"), int64(math.MinInt64), []any{"a"}}
	var plain int
	for range 5000 {
		arguments := make([]any, []int{0, 1, 1, 2, 3, 130}[r.IntN(6)])
		for i := range arguments {
			if arguments[i] = r.Int64() >> r.IntN(64) * int64(1-2*r.IntN(2)); r.IntN(3) == 0 {
				arguments[i] = others[r.IntN(len(others))]
			}
		}
		text := strings.Repeat("A", []int{0, 1, 72, 127, 128}[r.IntN(5)])
		var call, row packed.Block
		if call.AddCall(arguments, text) != nil || row.Add([]any{arguments, text}) != nil || string(call.Rows().Bytes) != string(row.Rows().Bytes) {
			t.Fatalf("%v is packed as %q, not %q", arguments, call.Rows().Bytes, row.Rows().Bytes)
		}
		rows := call.Rows()
		stored := rows.Next()
		if got := packed.CallText(stored); got == nil || string(got) != text {
			t.Fatalf("the call with %v has the text %q, not %q", arguments, got, text)
		}
		if got, n, ok := packed.AppendArguments(nil, stored); ok {
			plain++
			if want, _ := json.Marshal(arguments); n != len(arguments) || "["+strings.TrimPrefix(string(got), ",")+"]" != string(want) {
				t.Fatalf("%s is written as %d values: %s", want, n, got)
			}
		}
	}
	if plain < 2000 {
		t.Errorf("only %d calls had plain arguments", plain)
	}
}
