package multilang

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/value/packed"
)

// seen returns what a reader makes of frames, each tuple by itself.
func seen(t *rapid.T, frames []byte, runs bool) (list []string) {
	r := NewReader(bytes.NewReader(frames), ReaderOptions{})
	r.Batches()
	r.Packed()
	if runs {
		r.Runs()
	}
	var m Message
	for {
		err := r.Next(&m)
		if err == io.EOF {
			return list
		}
		if err != nil {
			t.Fatal(err)
		}
		rows := m.Rows
		if m.Tuples <= 1 {
			rows = packed.Rows{}
		}
		for n := range max(m.Tuples, 1) {
			row := m.Packed
			if rows.More() {
				row = rows.Next()
			}
			if rows.Texts && !packed.OneText(row) {
				t.Fatalf("tuple %d of a run of texts is %q", n, row)
			}
			if m.Tuple != nil {
				list = append(list, fmt.Sprintf("%s %v %s", m.Stream, m.Anchors, cmp.Or(string(row), string(m.Tuple))))
				continue
			}
			values, err := packed.Values(row)
			if m.Command == Emit && err != nil {
				t.Fatalf("tuple %d: %v", n, err)
			}
			list = append(list, fmt.Sprint(m.Command, m.Stream, m.Task, m.Anchors, string(m.ID), values, m.TupleID, m.LastID))
		}
	}
}

// The same for a component whose batches are JSON.
func TestRunsOfJSONHaveTheSameTuples(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		frame := `{"command":"batch","emits":[`
		for i := range rapid.IntRange(1, 3).Draw(t, "streams") {
			frame += fmt.Sprintf(`%s{"stream":"s%d","tuples":[`, strings.Repeat(",", min(i, 1)), i)
			for i := range rapid.IntRange(1, 3).Draw(t, "heads") {
				frame += strings.Repeat(",", min(i, 1)) + "[" + rapid.SampledFrom([]string{"1", "2", `"3"`, "[1]", "[1,2]", "null"}).Draw(t, "head")
				for range rapid.IntRange(1, 150).Draw(t, "tuples") {
					frame += rapid.SampledFrom([]string{",", ",", ",", " , "}).Draw(t, "comma") + rapid.SampledFrom([]string{
						`["a"]`, `["b]"]`, `[""]`, `[1.5]`, `["a","["]`, `["c",-2]`, `["\""]`, `[]`, `[null]`, `["ä"]`, `[[1]]`,
					}).Draw(t, "tuple")
				}
				frame += "]"
			}
			frame += "]}"
		}
		frame += "],\"acks\":[1]}\nend\n"
		if one, runs := seen(t, []byte(frame), false), seen(t, []byte(frame), true); !slices.Equal(one, runs) {
			t.Fatalf("one by one: %q\nin runs:    %q", one, runs)
		}
	})
}

// Successive emits of a component in Go may come as one message: the tuples are the same.
func TestRunsHaveTheSameTuples(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var b PackedBatch
		for range rapid.IntRange(0, 300).Draw(t, "emits") {
			stream := rapid.SampledFrom([]string{"default", "default", "default", "other"}).Draw(t, "stream")
			anchors := rapid.SampledFrom([][]uint64{{1}, {1}, {1}, {2}, nil, {1, 2}}).Draw(t, "anchors")
			values := slices.Repeat([]any{rapid.SampledFrom([]any{"a", 1, nil}).Draw(t, "value")}, rapid.SampledFrom([]int{1, 1, 1, 2, 0}).Draw(t, "values"))
			if err := b.Emit(stream, 0, anchors, 0, values); err != nil {
				t.Fatal(err)
			}
		}
		frames := b.Take(nil)
		if one, runs := seen(t, frames, false), seen(t, frames, true); !slices.Equal(one, runs) {
			t.Fatalf("one by one: %q\nin runs:    %q", one, runs)
		}
	})
}
