package gotask

import (
	"context"
	"testing"

	"github.com/gstorm/gstorm"
)

// cancellable waits for the end of its context if its number is negative.
type cancellable struct{}

func (cancellable) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Float("n")
	if n < 0 {
		<-ctx.Done()
	}
	if err == nil {
		out.Emit(n)
	}
	return ctx.Err()
}

func TestACallOverItsLimitFailsAlone(t *testing.T) {
	h := begin(t, bolt(cancellable{}), map[string]any{gstorm.Concurrency: 8, gstorm.TopologySubprocessTimeout: 0.5})
	h.hear("pid")
	h.tuples(1, []any{"a", -1})
	h.hear("error the call took longer than 500ms: if it needs more time, raise topology.subprocess.timeout.secs: context canceled of 1", "fail 1")
	h.tuples(2, []any{"a", 2})
	h.acked(2, "emit default [2] for [2]")
	h.end(nil)
}
