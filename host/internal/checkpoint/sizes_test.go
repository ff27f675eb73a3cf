package checkpoint

import (
	"fmt"
	"math"
	"testing"

	"github.com/gstorm/gstorm/state"
)

func TestStateSize(t *testing.T) {
	for values, tolerance := range map[int]float64{1000: 0, 300_000: 0.1} {
		s := newStateSize()
		put := func(from, to, size int) {
			for i := from; i < to; i++ {
				c := state.Change{State: "total", Key: fmt.Sprintf("%010d", i)}
				if size > 0 {
					c.Value = make([]byte, size)
				}
				s.apply(&c)
			}
		}
		check := func(when string, wantValues, wantBytes int) {
			t.Helper()
			n, bytes := s.total()
			if math.Abs(float64(n)-float64(wantValues)) > tolerance*float64(wantValues) || math.Abs(float64(bytes)-float64(wantBytes)) > tolerance*float64(wantBytes) {
				t.Errorf("%s: %d values of %d bytes, want %d of %d", when, n, bytes, wantValues, wantBytes)
			}
		}
		put(0, values, 5)
		put(0, values, 10)
		check("overwritten", values, 20*values)
		put(0, 1, 10<<20)
		check("with one large value", values, 20*values+10<<20-10)
		if len(s.small) > mostSampled {
			t.Errorf("%d values are tracked", len(s.small))
		}
		put(0, values, 0)
		check("deleted", 0, 0)
	}
}
