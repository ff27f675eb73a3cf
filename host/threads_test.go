package host

import "testing"

func TestChildrenKeepTheirCoresUnlessTheHostNeedsThem(t *testing.T) {
	for _, test := range []struct {
		cores         int
		children, own float64
		want          int
	}{{2, 0, 0.1, 2}, {2, 0.3, 1, 2}, {2, 0.75, 1.1, 1}, {2, 0.55, 1.4, 2}, {2, 1.7, 0.3, 1}, {16, 3.9, 2, 12}, {16, 8, 16.1, 16}, {1, 1, 0, 1},
		{2, 0.47, 0.98, 2}, {2, 0.55, 1.2, 2}, {2, 0.42, 0.7, 1}} {
		if got := threads(test.cores, test.children, test.own); got != test.want {
			t.Errorf("%+v: %d threads", test, got)
		}
	}
}
