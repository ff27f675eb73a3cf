package task

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/value/errorclass"
	"github.com/gstorm/gstorm/internal/value/record"
)

// RedeliveryLineages returns the lineages of the tuples that wait for redelivery.
func (t *Task) RedeliveryLineages() (list []acker.Lineage) {
	for _, d := range t.Redeliveries.Values() {
		list = append(list, d.Lineage)
	}
	return list
}

// fewestWaiting is how many tuples may wait behind failed ones however small the task's queue is.
const fewestWaiting = 1024

// mostWaiting returns how many tuples may wait for blocked keys.
func (t *Task) mostWaiting() int { return max(t.Settings.QueueTuples, fewestWaiting) }

// blocksAll reports whether so many tuples wait for blocked keys that the task takes no more.
func (t *Task) blocksAll() bool {
	return t.Redeliveries.Blocking() && t.Redeliveries.Exceeds(t.mostWaiting(), t.Settings.QueueBytes)
}

// TakeBatch returns the redeliveries that are due, or with all set those with any delay; or else the calls for timers, or the oldest
// batch in the queue. nil: there is none of that, or as many tuples wait for blocked keys as the queue may have.
func (t *Task) TakeBatch(all bool) *transfer.Batch {
	batch := t.takeBatch(all)
	for t.Stepping != nil && batch != nil {
		if rest := t.Stepping.failChosen(batch); rest != nil {
			return rest
		}
		batch = t.takeBatch(all)
	}
	return batch
}

// MayWork evicts state, and reports whether the bolt may change more of it. It may not before the workers have started together, after the last
// checkpoint, and under backpressure from the disk or from checkpoints. The task is woken when it may again.
func (t *Task) MayWork(ending bool) bool {
	return t.Env.Checkpoints.Started() && !t.Env.Drain.State().Carried() && t.Memory.eviction.Admits(ending)
}

func (t *Task) takeBatch(all bool) *transfer.Batch {
	t.stuck.handedOver()
	if t.releasing.Load() {
		t.releasing.Store(false)
	}
	if !t.MayWork(all) {
		return nil
	}
	timers := t.Memory.Timers
	if t.QueueFirst && timers == nil && !t.blocksAll() {
		t.QueueFirst = false
		if batch := t.TakeQueued(); batch != nil {
			return batch
		}
	}
	t.obsolete.Tidy(t.Redeliveries)
	if !t.Redeliveries.Empty() {
		t.releasing.Store(true) // storing dead letters can take so long that the run would count as stalled
		due := t.Redeliveries.Take(all, func(id uint64) bool { return t.InFlight.Has([]uint64{id}) })
		timers.unblock(due.Keys, due.Unadmitted)
		if due.More {
			t.WakeUp()
		}
		if tuples := t.giveUp(&due); len(tuples) > 0 {
			t.obsolete.Disarm(tuples)
			if batch := timers.repeat(transfer.NewBatch(tuples, t.Env.Now())); batch != nil {
				return batch
			}
		}
		t.releasing.Store(false)
		if !all && t.blocksAll() {
			return nil // backpressure
		}
	}
	if timers != nil {
		return timers.take()
	}
	if t.Letters != nil && !InProcess(t.Component) {
		if batch := t.replayInputs(); batch != nil {
			return batch
		}
	}
	return t.TakeQueued()
}

// BlockedInFlight returns the IDs of the unanswered tuples whose keys are blocked, by key.
func (t *Task) BlockedInFlight() map[string][]uint64 {
	ids := map[string][]uint64{}
	t.InFlight.Each(func(id uint64, f *intake.Tuple) {
		for tuple := range f.Redeliverable() {
			if key := t.KeyOf(tuple); t.Redeliveries.Blocks(key) {
				ids[key] = append(ids[key], id)
			}
			if f.IDs() > 1 {
				id++
			}
		}
	})
	return ids
}

// FailTuple answers a tuple in flight that its component has failed. id is its ID if the component returns the later tuples of its
// key (multilang.FeatureOrder), in which case the tuple may be one of these; otherwise 0.
func (t *Task) FailTuple(f *intake.Tuple, cause *acker.Cause, id uint64) {
	if cause != nil && !f.Input.Tick {
		t.checksOrder.Do(t.warnOfOvertaking)
	}
	if f.Again == nil || f.Input.Tick || t.RefusesRecord(cause) {
		t.Answers.Answer(f, cause)
		return
	}
	key := t.KeyOf(f.Again.Tuple)
	if id != 0 && t.Redeliveries.Blocks(key) {
		t.reportWaiting(&f.Lineage)
		t.redeliver(key, t.Answers.Postpone(f, t.Out.Random), nil, id)
		return
	}
	f.Input.CountFailed()
	if t.again(f, key, cause, id) {
		return
	}
	if id != 0 { // the tuples that the process returns must not be overtaken either
		t.Redeliveries.Add(key, nil, t.Env.Manual.Now(), id, nil)
	}
	if t.GiveUpAtOnce(*f.Again, &f.Lineage, cause) {
		t.Answers.Release(f)
		return
	}
	if !t.Ending() {
		cause.GivenUp = f.Again.Counted()
	}
	t.Answers.GiveUp(f.Input, &f.Lineage, cause)
}

// warnOfOvertaking names a table in which the retry of a failed tuple can replace a newer row.
func (t *Task) warnOfOvertaking() {
	if table := t.Env.Plan.OvertakenIn(t.Component); table != nil {
		t.Log.Warn(fmt.Sprintf("later tuples overtake a failed one here, so its retry replaces their row in %s if they have its key. "+
			"A step of a flow keeps that order if its input has the key, and so does a bolt with state", table.ID))
	}
}

// RefusesRecord reports whether a sink has failed a batch because its record disagrees with the checkpoint. The failure is not retried: it goes
// to the sink's outbox, which stops the run.
func (t *Task) RefusesRecord(cause *acker.Cause) bool {
	if cause == nil || t.Component.Config[gstorm.WriterRecord] != true {
		return false
	}
	_, refuses := record.ParseRefusal(cause.Reason)
	return refuses
}

// Decide returns what the task does about an error with some classes, in a call with so many tuples.
func (t *Task) Decide(classes []string, tuples int) errorclass.Action {
	action := t.Settings.Errors.Decide(classes, tuples)
	if action != errorclass.Retry && !t.keepsLetters() {
		return errorclass.Default
	}
	return action
}

// CountFailure adds a failure to a tuple, and reports whether the tuple has to fail its tree.
func (t *Task) CountFailure(d *transfer.Delivery, cause *acker.Cause) bool {
	if cause.Action == errorclass.Isolate && d.Alone { // the bolt can't be made to end its batches
		cause.Action = errorclass.Default
	}
	d.Alone = d.Alone || cause.Action == errorclass.Isolate
	if d.Failures++; cause.Action.Excuses() {
		d.Excused++
	}
	if t.Ending() { // it can't wait for the end of an outage
		return t.FailedOften(d.Failures)
	}
	return t.FailedOften(d.Counted())
}

// FailedOften reports whether a tuple that its component has now failed once more has to fail its tree (gstorm.retry.max).
func (t *Task) FailedOften(failures int) bool {
	endAwaitsRetries := t.Memory.Timers != nil || t.Memory.Table != nil && !InProcess(t.Component)
	return t.Ending() && !endAwaitsRetries || redelivery.Exhausted(failures, t.mostFailures(), t.Ending())
}

// IsLastAttempt reports whether a tuple with so many failures becomes a dead letter at its next one.
func (t *Task) IsLastAttempt(failures int) bool { return failures+1 == t.Settings.RetryMax }

// RetriesForever reports whether bolts get their failed tuples again, and the user has not said what becomes of those that keep failing.
func (t *Task) RetriesForever() bool { return t.Env.Atomic && t.Settings.RetryMax == 0 }

// ReturnsToSpout reports whether a tuple that has now failed once more fails its tree, so that the spout decides about it, as on Storm.
func (t *Task) ReturnsToSpout(d *transfer.Delivery, lineage *acker.Lineage, cause *acker.Cause) bool {
	if cause.Action != errorclass.Default {
		return false
	}
	stops := t.Env.Drain.State().Requested() // the last checkpoint acks the message
	if !lineage.Sole() || !t.RetriesForever() || stops || !t.isPoison(d) {
		return false
	}
	t.WarnOnce("returned "+t.Component.ID, 0, fmt.Sprintf("a tuple has failed %d times while this bolt has handled others, so its spout gets a fail, "+
		"as for each such tuple: %s. Set %s to make dead letters of them instead", d.Failures, report.SummaryLine(cause.Reason), gstorm.RetryMax))
	return true
}

// isPoison is redelivery.Poison.Failed.
func (t *Task) isPoison(d *transfer.Delivery) bool {
	fingerprint, _ := Fingerprint(&d.Tuple)
	if t.poison.Failed(fingerprint, d.Counted(), t.Inputs.AckedSoFar()) {
		return true
	}
	hasProof := func(other *Task) bool { return other.Component == t.Component && other.poison.IsProven(fingerprint) }
	return slices.ContainsFunc(t.Env.Own, hasProof) // a replay may go to another task
}

// mostFailures returns after how many failures a tuple fails its tree while the task is not ending; 0: it never does.
func (t *Task) mostFailures() int {
	if t.keepsLetters() {
		return 0 // see giveUp
	}
	return t.Settings.RetryMax
}

// Again has the next process get a tuple that the last one has not answered. With a cause, that counts as a failure of the tuple.
// It returns false if the tuple can't be redelivered.
func (t *Task) Again(f *intake.Tuple, cause *acker.Cause) bool {
	return f.Again != nil && !f.Input.Tick && t.again(f, t.KeyOf(f.Again.Tuple), cause, 0)
}

func (t *Task) again(f *intake.Tuple, key string, cause *acker.Cause, id uint64) bool {
	if acker.IsCall(f.Lineage.Time()) {
		return false
	}
	if cause != nil {
		if t.CountFailure(f.Again, cause) || !f.HadEffects() && t.ReturnsToSpout(f.Again, &f.Lineage, cause) {
			return false
		}
	}
	if cause != nil && t.reportsRetry(f.Again.Failures) {
		t.ReportRetry(&f.Lineage)
	}
	if cause != nil && f.Lineage.Unreliable() && t.Habits().StormAPI {
		t.WarnOnce("unreliable retries "+t.Component.ID, 0, "this bolt gets an unreliable tuple again that it has failed, which Storm would drop. If it keeps failed tuples in a buffer, "+
			"it repeats them: catch the error and ack them. If the tuple crashes it, it loses its memory each time: set "+gstorm.RetryMax+" to 1 for the bolt")
	}
	if f.HadEffects() {
		t.noteRepeatedEffects()
	}
	t.redeliver(key, t.Answers.Postpone(f, t.Out.Random), cause, id)
	return true
}

// ReportRetry tells the spouts of a tuple that it is stuck: see acker.Ledger.Retries.
func (t *Task) ReportRetry(l *acker.Lineage) {
	for e := range l.Edges() {
		t.Env.Update(e.Root.Task(), []acker.Update{{Root: e.Root}})
	}
}

// reportWaiting is ReportRetry for a tuple behind a failed one of its key, if it may share its tree. Otherwise one stuck key would stop the source.
func (t *Task) reportWaiting(l *acker.Lineage) {
	if t.AnswersAtOnce {
		t.ReportRetry(l)
	}
}

// reportsRetry reports whether the spout's ledger learns of a retry at a tuple's failure with this number.
func (t *Task) reportsRetry(failures int) bool {
	if t.AnswersAtOnce {
		return failures == 1
	}
	return failures == redelivery.PoisonAttempts
}

// Redeliver has a bolt in Go get a tuple again that it has failed.
func (t *Task) Redeliver(d transfer.Delivery, cause *acker.Cause) {
	t.redeliver(t.KeyOf(d.Tuple), d, cause, 0)
}

// RedeliverInOrder is Redeliver for tuples that have to stay in order whatever their keys are. cause is nil for one that has not failed.
func (t *Task) RedeliverInOrder(d transfer.Delivery, cause *acker.Cause) {
	t.redeliver("[]", d, cause, 0)
}

// redeliver has the component get a tuple again. cause is why it has failed; nil: it has not.
func (t *Task) redeliver(key string, d transfer.Delivery, cause *acker.Cause, id uint64) {
	due := t.Env.Manual.Now()
	if skipped := t.noteRedelivery(key, &d, cause); cause != nil && !skipped {
		due = due.Add(t.retryDelay(&d, cause))
	}
	t.Memory.Timers.awaitRetry(&d)
	t.Redeliveries.Add(key, &d, due, id, cause)
	if cause != nil {
		t.obsolete.Failed(d.Tuple, t.Redeliveries)
	}
}

// Withhold keeps a tuple from the component if its key is blocked, and reports whether it has. own returns the lineage that the tuple
// then has. The goroutine that takes the task's batches calls it for each tuple, while Redeliveries.Blocking is true.
func (t *Task) Withhold(d transfer.Delivery, own func() acker.Lineage) bool {
	key := t.KeyOf(d.Tuple)
	if !t.Redeliveries.Blocks(key) {
		return false
	}
	d.Lineage = own()
	t.reportWaiting(&d.Lineage)
	t.Memory.Timers.awaitRetry(&d)
	return t.Redeliveries.Withhold(key, redelivery.Admitted, &d)
}

// keyReaders are the readers of a task's keys, by input; nil for an input whose tuples have none.
type keyReaders struct {
	mu      sync.Mutex // guards byInput, and the readers
	byInput map[[2]string]*keys.Reader
}

// KeyOf returns the canonical key by which a tuple is kept in order. It is "" if the task is not Ordered, or the tuple has no key:
// the bolt has neither state nor a fields grouping for it, or its values are invalid, which the component reports.
func (t *Task) KeyOf(tuple gstorm.Tuple) string {
	switch {
	case !t.Ordered:
		return ""
	case tuple.Source == timerSource:
		return timerOf(&tuple).Key
	case t.Component.OrdersCalls() && t.Component.IsSQLFunction():
		numbers, _, _ := t.Component.Config.Strings(gstorm.OrderKey) // Validate has checked it
		row, _ := tuple.String("row")                                // the query reports a call without one
		return callrow.Key(row, numbers)
	}
	t.keys.mu.Lock()
	defer t.keys.mu.Unlock()
	if t.keys.byInput == nil {
		t.keys.byInput = map[[2]string]*keys.Reader{}
		for _, in := range t.Component.Inputs {
			if t.Component.OrdersCalls() {
				in.Grouping, in.Fields = gstorm.FieldsGrouping, plan.Names(t.Component.Config[gstorm.OrderKey])
			}
			if in.Grouping == gstorm.FieldsGrouping || t.Memory.Table != nil {
				t.keys.byInput[[2]string{in.From, in.StreamID()}] = &keys.Reader{Fields: in.Fields}
			}
		}
	}
	r := t.keys.byInput[[2]string{tuple.Source.Component, tuple.Source.Stream}]
	if r == nil {
		return ""
	}
	text, _ := r.Read(&tuple) // there is no text after an error
	return string(text)
}

// RowOf returns the file and line or the offset of the row from which a tuple derives; "": unknown.
func (t *Task) RowOf(lineage *acker.Lineage) string {
	position := t.Env.PositionOf(lineage)
	if strings.HasPrefix(position, "message ") || strings.HasPrefix(position, "spout ") { // these don't help to find it
		return ""
	}
	return t.Hide(position)
}
