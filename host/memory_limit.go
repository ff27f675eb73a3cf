package host

import (
	"context"
	"errors"
	"time"

	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// checkMemoryEvery is the time between two checks of Options.Heap.
const checkMemoryEvery = 50 * time.Millisecond

// watchMemory ends the run before the process runs out of memory, which would be a crash that names no component.
func (w *Worker) watchMemory(ctx context.Context, fail func(error)) {
	for w.env.Heap != nil && backoff.Sleep(ctx, checkMemoryEvery) == nil {
		if w.env.LacksMemory() {
			fail(task.ErrOutOfMemory)
		}
	}
}

// explainMemory returns an error that is not caused by a lack of memory as it is. No task may be running.
func (w *Worker) explainMemory(err error) error {
	if errors.Is(err, task.ErrOutOfMemory) {
		return w.env.OutOfMemory()
	}
	return err
}
