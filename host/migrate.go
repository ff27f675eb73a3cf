package host

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/host/internal/native"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// errStoppedEarly ends a run that is drained before its states are migrated.
var errStoppedEarly = errors.New("stopped during the migration of its state; the stored state is unchanged")

// migrate converts the states whose stored version is not the declared one. It is called before any task runs. After an error, abandon ends the run.
func (w *Worker) migrate(ctx context.Context) error {
	outdated := slices.DeleteFunc(slices.Clone(w.env.Own), func(t *task.Task) bool { return !t.Outdated() })
	if len(outdated) == 0 {
		return nil
	}
	for _, t := range outdated {
		if err := t.CheckVersions(); err != nil {
			return w.refuse(ctx, t, err)
		}
	}
	migrating, cancel := context.WithCancelCause(ctx)
	var watch, tasks sync.WaitGroup
	defer watch.Wait()
	defer cancel(nil)
	watch.Go(func() {
		if w.awaitStop(migrating) {
			cancel(errStoppedEarly)
		}
	})
	errs := make([]error, len(outdated))
	for i, t := range outdated {
		tasks.Go(func() {
			converter := native.Converter(t)
			if process := w.children[t.ID]; process != nil {
				converter = process.Converter()
			}
			if errs[i] = t.Migrate(migrating, converter); errs[i] != nil {
				cancel(errs[i])
			}
		})
	}
	tasks.Wait()
	cause := context.Cause(migrating)
	if i := slices.Index(errs, cause); i >= 0 && errors.As(cause, new(*task.RefusedError)) {
		return w.refuse(ctx, outdated[i], cause)
	}
	return cause
}

// awaitStop returns true when the run is to end and the next one resumes, or false when ctx ends. A topology that ends for good needs its
// state for what it emits at the end.
func (w *Worker) awaitStop(ctx context.Context) bool {
	select {
	case <-w.env.Drain.Requested:
	case <-ctx.Done():
		return false
	}
	if !w.env.Drain.State().Final() {
		return true
	}
	select {
	case <-w.env.Drain.Left:
		return true
	case <-ctx.Done():
		return false
	}
}

// refuse returns the error of a run whose state can't be migrated. A worker with a Share reports it in its Progress and waits until it is
// drained: after an ordinary failure a cluster would start it again and again, and after a final one it would end the topology, and delete its state.
func (w *Worker) refuse(ctx context.Context, t *task.Task, cause error) error {
	t.Break(cause)
	if w.share != nil {
		t.Failed(cause, "")
		reason := t.Hide(cause.Error())
		w.setStatus(stats.Failed, reason)
		w.share.change(func() { w.share.progress.Refusal = reason })
		select {
		case <-w.env.Drain.Requested:
		case <-ctx.Done():
		}
	}
	return &FailedError{Component: t.Component.ID, Task: t.ID, Cause: cause}
}

// abandon ends a run whose tasks have not started, and returns its error.
func (w *Worker) abandon(cause error) error {
	for _, t := range w.env.Own {
		t.Enter(task.Stopped)
		if close(t.Done); t.Queue != nil {
			t.Queue.Close()
		}
	}
	closeErr := w.env.Starter.Close()
	if errors.Is(cause, errStoppedEarly) {
		w.setStatus(stats.Stopped, cause.Error())
		return closeErr
	}
	return w.conclude(cause, closeErr)
}
