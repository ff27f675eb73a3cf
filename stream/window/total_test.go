package window_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
)

// aggregated returns the results of the first window over some values, with a restart after each one.
func aggregated(t rapid.TB, h *keptHost, values ...any) string {
	t.Helper()
	steps := []keptStep{}
	for i, v := range values {
		steps = append(steps, keptStep{at: int64(i), tuple: gstorm.Values{"ann", "x", v}}, keptStep{save: true, restarts: 1})
	}
	if err := h.start(1); err != nil {
		t.Fatal(err)
	}
	if err := h.play(append(steps, keptStep{at: math.MaxInt64}), true); err != nil {
		t.Fatal(err)
	}
	_, results, _ := strings.Cut(h.results[0], `Z", "`)
	_, results, _ = strings.Cut(results, `Z", `)
	return strings.TrimSuffix(results, "]")
}

func withFields(options map[string]any, fields ...string) *keptHost {
	var list []any
	for i, f := range fields {
		list = append(list, map[string]any{fmt.Sprint("f", i): f})
	}
	options["fields"] = list
	return newKeptHost(options, nil)
}

func TestAmountsAreExact(t *testing.T) {
	const small = "float64(0.3), float64(0.15), float64(0.9), float64(0.2), "
	for want, values := range map[string][]any{
		small + "float64(0.1), float64(0.2)":                           {json.Number("0.10"), 0.2},
		small + `"0.10", "0.2"`:                                        {"0.10", "0.2"},
		`int64(19), float64(9.5), int64(57), float64(18.9), "9", "10"`: {"9", "10"},
		"json.Number(12345678901234567.9), float64(6.172839450617284e+15), json.Number(37037036703703703.7), json.Number(12345678901234567.8), float64(0.01), json.Number(12345678901234567.89)": {
			json.Number("12345678901234567.89"), json.Number("0.01"),
		},
	} {
		for _, options := range []map[string]any{{"length": 60}, {"length": 60, "slide": 1}, {"gap": 60}, {"tuples": 2}, {"calendar": "month"}} {
			if got := aggregated(t, withFields(options, "sum(v)", "mean(v)", "sum(v * 3)", "sum(v) - 0.1", "min(v)", "max(v)"), values...); got != want {
				t.Errorf("%v of %v:\n got %s\nwant %s", options, values, got, want)
			}
		}
	}
}

func TestMinAndMaxOfStrings(t *testing.T) {
	for want, values := range map[string][]any{
		`"2026-01-01T10:00:00+02:00", "2026-01-01T09:00:00Z"`: {"2026-01-01T09:00:00Z", "2026-01-01T10:00:00+02:00"},
		`"10", "9a"`:           {"9", "10", "9a", "8"},
		`"01067", int64(9999)`: {9999, "01067"},
		`int64(1), int64(2)`:   {1, "n/a", 2},
	} {
		if got := aggregated(t, withFields(map[string]any{"length": 60}, "min(v)", "max(v)"), values...); got != want {
			t.Errorf("%v: %s, want %s", values, got, want)
		}
	}
}

// Sums are those of math/big.
func TestSumsOfRandomNumbers(t *testing.T) {
	number := rapid.OneOf(
		rapid.Int64().AsAny(), rapid.Float64Range(-1e6, 1e6).Filter(func(f float64) bool { return math.Abs(f) > 1e-9 }).AsAny(),
		rapid.StringMatching(`-?[1-9][0-9]{0,20}\.[0-9]{1,20}`).AsAny(), rapid.StringMatching(`-?[0-9]\.[0-9]{1,3}`).AsAny())
	rapid.Check(t, func(t *rapid.T) {
		values, want := rapid.SliceOfN(number, 1, 30).Draw(t, "values"), new(big.Rat)
		for _, v := range values {
			n, _ := new(big.Rat).SetString(fmt.Sprint(v))
			want.Add(want, n)
		}
		_, text, _ := strings.Cut(aggregated(t, withFields(map[string]any{"length": 60}, "sum(v)"), values...), "(")
		if got, ok := new(big.Rat).SetString(strings.TrimSuffix(text, ")")); !ok || got.Cmp(want) != 0 {
			t.Errorf("%s, want %s", text, want.FloatString(30))
		}
	})
}

// The values are those that a version which added floats has stored for 1, 0.1 and 0.2.
func TestSumsGoOnFromReleasedState(t *testing.T) {
	h := withFields(map[string]any{"length": 60}, "sum(v)", "mean(v)", "min(v)", "max(v)", "max(user)")
	h.stored = map[string]json.RawMessage{
		"[0]": json.RawMessage(`[3,1,0.30000000000000004,-2.7755575615628914e-17,3,1,0.30000000000000004,-2.7755575615628914e-17,0.1,1,"bob"]`),
	}
	if got := aggregated(t, h, json.Number("0.2")); got != `float64(1.5), float64(0.375), float64(0.1), int64(1), "bob"` {
		t.Error(got)
	}
}
