package task

import (
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/transfer"
)

// RedeliveryLineages returns the lineages of the tuples that wait for redelivery.
func (t *Task) RedeliveryLineages() (list []acker.Lineage) {
	for _, d := range t.Redeliveries.Values() {
		list = append(list, d.Lineage)
	}
	return list
}

// TakeBatch returns the repeated tuples that are due, or else the calls for timers, or the oldest batch in the queue; nil: there is
// none of that.
func (t *Task) TakeBatch(all bool) *transfer.Batch {
	timers := t.Memory.Timers
	if due := t.Redeliveries.Take(all); due != nil {
		if batch := timers.repeat(transfer.NewBatch(due, t.Env.Now())); batch != nil {
			return batch
		}
	}
	if timers != nil {
		return timers.take()
	}
	return t.Queue.Take()
}

// FailTuple answers a tuple in flight that its component has failed.
func (t *Task) FailTuple(f *intake.Tuple, cause *acker.Cause) {
	if f.Again == nil || f.Input.Tick || acker.IsCall(f.Lineage.Time()) {
		t.Answers.Answer(f, cause)
		return
	}
	f.Input.CountFailed()
	if !t.Again(t.Answers, f, true) {
		if !t.Ending() {
			cause.GivenUp = f.Again.Failures
		}
		t.Answers.GiveUp(f.Input, &f.Lineage, cause)
	}
}

// FailedOften reports whether a tuple that its component has now failed once more must not be given to it again (gstorm.retry.max).
func (t *Task) FailedOften(failures int) bool {
	return t.Ending() && t.Memory.Timers == nil || redelivery.Exhausted(failures, t.Settings.retryMax, t.Ending())
}

// Again has the component get a tuple again that was in flight. failed says that the component has failed it. It returns false if the
// tuple can't be given to it again.
func (t *Task) Again(answers *intake.Answers, f *intake.Tuple, failed bool) bool {
	if f.Again == nil || f.Input.Tick || acker.IsCall(f.Lineage.Time()) {
		return false
	}
	delay := time.Duration(0)
	if failed {
		if f.Again.Failures++; t.FailedOften(f.Again.Failures) {
			return false
		}
		delay = redelivery.Delay(f.Again.Failures)
	}
	t.Redeliver(answers.Postpone(f, t.Out.Random), delay)
	return true
}

// Redeliver has the component get a tuple again after a delay.
func (t *Task) Redeliver(d transfer.Delivery, delay time.Duration) {
	t.Memory.Timers.failed(&d.Tuple)
	t.Redeliveries.Add(d, time.Now().Add(delay))
}
