package native

import (
	"context"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// A tuple that a built-in bolt can never handle (package badtuple) becomes a dead letter of that bolt, and its tree is acked. So
// its spout does not emit it again, and other consumers of the same tuple get it once. A replay gives it to that bolt alone.

// reject makes a dead letter of a tuple that has failed with a permanent error. It returns false if the tuple has to fail as any
// other: the error is not permanent, a caller waits for it, it is a replay, or the letter can't be stored.
func (b *nativeBolt) reject(t *gstorm.Tuple, lineage *acker.Lineage, err error) bool {
	if !badtuple.Is(err) || acker.IsCall(lineage.Time()) || b.IsReplay(lineage) {
		return false
	}
	return b.Reject(t, lineage, b.causeOf(err))
}

// rejectDerived makes a dead letter of a row that the bolt can't compute. It returns false if the letter can't be stored.
func (b *nativeBolt) rejectDerived(row *badtuple.Derived) bool {
	if b.Letters == nil || b.Letters.List == nil {
		return false
	}
	cause := b.causeOf(row)
	letter, err := b.Letters.Letter(deadletters.DerivedStream, row.Fields, &gstorm.Tuple{Values: row.Values}, 0, report.CauseOf(acker.Failed, cause))
	if err != nil {
		return false
	}
	if list := []*deadletters.Letter{letter}; b.Letters.Put(list, "the row is lost") == 0 {
		b.Letters.EmitLost(list)
		return false
	}
	b.Failed(row, "")
	b.Letters.CountRejected(cause.Reason)
	return true
}

// keepLateTuples has a built-in bolt make dead letters of its late tuples.
func (b *nativeBolt) keepLateTuples() {
	if b.Letters == nil || b.Letters.List == nil || !deadletters.Rejects(b.Component) {
		return
	}
	b.badInput = redelivery.NewBadInput(b.Letters)
	b.badInput.Batches = b.Env.Checkpoints == nil
}

// rejectLate makes a dead letter of a late tuple, if the queue has room. The caller counts it as lost.
func (b *nativeBolt) rejectLate(tuple *late.Error, anchors []acker.Anchor) {
	if !b.badInput.Accepts() {
		return
	}
	values, err := late.ValuesOf(tuple)
	if err != nil {
		return
	}
	place := ""
	if len(anchors) == 1 {
		place = b.Env.PositionOf(anchors[0].Lineage)
	}
	b.stepIn()
	source := &gstorm.Source{Stream: deadletters.LateStream, Fields: b.Component.Outputs[late.Stream].Fields}
	b.badInput.AddTuple(&gstorm.Tuple{Source: source, Values: values}, 0, place, tuple)
}

// replays reports whether the bolt's own loop replays the dead letters of its inputs. Timers do that themselves.
func (b *nativeBolt) replays() bool { return b.ReplaysInputs() && b.Memory.Timers == nil }

// replayInput hands the tuple of a dead letter to the bolt, as the root of a tree.
func (b *nativeBolt) replayInput(ctx context.Context, l *deadletters.Letter, t *gstorm.Tuple) {
	b.warnOfReplay(l.ID)
	lineages := b.Env.Trackers[b.ID].Open(redelivery.MessageOf(l), l.Time, 1, nil)
	batch := b.Convert(transfer.NewBatch([]transfer.Delivery{{Tuple: *t, Lineage: lineages[0]}}, b.Env.Now()))
	if batch == nil {
		return
	}
	if b.time != nil && b.time.lockstep != nil {
		b.time.lockstep.add(batch)
		return
	}
	if b.concurrent != nil {
		b.concurrent.admit(batch)
		return
	}
	if b.batches != nil {
		b.handleBatch(ctx, batch)
	} else {
		b.handle(ctx, batch)
	}
	b.cursor.Release()
}

// settleTrees handles the ends of the trees that the bolt has begun, and replays the dead letters that are waiting.
func (b *nativeBolt) settleTrees(ctx context.Context) {
	if b.time != nil {
		b.time.settle(ctx)
		return
	}
	b.SettleReplays()
	for b.Env.Checkpoints.Started() && b.Letters.Waiting() {
		l, ok := b.Letters.Next()
		if !ok {
			return
		}
		if t := b.Letters.InputOf(&l); t != nil {
			b.replayInput(ctx, &l, t)
		}
	}
}

// awaitReplays waits at the end until the waiting dead letters are replayed. The others stay on the list.
func (b *nativeBolt) awaitReplays(ctx context.Context) {
	tracker := b.Env.Trackers[b.ID]
	if tracker == nil || !b.replays() || b.Memory.Outbox != nil || b.Env.Drain.State().Requested() && b.Env.Checkpoints != nil {
		return
	}
	limit := b.EndLimit()
	defer limit.Stop()
	for {
		b.act(func() { b.settleTrees(ctx) })
		if b.time != nil || tracker.Unsettled() == 0 { // a bolt with windows waits for all its trees later
			return
		}
		select {
		case <-tracker.Wake:
		case <-limit.Expired:
			return
		case <-ctx.Done():
			return
		}
	}
}
