package task

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/timercall"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// With checkpoints or rules for errors, a tuple that has failed too often becomes a dead letter of its bolt, and is replayed to that bolt
// alone. Its spout may be of an earlier run, and the other bolts of its tree have had their effects.

// keepsLetters reports whether the task makes the dead letters of the tuples that it fails. Those of a sink's process are the outbox's.
func (t *Task) keepsLetters() bool {
	wanted := t.Env.Checkpoints != nil || t.Settings.Errors != nil
	return wanted && t.Queue != nil && t.Env.Letters != nil && !t.writesGroups
}

// retryDelay returns the delay before the task looks at a tuple again that has failed.
func (t *Task) retryDelay(d *transfer.Delivery, cause *acker.Cause) time.Duration {
	switch {
	case cause.Action == errorclass.Retry:
	case cause.Action == errorclass.Isolate:
		return 0
	case d.Counted() == t.Settings.RetryMax, cause.Action == errorclass.DeadLetter && d.Counted() == 1:
		return 0 // it becomes a dead letter then
	case cause.Death != "" && t.RetriesForever() && t.isPoison(d):
		return redelivery.CrashDelay(d.Failures)
	case t.FailsBatches.Load() && t.Settings.Tick <= 0 && d.Failures > 1:
		return redelivery.ScatteredDelay(d.Failures, t.Out.Random.Fraction())
	}
	return redelivery.Delay(d.Failures)
}

func (t *Task) hasNoAttemptLeft(f *redelivery.Failed) bool {
	if f.Cause.Action != errorclass.Default {
		return f.Cause.Action == errorclass.DeadLetter
	}
	return redelivery.Exhausted(f.Counted(), t.Settings.RetryMax, false)
}

// GiveUpAtOnce makes a dead letter of a failed tuple without redelivering it, if the class of its error asks for one. It
// reports whether it has; the caller then acks the tuple.
func (t *Task) GiveUpAtOnce(d transfer.Delivery, lineage *acker.Lineage, cause *acker.Cause) bool {
	if cause.Action != errorclass.DeadLetter || acker.IsCall(lineage.Time()) || t.IsReplay(lineage) || t.Env.Drain.State().Carried() {
		return false
	}
	d.Lineage = *lineage
	letter, err := t.letterOf(&redelivery.Failed{Delivery: d, Cause: cause})
	return err == nil && t.Letters.Put([]*deadletters.Letter{letter}, "the tuple fails instead") == 1
}

// giveUp makes dead letters of the released tuples that are not to be attempted again, and returns the others. Their trees continue
// without them. A tuple whose letter can't be stored is attempted again.
func (t *Task) giveUp(due *redelivery.Released) []transfer.Delivery {
	var letters []*deadletters.Letter
	var indexes []int
	skipped := t.stuck.release(due)
	for i := range due.Failed {
		f := &due.Failed[i]
		if !t.keepsLetters() || !t.hasNoAttemptLeft(f) && skipped[f.Index] == nil {
			continue
		}
		if t.Memory.Timers == nil && t.IsReplay(&f.Lineage) {
			t.failReplay(f, skipped[f.Index])
			due.Tuples[f.Index].Tuple.Source = nil
			continue
		}
		letter, err := t.letterOf(f)
		if err != nil {
			t.Letters.LogProblem("a tuple has failed, and can't become a dead letter, because its values can't be encoded; it is retried", "error", err)
			t.stuck.conclude(skipped[f.Index], "", "its values can't be encoded: "+t.Hide(err.Error()))
			continue
		}
		letters, indexes = append(letters, letter), append(indexes, f.Index)
	}
	isGivenUp := func(d transfer.Delivery) bool { return d.Tuple.Source == nil }
	if len(letters) == 0 {
		return slices.DeleteFunc(due.Tuples, isGivenUp)
	}
	answers := t.NewAnswers() // the task's own may belong to another goroutine
	defer answers.Flush()
	stored := t.Letters.Put(letters, "the tuple is retried instead")
	for _, i := range indexes[stored:] {
		t.stuck.conclude(skipped[i], "", "the dead-letter list is full or can't be written; the log says which")
	}
	for n, i := range indexes[:stored] {
		t.stuck.conclude(skipped[i], letters[n].ID, "")
		d := &due.Tuples[i]
		t.Memory.Timers.givenUp(&d.Tuple)
		answers.Ack(nil, 0, &d.Lineage, 0)
		d.Tuple.Source = nil
	}
	return slices.DeleteFunc(due.Tuples, isGivenUp)
}

// failReplay gives up the tuple of a dead letter that is still on the list, so that the letter stays. stuck may be nil.
func (t *Task) failReplay(f *redelivery.Failed, stuck *stuckTuple) {
	t.stuck.conclude(stuck, t.ownMessage(&f.Lineage).Kept.Letter, "")
	answers := t.NewAnswers()
	answers.GiveUp(nil, &f.Lineage, f.Cause)
	answers.Flush()
}

// RequestGiveUp has the task make dead letters of the stuck tuples with some IDs, without another attempt, if it can. It does not
// wait: GivenUp has the outcomes. Any goroutine may call it.
func (t *Task) RequestGiveUp(ids map[string]bool) {
	s := &t.stuck
	if s.count.Load() == 0 || !t.keepsLetters() {
		return
	}
	causes := map[*acker.Cause]bool{}
	s.mu.Lock()
	s.outcomes = slices.DeleteFunc(s.outcomes, func(o stats.GivenUp) bool { return ids[o.ID] && o.Outcome == stats.GiveUpRefused })
	for _, e := range s.all {
		if ids[e.shown.ID] {
			e.skipped, causes[e.cause] = true, true
		}
	}
	s.mu.Unlock()
	t.Redeliveries.Hurry(func(f *redelivery.Failed) bool { return causes[f.Cause] })
}

// GivenUp returns the outcomes of RequestGiveUp for those of the IDs that the task knows. Any goroutine may call it.
func (t *Task) GivenUp(ids map[string]bool) (list []stats.GivenUp) {
	t.forgetHandled()
	s := &t.stuck
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.outcomes {
		if !ids[o.ID] {
			continue
		}
		if o.Letter != "" && t.Env.Journal != nil && t.Env.Journal.IsPending(o.Letter) {
			o.Outcome, o.Letter = stats.GiveUpPending, ""
			t.Env.Checkpoints.Request()
		}
		list = append(list, o)
	}
	for _, e := range s.all {
		o := stats.GivenUp{ID: e.shown.ID, Component: t.Component.ID, Outcome: stats.GiveUpRefused, Reason: e.shown.Refusal}
		switch {
		case !ids[o.ID], !e.skipped && o.Reason == "":
			continue
		case t.Stopped():
			o.Reason = "the bolt has ended"
		case e.skipped:
			o.Outcome = stats.GiveUpPending
		}
		list = append(list, o)
	}
	return list
}

func (t *Task) letterOf(f *redelivery.Failed) (letter *deadletters.Letter, err error) {
	if f.Tuple.Source == timerSource {
		letter, err = t.Letters.Letter(gstorm.TimerStream, timercall.Fields, &f.Tuple, f.Lineage.Time(), report.CauseOf(acker.Failed, f.Cause))
	} else {
		letter, err = t.InputLetter(&f.Tuple, &f.Lineage, f.Cause)
	}
	if err == nil {
		letter.Failures = uint64(f.Failures)
	}
	return letter, err
}

// InputLetter returns the dead letter of a tuple that the task has received. It names the tuple's place in its source, if that is known.
func (t *Task) InputLetter(tuple *gstorm.Tuple, lineage *acker.Lineage, cause *acker.Cause) (*deadletters.Letter, error) {
	letter, err := t.Letters.InputLetter(tuple, lineage.Time(), cause)
	if position := t.Env.PositionOf(lineage); err == nil && position != "" {
		letter.Message = quoted(position)
	}
	if from := t.Env.Plan.Component(tuple.Source.Component); err == nil && from != nil && from.IsSQLFunction() {
		letter.Signature = redelivery.SignatureOf(from)
		t.WarnOnce("result letters "+t.Component.ID, 0, "this dead letter has the result of a function, and its replay does not call the function again: "+
			"if that result is wrong, rebuild the query. Let the function raise an error for such rows, so that they can be replayed")
	} else if err == nil && from != nil && from.IsSharedView() {
		letter.Signature = redelivery.SignatureOf(from)
	}
	if m := t.ownMessage(lineage); err == nil && m.Replay() && m.Carried {
		letter.ID, letter.Replays = m.Kept.Letter, m.Kept.Replays+1
	} else if id := t.restored.origin(lineage).Letter; err == nil && id != "" {
		letter.ID, letter.Replays = id, 1
	}
	return letter, err
}

// replayInputs returns the dead letters that a process without timers is to get again; nil: there are none.
func (t *Task) replayInputs() *transfer.Batch {
	var list []transfer.Delivery
	for t.Letters.Waiting() {
		l, ok := t.Letters.Next()
		if !ok {
			break
		}
		if tuple := t.Letters.InputOf(&l); tuple != nil {
			lineages := t.Env.Trackers[t.ID].Open(redelivery.MessageOf(&l), l.Time, 1, nil)
			list = append(list, transfer.Delivery{Tuple: *tuple, Lineage: lineages[0]})
		}
	}
	if list == nil {
		return nil
	}
	return t.Convert(transfer.NewBatch(list, t.Env.Now()))
}

// SettleReplays records the ends of the trees of a task that begins no others than those of replays.
func (t *Task) SettleReplays() {
	for _, o := range t.Env.Trackers[t.ID].Outcomes(nil) {
		t.Letters.Replayed(&o, time.Now())
	}
}

// quoted returns a text as JSON.
func quoted(text string) string {
	encoded, _ := json.Marshal(text) // a string can always be encoded
	return string(encoded)
}
