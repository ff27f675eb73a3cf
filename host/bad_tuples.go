package host

import (
	"context"
	"encoding/json"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// A tuple that a built-in bolt can never handle (package badtuple) becomes a dead letter of that bolt, and its tree is acked. So
// its spout does not emit it again, and other consumers of the same tuple get it once. A replay gives it to that bolt alone.

// reject makes a dead letter of a tuple that has failed with a permanent error. It returns false if the tuple has to fail as any
// other: the error is not permanent, a caller waits for it, it is a replay, or the letter can't be stored.
func (b *nativeBolt) reject(t *gstorm.Tuple, lineage *acker.Lineage, err error) bool {
	if !badtuple.Is(err) || acker.IsCall(lineage.Time()) || b.isReplay(lineage) {
		return false
	}
	cause := b.causeOf(err)
	if b.letters == nil || b.letters.list == nil {
		b.lose(1, lossReason(cause))
		return true
	}
	letter, invalid := b.letters.inputLetter(t, lineage.Time(), cause)
	if invalid != nil {
		b.lose(1, lossReason(cause))
		return true
	}
	if position := b.worker.positionOf(lineage); position != "" {
		letter.Message = quoted(position)
	}
	if b.letters.put([]*deadletters.Letter{letter}, "the tuple is retried instead") == 0 {
		return false
	}
	b.letters.countRejected(cause.Reason)
	return true
}

// quoted returns a text as JSON.
func quoted(text string) string {
	encoded, _ := json.Marshal(text) // a string can always be encoded
	return string(encoded)
}

// isReplay reports whether a tuple that the bolt has received is a dead letter of its own.
func (b *nativeBolt) isReplay(lineage *acker.Lineage) bool {
	for e := range lineage.Edges() {
		return e.Root.Task() == b.id
	}
	return false
}

// replayInput hands the tuple of a dead letter to the bolt, as the root of a tree.
func (b *nativeBolt) replayInput(ctx context.Context, l *deadletters.Letter, t *gstorm.Tuple) {
	lineages := b.worker.trackers[b.id].open(message{kept: &keptTuple{letter: l.ID}}, l.Time, 1, nil)
	batch := transfer.NewBatch([]transfer.Delivery{{Tuple: *t, Lineage: lineages[0]}}, b.worker.now())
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
	tracker := b.worker.trackers[b.id]
	for _, o := range tracker.outcomes(nil) {
		b.letters.replayed(&o, time.Now())
	}
	for b.worker.commits.started() && b.letters.waiting() {
		l, ok := b.letters.next()
		if !ok {
			return
		}
		if t := b.letters.inputOf(&l); t != nil {
			b.replayInput(ctx, &l, t)
		}
	}
}

// awaitReplays waits at the end until the waiting dead letters are replayed. The others stay on the list.
func (b *nativeBolt) awaitReplays(ctx context.Context) {
	tracker := b.worker.trackers[b.id]
	if tracker == nil || !b.replaysInputs() || b.memory.outbox != nil || b.worker.ends.draining() && b.worker.commits != nil {
		return
	}
	limit := b.endLimit()
	defer limit.stop()
	for {
		b.act(func() { b.settleTrees(ctx) })
		if b.time != nil || tracker.unsettled() == 0 { // a bolt with windows waits for all its trees later
			return
		}
		select {
		case <-tracker.wake:
		case <-limit.expired:
			return
		case <-ctx.Done():
			return
		}
	}
}
