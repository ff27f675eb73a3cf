package redelivery

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/model/plan"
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
	again   map[string]bool // letters that a checkpoint had removed, and whose tuples were given up again
	begun   map[string]bool // emitted letters whose end is not on the list yet
	acked   []string        // letters to be removed from the list
	ends    int             // number of replays that have ended
}

// WatchReplays calls FindReplays until ctx ends.
func WatchReplays(ctx context.Context, p *plan.Plan, store deadletters.Queue, tasks []*DeadLetters, log *slog.Logger) {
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
			FindReplays(p, store, tasks, log)
		}
	}
}

// FindReplays tells tasks which letters of their store they are to replay. It does nothing for a nil store.
func FindReplays(p *plan.Plan, store deadletters.Queue, tasks []*DeadLetters, log *slog.Logger) {
	if store != nil && store.Changed() {
		ends := make([]int, len(tasks))
		for i, r := range tasks {
			ends[i] = r.replays.count()
		}
		all, err := store.Replays()
		if err != nil {
			log.Error("the dead letters can't be read", "error", err)
		}
		fitted := fitAll(p, store, all, log)
		for i, r := range tasks {
			r.want(fitted, ends[i])
		}
	}
	for _, r := range tasks {
		r.drop()
		if r.Waiting() {
			r.Wake()
		}
	}
}

// fitAll returns the letters as they are replayed, and ends the replays of those that the topology can't take.
func fitAll(p *plan.Plan, store deadletters.Queue, all []deadletters.Letter, log *slog.Logger) (fitted []deadletters.Letter) {
	for _, l := range all {
		doubt, why := fit(p, &l)
		if why == nil {
			why = confirm(&l, doubt)
		}
		if why == nil {
			fitted = append(fitted, l)
			continue
		}
		l.Cause.Reason = refusal(&l, why.Error()).Error()
		if err := store.Failed(l.ID, time.Now(), l.Cause); err != nil {
			log.Error("that the replay of a dead letter has failed can't be written", slog.String("letter", l.ID), slog.Any("error", err))
		}
		log.Warn("the replay of a dead letter has failed", slog.String("component", l.Component), slog.String("letter", l.ID), slog.String("cause", l.Cause.Reason))
	}
	return fitted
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
	r.warnOfOverwrites()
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
	if r.replays.takeAgain(id) {
		r.Log.Warn("the replay of a dead letter has failed", slog.String("letter", id))
	} else if o.Kind == acker.Acked {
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
	if len(ids) == 0 {
		return
	}
	_, _ = r.List.Drop(stats.LetterChoice{IDs: ids}) // a journal has no errors
	r.replays.mu.Lock()
	for _, id := range ids {
		delete(r.replays.begun, id)
	}
	r.replays.ends++
	r.replays.mu.Unlock()
	r.Wake()
}

// noteAgain records that a letter is back.
func (p *replays) noteAgain(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.again == nil {
		p.again = map[string]bool{}
	}
	p.again[id] = true
}

func (p *replays) takeAgain(id string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer delete(p.again, id)
	return p.again[id]
}

// warnOfOverwrites is called when the task makes a letter, and when it replays one.
func (r *DeadLetters) warnOfOverwrites() {
	if r.Overwrites != "" {
		r.WarnOnce("overwrites "+r.Component.ID, 0, fmt.Sprintf("a replayed dead letter comes after newer rows of its key, and replaces them in %q. To prevent that, choose each key's "+
			"latest row by a time or a version before that sink: with persistent_aggregate, or QUALIFY row_number() in SQL", r.Overwrites))
	}
}

// MessageOf returns the message for the tree of a letter's replay.
func MessageOf(l *deadletters.Letter) tree.Message {
	return tree.Message{Kept: &tree.Kept{Letter: l.ID, Position: l.Position(), Replays: l.Replays}}
}

// Acked removes letters whose replay has succeeded.
func (r *DeadLetters) Acked(ids ...string) {
	r.replays.mu.Lock()
	r.replays.acked = append(r.replays.acked, ids...)
	r.replays.mu.Unlock()
	r.drop()
}
