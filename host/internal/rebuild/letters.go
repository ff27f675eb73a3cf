package rebuild

import (
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// dropLetters removes the dead letters that the rebuild supersedes, once a checkpoint has the rebuild. Replaying them would count them twice.
func (r *Rebuild) dropLetters() {
	if _, stored := r.env.Checkpoints.Counts(); stored == 0 || r.letters == nil || !r.plan.Supersedes {
		return
	}
	letters, _, err := r.letters.All()
	var superseded stats.LetterChoice
	for i := range letters {
		if l := &letters[i]; r.supersedes(l) {
			superseded.IDs = append(superseded.IDs, l.ID)
		}
	}
	if superseded.IDs != nil {
		_, err = r.letters.Drop(superseded)
	}
	switch {
	case err != nil:
		r.env.Log.Error("the dead letters that the rebuild supersedes can't be removed: do not replay them", slog.Any("error", err))
	case superseded.IDs != nil:
		r.env.Log.Info("dead letters are removed, because the rebuild computes their tuples again", slog.Int("letters", len(superseded.IDs)))
	}
	r.letters = nil
}

// supersedes reports whether the results of the rebuild include the tuple of a dead letter.
func (r *Rebuild) supersedes(l *deadletters.Letter) bool {
	if !r.plan.Supersedes || !l.First.Before(r.began) {
		return false
	}
	keepsOldWindows := slices.ContainsFunc(r.plan.Exits, func(e plan.Exit) bool { return !e.Upserts })
	if keepsOldWindows {
		return false
	}
	return slices.Contains(r.plan.Branch, l.Component) || slices.ContainsFunc(r.plan.Exits, func(e plan.Exit) bool { return e.To == l.Component && e.Prunes })
}

// MarkLetters prevents the replay of the dead letters that stay although the state of the branch gets their rows. It is called before the
// tasks run. r may be nil.
func (r *Rebuild) MarkLetters() {
	if r == nil || r.env.Journal == nil {
		return
	}
	own := &deadletters.Rebuild{Began: r.began.UnixMilli(), Supersedes: r.supersedes, Counts: r.countsAgain, Repeats: r.repeats}
	if n := r.env.Journal.BeginRebuild(own); n > 0 {
		r.env.Log.Warn("the rebuild reads the rows of dead letters again, so these can no longer be replayed, unless they fail again. They stay listed, since other results may still lack them",
			slog.Int("letters", n))
	}
}

func (r *Rebuild) repeats(id string) bool {
	return r.Phase() == plan.Replaying && slices.Contains(r.plan.Branch, id)
}

// countsAgain reports whether the history passes a component, and reaches state of the branch from there.
func (r *Rebuild) countsAgain(id string) bool {
	_, isReplayed := r.plan.Replays[id]
	if !isReplayed && !slices.Contains(r.plan.Branch, id) && !slices.Contains(r.plan.Copies, id) {
		return false
	}
	counts := func(c *plan.Component) bool {
		hasState := c.KeepsState() || c.ToldTime() || slices.Contains(r.env.Counters, c.ID)
		return hasState && slices.Contains(r.plan.Branch, c.ID)
	}
	return counts(r.env.Plan.Component(id)) || r.env.Plan.LeadsTo(id, counts)
}
