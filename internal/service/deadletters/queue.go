package deadletters

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Queue is where the tasks of a worker keep their letters: a Journal with checkpoints, and otherwise a List, which documents the methods.
type Queue interface {
	Put(most int, letters ...*Letter) (added int, err error)
	Drop(c stats.LetterChoice) (n int, err error)
	Failed(id string, at time.Time, cause stats.FailureCause) error
	Replays() ([]Letter, error)
	Changed() bool
}

// Replays returns the letters that have to be replayed, the oldest first. Copies are left to the run that has their state.
func (l *List) Replays() ([]Letter, error) {
	all, _, err := l.All()
	return slices.DeleteFunc(all, func(l Letter) bool { return !l.Asked || l.IsCopy() }), err
}
