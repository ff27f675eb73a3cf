package savepoint

import (
	"fmt"
	"time"

	"github.com/gstorm/gstorm/state"
)

// Resumable returns the values with which a run starts from a savepoint. They lack the prefix of batch ids, so the run makes a new one:
// other runs may have continued from the same checkpoint, and used the next ids for other tuples. Unwritten batches keep their ids.
func Resumable(values Values) Values {
	return func(f func(*state.Change) error) error {
		return values(func(c *state.Change) error {
			if !Resumes(c) {
				return nil
			}
			return f(c)
		})
	}
}

// Resumes reports whether a value is among those of Resumable.
func Resumes(c *state.Change) bool {
	return (c.Component != "" || c.Key != state.FolderID) && c.State != state.Ended
}

// Notice tells the user what a run that starts from the savepoint means for sinks and sources.
func (h *Header) Notice() string {
	notice := fmt.Sprintf("savepoint %s is from %s: sinks write again, with new batch ids, whatever a run has written since, and sources without offsets do not replay their input since",
		h.ID, h.At.Local().Format(time.DateTime))
	if h.Last {
		notice = fmt.Sprintf("savepoint %s is the last checkpoint of %s: transactional sinks stay exactly-once, unless another run has resumed from it", h.ID, h.Topology)
	}
	if h.Flushed {
		notice += ". If windows were open when that topology ended, they were emitted then, and their later tuples give a second result"
	}
	return notice
}

// SinksWarning says that a return to a savepoint leaves the targets of sinks as they are. rebuild is the command that corrects one.
func SinksWarning(rebuild string) string {
	return "warning: the sinks are not rolled back. If a later version has rebuilt or corrected one, it has the rows of that version until you run " + rebuild +
		". A table can also keep a row that was written after the savepoint and that the replay passes over: gstorm verify finds it"
}
