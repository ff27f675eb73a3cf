package host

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
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/service/functions"
)

// errCallerLeft is the cause of the failure of a call that nobody waits for.
var errCallerLeft = errors.New("the caller has left")

// Call implements functions.Caller, for the functions that have a task in this worker.
func (w *Worker) Call(ctx context.Context, request *functions.Call) error {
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

func (w *Worker) noFunction(name string) error {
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
	if w := f.worker; !w.begun() {
		why = fmt.Sprintf("the topology still starts, %d of %d tasks are ready", w.tasksUp(), len(w.own))
	} else if components := f.waitsFor(c.number); len(components) > 0 {
		why = "it still waits for " + strings.Join(components, ", ")
	}
	return functions.Errorf(http.StatusGatewayTimeout, "%s was not answered within %v (option timeout): %s", f.spec.Name, f.spec.Timeout, why)
}

// Call implements gstorm.CallSink.
func (s *nativeSink) Call() (gstorm.Call, error) {
	at := int64(0)
	for _, a := range s.anchors {
		at = acker.Later(at, a.Lineage.Time())
	}
	switch {
	case !acker.IsCall(at):
		return 0, gstorm.ErrNoCall
	case at == acker.SeveralCalls:
		return 0, gstorm.ErrSeveralCalls
	}
	return gstorm.Call(at), nil
}

// Answer implements gstorm.CallSink.
func (s *nativeSink) Answer(t *gstorm.Tuple) error {
	call, err := s.Call()
	if err != nil {
		return err
	}
	task := acker.CallTask(int64(call))
	if own := s.worker.tasks[task]; own != nil {
		return s.worker.answer(own, int64(call), t)
	}
	// The tuple goes to the task of the function as if the component before had sent it there. It has the lineage of this one, so that the
	// call fails if it can't be sent.
	b := transfer.NewBatch([]transfer.Delivery{{Tuple: *t, Lineage: *s.anchors[0].Lineage}}, 0)
	b.From = t.Source.Task
	if !s.worker.share.network.Put(task, b, true, nil) {
		return errors.New("the worker ends")
	}
	return nil
}

// answer adds a tuple to the answer of a call that a task of this worker has begun.
func (w *Worker) answer(t *task, call int64, tuple *gstorm.Tuple) error {
	for _, f := range w.functions[t.component.Function()] {
		if f.task == t {
			return f.answer(call, tuple)
		}
	}
	return gstorm.ErrNoCall
}

// receiveAnswers adds tuples of another worker to the answers of their calls.
func (w *Worker) receiveAnswers(t *task, b *transfer.Batch) error {
	for i := range b.Deliveries {
		if err := w.answer(t, b.Deliveries[i].Lineage.Time(), &b.Deliveries[i].Tuple); err != nil {
			return err
		}
	}
	return nil
}

// callBolt passes tuples to a bolt, and tells it of calls when a tuple of callStream comes.
type callBolt struct{ gstorm.CallBolt }

// Execute implements gstorm.Bolt.
func (b callBolt) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	if t.Source.Stream != callStream || t.Source.Component != gstorm.SystemComponent {
		return b.CallBolt.Execute(ctx, t, out)
	}
	if call, err := out.Call(); err == nil {
		return b.EndCall(ctx, call, out)
	}
	oldest, err := t.Int("oldest")
	if err != nil {
		return err
	}
	newest, err := t.Int("newest")
	if err != nil {
		return err
	}
	b.DropCalls(func(c gstorm.Call) bool {
		return acker.CallTask(int64(c)) == t.Source.Task && (int64(c) < oldest || int64(c) > newest)
	})
	return nil
}
