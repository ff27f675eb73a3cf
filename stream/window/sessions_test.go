package window

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// sessionsOf computes the sessions of all values at once.
func sessionsOf(gap int64, values []arrival) (lines []string) {
	sorted := slices.Clone(values)
	slices.SortFunc(sorted, func(a, b arrival) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.at, b.at)) })
	for i := 0; i < len(sorted); {
		first, n, sum := sorted[i], 0, int64(0)
		for last := first.at; i < len(sorted) && sorted[i].key == first.key && sorted[i].at < last+gap; i++ {
			last, n, sum = sorted[i].at, n+1, sum+sorted[i].n
		}
		lines = append(lines, fmt.Sprintf("%d %s [%d,%d]", first.at, first.key, n, sum))
	}
	slices.Sort(lines)
	return lines
}

func TestSessionsDoNotDependOnTheOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		gap := rapid.Int64Range(1, 30).Draw(t, "gap")
		values := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) arrival {
			return arrival{rapid.Int64Range(-200, 200).Draw(t, "at"), rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key"), rapid.Int64Range(-9, 9).Draw(t, "n")}
		}), 0, 50).Draw(t, "values")
		w, err := NewSessions(time.Duration(gap)*time.Millisecond, []Aggregate{{Kind: Count}, {Kind: Sum}})
		if err != nil {
			t.Fatal(err)
		}
		lag := rapid.Int64Range(0, 100).Draw(t, "lag")
		arrived := slices.Clone(values)
		slices.SortStableFunc(arrived, func(a, b arrival) int { return cmp.Compare(a.at+lag*(a.n&1), b.at+lag*(b.n&1)) })
		var got []string
		for _, v := range arrived {
			w.Advance(v.at-lag, show(&got))
			if inTime, err := w.Add(v.key, v.at, []any{nil, v.n}); !inTime || err != nil {
				t.Fatalf("%+v: in time %v, %v", v, inTime, err)
			}
		}
		w.Advance(math.MaxInt64, show(&got))
		slices.Sort(got)
		if want := sessionsOf(gap, values); !slices.Equal(got, want) {
			t.Fatalf("sessions %q\nwant %q", got, want)
		}
	})
}
