package tree

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm/host/acker"
)

// FollowReplays prepares the tracker for SealReplays. It is called before the task runs.
func (t *Tracker) FollowReplays() { t.replays = map[acker.Root]string{} }

// SealReplays returns the IDs of the dead letters whose replays have begun since its last call, and have not failed. A checkpoint has their
// effects or carries their tuples, even if the task has not collected their outcomes yet.
func (t *Tracker) SealReplays() (letters []string) {
	t.lock()
	defer t.unlock()
	if t.forgetFailedReplays(); len(t.replays) == 0 {
		return nil
	}
	for _, m := range t.ledger.Owners {
		m.Carried = m.Carried || m.Replay()
	}
	letters = slices.Collect(maps.Values(t.replays))
	clear(t.replays)
	return letters
}

// IsReplaying reports whether the tree of a replay is open.
func (t *Tracker) IsReplaying() bool {
	t.lock()
	defer t.unlock()
	for _, m := range t.ledger.Owners {
		if m.Replay() {
			return true
		}
	}
	return false
}

func (t *Tracker) forgetFailedReplays() {
	if len(t.replays) == 0 {
		return
	}
	for _, o := range t.ledger.Ended() {
		if o.Kind != acker.Acked {
			delete(t.replays, o.Root)
		}
	}
}
