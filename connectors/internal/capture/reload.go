package capture

import (
	"crypto/rand"
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// A spout loads a table again by difference in one of three ways. All emit the table's rows as rowkind.Reloaded, and resume like a first snapshot.
//
// A refresh follows a migration that has changed values, and left the log complete. The spout first emits all changes up to its snapshot. The
// rows then differ from those of a consumer only in the migrated columns, so the consumer never has a part of a transaction.
//
// A mark and sweep is for a table whose log can't be trusted. The changes that the snapshot has seen are dropped, and the consumer deletes
// the rows that it has not got between rowkind.MarkRows and rowkind.SweepRows.
//
// A repair is a refresh that also marks and sweeps. It is for a log that is right, but lacks some changes. Its marking begins after
// the earlier changes, because a sink may only leave out those that precede the mark if they conflict with old rows.
// The table of a query gets a repair in place of a mark and sweep while the log can be read, because it may make events of each change; see backlog.go.

// NewSnapshotOption returns the spouts' option new_snapshot.
func NewSnapshotOption() catalog.Option {
	return catalog.Option{
		Name: rowkind.NewSnapshotOption, Type: catalog.Text, Choices: []string{rowkind.ByDifference, rowkind.AfterTruncate, rowkind.NoSnapshot},
		Doc: "what the consumers get of [a new snapshot](docs/guides/change-data-capture.md#a-new-snapshot); gstorm chooses it from the consumers. " +
			"With `truncate`, a migration that changes values stops the spout",
	}
}

// Policy says how a spout takes a new snapshot.
type Policy struct {
	// Refreshes and Sweeps say that the consumers take these reloads. A sink stores its marks only with checkpoints.
	Refreshes, Sweeps bool
	// Skips says that --resnapshot is meant for other spouts. This one continues with the table as it is now.
	Skips bool
	// Automatic says that a migration starts a reload, and does not stop the spout.
	Automatic bool
	// Describes says that the spout emits rowkind.Schema: for each table at its start, and before the changes that follow a migration.
	Describes bool
	// KeepsBacklog says that the spout emits the unread changes of a table before its mark and sweep.
	KeepsBacklog bool

	key []string // the option primary_key
}

// PolicyOf returns the policy of a spout with some options.
func PolicyOf(task *gstorm.TaskContext, v catalog.Values) Policy {
	mode := v.Text(rowkind.NewSnapshotOption)
	accepted, _ := task.Config[gstorm.AcceptLoss].(bool)
	refreshes := mode == rowkind.ByDifference
	sweeps, snapshots := refreshes && task.Commits, v.Text("start") == "first"
	return Policy{
		Refreshes: refreshes, Sweeps: sweeps, Skips: mode == rowkind.NoSnapshot,
		Automatic:    refreshes && !accepted && snapshots,
		Describes:    refreshes && slices.Contains(v.Texts("metadata"), "old"),
		KeepsBacklog: sweeps && snapshots && FeedsTable(v),
		key:          v.Texts("primary_key"),
	}
}

// LogReload says why a table is loaded again.
func LogReload(task *gstorm.TaskContext, table, cause string) {
	task.Logger.Info("the table is loaded again by difference", slog.String("table", table), slog.String("cause", cause))
}

// Reload is a table that is being loaded again. Offsets store it.
type Reload struct {
	Table string `json:"table"`
	ID    string `json:"id,omitempty"`    // of its mark and sweep; "": it is a refresh
	Begun bool   `json:"begun,omitempty"` // rowkind.MarkRows was emitted
	First bool   `json:"first,omitempty"` // the consumers have never had all of its rows and columns, so its rows are no events
	// Repairs says of a mark and sweep that it is a repair.
	Repairs bool `json:"repairs,omitempty"`
	// Migrates says of a refresh that only a migration of columns can make its rows differ, so they are no events.
	Migrates bool `json:"migrates,omitempty"`
	// Routine says of a repair that it follows a cascade, so it can come every second.
	Routine bool `json:"routine,omitempty"`
	// Misses says of a repair that the log lacks some of the application's changes.
	Misses bool `json:"misses,omitempty"`
	Edit
}

func (r Reload) awaitsMark() bool { return r.ID != "" && !r.Begun && !r.Repairs }

func (r Reload) awaitsRepair() bool { return r.Repairs && !r.Begun }

// Reloads has at most one Reload for each table. Offsets share it, so it is replaced instead of changed.
type Reloads []Reload

func (r Reloads) of(table string) (found Reload, has bool) {
	if i := slices.IndexFunc(r, func(one Reload) bool { return one.Table == table }); i >= 0 {
		return r[i], true
	}
	return Reload{}, false
}

// Has reports whether a table is being loaded again.
func (r Reloads) Has(table string) bool {
	_, has := r.of(table)
	return has
}

// AwaitsMark reports whether rowkind.MarkRows is due. Later changes of other tables can conflict with the old rows, so they should follow it.
func (r Reloads) AwaitsMark() bool { return slices.ContainsFunc(r, Reload.awaitsMark) }

// Refreshes reports whether a table gets a refresh or a repair, so that its snapshot replaces none of its changes.
func (r Reloads) Refreshes(table string) bool {
	found, has := r.of(table)
	return has && (found.ID == "" || found.Repairs)
}

// RowOperation returns the operation of the rows in a table's snapshot.
func (r Reloads) RowOperation(table string) string {
	if found, has := r.of(table); has && !found.First {
		return rowkind.Reloaded
	}
	return broker.Insert
}

// Start returns the reloads with one that starts at a table's first row. It takes the place of an unfinished one, and sweeps if that does.
func (r Reloads) Start(table string, sweeps, isFirst bool) Reloads {
	next := Reload{Table: table, First: isFirst}
	unfinished, has := r.of(table)
	if has {
		next.First, next.Edit = unfinished.First, unfinished.Edit
	}
	if sweeps || unfinished.ID != "" {
		next.ID = rand.Text()
	}
	if unfinished.Repairs {
		next.Repairs, next.Routine, next.Misses = !sweeps, unfinished.Routine && !sweeps, unfinished.Misses
	}
	return append(r.Without(table), next)
}

// StartMigration is Start for the refresh after a migration of columns.
func (r Reloads) StartMigration(table string, isFirst bool) Reloads {
	unfinished, has := r.of(table)
	next := r.Start(table, false, isFirst)
	next[len(next)-1].Migrates = !has || unfinished.Migrates
	return next
}

// StartRepair returns the reloads with a routine repair of a table that has none of them.
func (r Reloads) StartRepair(table string) Reloads {
	return append(slices.Clip(r), Reload{Table: table, ID: rand.Text(), Repairs: true, Routine: true})
}

// After returns the reloads that follow an edit of the job. If that has new fields, their rows are no events.
func (r Reloads) After(edit Edit) Reloads {
	if len(edit.Lacked) == 0 {
		return r
	}
	next := slices.Clone(r)
	for i := range next {
		earlier := next[i].Edit
		next[i].First = true
		next[i].Edit = Edit{slices.Concat(earlier.Lacked, without(edit.Lacked, earlier.Lacked)), slices.Concat(earlier.Removed, edit.Removed)}
	}
	return next
}

// EditOf returns the edit that concerns a tuple with some operation; the zero value if it is no change of a row. A spout that feeds a query has one table.
func (r Reloads) EditOf(operation string, isOfSnapshot bool) Edit {
	if len(r) == 0 || isOfSnapshot || HasNoRow(operation) {
		return Edit{}
	}
	return r[0].Edit
}

// Without returns the reloads of the other tables.
func (r Reloads) Without(table string) Reloads {
	return slices.DeleteFunc(slices.Clone(r), func(one Reload) bool { return one.Table == table })
}

// Keep returns the reloads of some tables that a policy can continue, and the other ones of these tables, which need a truncate instead.
func (r Reloads) Keep(tables []string, p Policy) (kept Reloads, truncated []string) {
	for _, one := range r {
		switch canContinue := p.Sweeps || p.Refreshes && one.ID == ""; {
		case !slices.Contains(tables, one.Table):
		case canContinue:
			kept = append(kept, one)
		default:
			truncated = append(truncated, one.Table)
		}
	}
	return kept, truncated
}

// Step is the beginning or the end of a Reload.
type Step struct {
	Reload
	Operation string  // "": it has no tuple
	After     Reloads // what the offset has from then on
}

// Log says when a mark and sweep begins and ends. In between, the changes that its snapshot has seen arrive a row at a time.
func (s Step) Log(task *gstorm.TaskContext) {
	switch {
	case s.Routine:
	case s.Operation == rowkind.MarkRows:
		task.Logger.Info("readers can see parts of transactions until the table is loaded", slog.String("table", s.Table))
	case s.Operation == rowkind.SweepRows:
		task.Logger.Info("the table is loaded", slog.String("table", s.Table))
	}
}

// Next returns the step that is due. tables has all of the spout, parents first, and allRead says that their snapshots are complete.
// Children are swept before the parents that they may reference.
func (r Reloads) Next(tables []string, allRead bool) (step Step, isDue bool) {
	if i := slices.IndexFunc(r, Reload.awaitsMark); i >= 0 {
		return r.begin(i), true
	}
	for _, table := range slices.Backward(tables) {
		if done, has := r.of(table); has && allRead {
			if step = (Step{Reload: done, After: r.Without(table)}); done.ID != "" {
				step.Operation = rowkind.SweepRows
			}
			return step, true
		}
	}
	return Step{}, false
}

// NextRepair returns the beginning of a repair. The spout calls it once it has emitted the changes that precede the snapshot.
func (r Reloads) NextRepair() (step Step, isDue bool) {
	if i := slices.IndexFunc(r, Reload.awaitsRepair); i >= 0 {
		return r.begin(i), true
	}
	return Step{}, false
}

// AwaitsRepair reports whether a table gets a repair that has not begun, and so covers all changes that the spout reads until then.
func (r Reloads) AwaitsRepair(table string) bool {
	found, _ := r.of(table)
	return found.awaitsRepair()
}

func (r Reloads) begin(i int) Step {
	after := slices.Clone(r)
	after[i].Begun = true
	return Step{Reload: r[i], Operation: rowkind.MarkRows, After: after}
}

// HasNoRow reports whether the tuples of an operation are about a whole table.
func HasNoRow(operation string) bool {
	return slices.Contains([]string{broker.Truncate, rowkind.MarkRows, rowkind.SweepRows, rowkind.Schema}, operation)
}

// IsDifference reports whether the tuples of an operation are events where they change a row, although a snapshot has made them.
// A spout that feeds a query has one table.
func (r Reloads) IsDifference(operation string) bool {
	followsMigration := len(r) == 1 && r[0].Migrates
	return operation == rowkind.Reloaded && !followsMigration || operation == rowkind.SweepRows
}
