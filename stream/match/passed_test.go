package match_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/gstorm/gstorm/stream/match"
)

// busyKey gives n events to the pattern "an event, then one with a greater n", and returns how many matches it has.
func busyKey(m *match.Matcher, n int, value func(i int) int) (matches int) {
	for i := range n {
		m.Add("bot", &match.Event{At: int64(i), Fits: 3, Values: match.Values{"n": value(i)}})
	}
	m.Advance(math.MaxInt64, func(int64, []*match.Event) { matches++ })
	return matches
}

func rising(checks *int) *match.Matcher {
	step := func(n int) match.Step {
		return match.Step{Any: []match.Condition{{Number: n, Names: []int{n}}}, Least: 1, Most: 1}
	}
	m := match.New(match.Pattern{Steps: []match.Step{step(0), step(1)}, Names: 2, Within: 1 << 30}, func(condition int, e *match.Event, named []*match.Event) bool {
		*checks++
		return condition == 0 || e.Values["n"].(int) > named[0].Values["n"].(int)
	})
	m.Kind = func(e *match.Event) string { return fmt.Sprint(e.Values["n"]) }
	return m
}

func TestEqualEventsAreNotCheckedAgainstTheSameAttemptsAgain(t *testing.T) {
	const n = 4000
	checks := 0
	matches := busyKey(rising(&checks), n, func(i int) int { return i / (n - 1) }) // only the last one is greater
	if matches != 1 || checks > 4*n {
		t.Errorf("%d matches with %d checks, want 1 with at most %d", matches, checks, 4*n)
	}
}

func TestAttemptsBeyondTheLimitAreReported(t *testing.T) {
	m, refused := rising(new(int)), 0
	m.Refused = func(string) { refused++ }
	if busyKey(m, match.MostAttempts+7, func(int) int { return 0 }); refused != 7 {
		t.Errorf("%d attempts were refused, want 7", refused)
	}
}
