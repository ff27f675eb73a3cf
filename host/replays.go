package host

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/packed"
)

const (
	// letterInterval is how often the list is checked for dead letters to be replayed.
	letterInterval = time.Second
	// replaysAtOnce limits the trees of replays that a spout task has at one time.
	replaysAtOnce = 100
)

// replays are dead letters that a task emits again. The list itself says which ones, so a request survives the program that
// made it and the worker. A letter stays on the list until its tree is acked.
type replays struct {
	mu      sync.Mutex // guards all below
	waiting []deadletters.Letter
	begun   map[string]bool // emitted letters whose end is not on the list yet
	acked   []string        // letters to be removed from the list
	ends    int             // number of replays that have ended
}

// replaying returns the tasks of this worker that emit dead letters again.
func (w *Worker) replaying() (tasks []*retries) {
	for _, t := range w.own {
		if t.retries != nil && t.retries.replaying {
			tasks = append(tasks, t.retries)
		}
	}
	return tasks
}

// watchLetters finds the letters that tasks are to replay, until ctx ends.
func (w *Worker) watchLetters(ctx context.Context, tasks []*retries) {
	if len(tasks) == 0 {
		return
	}
	every := time.NewTicker(letterInterval)
	defer every.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-every.C:
			w.findLetters(tasks)
		}
	}
}

// findLetters tells tasks which letters they are to replay.
func (w *Worker) findLetters(tasks []*retries) {
	if len(tasks) > 0 && w.options.Letters.Changed() {
		ends := make([]int, len(tasks))
		for i, r := range tasks {
			ends[i] = r.replays.count()
		}
		all, _, err := w.options.Letters.All()
		if err != nil {
			w.log.Error("the dead letters can't be read", "error", err)
		}
		for i, r := range tasks {
			r.want(all, ends[i])
		}
	}
	for _, r := range tasks {
		r.drop()
		if r.waiting() {
			w.trackers[r.id].signal()
		}
	}
}

func (p *replays) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ends
}

// want sets the letters to be replayed. all was read when ends replays had ended; if another one has ended since, all is
// outdated, and the changed list is read again soon.
func (r *retries) want(all []deadletters.Letter, ends int) {
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	r.replays.waiting = nil
	if r.replays.ends != ends {
		return
	}
	for i := range all {
		l := &all[i]
		if l.Asked && l.Component == r.component.ID && r.home(l) == r.id && !r.replays.begun[l.ID] {
			r.replays.waiting = append(r.replays.waiting, *l)
		}
	}
}

// drop removes the letters whose trees were acked. If that fails it is tried again later, and they are not replayed in the
// meantime.
func (r *retries) drop() {
	r.replays.mu.Lock()
	acked := r.replays.acked
	r.replays.acked = nil
	r.replays.mu.Unlock()
	if len(acked) == 0 {
		return
	}
	_, err := r.list.Drop(stats.LetterChoice{IDs: acked})
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	if err != nil {
		r.log.Error("dead letters that were replayed and acked can't be removed", "error", err)
		r.replays.acked = append(r.replays.acked, acked...)
		return
	}
	for _, id := range acked {
		delete(r.replays.begun, id)
	}
	r.replays.ends++
}

// waiting reports whether letters are waiting to be emitted.
func (r *retries) waiting() bool {
	if !r.replaying {
		return false
	}
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	return len(r.replays.waiting) > 0
}

// next returns the next letter to be emitted, unless there is none or too many are pending.
func (r *retries) next() (l deadletters.Letter, ok bool) {
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	if len(r.replays.waiting) == 0 || len(r.replays.begun) >= replaysAtOnce {
		return l, false
	}
	l, r.replays.waiting = r.replays.waiting[0], r.replays.waiting[1:]
	if r.replays.begun == nil {
		r.replays.begun = map[string]bool{}
	}
	r.replays.begun[l.ID] = true
	return l, true
}

// replay emits waiting letters. If the component is emitting right now it does nothing and is called again later.
func (l *spoutLoop) replay() {
	if !l.retries.waiting() || !l.active || l.replaced || l.ending() || !l.retries.emitting.TryLock() {
		return
	}
	defer l.retries.emitting.Unlock()
	if c := l.worker.commits; c != nil {
		if !c.gate.tryEnter() {
			return // the loop comes again
		}
		defer c.leave()
	}
	for {
		letter, ok := l.retries.next()
		if !ok {
			break
		}
		l.emitAgain(&letter)
	}
	l.out.Flush()
}

func (l *spoutLoop) emitAgain(letter *deadletters.Letter) {
	t := gstorm.Tuple{JSON: letter.Values, Packed: letter.Packed}
	var values gstorm.Values
	var err error
	if t.Packed != nil {
		t.JSON = nil
		values, err = packed.Values(t.Packed)
		if inProcess(l.component) {
			t.Packed, t.Values = nil, values // as it was emitted
		}
	} else {
		values, err = (&gstorm.Tuple{JSON: t.JSON, Source: &gstorm.Source{Component: letter.Component}}).Decode()
	}
	owner := message{generation: l.generation, kept: &keptTuple{letter: letter.ID}}
	targets, fault := l.out.Route(letter.Stream, letter.Direct, &t, len(values))
	if err == nil {
		err = fault
	}
	if err != nil {
		l.refuse(owner, 0, err.Error())
		return
	}
	at, err := l.eventTime(&t)
	if err != nil {
		l.refuse(owner, 0, err.Error())
		return
	}
	l.send(owner, &t, targets, at)
}

// replayed records the end of a letter's tree.
func (r *retries) replayed(o *acker.Outcome[message], now time.Time) {
	id := o.Owner.kept.letter
	if o.Kind == acker.Acked {
		r.log.Info("a dead letter was replayed and acked", slog.String("letter", id))
		r.replays.mu.Lock()
		r.replays.acked = append(r.replays.acked, id)
		r.replays.mu.Unlock()
		r.drop()
		return
	}
	cause := causeOf(o.Kind, o.Cause)
	if err := r.list.Failed(id, now, cause); err != nil {
		r.log.Error("that the replay of a dead letter has failed can't be written", slog.String("letter", id), slog.Any("error", err))
		return // it is not replayed again before the task starts anew
	}
	r.log.Warn("the replay of a dead letter has failed", slog.String("letter", id), slog.String("cause", cause.Reason))
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	delete(r.replays.begun, id)
	r.replays.ends++
}
