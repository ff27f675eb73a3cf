package packed

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Whatever layout Objects has learned, and however an object is damaged, it gives the row or the refusal of AddObject.
func TestALayoutChangesNoRow(t *testing.T) {
	random := seed.Rand(0)
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	value := func() string {
		digits := strings.Repeat("7", 1+random.IntN(34))
		if random.IntN(12) == 0 {
			return pick("01", "-", "1.", ".5", "-01", "1e5", "1.5.5", "nul", "falsy", "[1]", `{"a":2}`, `"\n"`, `"\""`, "\"\xff\"", "\"\t\"", `"`+strings.Repeat("y", 3700+random.IntN(300))+`"`)
		}
		return pick("0", "-0", "-12.50", "0."+digits, digits, "null", "true", "false", `""`, `"é€"`, `"`+strings.Repeat("x", random.IntN(300))+`z"`)
	}
	matched := 0
	for range 1500 {
		keys := strings.Fields(pick("a", "a b", "b a c", "a a", "c é"))
		names := strings.Fields(pick("a", "a b", "a x b", "b a c", "a b a", `\u0061 é`, "a "+strings.Repeat("k", 25+random.IntN(6))))
		colon, comma := pick(":", ": "), pick(",", ", ")
		objects := NewObjects(keys, 10)
		for range 30 {
			var members []string
			for _, name := range names {
				members = append(members, `"`+name+`"`+colon+value())
			}
			text := []byte("{" + strings.Join(members, comma) + "}")
			switch at := random.IntN(len(text)); random.IntN(12) {
			case 0:
				text[at] = byte(random.IntN(256))
			case 1:
				text = text[:at]
			case 2:
				text = append(text, pick("}", " ", "x", "\x00")...)
			}
			var want, got, ofLine Block
			valid := want.AddObject(&jsontext.Picker{Keys: keys}, string(text), 10)
			end := pick("\n", "\r\n")
			size, line := objects.AddLine(&ofLine, []byte(string(text)+end+strings.Repeat(`"}`, random.IntN(50))), 1<<20)
			if size > 0 && (size != len(text) || line != size+len(end) || !bytes.Equal(ofLine.bytes, want.bytes)) {
				t.Fatalf("%q of the line %q: %q of %d bytes, want %q", keys, text, ofLine.bytes, size, want.bytes)
			}
			matched += ofLine.Len()
			if objects.Add(&got, text) != valid || !bytes.Equal(got.bytes, want.bytes) {
				t.Fatalf("%q of %q: %q, want %q", keys, text, got.bytes, want.bytes)
			}
		}
	}
	if hasLayouts && matched < 5000 {
		t.Errorf("only %d lines had a layout", matched)
	}
}

func TestValuesThatAreKeptTooLongArePoisoned(t *testing.T) {
	if !box.Poisons {
		t.Skip("needs -race or -tags poison")
	}
	row, _ := appendValues(nil, []any{"a"})
	viewer, scratch := NewViewer([]bool{true}), box.Scratch{Reuse: true}
	values, _ := viewer.Values(row)
	kept := []any{values[0], scratch.Text("a"), box.ScratchInt(&scratch, int64(1))}
	viewer.Values(row)
	scratch.Reset()
	scratch.Text("a")
	if !slices.Equal(kept, []any{box.PoisonText, box.PoisonText, int64(box.PoisonInt)}) {
		t.Errorf("the values are still %v", kept)
	}
}
