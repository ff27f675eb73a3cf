package value

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/apd/v3"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/value/box"
)

var scalars = rapid.OneOf(
	rapid.Just[any](nil), rapid.Bool().AsAny(), rapid.Int64().AsAny(), rapid.String().AsAny(), rapid.Just[any](strings.Repeat("long", 100)),
	rapid.Map(rapid.Int64Range(earliest, latest), At).AsAny(),
	rapid.Map(rapid.Int64Range(-3*Day/Millisecond, 3*Day/Millisecond), func(n int64) Timestamp { return At(n * Millisecond) }).AsAny(),
	rapid.Custom(func(t *rapid.T) any {
		return apd.New(rapid.Int64().Draw(t, "digits"), rapid.Int32Range(-60, 0).Draw(t, "exponent"))
	}),
	rapid.Map(rapid.Int64Range(-2000, 2000), func(n int64) any { return apd.New(n, -int32(n&3)) }),
)

func TestExporterGivesWhatExportDoes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := Exporter{Reuse: rapid.Bool().Draw(t, "reuse")}
		for range 3 {
			row := rapid.SliceOfN(scalars, 1, 100).Draw(t, "row")
			if got, want := e.Append(nil, row), Export(row); !reflect.DeepEqual(got, want) {
				t.Fatalf("%#v, not %#v", got, want)
			}
		}
	})
}

func TestStoredRowsComeBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		row := Row{rapid.SliceOfN(scalars, 1, 30).Draw(t, "inner"), scalars.Draw(t, "last")}
		stored := AppendRow(nil, row)
		if got, err := ReadRow(stored); err != nil || JSON(got) != JSON(row) || !bytes.Equal(AppendRow(nil, got), stored) {
			t.Fatalf("%#v, %v, not %#v", got, err, row)
		}
		view, viewed := ViewOf(string(stored)), make(Row, 2)
		if n := view.Row(); n != len(row) {
			t.Fatalf("the view has %d values", n)
		}
		if view.Values(viewed, new(box.Scratch)); !bytes.Equal(AppendRow(nil, viewed), stored) {
			t.Fatalf("%#v is viewed, not %#v", viewed, row)
		}
		part := stored[:rapid.IntRange(0, len(stored)-1).Draw(t, "cut")]
		if _, err := ReadRow(part); err == nil || IsRow(string(part)) {
			t.Fatal("a part of a row is accepted")
		}
		if !IsRow(string(stored)) {
			t.Fatal("the row is not accepted")
		}
	})
}

// Stored keys must not change, and numbers are equal across their types.
func TestIntegersHaveTheKeysOfDecimals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64().Draw(t, "n") / 1000 * rapid.SampledFrom([]int64{1, 10, 1000}).Draw(t, "zeros")
		if got, want := AppendKey([]byte("0"), n), AppendKey([]byte("0"), apd.New(n, 0)); !bytes.Equal(got, want) {
			t.Fatalf("%d has the key %q, not %q", n, got, want)
		}
	})
}

func TestShortIntegersAreThoseOfStrconv(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`-?[0-9]{0,21}([.e-][0-9])?`).Draw(t, "text")
		want, err := strconv.ParseInt(text, 10, 64)
		if got, ok := ShortInteger(text); ok != (err == nil && len(strings.TrimPrefix(text, "-")) <= 18) || ok && got != want {
			t.Fatalf("%q is %d, %v", text, got, ok)
		}
	})
}

func TestVarintsAreThoseOfEncodingBinary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64().Draw(t, "n") >> rapid.IntRange(0, 16).Draw(t, "shift")
		text := appendVarint(nil, n)
		if want := binary.AppendVarint(nil, n); !bytes.Equal(text, want) {
			t.Fatalf("%d is %x, not %x", n, text, want)
		}
		if got, size := varint(append(text, rapid.SliceOf(rapid.Byte()).Draw(t, "rest")...)); got != n || size != len(text) {
			t.Fatalf("%x is %d with %d bytes", text, got, size)
		}
	})
}
