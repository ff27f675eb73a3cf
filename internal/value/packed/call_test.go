package packed_test

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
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

func TestOnlyArgumentsOf32BitsAreBinary(t *testing.T) {
	for argument, fits := range map[any]bool{
		int64(0): true, int64(-1): true, int64(1 << 27): true, int64(math.MaxInt32): true, int64(math.MinInt32): true,
		int64(math.MaxInt32 + 1): false, int64(math.MinInt32 - 1): false, int64(math.MinInt64): false, nil: false, true: false, 1.0: false, "1": false,
	} {
		var call packed.Block
		if err := call.AddCall([]any{int64(7), argument}, ""); err != nil {
			t.Fatal(err)
		}
		rows := call.Rows()
		got, n := packed.AppendInt32Arguments(nil, rows.Next())
		if !fits && n != -1 {
			t.Errorf("%v is written as %x", argument, got)
		}
		if fits && (n != 2 || string(got) != string(binary.LittleEndian.AppendUint32([]byte{7, 0, 0, 0}, uint32(argument.(int64))))) {
			t.Errorf("%v is written as %d values: %x", argument, n, got)
		}
	}
}

func TestAnAnswerViewerAgreesWithValuesOrDeclines(t *testing.T) {
	var viewer packed.AnswerViewer
	viewed := 0
	for _, result := range []any{int64(-5), int64(1 << 26), int64(1 << 40), json.Number("1.5"), "", "é", strings.Repeat("x", 128), nil, true} {
		for _, rest := range [][]any{{}, {""}, {"~row"}, {strings.Repeat("x", 128)}, {json.Number("1")}, {"~row", "more"}} {
			want := append([]any{result}, rest...)
			var block packed.Block
			if n, isInt := result.(int64); isInt && len(rest) == 1 && rest[0] == "~row" {
				block.AddAnswer(n, []byte("~row"))
			} else if err := block.Add(want); err != nil {
				t.Fatal(err)
			}
			rows := block.Rows()
			if got := viewer.Values(rows.Next()); got != nil {
				if viewed++; !slices.Equal(got, want) {
					t.Errorf("%v is viewed as %v", want, got)
				}
			}
		}
	}
	if viewed < 5 {
		t.Errorf("only %d answers were viewed", viewed)
	}
}
