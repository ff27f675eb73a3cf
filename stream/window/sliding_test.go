package window

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/stream/window/internal/timescale"
)

type arrival struct {
	at  int64
	key string
	n   int64
}

// model computes the windows of all values at once.
func model(b Bounds, values []arrival) (lines []string) {
	slide := cmp.Or(b.Slide, b.Length).Milliseconds()
	type window struct {
		start int64
		key   string
	}
	sums := map[window][]int64{}
	for _, v := range values {
		for start := timescale.Floor(v.at, slide); start > v.at-b.Length.Milliseconds(); start -= slide {
			w := window{start, v.key}
			sums[w] = append(sums[w], v.n)
		}
	}
	for w, list := range sums {
		sum := int64(0)
		for _, n := range list {
			sum += n
		}
		lines = append(lines, fmt.Sprintf("%d %s [%d,%d,%d]", w.start, w.key, len(list), sum, slices.Max(list)))
	}
	slices.Sort(lines)
	return lines
}

func show(list *[]string) func(*Closed) {
	return func(c *Closed) {
		results, err := json.Marshal(c.Results)
		if err != nil {
			panic(err)
		}
		*list = append(*list, fmt.Sprintf("%d %s %s", c.Start, c.Key, results))
	}
}

// Whatever the order in which values come, as long as time is not ahead of them, the windows are those of all values.
func TestWindowsDoNotDependOnTheOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := Bounds{Length: time.Duration(rapid.IntRange(1, rapid.SampledFrom([]int{50, 50, 50, 300}).Draw(t, "longest")).Draw(t, "length")) * time.Millisecond}
		if rapid.Bool().Draw(t, "slides") {
			b.Slide = time.Duration(rapid.Int64Range(1, b.Length.Milliseconds()).Draw(t, "slide")) * time.Millisecond
		}
		values := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) arrival {
			return arrival{rapid.Int64Range(-200, 200).Draw(t, "at"), rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key"), rapid.Int64Range(-9, 9).Draw(t, "n")}
		}), 0, 50).Draw(t, "values")
		w, err := NewSliding(b, []Aggregate{{Kind: Count}, {Kind: Sum}, {Kind: Max}})
		if err != nil {
			t.Fatal(err)
		}
		lag := rapid.Int64Range(0, 100).Draw(t, "lag")
		arrived := slices.Clone(values)
		slices.SortStableFunc(arrived, func(a, b arrival) int { return cmp.Compare(a.at+lag*(a.n&1), b.at+lag*(b.n&1)) })
		var got []string
		for _, v := range arrived {
			w.Advance(v.at-lag, show(&got))
			if inTime, err := w.Add(v.key, v.at, []any{nil, v.n, v.n}); !inTime || err != nil {
				t.Fatalf("%+v: in time %v, %v", v, inTime, err)
			}
		}
		w.Advance(math.MaxInt64, show(&got))
		slices.Sort(got)
		if want := model(b, values); !slices.Equal(got, want) {
			t.Fatalf("windows %q\nwant %q", got, want)
		}
	})
}

func TestDaysStartAtMidnightSomewhere(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	w, err := NewSliding(Bounds{Length: day, Zone: zone}, []Aggregate{{Kind: Count}})
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range []string{"2026-03-28T23:30:00Z", "2026-03-29T21:59:59Z", "2026-03-29T22:00:00Z"} { // the clocks change in between
		moment, err := time.Parse(time.RFC3339, at)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Add("", moment.UnixMilli(), []any{nil}); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	w.Advance(math.MaxInt64, func(c *Closed) {
		got = append(got, fmt.Sprint(time.UnixMilli(c.Start).In(zone).Format(time.DateTime), time.Duration(c.End-c.Start)*time.Millisecond, c.Results))
	})
	if want := []string{"2026-03-29 00:00:0023h0m0s [2]", "2026-03-30 00:00:0024h0m0s [1]"}; !slices.Equal(got, want) {
		t.Fatalf("%q, want %q", got, want)
	}
}

// IDs can be larger than any int64. As floats, the two would be the same.
func TestLargeWholeNumbersAreDifferentValues(t *testing.T) {
	w, err := NewSliding(Bounds{Length: time.Minute}, []Aggregate{{Kind: Distinct}, {Kind: Top}})
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range []any{json.Number("9223372036854775809"), json.Number("9223372036854775810"), uint64(9223372036854775810)} {
		if _, err := w.Add("", 0, []any{id, id}); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	w.Advance(math.MaxInt64, show(&got))
	if want := []string{"0  [2,[[9223372036854775810,2],[9223372036854775809,1]]]"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
