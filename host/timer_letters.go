package host

import (
	"cmp"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/timercall"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/keys"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// storeLetters makes dead letters of calls that have failed for good. It returns how many of them, the first ones, are on disk. All are written
// at once, because timers and commits wait meanwhile.
func (s *timers) storeLetters(failed []acker.Outcome[message]) int {
	if len(failed) == 0 || s.task.letters.max == 0 {
		return 0
	}
	var letters []*deadletters.Letter
	for i := range failed {
		o := &failed[i]
		var letter *deadletters.Letter
		var err error
		if d, deferred := o.Owner.value.(*deferredTuple); deferred {
			letter, err = s.task.letters.inputLetter(&d.tuple, d.at, o.Cause)
		} else {
			at, _ := o.Owner.value.(int64)
			letter, err = s.task.letters.letter(gstorm.TimerStream, timercall.Fields, &gstorm.Tuple{JSON: o.Owner.kept.json}, at, causeOf(o.Kind, o.Cause))
		}
		if err != nil {
			break
		}
		if o.Cause != nil {
			letter.Failures = uint64(max(1, o.Cause.GivenUp))
		}
		letters = append(letters, letter)
	}
	return s.task.letters.put(letters, "calls for timers are lost")
}

// replay appends the calls that were dead letters, and are to be replayed.
func (s *timers) replay(list []transfer.Delivery) []transfer.Delivery {
	for s.task.letters.waiting() {
		l, ok := s.task.letters.next()
		if !ok {
			break
		}
		owner := message{value: l.Time, kept: &keptTuple{letter: l.ID}}
		call := gstorm.Tuple{Source: timerSource, JSON: l.Values}
		task, err := s.task.ownerOfTimer(&call)
		if input := s.task.letters.inputOf(&l); input != nil { // it was deferred
			call, task, err = *input, s.task.home(&l), nil
		}
		if err != nil || task != s.task.id {
			s.tracker.refuse(owner, s.task.cause(fmt.Sprint(cmp.Or(err, fmt.Errorf("the key of the timer belongs to task %d now, in another worker", task)))))
			continue
		}
		lineages := s.tracker.open(owner, l.Time, 1, nil)
		list = append(list, transfer.Delivery{Tuple: call, Lineage: lineages[0]})
	}
	return list
}

// ownerOfTimer returns the task that has the key of a timer's call.
func (t *task) ownerOfTimer(call *gstorm.Tuple) (int, error) {
	return selection.Owner(t.component, &state.Change{State: gstorm.Timers, Key: t.memory.timers.id(call).key})
}

// home returns which task of the component replays a letter. A timer's call belongs to the task that has its key.
func (t *task) home(l *deadletters.Letter) int {
	if t.memory.timers != nil && l.Stream == gstorm.TimerStream {
		if task, err := t.ownerOfTimer(&gstorm.Tuple{JSON: l.Values}); err == nil && t.worker.has(task) {
			return task
		}
	}
	if by := t.component.GroupedBy(); len(by) > 0 && len(t.component.TaskIDs) > 1 && t.memory.outbox == nil {
		if tuple := t.letters.inputOf(l); tuple != nil { // its key may belong to another task than when it failed
			key, err := (&keys.Reader{Fields: by}).Read(tuple)
			if task, wrong := selection.Owner(t.component, &state.Change{Key: string(key)}); err == nil && wrong == nil {
				return task
			}
		}
	}
	return deadletters.Home(l, t.component.TaskIDs)
}
