package native

import (
	"errors"
	"log/slog"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// directSink is a sinkorder.Sink in a run without checkpoints, where it has no outbox. A replay by the spout would come after newer tuples,
// so the task redelivers what is not written, as one batch and in order.
type directSink struct {
	sinkorder.Sink
	down bool // the last write has failed because of the target
}

// useDirectSink prepares the task if its bolt is such a sink.
func (b *nativeBolt) useDirectSink() {
	s, ok := b.bolt.(sinkorder.Sink)
	if !ok {
		return
	}
	b.direct = &directSink{Sink: s}
	if b.Redeliveries == nil {
		b.Redeliveries = redelivery.NewTuples()
	}
}

// writeDirect calls write for a batch of n tuples, unless they have to wait for the target.
func (b *nativeBolt) writeDirect(n int, write func() error) error {
	if b.direct.down && b.Redeliveries.Blocking() {
		waiting := make(gstorm.TupleErrors, n)
		for i := range n {
			waiting[i] = sinkorder.ErrWaits
		}
		return waiting
	}
	var earlier []*gstorm.Tuple
	if b.direct.Kind() == sinkorder.Upserts {
		for _, d := range b.Redeliveries.Values() {
			earlier = append(earlier, &d.Tuple)
		}
	}
	b.direct.Follow(earlier)
	err := write()
	b.direct.down = err != nil && !errors.As(err, new(gstorm.TupleErrors))
	return err
}

// postponeOfBatch is postpone for a tuple of a batch. own is its error; nil: the whole batch has failed. Only a refusal of the tuple itself
// makes a sink give it up.
func (b *nativeBolt) postponeOfBatch(d transfer.Delivery, by *intake.Input, anchors []acker.Anchor, cause *acker.Cause, own error) bool {
	waits := errors.Is(own, sinkorder.ErrWaits)
	refused := own != nil && !waits
	if refused && b.keepsRefused(&d, anchors[0].Lineage, cause) {
		by.CountFailed()
		return true
	}
	if b.direct == nil || refused && b.direct.Kind() != sinkorder.Upserts {
		return b.Env.Atomic && b.postpone(d, by, anchors, cause)
	}
	if b.Ending() || !b.redelivers(by, anchors[0].Lineage) {
		return false
	}
	if refused && b.FailedOften(d.Failures+1) {
		cause.GivenUp = d.Failures + 1
		return false
	}
	if waits {
		cause = nil
	} else {
		d.Failures++
		by.CountFailed()
	}
	d.Lineage = acker.Extend(anchors, b.Out.Random)
	b.RedeliverInOrder(d, cause)
	return true
}

// keepsRefused makes a dead letter of a tuple that a sink has refused for the last time, and reports whether it has. With state, a replay from
// the spout would count the tuple twice in the other bolts.
func (b *nativeBolt) keepsRefused(d *transfer.Delivery, lineage *acker.Lineage, cause *acker.Cause) bool {
	isLast := redelivery.Exhausted(d.Failures+1, b.Settings.RetryMax, false)
	if b.direct == nil || !b.Env.Atomic || !isLast || !b.ReplaysInputs() || acker.IsCall(lineage.Time()) || b.IsReplay(lineage) {
		return false
	}
	letter, err := b.InputLetter(&d.Tuple, lineage, cause)
	if err != nil {
		return false
	}
	letter.Failures = uint64(d.Failures + 1)
	return b.Letters.Put([]*deadletters.Letter{letter}, "the tuple fails instead") == 1
}

// warnOfReplay warns that a dead letter is older than what a sink has written since.
func (b *nativeBolt) warnOfReplay(letter string) {
	if sinkorder.KindOf(b.bolt) != sinkorder.Appends {
		b.Log.Warn("a replayed dead letter overwrites newer changes of its key, if there were any", slog.String("letter", letter))
	}
}
