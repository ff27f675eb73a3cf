package host

import (
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/transfer"
)

// repeatedLineages returns the lineages of the tuples that wait for redelivery.
func (t *task) repeatedLineages() (list []acker.Lineage) {
	for _, d := range t.repeats.values() {
		list = append(list, d.Lineage)
	}
	return list
}

// takeBatch returns the repeated tuples that are due, or else the calls for timers, or the oldest batch in the queue; nil: there is
// none of that.
func (t *task) takeBatch(all bool) *transfer.Batch {
	timers := t.memory.timers
	if due := t.repeats.take(all); due != nil {
		if batch := timers.repeat(transfer.NewBatch(due, t.worker.now())); batch != nil {
			return batch
		}
	}
	if timers != nil {
		return timers.take()
	}
	return t.queue.Take()
}

// failTuple answers a tuple in flight that its component has failed.
func (t *task) failTuple(f *intake.Tuple, cause *acker.Cause) {
	if f.Again == nil || f.Input.Tick || acker.IsCall(f.Lineage.Time()) {
		t.answers.Answer(f, cause)
		return
	}
	f.Input.CountFailed()
	if !t.again(t.answers, f, true) {
		if !t.ending() {
			cause.GivenUp = f.Again.Failures
		}
		t.answers.GiveUp(f.Input, &f.Lineage, cause)
	}
}

// failedOften reports whether a tuple that its component has now failed once more must not be given to it again (gstorm.retry.max).
func (t *task) failedOften(failures int) bool {
	return t.ending() && t.memory.timers == nil || exhausted(failures, t.settings.retryMax, t.ending())
}

// again has the component get a tuple again that was in flight. failed says that the component has failed it. It returns false if the
// tuple can't be given to it again.
func (t *task) again(answers *intake.Answers, f *intake.Tuple, failed bool) bool {
	if f.Again == nil || f.Input.Tick || acker.IsCall(f.Lineage.Time()) {
		return false
	}
	delay := time.Duration(0)
	if failed {
		if f.Again.Failures++; t.failedOften(f.Again.Failures) {
			return false
		}
		delay = retryPause(f.Again.Failures)
	}
	t.redeliver(answers.Postpone(f, t.out.Random), delay)
	return true
}

// redeliver has the component get a tuple again after a delay.
func (t *task) redeliver(d transfer.Delivery, delay time.Duration) {
	t.memory.timers.failed(&d.Tuple)
	t.repeats.add(d, time.Now().Add(delay))
}
