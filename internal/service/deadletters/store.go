package deadletters

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Store is what a worker needs of a List, which documents the methods. The list may be in another process.
type Store interface {
	Put(most int, letters ...*Letter) (added int, err error)
	Drop(c stats.LetterChoice) (n int, err error)
	Failed(id string, at time.Time, cause stats.FailureCause) error
	Replays() ([]Letter, error)
	Changed() bool
	Count() int
}

// Replays returns the letters that have to be replayed, the oldest first.
func (l *List) Replays() ([]Letter, error) {
	all, _, err := l.All()
	return slices.DeleteFunc(all, func(letter Letter) bool { return !letter.Asked }), err
}
