package host

import (
	"context"
	"errors"
	"time"

	"github.com/gstorm/gstorm/host/internal/eviction"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// checkMemoryEvery is the time between two checks of Options.Heap.
const checkMemoryEvery = 50 * time.Millisecond

// watchMemory ends the run before the process runs out of memory, which would be a crash that names no component.
func (w *Worker) watchMemory(ctx context.Context, fail func(error)) {
	for w.env.Limit.Heap != nil && backoff.Sleep(ctx, checkMemoryEvery) == nil {
		if err := w.env.Limit.Check(); err != nil {
			fail(err)
		}
	}
}

// explainMemory names the components that keep the most if err is about a lack of memory, and otherwise returns err. No task may be running.
func (w *Worker) explainMemory(err error) error {
	if !errors.Is(err, eviction.ErrOutOfMemory) {
		return err
	}
	counts := map[eviction.Holding]int{}
	for _, t := range w.env.Own {
		t.Holdings(func(what, fix string, n int) {
			counts[eviction.Holding{Component: w.env.Reports.Describe(t.Component.ID), What: what, Fix: fix}] += n
		})
	}
	return w.env.Limit.Explain(counts)
}
