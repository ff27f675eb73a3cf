package multilang

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAColumnIsTheTuplesThatItStandsFor(t *testing.T) {
	value := rapid.SampledFrom([]string{`"to"`, `"be"`, `""`, `"é"`, `"a\",\"b"`, `7`, `-2.5`, `null`, `true`, `["a","b"]`, `{"a":1}`, `NaN`})
	rapid.Check(t, func(t *rapid.T) {
		var columns, tuples []string
		for range rapid.IntRange(1, 3).Draw(t, "rows") {
			values := rapid.SliceOfN(value, 1, 6).Draw(t, "values")
			columns = append(columns, `[17,1,[`+strings.Join(values, ",")+`]],[18,["y"],["z"]]`)
			tuples = append(tuples, `[17,[`+strings.Join(values, "],[")+`]],[18,["y"],["z"]]`)
		}
		emits := func(rows []string) string { return `"emits":[{"tuples":[` + strings.Join(rows, ",") + `]}]` }
		if got, want := messagesOf(emits(columns)), messagesOf(emits(tuples)); got != want {
			t.Errorf("%s gives\n%s\nand not\n%s", columns, got, want)
		}
	})
}

func TestTheTuplesOfAColumnOutliveTheirFrame(t *testing.T) {
	frame := func(word string) string {
		return `{"command":"batch","emits":[{"tuples":[[17,1,["` + word + `","b"],["c"]]]}]}` + "\nend\n"
	}
	reader := NewReader(strings.NewReader(frame("a")+frame("x")), ReaderOptions{})
	reader.Batches()
	reader.Runs()
	var runs [][]byte
	for m := new(Message); reader.Next(m) == nil; {
		runs = append(runs, m.Rows.Bytes)
	}
	if len(runs) != 4 || string(runs[0]) != `["a"],["b"]` || string(runs[1]) != `["c"]` || string(runs[2]) != `["x"],["b"]` {
		t.Errorf("the runs are %q", runs)
	}
}
