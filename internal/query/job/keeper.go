package job

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"regexp"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/query/changeform"
	"github.com/gstorm/gstorm/internal/query/committed"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// keeper is the bolt of a stage with state.
type keeper struct {
	*query
	sharing
	committed.Results
	log *slog.Logger

	leftOut           bool // the log says that the changes of a snapshot are left out
	hasNamedMigration bool // and those of a migration

	late    late.Tuples
	policy  *late.Policy // nil: the host has none
	tables  lookupTables
	commits bool      // the run has checkpoints
	latest  time.Time // the highest event time so far
	writer  operator.ViewWriter

	former                   []string // the statements for state of firstFormat; nil: the plan is theirs
	atArrival                []string // the statements for state whose conditions do not follow the clock; nil: the plan is theirs, or can't be replaced
	format                   string   // what stored keys of format 1 begin with, in JSON; "": they have stateFormat
	retyped                  string   // see retypedFormat; "": the query is not retyped
	stale                    bool     // keys may have expired while the query was stopped, so time has to pass before the first row
	converts                 bool     // its state is only read for another version
	restored                 bool
	hasOperation             bool // its results have that field, also if it runs a released plan that only appends
	nets                     bool // see gstorm.NetChanges
	holdsCalls               bool // a function gets only the net changes of a transaction
	stepped                  bool
	stored                   []operator.Stored // see storedTables
	restoredKey, restoredRow []byte            // the buffers of RestoreState
	disk                     *spill.Disk
	checkpointed             bool
}

// Open implements gstorm.Opener.
func (k *keeper) Open(ctx context.Context, task *gstorm.TaskContext) error {
	if task.Tasks > 1 && k.peers == nil {
		return fmt.Errorf("outside of a worker of gstorm, a query with state has one task, not %d", task.Tasks)
	}
	k.late.Open(task)
	k.nets, _, _ = task.Config.Bool(gstorm.NetChanges) // it was validated
	k.useLateness()
	k.usePace()
	k.log, k.commits = task.Logger, task.Commits
	k.Results.Log, k.Results.Nets = k.log, k.nets
	if k.isOfFlow && k.log != nil {
		k.plan.Context.OnFirstMiss = func(key value.Row) { k.log.Warn(eventtime.MissWarning, "key", fmt.Sprint(key)) }
	}
	if k.log != nil {
		k.plan.Context.OnFirstEmptyKey = func() { k.log.Warn(eventtime.EmptyKeyWarning) }
		k.plan.Context.OnFirstBackdated = func(key value.Row, at any) {
			k.log.Warn(eventtime.BackdatedWarning, "key", fmt.Sprint(key), "valid_from", at)
		}
		k.plan.Context.OnFirstWithoutVersion = func(key value.Row, at any) {
			k.log.Warn(eventtime.NoVersionWarning, "key", fmt.Sprint(key), "at", at)
		}
	}
	k.latest = time.UnixMilli(1)
	return k.query.Open(ctx, task)
}

// Stepped tells the bolt that it runs in a test harness, where each tick is a pause of the input.
func (k *keeper) Stepped() {
	k.stepped = true
	k.usePace()
}

func (k *keeper) usePace() {
	pace := k.stage.Pace((k.nets || k.stage.Final) && !k.stepped)
	if k.stepped && pace.Interval > 0 {
		pace.Quiet = 0
	}
	k.flow.SetPace(pace)
}

// Defers tells the host whether a later tick or watermark emits results of the input so far.
func (k *keeper) Defers() bool {
	return k.flow.Defers() || k.flow.Correcting() || k.flow.Behind()
}

// Execute implements gstorm.Bolt.
func (k *keeper) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	if k.policy.Keeps() {
		k.policy.Note(out.EventTime().UnixMilli(), late.Watermark(out))
	}
	if k.peers != nil {
		return k.report(t, out)
	}
	if k.flow.Correcting() {
		k.correct(math.MaxInt, out)
	}
	result, isLate, err := k.push(t, operator.Micros(late.Watermark(out)))
	k.flow.Rejected(out.Lost)
	if k.inSnapshot { // it follows the changes that lack fields
		k.doubts.Warn(k.log)
	}
	at := out.EventTime()
	if k.emit(result, at, out); at.After(k.latest) {
		k.latest = at
	}
	if k.EndRow(out); !isLate {
		return err
	}
	return k.reportLate(t, out)
}

// ofStream finds the watermark that compiler.stream declares. The lag of such a table is a setting of its spout.
var ofStream = regexp.MustCompile("` TIMESTAMP, WATERMARK FOR `[^`]+` AS `[^`]+`[,)]")

// lateTuples returns the handler of late rows for a query with some statements.
func lateTuples(statements []string) late.Tuples {
	tuples := late.Tuples{After: "its window, join or sort had passed it"}
	if statements != nil && !slices.ContainsFunc(statements, ofStream.MatchString) {
		tuples.Advice = "subtract that much more in the WATERMARK of its table"
	}
	return tuples
}

func (k *keeper) reportLate(t *gstorm.Tuple, out *gstorm.Collector) error {
	return k.late.Add(out, late.By(out, time.UnixMicro(k.flow.Watermark())), func() ([]any, error) {
		fields := map[string]any{}
		values, err := t.Decode()
		for i, name := range t.Source.Fields[:min(len(t.Source.Fields), len(values))] {
			fields[name] = values[i]
		}
		if input := k.inputOf(t); err == nil && input >= 0 && k.stage.Inputs[input].Table == nil {
			passed, _ := fields["row"].(string)
			fields, err = k.stage.Inputs[input].Passed(passed)
		}
		return []any{t.Source.Component, fields}, err
	})
}

// Advance implements gstorm.TimeBolt.
func (k *keeper) Advance(_ context.Context, to time.Time, out *gstorm.Collector) error {
	if to.UnixMilli() > math.MinInt64 { // otherwise it only continues the Advance of the last run
		k.tables.loaded = nil
	}
	at := to.Add(-time.Millisecond)
	if at.After(k.latest) || at.UnixMilli() <= 0 {
		at = k.latest
	}
	k.advance(operator.Micros(to.UnixMilli()), at, out)
	k.reportErrors(out) // among several tasks, a watermark replaces the tick of its round
	return nil
}

// Tick implements gstorm.Ticker.
func (k *keeper) Tick(_ context.Context, out *gstorm.Collector) error {
	k.reportErrors(out)
	mayDefer := k.stage.Defers || k.stage.Nets || k.policy.Corrects()
	if !k.plan.NeedsTicks() && !mayDefer {
		return nil
	}
	loading := k.tables.loading()
	if k.peers != nil {
		loading = k.shared().Any(loading)
	}
	if !loading { // windows must not close before the rows that wait
		k.advance(k.flow.Watermark(), k.latest, out)
	}
	return nil
}

func (k *keeper) advance(to int64, at time.Time, out *gstorm.Collector) {
	k.stale = false
	if k.peers != nil {
		k.advanceShared(to, at, out)
		return
	}
	k.correct(correctionsAtOnce, out)
	if k.flow.Correcting() {
		return // the bolt is Behind, so the host calls again
	}
	at = k.resultTime(at)
	k.BeginAdvance()
	k.flow.Advance(to, k.now(), func(result []operator.Change) { k.emit(result, at, out) }, out.Lost)
	k.EndAdvance(out)
	k.expire(to)
}

func (k *keeper) reportErrors(out *gstorm.Collector) {
	if k.flow.ErrorsWait() && k.stage.ReportsErrors() {
		k.flow.ReportErrors(k.now())
		k.flow.Rejected(out.Lost)
	}
}

// EmitEarly is called at the end of a run that has caught up. It reports the error rows, for which such runs are too short.
func (k *keeper) EmitEarly(out *gstorm.Collector) error {
	if !k.Defers() { // otherwise the run was interrupted, and a flush may correct them
		k.flow.ReportAllErrors(k.now())
		k.flow.Rejected(out.Lost)
	}
	return nil
}

// Close implements gstorm.Closer.
func (k *keeper) Close(context.Context, *gstorm.Collector) error {
	k.doubts.Warn(k.log)
	if rows, one := k.flow.UnreportedErrors(); rows > 0 {
		k.log.Warn("the result lacks rows that can't be computed at the moment; the next run reports them unless an update corrects them", "rows", rows, "error", one)
	}
	if key := k.flow.SharedKey(); key != nil && !k.Defers() {
		k.log.Warn("several rows of the result have the same primary key, so the table only has the one that has changed last",
			"key", value.Show(key), "hint", "add columns to the key that tell these rows apart, such as those of GROUP BY, or choose one row by a rank")
	}
	return nil
}

// resultTime sets and returns operator.Flow.ResultTime.
func (k *keeper) resultTime(at time.Time) time.Time {
	if begun := time.UnixMilli(k.flow.ResultTime); k.flow.Behind() && begun.After(at) { // after a restart
		at, k.latest = begun, begun
	}
	k.flow.ResultTime = at.UnixMilli()
	return at
}

// emit sends changes of the result, unless they have to wait for a commit.
func (k *keeper) emit(changes []operator.Change, at time.Time, out *gstorm.Collector) {
	if len(changes) > 0 && !k.Hold(committed.Step{Changes: changes, At: at, FromSnapshot: k.fromSnapshot}, k.inSnapshot, out) {
		k.send(changes, at, out)
	}
}

// KeepTransactions implements transaction.Query. Results that do not update are never taken back.
func (k *keeper) KeepTransactions(isAtomic bool) {
	k.holdsCalls = k.stage.Call != nil && !isAtomic
	if k.stage.Call == nil && k.plan.Updating {
		k.Results = committed.Results{Query: k, Holds: !isAtomic}
	}
}

// Begin implements transaction.Query. The messages of calls are numbered, so their net changes have to be found before they are made.
func (k *keeper) Begin() {
	if k.Results.Begin(); k.holdsCalls {
		k.flow.HoldCalls()
	}
}

// Commit implements transaction.Query.
func (k *keeper) Commit(out *gstorm.Collector) {
	if k.holdsCalls {
		k.flow.ReleaseCalls(func(calls []operator.Change) { k.emit(calls, out.EventTime(), out) }, out.Lost)
	}
	k.Results.Commit(out)
}

// OwesChanges implements committed.Query. Several inputs have no common committed state, which would be worth a flush.
func (k *keeper) OwesChanges() bool { return len(k.stage.Inputs) == 1 && k.flow.HasStale() }

// FlushNow implements committed.Query.
func (k *keeper) FlushNow(out *gstorm.Collector) (isBehind bool) {
	k.flow.Flush()
	k.advance(k.flow.Watermark(), k.latest, out)
	return k.flow.Behind()
}

// Send implements committed.Query.
func (k *keeper) Send(step committed.Step, out *gstorm.Collector) {
	defer func(ofLastTuple bool) { k.fromSnapshot = ofLastTuple }(k.fromSnapshot)
	k.fromSnapshot = step.FromSnapshot
	k.send(step.Changes, step.At, out)
}

// send emits changes of the result with their own event time, or else with at.
func (k *keeper) send(changes []operator.Change, at time.Time, out *gstorm.Collector) {
	if len(changes) == 0 {
		return
	}
	k.Export(changes, at.UnixMilli(), func(at int64, values []any, _ bool) {
		if k.emitRow != nil {
			k.emitRow(at, values)
		} else {
			out.EmitAt(time.UnixMilli(at), "", values...)
		}
	})
}

// logSnapshot says which events the form changes may lack.
func (k *keeper) logSnapshot() {
	switch {
	case k.leftOut && (k.hasNamedMigration || !k.isReloadedRow):
	case k.isReloadedRow:
		k.hasNamedMigration = true
		k.log.Warn("a migration has changed values, which makes no events. Changes from before this load can have the former values, " +
			"so a condition after the step changes has to take a former and a new value for the same")
	case k.commits:
		k.log.Info("changes leaves out the rows of the snapshot. If this state replaces a lost one, it emits nothing for what has changed in between")
	default:
		k.log.Warn("without checkpoints each run takes a new snapshot, so changes emits no events for what has changed between two runs: add --state DIRECTORY")
	}
	k.leftOut = true
}

// Export implements parallel.Query.
func (k *keeper) Export(changes []operator.Change, at int64, emit func(at int64, values []any, deletes bool)) {
	if k.plan.Shared != "" {
		k.writer.Updating = k.plan.Updating
		k.writer.Write(changes, func(values []any, deletes bool) { emit(at, values, deletes) })
		return
	}
	if k.stage.Call == nil && k.form != "" {
		if k.fromSnapshot && k.form == changeform.Changes && k.log != nil {
			k.logSnapshot()
		}
		writer := changeform.Writer{Form: k.form, Columns: k.plan.Columns, Key: k.plan.Key, FromSnapshot: k.fromSnapshot, Lacked: k.lacked, Replaced: k.replaced, Doubts: &k.doubts}
		writer.Write(changes, func(values []any, deletes bool) { emit(at, values, deletes) })
		return
	}
	if k.stage.Call == nil && (k.plan.Updating || k.hasOperation) {
		operations(changes, k.plan.Key, func(row value.Row, operation any) { emit(at, k.exported(row, operation), operation == "delete") })
		return
	}
	for _, change := range changes {
		if own, ok := k.stage.EventTime(change.Row); ok {
			at = own.Time().UnixMilli()
		}
		emit(at, k.exported(change.Row), false)
	}
}

// operations visits the rows of changes with their operations: deletes first, then inserts. If key is not nil, a delete and an
// insert with the same values in these columns are one update.
func operations(changes []operator.Change, key []int, visit func(row value.Row, operation any)) {
	const deleted, inserted, usual = 1, 2, 32
	firsts, signs := make([]int, 0, usual), append(make([]byte, 0, usual), make([]byte, len(changes))...)
	if key != nil {
		firsts = operator.Firsts(firsts, changes, key)
	}
	for i, first := range firsts {
		signs[first] |= byte(deleted + (changes[i].Sign+1)/2)
	}
	updated := func(i int) bool { return key != nil && signs[firsts[i]] == deleted|inserted }
	for i, c := range changes {
		if c.Sign < 0 && !updated(i) {
			visit(c.Row, "delete")
		}
	}
	for i, c := range changes {
		if c.Sign > 0 && updated(i) {
			visit(c.Row, "update")
		} else if c.Sign > 0 {
			visit(c.Row, "insert")
		}
	}
}
