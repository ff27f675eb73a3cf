package watermark

import (
	"testing"
	"time"
)

func TestDelayWaitsUntilThePartitionsAreKnown(t *testing.T) {
	var d delay
	for _, step := range []struct{ reached, now, known, want int64 }{
		{100, 1, 0, 0}, {200, 2, 1, 100}, {300, 3, 1, 100},
		{150, 4, 3, 150}, // a new partition is behind
		{400, 5, 3, 300}, {400, 6, 5, 400},
	} {
		if got := d.confirm(step.reached, time.Unix(step.now, 0), time.Unix(step.known, 0)); got != step.want {
			t.Errorf("%+v: got %d", step, got)
		}
	}
}
