package backoff

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

func TestDelayDoublesUpToMax(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		duration := rapid.Int64Range(0, int64(24*time.Hour))
		p := Policy{time.Duration(duration.Draw(t, "first")), time.Duration(duration.Draw(t, "max"))}
		want, next := time.Duration(0), time.Duration(0)
		for failures := range 200 {
			if got := p.Delay(failures); got != want || next != want {
				t.Fatalf("after %d failures: Delay is %v, Next is %v, want %v", failures, got, next, want)
			}
			if want *= 2; failures == 0 {
				want = p.First
			}
			want, next = min(want, p.Max), p.Next(next)
		}
	})
}

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		if err := Sleep(ctx, time.Second); err != nil || time.Since(began) != time.Second {
			t.Errorf("a short sleep returned %v after %v", err, time.Since(began))
		}
		if err := Sleep(ctx, time.Hour); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Minute {
			t.Errorf("a long sleep returned %v after %v", err, time.Since(began))
		}
	})
}
