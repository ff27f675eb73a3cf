package report

import (
	"slices"
	"testing"
	"time"
)

func TestRepeatsAreLoggedAsTheirSum(t *testing.T) {
	l, start := NewLog(nil, nil, nil), time.Now()
	l.noteLogged("a", start)
	var got []int
	for _, seconds := range []time.Duration{1, 59, 60, 61, 120} {
		_, due := l.countRepeat("a", 1, start.Add(seconds*time.Second))
		got = append(got, due)
	}
	if want := []int{0, 0, 3, 0, 2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if n := l.Tally("b", 7); n != 7 {
		t.Errorf("another cause: got %d, want 7", n)
	}
}
