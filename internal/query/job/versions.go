package job

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Version describes a bolt sql in a checkpoint.
type Version struct {
	Statements []string      `json:"statements"`
	Plan       *logical.Plan `json:"plan"`
	// Former is the same query with the former types of its files; nil: they are the same. See retyped.go.
	Former *Version `json:"former,omitempty"`
	// AtArrival is the same query as a release has planned it, if its conditions now follow the clock; otherwise nil. See now.go.
	AtArrival *Version `json:"at_arrival,omitempty"`
}

// Describe returns the version of a bolt sql with some options, or nil if they are invalid.
func Describe(options map[string]any) *Version {
	var o struct {
		SQL, Retyped []string
		Stage        int
	}
	text, err := json.Marshal(options)
	if err != nil || json.Unmarshal(text, &o) != nil {
		return nil
	}
	statements := o.SQL
	if o.Retyped != nil {
		statements = o.Retyped
	}
	v := versionOf(statements, o.Stage)
	if v == nil {
		return nil
	}
	released := v
	if v.followsClock() {
		if p, err := replan(statements); err != nil || planAtArrival(statements, p) == nil {
			return v
		}
		v.AtArrival = versionAs(statements, o.Stage, release{atArrival: true})
		released = v.AtArrival
	}
	if o.Retyped != nil {
		released.Former = versionAs(o.SQL, o.Stage, release{atArrival: true})
	}
	return v
}

// versionOf takes the option stage.
func versionOf(statements []string, stage int) *Version {
	return versionAs(statements, stage, release{})
}

func versionAs(statements []string, stage int, as release) *Version {
	p, err := replanAs(statements, as)
	if err != nil || stage < 0 || stage >= len(p.Stages) {
		return nil
	}
	number := (stage + len(p.Stages) - 1) % len(p.Stages)
	return &Version{Statements: statements, Plan: p.Logical(number, operator.NewFlow(p.Stages[number].Root, p.Store, p.Context))}
}

// AsReleased returns what the same statements have computed in a gstorm that stored no plans. v may be nil.
func (v *Version) AsReleased() *Version {
	if v == nil {
		return nil
	}
	if v.AtArrival != nil {
		return v.AtArrival.AsReleased()
	}
	released := *v
	released.Former = v.Former.AsReleased()
	if v.Plan.Corrected == nil && !v.followsClock() {
		return &released
	}
	stage := 0
	if v.Plan.Columns == nil {
		stage = v.Plan.Root.Stage + 1
	}
	released.Plan = cmp.Or(versionAs(v.Statements, stage, release{uncorrected: true, atArrival: true}), v).Plan
	return &released
}

// Valid reports whether a decoded version has the structure that this package relies on.
func (v *Version) Valid() bool {
	return v.Plan.Valid() && (v.Former == nil || v.Former.Valid()) && (v.AtArrival == nil || v.AtArrival.Valid())
}

func (v *Version) followsClock() bool { return v.Plan.All(logical.Now) != nil }

// replan makes the plan that a version describes.
func (v *Version) replan() (*planner.Plan, error) {
	return replanAs(v.Statements, release{uncorrected: v.Plan.Corrected == nil, atArrival: !v.followsClock()})
}

// open returns a bolt that only restores and saves state.
func (v *Version) open() (*keeper, error) {
	p, err := v.replan()
	if err != nil {
		return nil, err
	}
	if v.Plan.Root.Stage >= len(p.Stages) {
		return nil, errors.New("its description is damaged")
	}
	q := &query{plan: p, stage: p.Stages[v.Plan.Root.Stage]}
	q.flow = operator.NewFlow(q.stage.Root, p.Store, p.Context)
	return &keeper{query: q, converts: true, retyped: retypedFormat(v.Statements)}, nil
}

// State is the state of a version in memory, for a conversion.
type State struct {
	Plan *planner.Plan
	Flow *operator.Flow
	// Restore and Save are those of gstorm.Keeper.
	Restore func(key string, stored json.RawMessage) error
	Save    func(put func(key string, value json.RawMessage)) error
}

// NewState returns the empty state of a version that computes all its views itself.
func (v *Version) NewState() (*State, error) {
	k, err := v.open()
	if err != nil {
		return nil, err
	}
	return &State{k.plan, k.flow, k.RestoreState, k.SaveState}, nil
}

// NewPlan makes the plan that a version describes.
func (v *Version) NewPlan() (*planner.Plan, error) { return v.replan() }

// packedWidths returns planner.Plan.PackedWidths, which stored plans lack; nil if the statements are no longer valid.
func (v *Version) packedWidths() []int {
	p, err := v.replan()
	if err != nil {
		return nil
	}
	return p.PackedWidths
}

// Upgrade takes the state of one version of a bolt sql to another one.
type Upgrade struct {
	logical.Edit
	// From and To are the versions with the types that the state has.
	From, To *Version
	// Result compares their columns.
	Result logical.Result
	// Corrects has the target get the difference between the results, and Fills all rows of the new one. PlanTarget sets them.
	Corrects, Fills bool
	// Floor is that of the sink, which Fills gives no row that it would refuse; nil: it has none.
	Floor *timerange.Floor

	format     string // see keeper.format; of the new keys
	isView     bool
	renumbered bool    // the stored keys depend on the text
	old        *keeper // has the entries so far
}

// NewUpgrade compares two versions. key is any stored key, or "". isView says that the new one is a materialized view.
func NewUpgrade(stored, fresh *Version, key string, isView bool) *Upgrade {
	found, _ := parseKey(key, nil)        // the restore reports a damaged one
	if key != "" && !found.followsClock { // the state lacks the rows that would expire
		stored, fresh = cmp.Or(stored.AtArrival, stored), cmp.Or(fresh.AtArrival, fresh)
	}
	u := &Upgrade{From: stored, To: fresh, isView: isView}
	if found.format == firstFormat && stored.Former != nil {
		u.From = stored.Former
	}
	u.Edit = logical.Compare(u.From.Plan, fresh.Plan)
	if former := fresh.Former; former != nil {
		edit := logical.Compare(u.From.Plan, former.Plan)
		if u.From == stored.Former || u.Changes != nil && edit.Changes == nil {
			u.To, u.Edit, u.format = former, edit, firstFormat
		}
	}
	if u.Changes != nil && u.From.Plan.Corrected == nil && u.To.Plan.Corrected != nil && slices.Equal(u.From.Statements, u.To.Statements) {
		u.Changes = []string{"an older gstorm has computed its state, and this one follows PostgreSQL in " + strings.Join(u.To.Plan.Corrected, " and ")}
	}
	isEdited := !slices.Equal(u.From.Statements, u.To.Statements)
	if !isEdited && u.To.followsClock() && !u.From.followsClock() {
		u.Changes = []string{"an older gstorm has computed its state, which lacks the rows that now() lets expire"}
	}
	if isEdited && !u.Unreadable && !slices.Equal(u.From.packedWidths(), u.To.packedWidths()) {
		u.Changes, u.Unreadable = append(u.Changes, "the right side of ASOF JOIN has another number of columns"), true
	}
	u.Result = logical.CompareResults(u.From.Plan, u.To.Plan, !isView)
	hasOtherFormat := u.format != "" && found.format != u.format
	u.renumbered = hasOtherFormat || isEdited && found.format != ""
	return u
}

// PlanTarget decides how the sink or view gets the new result. It returns why that is not fully possible, or "", and whether the query
// can continue nevertheless. isNew says that the target has none of the old result, and expired that it has rows which an earlier version
// has forgotten. The upgrade must not be Unreadable.
func (u *Upgrade) PlanTarget(isNew, expired bool) (why string, continues bool) {
	updates := u.From.Plan.Updating || u.To.Plan.Updating
	some, all := logical.Lists(u.From.Plan.Root)
	some, all = some && u.To.Plan.Updating, all && !expired
	lacks := "its state does not have the rows that were written"
	if some {
		lacks = "its state lacks the rows whose time to live has ended"
	}
	switch changes := slices.Concat(u.Output, u.Result.Changes); {
	case isNew:
		u.Fills = some
		if u.To.Plan.Updating && !all {
			return "its result has a new target, and " + lacks, true
		}
	case !updates && !u.isView:
	case u.Result.OtherKey != "":
		return u.Result.OtherKey, false
	case changes != nil:
		u.Corrects = some
		if !some || !all {
			return strings.Join(changes, "; ") + ", and " + lacks, some || !updates
		}
	}
	return "", true
}

// FollowColumns has the renamed and the retyped columns of a table correct no row of the result. That is for consumers that store no rows.
func (u *Upgrade) FollowColumns() {
	for _, name := range u.Retyped {
		if column := u.To.Plan.Column(name); column >= 0 {
			u.Result.From[column] = -1
		}
	}
	for _, rename := range u.Renames {
		if column := u.To.Plan.Column(rename.To); column >= 0 && u.Result.From[column] < 0 {
			u.Result.From[column] = u.From.Plan.Column(rename.From)
		}
	}
}

// Converts reports whether the stored values have to pass through Add and Finish. Otherwise the new version reads them as they are.
func (u *Upgrade) Converts() bool {
	return u.Moves || u.renumbered || u.Corrects || u.Fills || u.Result.Moves && u.From.Plan.Updating
}

// Add takes a stored value, and keeps it in memory. The upgrade must not be Unreadable.
func (u *Upgrade) Add(key string, stored json.RawMessage) (err error) {
	if u.old == nil {
		if u.old, err = u.From.open(); err != nil {
			return err
		}
	}
	return u.old.RestoreState(key, stored)
}

// Finish calls put with the values that replace all those of Add. The upgrade can then be used again.
func (u *Upgrade) Finish(put func(key string, value json.RawMessage)) error {
	if u.old == nil {
		return nil
	}
	old := u.old.flow
	u.old = nil
	next, err := u.To.open()
	if err != nil {
		return err
	}
	var failed error
	flushed := old.FlushGroups(func(err error) { failed = err })
	if failed != nil {
		return fmt.Errorf("a deferred result of the former version can't be computed, so this edit needs a rebuild: %w", failed)
	}
	_, lacking := old.ErrorRows()
	if lacking != nil && u.Moves { // the new version might compute the row, and retract what was never added
		return fmt.Errorf("its state lacks a row that can't be computed, so this edit needs a rebuild: %w", lacking)
	}
	if err := next.flow.Adopt(old, u.Layouts); err != nil {
		return err
	}
	before, after, err := u.results(old, next.flow)
	if err != nil {
		return err
	}
	for old.Correcting() { // those of an earlier edit
		flushed = append(flushed, old.NextCorrection()...)
	}
	if len(flushed) > 0 && !u.To.Plan.Updating {
		return errors.New("the former version has not finished correcting its result")
	}
	for i := 0; i < len(flushed) && !u.Fills; i++ { // the target lacks them
		before = append(before, operator.Change{Row: flushed[i].Row, Sign: -flushed[i].Sign})
	}
	next.flow.Correct(before, after, u.Result.From, u.To.Plan.Key)
	next.format = u.format
	return next.SaveState(put)
}

// results returns the rows that the target has, and those that it needs; none if they are the same. An edit must not add error rows.
func (u *Upgrade) results(old, next *operator.Flow) (before, after []operator.Change, err error) {
	errorRows, _ := old.ErrorRows()
	lists, _ := logical.Lists(u.From.Plan.Root)
	corrects := u.Corrects || errorRows > 0 && lists && !u.Fills // the column that failed may be gone
	if corrects {
		if before, _, err = old.Result(); err != nil {
			return nil, nil, fmt.Errorf("a row of the old result can't be computed: %w", err)
		}
	}
	if !corrects && !u.Fills {
		return nil, nil, nil
	}
	after, failed, err := next.Result()
	if err == nil && len(failed) > errorRows {
		err = failed[0]
	}
	if err != nil {
		return nil, nil, fmt.Errorf("a row of the new result can't be computed: %w", err)
	}
	if u.Fills && u.Floor != nil {
		after = slices.DeleteFunc(after, u.isBeforeFloor)
	}
	return before, after, nil
}

func (u *Upgrade) isBeforeFloor(c operator.Change) bool {
	column := u.To.Plan.Column(u.Floor.Field)
	return column >= 0 && u.Floor.Check(value.Export(c.Row[column])) != nil
}

// ConvertView calls put with a stored row of the query's materialized view in the new columns.
func (u *Upgrade) ConvertView(key string, stored json.RawMessage, put func(key string, value json.RawMessage)) error {
	var old []json.RawMessage
	if json.Unmarshal(stored, &old) != nil || len(old) != len(u.From.Plan.Columns) {
		return fmt.Errorf("it is no row with %d columns", len(u.From.Plan.Columns))
	}
	row := make([]json.RawMessage, len(u.Result.From))
	for i, place := range u.Result.From {
		if place >= 0 {
			row[i] = old[place]
		}
	}
	text, err := json.Marshal(row)
	if err == nil {
		put(key, text)
	}
	return err
}
