package rebuild

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/transaction"
	"github.com/gstorm/gstorm/internal/spill"
)

const (
	// portion is about how many stored tuples a relay sends between two looks at its queue and at checkpoints.
	portion = 1024
	// mostPending limits the stored tuples that are in flight.
	mostPending = 4 * portion
)

// policy is what a relay does with tuples. The relay's goroutine calls it, inside the gate of checkpoints except for prepare.
type policy interface {
	gstorm.Bolt
	// keep stores or drops a tuple, which is only valid during the call. It returns false to have it forwarded.
	keep(t *gstorm.Tuple, l *acker.Lineage) (bool, error)
	// prepare does the slow work that release needs.
	prepare(ctx context.Context)
	// release sends a portion of the stored tuples if it is time, and reports whether it has more to send at once.
	release() (more bool, err error)
}

// relay is a task on one edge. Its consumer sees the tuples as those of the edge's producer.
type relay struct {
	*task.Task
	rebuild *Rebuild
	edge    plan.Edge
	source  *gstorm.Source
	decodes bool // the consumer is Go code of the user, which may rely on Values
	stores  []*store
	tracker *tree.Tracker
	ends    []acker.Outcome[tree.Message]
	cursor  intake.Cursor
	credit  int // tuples that were released, less twice those that were taken meanwhile

	open atomic.Bool // it has released all, and forwards from now on
}

// init prepares the relay of a task, and returns the function that runs it.
func (r *relay) init(rebuild *Rebuild, t *task.Task, edge plan.Edge, p policy) func(context.Context) error {
	r.Task, r.rebuild, r.edge, r.tracker = t, rebuild, edge, t.BeginsTrees()
	r.source = t.Out.Stream(edge.Stream).Source()
	r.decodes = t.Env.Plan.Component(edge.To).Implementation.Type == gstorm.NativeImplementation
	t.InFlight, t.AnswersAtOnce = intake.NewInFlight(0, nil), true
	t.Out.KeepWhole(nil)
	t.AwaitsOpen()
	t.UseCursor(&r.cursor)
	t.SpillKept(p)
	return func(ctx context.Context) error {
		defer t.Enter(task.Stopped)
		if err := t.Open(ctx, p); err != nil {
			return err
		}
		t.Enter(task.Running)
		t.Env.Ready(t)
		if err := r.serve(ctx, p); err != nil {
			return fmt.Errorf("rebuild of %s: %w", rebuild.name(), err)
		}
		return nil
	}
}

func (r *relay) serve(ctx context.Context, p policy) (err error) {
	defer spill.Recover(&err)
	r.tracker.BeginWait()
	defer r.tracker.EndWait()
	for ending := false; !ending; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.End:
			ending = true
		case <-r.Queue.Ready():
		case <-r.Wake:
		case <-r.tracker.Wake:
		}
		for more := true; more && ctx.Err() == nil; {
			p.prepare(ctx)
			if more, err = r.step(p); err != nil {
				return err
			}
		}
	}
	return nil
}

// step releases a portion and takes a batch, as far as it may. It reports whether there may be more to do.
func (r *relay) step(p policy) (more bool, err error) {
	r.EnterGate()
	defer func() {
		if err == nil { // otherwise no checkpoint may see the half of a step
			r.Out.Flush()
			r.Answers.Flush()
			r.Gate.Leave()
		}
	}()
	r.collect()
	if !r.open.Load() && !r.Env.Drain.State().Requested() && r.MayWork(false) {
		if r.tracker.Pending() >= mostPending {
			return false, nil
		}
		more, err = p.release()
		r.Out.SetPhase(transaction.Single)
		if err != nil || more && r.credit < 0 { // it must send faster than it stores
			return more, err
		}
	}
	batch := r.TakeBatch(r.Ending())
	if batch == nil {
		return more, nil
	}
	if more {
		r.credit -= 2 * batch.Len()
	}
	r.cursor.Begin(batch)
	for r.cursor.NextPart(0) {
		if err := r.handlePart(p); err != nil {
			return false, err
		}
		r.Out.SetPhase(batch.Phase(r.cursor.Part))
	}
	r.Inputs.PublishExecuted()
	batch.Recycle()
	r.cursor.Release()
	return true, nil
}

func (r *relay) handlePart(p policy) error {
	var acc uint64
	var t gstorm.Tuple
	c := &r.cursor
	anchors := []acker.Anchor{{Lineage: c.Lineage, Acc: &acc}}
	for c.Next(&t) {
		kept, err := p.keep(&t, c.Lineage)
		if err != nil {
			return err
		}
		if kept {
			continue
		}
		own := gstorm.Tuple{Values: slices.Clone(t.Values), JSON: t.JSON, Packed: slices.Clone(t.Packed)} // the batch's memory is used again
		if targets := r.route(&own); targets != nil {
			r.Out.Send(&own, targets, r.Out.Anchor(anchors, len(targets)))
		}
	}
	r.Answers.Ack(c.Input, c.Tuples, c.Lineage, acc)
	return nil
}

// route returns the tasks that get a tuple. A tuple that can't be routed counts as lost.
func (r *relay) route(t *gstorm.Tuple) (targets []route.Target) {
	var err error
	t.Source = r.source
	if r.decodes && t.Packed != nil {
		_, err = t.Decode()
	}
	if err == nil {
		targets, err = r.Out.Route(r.edge.Stream, 0, t, len(r.source.Fields))
	}
	if err != nil {
		r.rebuild.anchor().FailedWith(err, "a tuple of "+r.edge.From+": ", 1)
		return nil
	}
	return targets
}

// send emits the tuples of some records, which it keeps, and returns their number. at replaces their event times unless it is 0.
func (r *relay) send(records []byte, at int64) (n int, _ error) {
	now := r.tracker.Now()
	for ; len(records) > 0; n++ {
		t, stamp, rest, err := readRecord(records)
		if err != nil {
			return n, err
		}
		records = rest
		if at != 0 {
			stamp.Time = at
		}
		if targets := r.route(&t); targets != nil {
			r.Out.Lineages = r.tracker.OpenMarked(now, tree.Message{}, stamp.Time, stamp.Watermark, len(targets), r.Out.Lineages[:0])
			r.Out.Send(&t, targets, r.Out.Lineages)
		}
	}
	r.credit += n
	return n, nil
}

// collect takes the ends of the relay's trees. A tree only fails when a bolt ends.
func (r *relay) collect() {
	r.ends = r.tracker.Outcomes(r.ends[:0])
	for i := range r.ends {
		if r.ends[i].Kind != acker.Acked {
			r.rebuild.anchor().GiveUpResults(1, "has not handled a tuple of its rebuild")
		}
	}
}

// released reports whether all that the relay had stored is handled. Any goroutine may call it.
func (r *relay) released() bool { return r.open.Load() && r.tracker.Pending() == 0 }

// Execute only makes a policy a gstorm.Bolt, as the host's keepers are.
func (*relay) Execute(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
	return errors.ErrUnsupported
}

func (*relay) prepare(context.Context) {}

// SpillTo implements spill.Keeper.
func (r *relay) SpillTo(d *spill.Disk, _ bool) {
	for _, s := range r.stores {
		s.space = d.NewSpace()
	}
}

// Resident implements spill.Holder.
func (r *relay) Resident() (all, pending int64) {
	for _, s := range r.stores {
		resident, changed := s.sizes()
		all += resident
		pending += changed
	}
	return all, pending
}

// Evict implements spill.Holder.
func (r *relay) Evict(share float64) (err error) {
	for _, s := range r.stores {
		err = errors.Join(err, s.evict(share))
	}
	return err
}

// valve is the policy of plan.Valve.
type valve struct{ relay }

func (v *valve) keep(*gstorm.Tuple, *acker.Lineage) (bool, error) {
	return v.rebuild.Phase() > plan.Replaying, nil
}

func (*valve) release() (bool, error) { return false, nil }
