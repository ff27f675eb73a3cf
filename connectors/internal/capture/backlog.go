package capture

import (
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// A query can make an event of each change, so the unread changes of its table precede a new snapshot. That snapshot corrects whatever
// they leave wrong. So the spout skips what it can't read among them, and does not stop. It also skips their truncates, after which
// each row that was loaded again would be an event.

// AfterBacklog returns the reloads in which the new mark and sweep of a table is a repair, if the policy and the consumers' rows allow that.
// misses is Reload.Misses.
func (r Reloads) AfterBacklog(table string, p Policy, misses bool) Reloads {
	i := slices.IndexFunc(r, func(one Reload) bool { return one.Table == table && one.awaitsMark() })
	if i < 0 || !p.KeepsBacklog {
		return r
	}
	lacksRows := r[i].First && r[i].Lacked == nil
	hasOtherKey := slices.ContainsFunc(r[i].Lacked, func(field string) bool { return slices.Contains(p.key, field) })
	if lacksRows || hasOtherKey {
		return r
	}
	next := slices.Clone(r)
	next[i].Repairs, next[i].Misses = true, next[i].Misses || misses
	return next
}

// ReadsBacklog reports whether the spout is emitting the changes of a table that AfterBacklog has kept.
func (r Reloads) ReadsBacklog(table string) bool {
	found, _ := r.of(table)
	return found.awaitsRepair() && !found.Routine
}

// ReadsAllBacklogs reports whether ReadsBacklog holds for each of a spout's tables.
func (r Reloads) ReadsAllBacklogs(tables []string) bool {
	return len(r) > 0 && !slices.ContainsFunc(tables, func(table string) bool { return !r.ReadsBacklog(table) })
}

// WithoutBacklogs returns the reloads with a mark and sweep for each table for which ReadsBacklog holds.
func (r Reloads) WithoutBacklogs() Reloads {
	next := slices.Clone(r)
	for i := range next {
		next[i].Repairs = next[i].Repairs && !r.ReadsBacklog(next[i].Table)
	}
	return next
}

// LogSkipped warns of changes that would stop the spout if --resnapshot did not cover them.
func LogSkipped(task *gstorm.TaskContext, cause string) {
	task.Logger.Warn("changes are missing, and the spout continues because of the new snapshot. If a backup was restored, rows that have gone back make events too", slog.String("cause", cause))
}

// Notes returns the field rowkind.UnchangedColumns of the step's tuple.
func (s Step) Notes(p Policy) []string {
	replacesChanges := !s.Repairs || s.Misses
	if s.Operation == rowkind.MarkRows && replacesChanges && p.KeepsBacklog {
		return []string{rowkind.ReplacesChanges}
	}
	return nil
}
