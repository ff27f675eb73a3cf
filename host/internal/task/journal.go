package task

import (
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// UseJournal makes dead letters a part of the checkpoints, with copies in a list. It is called before tasks are added.
func (w *Env) UseJournal(list deadletters.Store, submission string) {
	w.Journal = deadletters.NewJournal(deadletters.JournalOptions{List: list, Submission: submission, Home: w.homeOf, Checkpoint: w.Checkpoints.Request})
	w.Letters = w.Journal
}

// OpenJournal makes the list agree with the restored dead letters, if there are checkpoints. It is called before the tasks run.
func (w *Env) OpenJournal() {
	if w.Journal == nil {
		return
	}
	w.noteListing(w.Journal.Open(w.fresh))
	for _, l := range w.Loops {
		if readsFiles := trait.OfSpout(l.Component.Implementation.Name).Has(trait.Files); readsFiles || l.Component.Reloads() {
			l.BadInput.SkipKnown(w.Journal.All())
		}
	}
}

// noteListing logs the first of consecutive errors of the list.
func (w *Env) noteListing(err error) {
	if err != nil && !w.unlisted {
		w.Log.Error("dead letters are stored in the checkpoints, but can't be listed or replayed until their list can be written", slog.Any("error", err))
	}
	w.unlisted = err != nil
}

// homeOf is deadletters.JournalOptions.Home.
func (w *Env) homeOf(l *deadletters.Letter) int {
	redelivery.Follow(w.Plan, l)
	home := 1 // keeps the letters of components that are gone
	if c := w.Plan.Component(l.Component); c != nil {
		home = deadletters.Home(l, c.TaskIDs)
		if i := slices.IndexFunc(c.TaskIDs, w.Has); i >= 0 && w.Tasks[c.TaskIDs[i]].Letters != nil {
			home = w.Tasks[c.TaskIDs[i]].home(l)
		}
	}
	if !w.Has(home) {
		return 0
	}
	return home
}

// sealReplays removes the dead letters whose replays the current checkpoint has.
func (t *Task) sealReplays() {
	if t.Letters == nil {
		return
	}
	if t.Queue != nil && !InProcess(t.Component) && t.Memory.Timers == nil {
		t.SettleReplays()
	}
	t.Letters.Seal(t.Env.Trackers[t.ID].SealReplays())
	if outbox := t.Memory.Outbox; outbox != nil {
		t.Letters.Seal(outbox.TakeReplayed())
	}
}

// letterStream returns the stream for the dead letters of a component; nil: no bolt gets them. interrupted is as in transfer.Outbox.
func (w *Env) letterStream(of *plan.Component, interrupted func() bool) *redelivery.Stream {
	spouts := w.Plan.LetterStreams(of)
	if spouts == nil {
		return nil
	}
	connect := func() (emitters []*emit.Emitter) {
		for _, c := range spouts {
			emitters = append(emitters, w.newEmitter(c, c.TaskIDs[0], nil, interrupted))
		}
		return emitters
	}
	return redelivery.NewStream(connect, func(n int) { w.streamed.Add(uint64(n)) })
}

// streamImported emits the dead letters that were made outside the restored checkpoint. It is called before the first checkpoint.
func (w *Env) streamImported() {
	if w.Journal == nil {
		return
	}
	for id, letters := range w.Journal.Imported() {
		c := w.Plan.Component(id)
		if c == nil {
			continue
		}
		if stream := w.letterStream(c, func() bool { return true }); stream != nil { // no bolt takes tuples yet
			if err := stream.Emit(letters); err != nil {
				w.Log.Error("a dead letter can't be emitted", slog.Any("error", err))
			}
		}
	}
}
