package host

import (
	"testing"
	"time"
)

func TestChildrenKeepTheirCoresUnlessTheHostNeedsThem(t *testing.T) {
	for _, test := range []struct {
		cores         int
		children, own float64
		want          int
	}{{2, 0, 0.1, 2}, {2, 0.3, 1, 2}, {2, 0.55, 1.1, 1}, {2, 0.55, 1.4, 2}, {2, 1.7, 0.3, 1}, {16, 3.9, 2, 12}, {16, 8, 16.1, 16}, {1, 1, 0, 1}} {
		if got := threads(test.cores, test.children, test.own); got != test.want {
			t.Errorf("%+v: %d threads", test, got)
		}
	}
}

func TestLoadIsThatSinceTheLastLook(t *testing.T) {
	start := time.Now()
	var l process.CoreLoad
	for i, look := range []struct {
		used time.Duration
		want float64
	}{
		{5 * time.Second, 0}, // it is not known since when
		{5750 * time.Millisecond, 0.75},
		{6 * time.Second, 0.25},
	} {
		if got := l.Cores(look.used, start.Add(time.Duration(i)*time.Second)); got != look.want {
			t.Errorf("look %d: %v cores", i, got)
		}
	}
}
