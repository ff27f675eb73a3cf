// Package capture has what the spouts for change data capture share: the request for a new snapshot, the error that stops a spout, and the
// order of tables with foreign keys.
//
// The flag --resnapshot takes the name of a table exactly as the spout's option tables has it, and so do Requested and Stop.
package capture

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
)

// keptRequests is the number of IDs in an offset. One is not enough, because a rollback brings back the request of an older version.
const keptRequests = 16

// Request is what --resnapshot asks of one spout. The zero value asks for nothing.
type Request struct {
	ID     string   // the same in all workers and restarts of a run or submission
	Tables []string // those of the spout's tables that the flag names
}

// Requested returns the request for a spout whose option tables is listed. done are the IDs in its offset (Request.Record).
// The result is zero if the flag names none of the tables, or if the spout has acted on it before.
func Requested(task *gstorm.TaskContext, listed, done []string) Request {
	named, id := snapshotflag.Requested(task.Config)
	tables := slices.DeleteFunc(slices.Clone(listed), func(table string) bool { return !slices.Contains(named, table) })
	if len(tables) == 0 || slices.Contains(done, id) {
		return Request{}
	}
	return Request{ID: id, Tables: tables}
}

// Record returns done with the request's ID, and does not change done. The spout stores the result in the offset that marks the snapshots as
// pending, and in all later ones. A spout without an offset records the request too, because its first snapshot fulfils it.
func (r Request) Record(done []string) []string {
	if r.ID == "" || slices.Contains(done, r.ID) {
		return done
	}
	return slices.Concat(done[max(0, len(done)+1-keptRequests):], []string{r.ID})
}
