package task

import (
	"fmt"
	"iter"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/checkpoint"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/stored"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/state"
)

// unanswered are the tuples of a task at the moment of a checkpoint, in the order in which its component has to get them again.
type unanswered struct {
	admitted []iter.Seq[transfer.Delivery] // they were ordered with the task's timers already
	taken    []iter.Seq[transfer.Delivery] // from the queue, and not ordered with the timers yet
	queued   []iter.Seq[transfer.Delivery]
	batches  []pinned // of queued
	onlyKept bool     // see Task.onlyKeeps
	failing  bool     // some wait for a retry, or are of the last run
}

// pinned identifies the tuples of a batch in a queue, because the memory of a pinned batch is not used again.
type pinned struct {
	batch  *transfer.Batch
	tuples int
}

// storedQueue is a task's queue in the last checkpoint. That of a stuck task is not encoded again.
type storedQueue struct {
	batches []pinned
	part    stored.Part
}

// Prepare implements checkpoint.Tasks.
func (w *Env) Prepare() *checkpoint.Obstacle {
	for _, t := range w.Own {
		if why := t.obstacle(); why != "" {
			return &checkpoint.Obstacle{Task: t.Reporter, Why: why}
		}
	}
	return nil
}

// obstacle returns why a checkpoint can't have the stopped task at this moment; "": it can.
func (t *Task) obstacle() string {
	switch {
	case t.opening.Load() && !t.Over():
		return "it is being opened"
	case t.Queue == nil:
		return ""
	case t.awaitsClose():
		return "it is closing"
	case t.delaysStop():
		return "it has not handled its last tuples and ticks"
	case t.awaitsLoose() && t.stopMayWait():
		return fmt.Sprintf("it emits without anchors, or does not ack, so it has to handle its %d tuples first", t.InFlight.Len())
	case t.awaitsPartial() && t.stopMayWait():
		return "it has emitted for a tuple, or changed state, and has not answered the tuple yet"
	case t.unencodable != "" && t.hasTuples():
		return t.unencodable
	case t.Settle != nil:
		return t.Settle()
	}
	return ""
}

// unanswered returns the tuples of a stopped task. It copies little, so that the task can continue soon.
func (t *Task) unanswered() (u unanswered) {
	u.onlyKept = t.onlyKeeps() && !t.hasTuples()
	lanes := t.Redeliveries.Lists()
	u.failing = t.HasCarried() || t.stuck.count.Load() > 0 || len(lanes[redelivery.Handed]) > 0
	add := func(to *[]iter.Seq[transfer.Delivery], lists ...[]transfer.Delivery) {
		for _, list := range lists {
			*to = append(*to, slices.Values(list))
		}
	}
	add(&u.admitted, lanes[redelivery.Handed]...)
	add(&u.admitted, t.InFlight.Deliveries())
	add(&u.admitted, lanes[redelivery.Admitted]...)
	if c := t.Cursor; c.Batch != nil {
		u.admitted = append(u.admitted, c.Batch.Pin(c.Handed-t.InCall))
	}
	add(&u.taken, lanes[redelivery.Unadmitted]...)
	if s := t.Memory.Timers; s != nil && s.rest != nil {
		u.taken = append(u.taken, s.rest.Pin(s.done))
	}
	t.Queue.Each(func(b *transfer.Batch) {
		u.queued, u.batches = append(u.queued, b.Pin(0)), append(u.batches, pinned{b, b.Len()})
	})
	return u
}

// gather calls add with the changes that store the tuples, and returns their number. The task runs meanwhile.
func (t *Task) gather(u unanswered, now int64, add func(state.Change)) (int, *checkpoint.Obstacle) {
	next := t.chunks.Next()
	if u.failing || !InProcess(t.Component) { // positions would slow down a healthy bolt in Go
		next.OriginOf = t.originOf
	}
	err := t.encode(u.admitted, next)
	if next.Admitted(); err == nil {
		err = t.encode(u.taken, next)
	}
	if err == nil {
		err = t.encodeQueue(u, next)
	}
	if err != nil {
		t.unencodable = err.Error()
		return 0, &checkpoint.Obstacle{Task: t.Reporter, Why: t.unencodable}
	}
	next.Store(now, func(change state.Change) {
		change.Component = t.Component.ID
		add(change)
	})
	t.unencodable = ""
	t.carried.Store(int64(next.Len()))
	return next.Len(), nil
}

func (t *Task) encodeQueue(u unanswered, to *stored.Next) error {
	if slices.Equal(u.batches, t.queued.batches) {
		to.Repeat(t.queued.part)
		return nil
	}
	part, err := to.Part(func() error { return t.encode(u.queued, to) })
	if err == nil {
		t.queued = storedQueue{u.batches, part}
	}
	return err
}

func (t *Task) encode(lists []iter.Seq[transfer.Delivery], to *stored.Next) error {
	// Go code of users relies on the types of its values, and JSON is what other languages would have got.
	exact, values := t.Component.Implementation.Type == gstorm.NativeImplementation, t.Env.takesValues(t.Component)
	for _, list := range lists {
		for d := range list {
			if from := d.Tuple.Source; from.Component == gstorm.SystemComponent && from != timerSource || t.writesGroups {
				continue // ticks and the ends of calls are not repeated, and a group stays in its outbox until it is written
			}
			if d.Tuple.JSON != nil && (!values || d.Tuple.Source == timerSource) {
				d.Tuple.Values, d.Tuple.Packed = nil, nil
			}
			var err error
			if exact {
				err = packed.KeepsTypes(d.Tuple.Values)
			}
			if err == nil {
				err = to.Add(&d)
			}
			if err != nil {
				return fmt.Errorf("a tuple from %q%s can't be stored, so it has to be answered first: %w", d.Tuple.Source.Component, withKey(t.KeyOf(d.Tuple)), err)
			}
		}
	}
	return nil
}

func withKey(key string) string {
	if key == "" {
		return ""
	}
	return " with the key " + key
}
