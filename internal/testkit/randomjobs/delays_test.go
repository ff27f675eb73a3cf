package randomjobs

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
)

// wait lets the virtual clock advance in a call: mostly a little, at times by several checkpoints.
func wait(n int64) {
	delay := time.Duration(n%5) * 10 * time.Millisecond
	if n%41 == 7 {
		delay = 3 * time.Second
	}
	<-time.After(delay)
}

// delaying declares a bolt that passes on its tuples late, in one of the ways of job.Delay. ordered keeps the order of each key.
// It passes on the fields with the given names, or all.
func delaying(b *gstorm.Builder, id, how string, ordered bool, names ...string) *gstorm.Declarer {
	values := func(t *gstorm.Tuple) (values gstorm.Values, err error) {
		if names == nil {
			return t.Decode()
		}
		for _, name := range names {
			v, wrong := t.Value(name)
			values, err = append(values, v), errors.Join(err, wrong)
		}
		return values, err
	}
	if how == "holding" {
		return b.Bolt(id, func() gstorm.Bolt { return &holder{values: values} }).Set(gstorm.TopologyTickFreq, 1)
	}
	var calls atomic.Int64
	var stuckUntil sync.Map // by the text of a tuple
	d := b.BoltFunc(id, func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		passed, err := values(t)
		out.Emit(passed...)
		n := calls.Add(1)
		if how == "backlog" { // most tuples wait for much longer than the default message timeout
			<-time.After(time.Second)
			return err
		}
		if how != "stuck" {
			wait(n)
			return err
		}
		if n%50 == 9 {
			stuckUntil.LoadOrStore(text(passed), time.Now().Add(5*time.Second))
		}
		if until, ok := stuckUntil.Load(text(passed)); ok && time.Now().Before(until.(time.Time)) {
			return errors.New("not for a while")
		}
		return err
	})
	if how == "async" {
		if d.Concurrency(8); ordered {
			d.State(cartIDs) // a bolt with state gets one tuple of a key at a time
		}
	}
	return d
}

// holder passes on its tuples at the next tick.
type holder struct {
	values func(*gstorm.Tuple) (gstorm.Values, error)
	held   []*gstorm.Held
}

func (h *holder) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	h.held = append(h.held, out.Hold(t))
	return nil
}

func (h *holder) Tick(_ context.Context, out *gstorm.Collector) error {
	for _, held := range h.held {
		values, err := h.values(&held.Tuple)
		if err != nil {
			return err
		}
		out.EmitAnchored([]*gstorm.Held{held}, "", values...)
		held.Ack()
	}
	h.held = nil
	return nil
}

func (h *holder) Close(ctx context.Context, out *gstorm.Collector) error { return h.Tick(ctx, out) }
