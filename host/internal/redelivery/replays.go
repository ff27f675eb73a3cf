package redelivery

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

const (
	// letterInterval is how often the list is checked for dead letters to be replayed.
	letterInterval = time.Second
	// replaysAtOnce limits the trees of replays that a spout task has at one time.
	replaysAtOnce = 100
)

// replays are dead letters that a task emits again. The list itself says which ones, so a request survives the program that
// made it and the worker. A letter stays on the list until its tree is acked, or with checkpoints until one has its tuple or its effects.
type replays struct {
	mu      sync.Mutex // guards all below
	waiting []deadletters.Letter
	begun   map[string]bool // emitted letters whose end is not on the list yet
	acked   []string        // letters to be removed from the list
	ends    int             // number of replays that have ended
}

// WatchReplays calls FindReplays until ctx ends.
func WatchReplays(ctx context.Context, store deadletters.Queue, tasks []*DeadLetters, log *slog.Logger) {
	if store == nil {
		return
	}
	every := time.NewTicker(letterInterval)
	defer every.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-every.C:
			FindReplays(store, tasks, log)
		}
	}
}

// FindReplays tells tasks which letters of their store they are to replay. It does nothing for a nil store.
func FindReplays(store deadletters.Queue, tasks []*DeadLetters, log *slog.Logger) {
	if store != nil && store.Changed() {
		ends := make([]int, len(tasks))
		for i, r := range tasks {
			ends[i] = r.replays.count()
		}
		all, err := store.Replays()
		if err != nil {
			log.Error("the dead letters can't be read", "error", err)
		}
		for i, r := range tasks {
			r.want(all, ends[i])
		}
	}
	for _, r := range tasks {
		r.drop()
		if r.Waiting() {
			r.Wake()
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
func (r *DeadLetters) want(all []deadletters.Letter, ends int) {
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	if r.replays.ends != ends {
		return
	}
	r.replays.waiting = nil
	for i := range all {
		l := &all[i]
		if l.Component == r.Component.ID && r.Home(l) == r.ID && !r.replays.begun[l.ID] {
			r.replays.waiting = append(r.replays.waiting, *l)
		}
	}
}

// drop removes the letters whose trees were acked. If that fails it is tried again later, and they are not replayed in the
// meantime.
func (r *DeadLetters) drop() {
	r.replays.mu.Lock()
	acked := r.replays.acked
	r.replays.acked = nil
	r.replays.mu.Unlock()
	if len(acked) == 0 {
		return
	}
	_, err := r.List.Drop(stats.LetterChoice{IDs: acked})
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	if err != nil {
		r.Log.Error("dead letters that were replayed and acked can't be removed", "error", err)
		r.replays.acked = append(r.replays.acked, acked...)
		return
	}
	for _, id := range acked {
		delete(r.replays.begun, id)
	}
	r.replays.ends++
}

// Waiting reports whether letters are waiting to be emitted.
func (r *DeadLetters) Waiting() bool {
	if !r.Replaying() {
		return false
	}
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	return len(r.replays.waiting) > 0
}

// HasNext reports whether Next would return a letter.
func (r *DeadLetters) HasNext() bool {
	if !r.Replaying() {
		return false
	}
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	return len(r.replays.waiting) > 0 && len(r.replays.begun) < replaysAtOnce
}

// Next returns the next letter to be emitted, unless there is none or too many are pending.
func (r *DeadLetters) Next() (l deadletters.Letter, ok bool) {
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

// Replayed records the end of a letter's tree.
func (r *DeadLetters) Replayed(o *acker.Outcome[tree.Message], now time.Time) {
	id := o.Owner.Kept.Letter
	if r.Checkpoint != nil {
		defer r.Checkpoint()
	}
	if o.Kind == acker.Acked {
		r.Log.Info("a dead letter was replayed and acked", slog.String("letter", id))
	}
	switch {
	case o.Owner.Carried && o.Kind != acker.Acked:
		r.Lose(1, "had replayed a dead letter whose tuple "+report.LossReason(o.Cause))
		return
	case o.Owner.Carried:
		return
	case o.Kind == acker.Acked:
		r.Acked(id)
		return
	}
	cause := report.CauseOf(o.Kind, o.Cause)
	if err := r.List.Failed(id, now, cause); err != nil {
		r.Log.Error("that the replay of a dead letter has failed can't be written", slog.String("letter", id), slog.Any("error", err))
		return // it is not replayed again before the task restarts
	}
	r.Log.Warn("the replay of a dead letter has failed", slog.String("letter", id), slog.String("cause", cause.Reason))
	r.replays.mu.Lock()
	defer r.replays.mu.Unlock()
	delete(r.replays.begun, id)
	r.replays.ends++
}

// Seal is called by a checkpoint that has the tuples or the effects of replayed letters, and removes these letters in the same checkpoint.
func (r *DeadLetters) Seal(ids []string) {
	if len(ids) > 0 {
		_, _ = r.List.Drop(stats.LetterChoice{IDs: ids}) // a journal has no errors. Acked may leave this to another goroutine
		r.Acked(ids...)
		r.Wake()
	}
}

// Acked removes letters whose replay has succeeded.
func (r *DeadLetters) Acked(ids ...string) {
	r.replays.mu.Lock()
	r.replays.acked = append(r.replays.acked, ids...)
	r.replays.mu.Unlock()
	r.drop()
}
