package task

import (
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// UseJournal makes dead letters a part of the checkpoints, with copies in a list. It is called before tasks are added.
func (w *Env) UseJournal(list deadletters.Store, submission string) {
	w.Journal = deadletters.NewJournal(deadletters.JournalOptions{List: list, Submission: submission, Home: w.homeOf, Checkpoint: w.Checkpoints.Request})
	w.Letters = w.Journal
}

// OpenJournal makes the list agree with the restored dead letters, if there are checkpoints. It is called before the tasks run.
func (w *Env) OpenJournal() {
	if w.Journal != nil {
		w.noteListing(w.Journal.Open(w.fresh))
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
