package host

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/host/internal/task"
)

// RestartError says why a task's process cannot be replaced.
type RestartError struct {
	Component string // "" if there is no such task
	Task      int
	Reason    string
}

// Error returns the task and the reason.
func (e *RestartError) Error() string {
	if e.Component == "" {
		return fmt.Sprintf("task %d %s", e.Task, e.Reason)
	}
	return fmt.Sprintf("component %q, task %d: %s", e.Component, e.Task, e.Reason)
}

// Restart replaces the processes of all tasks of the components, as RestartTask does. Components in Go and unknown ones are
// ignored.
func (w *Worker) Restart(components ...string) {
	for _, t := range w.env.Own {
		if slices.Contains(components, t.Component.Visible().ID) && !task.InProcess(t.Component) {
			t.Replace()
		}
	}
}

// Runs reports whether this worker runs a task.
func (w *Worker) Runs(task int) bool { return w.env.Has(task) }

// RestartTask replaces the process of a task of this worker, so that it loads its file again. A bolt's process first handles what
// it was given; a spout's pending trees end first. A bolt's queue is left for the next process, and tuples that the old one has
// left unanswered fail, so nothing is lost and it does not count as a death. RestartTask returns at once; the error is a
// *RestartError.
func (w *Worker) RestartTask(id int) error {
	if !w.Runs(id) {
		return &RestartError{Task: id, Reason: "does not run here"}
	}
	t := w.env.Tasks[id]
	refuse := func(reason string) error { return &RestartError{t.Component.ID, id, reason} }
	switch {
	case task.InProcess(t.Component):
		return refuse("it is Go code inside of gstorm, and has no process of its own that another one could replace")
	case t.Status() == task.Stopped:
		return refuse("it has ended")
	case w.env.Drain.State().Requested() || t.Ending():
		return refuse("the topology is coming to its end")
	}
	if t.Status() != task.Starting { // otherwise a new process is starting anyway
		t.Replace()
	}
	return nil
}
