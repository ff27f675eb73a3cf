package callrow_test

import (
	"encoding/base64"
	"encoding/json"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

func randomRow(random *rand.Rand) value.Row {
	row := value.Row{}
	for range random.IntN(8) {
		n := int64(random.Uint64()) >> random.IntN(64)
		text := strings.Repeat([]string{"a", "é", `"`, `\`, "\x00", "\xff", "~", "*"}[random.IntN(8)], random.IntN(130))
		values := []any{
			nil, n, int64(math.MinInt64), int64(math.MaxInt64), value.Timestamp(n), value.Date(n % 100000), value.Clock(n & 0xffff), text,
			n < 0, float64(n) / 7, apd.New(n, -2), value.Interval{Months: 1, Micros: n}, []any{n, text}, map[string]any{"k": text},
		}
		row = append(row, values[random.IntN(len(values))])
	}
	return row
}

func TestRowsComeBackThroughJSONInBothFormats(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		row := randomRow(random)
		stored := value.AppendRow(nil, row)
		want, _ := value.ReadRow(stored)
		format2 := string(callrow.Append(nil, row))
		read, _ := callrow.Read(format2)
		if format1 := callrow.Format1(read); format1 != base64.StdEncoding.EncodeToString(stored) {
			t.Fatalf("%#v is %q in format 1", row, format1)
		}
		for _, text := range []string{format2, callrow.Format1(row)} {
			encoded, _ := json.Marshal(text)
			if err := json.Unmarshal(encoded, &text); err != nil {
				t.Fatal(err)
			}
			if got, err := callrow.Read(callrow.SnapshotMark + text); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%#v comes back from %q as %#v, %v", row, text, got, err)
			}
			got, cut := make(value.Row, len(row)+1), random.IntN(len(row)+1)
			if !callrow.Fill(got[:cut], got[cut:len(row)], text, new(box.Scratch)) || !reflect.DeepEqual(got[:len(row)], want) {
				t.Fatalf("%#v is filled from %q as %#v", row, text, got)
			}
			acceptsFewer := cut < len(row) && callrow.Fill(got[:cut], nil, text, new(box.Scratch))
			if acceptsFewer || callrow.Fill(got[:cut], got[cut:], text, new(box.Scratch)) {
				t.Fatalf("%q fills a row of another length", text)
			}
		}
	}
}

// Dead letters and checkpoints store these texts.
func TestFormat2DoesNotChange(t *testing.T) {
	row := value.Row{nil, "é", int64(-2), value.Timestamp(1772438400000000), true, 0.5, apd.New(150, -2), value.Date(45), []any{int64(1)}}
	const want = `~162é3nooooooo????80Pgi5<60070321000000000005000000Po00<0441.507]0000000000008CwILAgMC`
	if got := string(callrow.Append(nil, row)); got != want {
		t.Errorf("got %s", got)
	}
}

func FuzzDamagedRows(f *testing.F) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		text := callrow.Append(nil, randomRow(random))
		text[random.IntN(len(text))] = byte(random.Uint32())
		f.Add(string(text[:1+random.IntN(len(text))]))
	}
	f.Fuzz(func(t *testing.T, text string) {
		row, err := callrow.Read(text)
		text = strings.TrimPrefix(text, callrow.SnapshotMark)
		if isFilled := callrow.Fill(make(value.Row, len(row)), nil, text, new(box.Scratch)); isFilled != (err == nil) {
			t.Errorf("%q: Read says %v, and Fill %t", text, err, isFilled)
		}
	})
}

func BenchmarkRow(b *testing.B) {
	const at = value.Timestamp(1772438400000000)
	row := value.Row{nil, "user-598", nil, int64(8911), at + 17000, at, at + 60e6, at + 60e6 - 1000}
	text := callrow.Append(nil, row)
	b.Run("append", func(b *testing.B) {
		for b.Loop() {
			text = callrow.Append(text[:0], row)
		}
	})
	b.Run("fill", func(b *testing.B) {
		filled, s := make(value.Row, len(row)), box.Scratch{Reuse: true}
		for b.Loop() {
			s.Reset()
			callrow.Fill(filled, nil, box.View(text), &s)
		}
	})
}
