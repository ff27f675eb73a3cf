package host

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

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
	if len(failed) == 0 || s.task.retries.max == 0 {
		return 0
	}
	letters, now := make([]*deadletters.Letter, len(failed)), time.Now()
	for i := range failed {
		o, failures := &failed[i], 1
		if o.Cause != nil {
			failures = max(failures, o.Cause.GivenUp)
		}
		if d, deferred := o.Owner.value.(*deferredTuple); deferred {
			letter, err := s.task.inputLetter(&d.tuple, d.at, o.Cause)
			if err != nil {
				letters = letters[:i]
				break
			}
			letter.Failures, letters[i] = uint64(failures), letter
			continue
		}
		at, _ := o.Owner.value.(int64)
		letters[i] = &deadletters.Letter{
			Component: s.task.component.ID, Task: s.task.id, Stream: gstorm.TimerStream, Message: strconv.Quote(time.UnixMilli(at).UTC().Format(time.RFC3339Nano)), Time: at,
			Fields: timercall.Fields, Values: o.Owner.kept.json, Failures: uint64(failures), First: now, Last: now, Cause: causeOf(o.Kind, o.Cause),
		}
	}
	return s.task.retries.put(letters, "calls for timers are lost")
}

// replay appends the calls that were dead letters, and are to be replayed.
func (s *timers) replay(list []transfer.Delivery) []transfer.Delivery {
	for s.task.retries.waiting() {
		l, ok := s.task.retries.next()
		if !ok {
			break
		}
		owner := message{value: l.Time, kept: &keptTuple{letter: l.ID}}
		call := gstorm.Tuple{Source: timerSource, JSON: l.Values}
		task, err := s.task.ownerOfTimer(&call)
		if input := s.task.inputOf(&l); input != nil { // it was deferred
			call, task, err = *input, s.task.retries.home(&l), nil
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
func (r *retries) home(l *deadletters.Letter) int {
	if r.memory.timers != nil && l.Stream == gstorm.TimerStream {
		if task, err := r.ownerOfTimer(&gstorm.Tuple{JSON: l.Values}); err == nil && r.worker.has(task) {
			return task
		}
	}
	if by := r.component.GroupedBy(); len(by) > 0 && len(r.component.TaskIDs) > 1 && r.memory.outbox == nil {
		if t := r.inputOf(l); t != nil { // its key may belong to another task than when it failed
			key, err := (&keys.Reader{Fields: by}).Read(t)
			if task, wrong := selection.Owner(r.component, &state.Change{Key: string(key)}); err == nil && wrong == nil {
				return task
			}
		}
	}
	return deadletters.Home(l, r.component.TaskIDs)
}
