package host

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/packed"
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
	if b.retries == nil || b.retries.list == nil {
		b.lose(1, lossReason(cause))
		return true
	}
	letter, invalid := b.inputLetter(t, lineage.Time(), cause)
	if invalid != nil {
		b.lose(1, lossReason(cause))
		return true
	}
	if position := b.worker.positionOf(lineage); position != "" {
		letter.Message = quoted(position)
	}
	if b.retries.put([]*deadletters.Letter{letter}, "the tuple is retried instead") == 0 {
		return false
	}
	b.countRejected(cause.Reason)
	return true
}

// positionOf returns where the first tuple of a tree is in its source; "": unknown. Only the spout's worker knows more than the task.
func (w *Worker) positionOf(lineage *acker.Lineage) string {
	for e := range lineage.Edges() {
		id := e.Root.Task()
		if t := w.trackers[id]; t != nil {
			return t.position(e.Root)
		}
		if c := w.plan.Component(w.plan.Tasks[id-1].Component); c.Kind == gstorm.SpoutKind {
			return fmt.Sprintf("spout %s, task %d", c.ID, id)
		}
	}
	return ""
}

// quoted returns a text as JSON.
func quoted(text string) string {
	encoded, _ := json.Marshal(text) // a string can always be encoded
	return string(encoded)
}

// countRejected counts a bad tuple that is now a dead letter. It is missing from the results, so it counts as lost, unless the
// user has asked for dead letters.
func (t *task) countRejected(reason string) {
	if t.retries.max == 0 {
		t.lose(1, "made a dead letter of each tuple that it can't handle: "+summaryLine(reason))
	}
}

// inputLetter returns the dead letter of a tuple that the task has received. at is its event time; 0: it has none.
func (t *task) inputLetter(tuple *gstorm.Tuple, at int64, cause *acker.Cause) (*deadletters.Letter, error) {
	kept := keptTuple{json: tuple.JSON, packed: tuple.Packed}
	var err error
	if kept.json == nil && kept.packed == nil {
		if kept.packed, err = pack(tuple.Values); err != nil {
			return nil, err
		}
	}
	text, err := kept.text()
	now, message := time.Now(), "null"
	if at != 0 {
		message = strconv.Quote(time.UnixMilli(at).UTC().Format(time.RFC3339Nano))
	}
	return &deadletters.Letter{
		Component: t.component.ID, Task: t.id, Stream: deadletters.InputStream(tuple.Source.Component, tuple.Source.Stream), Message: message, Time: at,
		Fields: tuple.Source.Fields, Values: text, Packed: kept.packed, Failures: 1, First: now, Last: now, Cause: causeOf(acker.Failed, cause),
	}, err
}

// inputOf returns the tuple of a dead letter that the task had received; nil: the letter is of no input of its component.
func (t *task) inputOf(l *deadletters.Letter) *gstorm.Tuple {
	for _, in := range t.component.Inputs {
		if deadletters.InputStream(in.From, in.StreamID()) != l.Stream {
			continue
		}
		tuple := &gstorm.Tuple{Source: &gstorm.Source{Component: in.From, Stream: in.StreamID(), Task: l.Task, Fields: l.Fields}, JSON: l.Values}
		if l.Packed != nil {
			if values, err := packed.Values(l.Packed); err == nil {
				tuple.JSON, tuple.Values = nil, values
			}
		}
		return tuple
	}
	return nil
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
		b.retries.replayed(&o, time.Now())
	}
	for b.worker.ticks() && b.retries.waiting() {
		l, ok := b.retries.next()
		if !ok {
			return
		}
		if t := b.inputOf(&l); t != nil {
			b.replayInput(ctx, &l, t)
		}
	}
}

// awaitReplays waits at the end until the waiting dead letters are replayed. The others stay on the list.
func (b *nativeBolt) awaitReplays(ctx context.Context) {
	tracker := b.worker.trackers[b.id]
	if tracker == nil || !b.replaysInputs() || b.memory.outbox != nil || b.worker.draining() && b.worker.commits != nil {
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

// replaysInputs reports whether the task can have dead letters of tuples that it has received, whatever gstorm.retry.max is.
func (t *task) replaysInputs() bool {
	return t.worker.options.Letters != nil && deadletters.Rejects(t.component)
}
