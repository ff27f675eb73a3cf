package task

import (
	"cmp"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/timercall"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// StoreLetters makes dead letters of calls that have failed for good. It returns how many of them, the first ones, are on disk. All are written
// at once, because timers and checkpoints wait meanwhile.
func (s *Timers) storeLetters(failed []acker.Outcome[tree.Message]) int {
	if len(failed) == 0 || s.task.Letters.Max == 0 {
		return 0
	}
	var letters []*deadletters.Letter
	for i := range failed {
		o := &failed[i]
		var letter *deadletters.Letter
		var err error
		if d, deferred := o.Owner.Value.(*deferredTuple); deferred {
			letter, err = s.task.Letters.InputLetter(&d.tuple, d.at, o.Cause)
		} else {
			at, _ := o.Owner.Value.(int64)
			letter, err = s.task.Letters.Letter(gstorm.TimerStream, timercall.Fields, &gstorm.Tuple{JSON: o.Owner.Kept.JSON}, at, report.CauseOf(o.Kind, o.Cause))
		}
		if err != nil {
			break
		}
		if o.Cause != nil {
			letter.Failures = uint64(max(1, o.Cause.GivenUp))
		}
		letters = append(letters, letter)
	}
	stored := s.task.Letters.Put(letters, "calls for timers are lost")
	s.task.Letters.EmitLost(letters[stored:])
	return stored
}

// replay appends the calls that were dead letters, and are to be replayed.
func (s *Timers) replay(list []transfer.Delivery) []transfer.Delivery {
	for s.task.Letters.Waiting() {
		l, ok := s.task.Letters.Next()
		if !ok {
			break
		}
		owner := tree.Message{Value: l.Time, Kept: &tree.Kept{Letter: l.ID}}
		call := gstorm.Tuple{Source: timerSource, JSON: l.Values}
		task, err := s.task.ownerOfTimer(&call)
		if input := s.task.Letters.InputOf(&l); input != nil { // it was deferred
			call, task, err = *input, s.task.home(&l), nil
		}
		if err != nil || task != s.task.ID {
			s.tracker.Refuse(owner, s.task.Cause(fmt.Sprint(cmp.Or(err, fmt.Errorf("the key of the timer belongs to task %d now, in another worker", task)))))
			continue
		}
		lineages := s.tracker.Open(owner, l.Time, 1, nil)
		if batch := s.task.Convert(transfer.NewBatch([]transfer.Delivery{{Tuple: call, Lineage: lineages[0]}}, 0)); batch != nil {
			list = append(list, batch.Deliveries...)
		}
	}
	return list
}

// ownerOfTimer returns the task that has the key of a timer's call.
func (t *Task) ownerOfTimer(call *gstorm.Tuple) (int, error) {
	return selection.Owner(t.Component, &state.Change{State: gstorm.Timers, Key: timerOf(call).Key})
}

// home returns which task of the component replays a letter. A timer's call belongs to the task that has its key.
func (t *Task) home(l *deadletters.Letter) int {
	if t.Memory.Timers != nil && l.Stream == gstorm.TimerStream {
		if task, err := t.ownerOfTimer(&gstorm.Tuple{JSON: l.Values}); err == nil && (t.Env.Has(task) || t.Env.Journal != nil) {
			return task
		}
	}
	if by := t.Component.GroupedBy(); len(by) > 0 && len(t.Component.TaskIDs) > 1 && t.Memory.Outbox == nil {
		if tuple := t.Letters.InputOf(l); tuple != nil { // its key may belong to another task than when it failed
			key, err := (&keys.Reader{Fields: by}).Read(withTypedKeys(t.Component, tuple))
			if task, wrong := selection.Owner(t.Component, &state.Change{Key: string(key)}); err == nil && wrong == nil {
				return task
			}
		}
	}
	return deadletters.Home(l, t.Component.TaskIDs)
}
