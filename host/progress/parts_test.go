package progress

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Parts are read in any order, with pauses of any length: no tuple is older than what was reached, and in the end the latest time is reached.
func TestNoTupleOfABacklogIsOlderThanWhatPartsHaveReached(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const idle = 100
		left, latest := map[string][]int64{}, int64(math.MinInt64)
		var unread []string
		for i := range rapid.IntRange(1, 4).Draw(t, "parts") {
			name := fmt.Sprint("part ", i)
			left[name] = rapid.SliceOfN(rapid.Int64Range(1, 1000), 1, 10).Draw(t, name)
			slices.Sort(left[name])
			unread, latest = append(unread, name), max(latest, slices.Max(left[name]))
		}
		p, now := NewParts(idle), int64(1_000_000)
		for len(unread) > 0 {
			now += rapid.Int64Range(0, 2*idle).Draw(t, "pause")
			reached := p.Reached(unread, now)
			i := rapid.IntRange(0, len(unread)-1).Draw(t, "next")
			name := unread[i]
			if at := left[name][0]; at < reached {
				t.Fatalf("%s has a tuple of %d, and %d was reached", name, at, reached)
			}
			p.Note(name, left[name][0], now)
			if left[name] = left[name][1:]; len(left[name]) == 0 {
				unread = slices.Delete(unread, i, i+1)
			}
		}
		if reached := p.Reached(nil, now+idle+1); reached != latest {
			t.Fatalf("%d was reached in the end, want %d", reached, latest)
		}
	})
}

func TestWhichPartsAreWaitedFor(t *testing.T) {
	const now = 1_000_000
	p := NewParts(100)
	check := func(when string, now, want int64, unread ...string) {
		t.Helper()
		if got := p.Reached(unread, now); got != want {
			t.Errorf("%s: %d was reached, want %d", when, got, want)
		}
	}
	p.Note("a", 50, now)
	check("b has had no tuple", now, math.MinInt64, "b")
	p.Note("b", 20, now)
	p.Note("", 40, now)
	check("a tuple has come again", now, 20)
	p.Note("a", 60, now+100)
	check("b is empty for a short time", now+100, 20)
	check("b is empty for a long time", now+101, 60)
	p.Note("c", now+101+ahead+1, now+101)
	check("c has a wrong clock", now+101, 60, "c")
}
