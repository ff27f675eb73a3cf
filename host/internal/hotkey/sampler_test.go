package hotkey

import (
	"math"
	"strconv"
	"testing"
	"time"
)

// At any rate and batch size, and with a periodic input, the share is that of the last seconds, and few tuples are looked at.
func TestTheShareOfTheHotKey(t *testing.T) {
	for _, rate := range []int{100, 10_000, 5_000_000} {
		for _, batch := range []int{1, 10, 1000} {
			if rate/batch > 100_000 || batch > rate {
				continue
			}
			s, looked := New(1), 0
			for n := 0; n < 40*rate; n += batch {
				s.Offer(batch, time.Duration(n)*time.Second/time.Duration(rate), func(i int) string {
					looked++
					switch {
					case n < 20*rate:
						return "earlier"
					case (n+i)%10 < 7:
						return "hot"
					}
					return strconv.Itoa(n + i)
				})
			}
			key, hits, samples := s.Top()
			if share := float64(hits) / float64(samples); key != "hot" || math.Abs(share-0.7) > 0.07 || looked > 40*3*perSecond {
				t.Errorf("%d tuples/s in batches of %d: %q has %.2f; %d were looked at", rate, batch, key, share, looked)
			}
		}
	}
}
