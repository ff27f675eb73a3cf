package process

import (
	"testing"
	"time"
)

func TestLoadIsThatSinceTheLastLook(t *testing.T) {
	start := time.Now()
	var l CoreLoad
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
