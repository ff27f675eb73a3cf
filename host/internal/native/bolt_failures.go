package native

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// fail fails the current tuple, held or not, whose call has ended with an error.
func (b *nativeBolt) fail(err error) {
	b.retains = true
	b.sink.whole.end(&b.sink, err) // after a panic, this has not been done
	b.reportFailure(err, b.cursor.Lineage)
	cause := b.causeOf(err)
	if held := b.sink.held; held != 0 {
		b.InFlight.Answer(held, held, func(_ uint64, t *intake.Tuple) {
			if b.Redeliveries != nil {
				b.FailTuple(t, cause, 0)
			}
		})
		if b.Redeliveries != nil {
			return
		}
	}
	if b.sink.held == 0 && b.reject(&b.tuple, b.cursor.Lineage, err) {
		b.cursor.Input.CountFailed()
		return
	}
	if b.Redeliveries != nil && b.postpone(b.current(), b.cursor.Input, b.sink.anchors, cause) {
		return
	}
	b.Answers.Fail(b.cursor.Input, b.cursor.Lineage, cause)
	b.part.failed = true
}

// current returns the current tuple as the component can get it again.
func (b *nativeBolt) current() transfer.Delivery {
	return b.cursor.Batch.Again(b.cursor.Part, &b.tuple)
}

// postpone has the component get a tuple again that it has failed. The tuple continues in an edge below its anchors, so that these can be
// acked. It returns false if the tuple fails for good.
func (b *nativeBolt) postpone(d transfer.Delivery, by *intake.Input, anchors []acker.Anchor, cause *acker.Cause) bool {
	if !b.redelivers(by, anchors[0].Lineage) {
		return false
	}
	if b.RefusesRecord(cause) {
		return false
	}
	if b.CountFailure(&d, cause) || *anchors[0].Acc == 0 && b.ReturnsToSpout(&d, anchors[0].Lineage, cause) {
		if b.GiveUpAtOnce(d, anchors[0].Lineage, cause) {
			by.CountFailed()
			return true
		}
		if !b.Ending() {
			cause.GivenUp = d.Counted()
		}
		return false
	}
	by.CountFailed()
	d.Lineage = acker.Extend(anchors, anchors[0].Successor(b.Out.Random))
	b.Redeliver(d, cause)
	return true
}

// redelivers reports whether a tuple can be redelivered. The failure of a tick, a call or a replayed dead letter is reported instead.
func (b *nativeBolt) redelivers(by *intake.Input, lineage *acker.Lineage) bool {
	isReplay := b.replays() && b.IsReplay(lineage)
	return !by.Tick && !acker.IsCall(lineage.Time()) && !isReplay
}

// CauseOf returns the cause of a failure for an error of the component.
func (b *nativeBolt) causeOf(err error) *acker.Cause {
	cause := b.Cause(b.Hide(err.Error()))
	cause.File, cause.Line = guard.Position(err)
	cause.Action = b.decide(err, 1)
	return cause
}

// decide is task.Task.Decide for an error in Go.
func (b *nativeBolt) decide(err error, tuples int) errorclass.Action {
	return b.Decide(errorclass.Classes(b.Component.Implementation.ErrorClasses).Of(err), tuples)
}

// reportFailure reports the error of a call with one tuple. A built-in bolt names the row in its dead letter instead.
func (b *nativeBolt) reportFailure(err error, lineage *acker.Lineage) {
	if b.Component.Implementation.Type == gstorm.BuiltinImplementation {
		b.Failed(err, "")
		return
	}
	b.FailedRow(err, b.RowOf(lineage))
}
