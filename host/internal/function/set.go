package function

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/service/functions"
)

// errCallerLeft is the cause of the failure of a call that nobody waits for.
var errCallerLeft = errors.New("the caller has left")

// Set is the functions that have tasks in one worker. Any goroutine may use it once the tasks are added.
type Set struct {
	Moves     Moves
	env       *task.Env
	functions map[string][]*function // by name
}

// NewSet returns an empty set. self is the worker's number in a cluster.
func NewSet(tasks *task.Env, self int) *Set {
	s := &Set{env: tasks, functions: map[string][]*function{}}
	s.Moves.set, s.Moves.self = s, self
	return s
}

// Add returns the function that runs a task which takes calls.
func (w *Set) Add(t *task.Task, spec *gstorm.Function) func(context.Context) error {
	f := newFunction(t, task.NewSpoutLoop(t), spec)
	f.moves = &w.Moves
	w.functions[spec.Name] = append(w.functions[spec.Name], f)
	return f.run
}

// Call implements functions.Caller.
func (w *Set) Call(ctx context.Context, request *functions.Call) error {
	tasks := w.functions[request.Function]
	if len(tasks) == 0 {
		return w.noFunction(request.Function)
	}
	f := slices.MinFunc(tasks, func(a, b *function) int { return a.pending() - b.pending() })
	values, err := request.Arguments(f.spec.Fields)
	if err != nil {
		return err
	}
	c, err := f.accept(values)
	if err != nil {
		return err
	}
	limit := time.NewTimer(f.spec.Timeout)
	defer limit.Stop()
	for {
		select {
		case <-c.news:
		case <-limit.C:
			err := f.late(c)
			f.giveUp(c, err)
			return err
		case <-ctx.Done():
			f.giveUp(c, errCallerLeft)
			return ctx.Err()
		}
		rows, over, err := f.take(c)
		for _, r := range rows {
			if err := request.Row(r); err != nil {
				f.giveUp(c, errCallerLeft)
				return err
			}
		}
		if over {
			return err
		}
	}
}

func (w *Set) noFunction(name string) error {
	known := slices.Sorted(maps.Keys(w.functions))
	near := gstorm.Nearest(name, known)
	switch {
	case len(known) == 0:
		return functions.Errorf(http.StatusNotFound, "there is no function %q, nor any other", name)
	case near != "":
		return functions.Errorf(http.StatusNotFound, "there is no function %q, did you mean %q?", name, near)
	}
	return functions.Errorf(http.StatusNotFound, "there is no function %q (there are: %s)", name, strings.Join(known, ", "))
}

// late returns the answer to a call that has taken too long.
func (f *function) late(c *call) error {
	why := "no component of this worker has tuples of it"
	if w := f.Env; !w.Begun() {
		why = fmt.Sprintf("the topology still starts, %d of %d tasks are ready", w.TasksUp(), len(w.Own))
	} else if components := f.waitsFor(c.number); len(components) > 0 {
		why = "it still waits for " + strings.Join(components, ", ")
	}
	return functions.Errorf(http.StatusGatewayTimeout, "%s was not answered within %v (option timeout): %s", f.spec.Name, f.spec.Timeout, why)
}

// answer adds a tuple to the answer of a call that a task of this worker has begun.
func (w *Set) answer(t *task.Task, call int64, tuple *gstorm.Tuple) error {
	for _, f := range w.functions[t.Component.Function()] {
		if f.Task == t {
			return f.answer(call, tuple)
		}
	}
	return gstorm.ErrNoCall
}

// ReceiveAnswers adds tuples of another worker to the answers of their calls.
func (w *Set) ReceiveAnswers(t *task.Task, b *transfer.Batch) error {
	for i := range b.Deliveries {
		if err := w.answer(t, b.Deliveries[i].Lineage.Time(), &b.Deliveries[i].Tuple); err != nil {
			return err
		}
	}
	return nil
}

// Send adds a tuple of a tree to the answer of a call, which any worker may have begun.
func (w *Set) Send(call int64, t *gstorm.Tuple, lineage *acker.Lineage) error {
	task := acker.CallTask(call)
	if own := w.env.Tasks[task]; own != nil {
		return w.answer(own, call, t)
	}
	// The tuple goes to the task of the function as if the component before had sent it there. It has the lineage of this one, so that the
	// call fails if it can't be sent.
	b := transfer.NewBatch([]transfer.Delivery{{Tuple: *t, Lineage: *lineage}}, 0)
	b.From = t.Source.Task
	if !w.env.Network.Put(task, b, true, nil) {
		return errors.New("the worker ends")
	}
	return nil
}
