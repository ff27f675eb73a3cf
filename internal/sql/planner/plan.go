// Package planner checks a query of standard SQL and makes a tree of operators of it, along with its logical plan. It is pure.
//
// Stored state depends on the layout of rows, and in format 1 on the order in which a plan makes its tables: see spec/sql.md.
package planner

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/budget"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Table is a table that queries can read.
type Table struct {
	*syntax.Table
	// Changes is set if each row replaces or deletes the one with its primary key.
	Changes bool
	// Inferred is set if nobody has declared it. Only the statements that stored state is identified by have it.
	Inferred bool
	// Bounded is set if its source ends.
	Bounded bool
}

// Catalog has what a query can name. The keys are in lower case.
type Catalog struct {
	Tables    map[string]*Table
	Views     map[string]*syntax.View
	Functions map[string]*syntax.Function
	// TTL is after how many microseconds without a change the state of a key is dropped, where it would grow for ever; 0: never.
	TTL int64
	// Lateness is the declared allowed lateness of windows and interval joins, in microseconds. Their results then update, but for those of inner joins.
	Lateness int64
	// Metered gives plans a budget.Budget, which also covers their constants while they are made.
	Metered bool
	// Reorder lets joins run in another order than the written one, and NOT IN look up its values, where that avoids a cross product.
	Reorder bool
	// Find returns a file or stream that has no declaration, or nil. It may call syntax.Fail, and may be nil.
	Find func(from *syntax.From) *Table
	// Uncorrected has functions compute what a release did, so that its state can be converted.
	Uncorrected bool
	// AtArrival has a condition on rows that do not update read now() once for each row, as a release did.
	AtArrival bool
}

// Plan is a query that can run.
type Plan struct {
	// Stages are the parts of the query between calls of users' functions, each after its inputs. The last one has the result.
	Stages  []*Stage
	Store   *operator.Store
	Context *operator.Context

	// Shared is the view of NewShared, whose result has no Columns; "": the plan is another one.
	Shared string
	// Columns are those of the result.
	Columns []value.Field
	// Order is the ORDER BY of NewShown. The last Hidden columns are only there for it.
	Order  []Sort
	Hidden int
	// Updating is set if rows of the result can be retracted.
	Updating bool
	// Key has the columns that identify a row of the result; nil: none are known to. It is empty if there is at most one row.
	Key []int
	// Time has the event time of a row of the result.
	Time TimeColumn
	// Unbounded describes the operators whose state grows for ever.
	Unbounded []syntax.Name
	// Lateness is Catalog.Lateness, if the plan has an operator that it applies to.
	Lateness int64
	// Ticks is set if it depends on the processing time of its rows.
	Ticks bool
	// FollowsClock is set if rows enter and leave its result as now() changes.
	FollowsClock bool
	// AtArrival has the offset of each condition that reads now() only when a row arrives.
	AtArrival []int
	// Stamps has the offset of each now() that is read when a row arrives, in a condition or in a value.
	Stamps []int
	// Delays has those of Stamps whose distance from a column is computed.
	Delays []int
	// ReadsClock is set if an expression has the current time.
	ReadsClock bool
	// UsesClock is set if the result depends on such an expression.
	UsesClock bool
	// ReadsWatermark is set if it calls CURRENT_WATERMARK.
	ReadsWatermark bool
	// Reorderable is set if Catalog.Reorder may make a difference.
	Reorderable bool
	// Products is the number of its joins that have no key, no bounds, and more than one right row.
	Products int
	// Parallel has Explain show the exchanges. The caller sets it.
	Parallel bool
	// Used has the views and functions that it names.
	Used map[any]bool
	// Corrected names its functions whose values differ from those of a release.
	Corrected []string
	// PackedWidths has the number of columns of each updating right side of an ASOF JOIN. A retraction only finds a stored row of its own width.
	PackedWidths []int
	// ZeroSubscripts has the offset of each [0] after an untyped value.
	ZeroSubscripts []int
	// LostOrders has the offset of each ORDER BY of a subquery that only chooses rows, where their order shows in the result.
	LostOrders []int
	// TruncatedShares has the offset of each integer division of two aggregates that is no average.
	TruncatedShares []int
	// DropsTies is set if the primary key has a rank that several rows can share.
	DropsTies bool
	// KeyFollowsClock is set if the primary key has the current date or time, so that its rows are deleted as time passes.
	KeyFollowsClock bool
	// NullTests has the columns of tables that IS NULL, COALESCE or COUNT test as they are.
	NullTests []NullTest
	// ComparedTexts has the columns of text in tables whose values the query compares as they are.
	ComparedTexts []ComparedText
	// RepeatsLocalHour is set if two windows get the same primary key when the clocks go back.
	RepeatsLocalHour bool

	overwrites bool // different rows of the result can replace each other in the sink
	result     []*column
}

// NullTest is a call, by its offset, whose result depends on whether a column of a table is null.
type NullTest struct {
	At     int
	Table  *Table
	Column string
}

// ComparedText is a column of a table. IsOrdered says that the result depends on the order of its values, and not only on their equality.
type ComparedText struct {
	Table     *Table
	Column    string
	IsOrdered bool
}

// RepeatsKeys reports whether a result that only appends can have several rows with the primary key of its sink.
func (p *Plan) RepeatsKeys() bool { return p.overwrites && !p.Updating }

// TimeColumn is the column with the event time of rows.
type TimeColumn struct {
	Index  int   // -1: there is none
	Before int64 // by how many microseconds the event time is earlier than the column's value
}

// of returns the event time of a row; ok is false if it has none.
func (c TimeColumn) of(row value.Row) (at value.Timestamp, ok bool) {
	if c.Index < 0 {
		return 0, false
	}
	at, ok = row[c.Index].(value.Timestamp)
	return at - value.Timestamp(c.Before), ok
}

// Stage is a tree of operators.
type Stage struct {
	Root *operator.Node
	// Inputs are what Source of its leaves stands for.
	Inputs []Input
	// Call is the function for which the stage emits rows with the columns CallRow to CallArguments; nil in the last stage.
	Call *syntax.Function
	// Arguments are the types of the arguments of Call.
	Arguments []value.Type
	// Result gives each row of an updating result the task that emits its changes.
	Result *operator.Partitioning
	// Defers is set if it holds back changes for some processing time, and so needs ticks.
	Defers bool
	// Nets is set if it has groups that can emit net changes. Only a table of its result is shown if Final is set.
	Nets, Final bool

	plan     *Plan
	tolerant bool // it can have error rows
	callText string
	rows     *passedRows // of its Call
	passed   []*column   // of the row that goes with a call
}

// Input is a Table, whose rows have the values of its columns that are not computed, as a tuple has them. Or it is the rows of a
// function's result and of the string that went with its arguments.
type Input struct {
	Table *Table
	Stage int // whose calls are answered, if Table is nil
	// Static is set if lookups wait for the end of the table.
	Static bool
	// View is set in place of Table and Stage by Plan.ReadViews. The rows are then those of an operator.ViewWriter.
	View string

	endless bool        // of a View
	key     *primaryKey // nil: the table has none
	passed  []*column   // of the row that goes with a call
}

// planner makes one Plan. Its methods call syntax.Fail.
type planner struct {
	*Plan
	catalog   *Catalog
	shown     []syntax.Order // see NewShown
	final     bool
	expires   bool    // conditions follow the clock also on rows that do not update
	inputs    []Input // by Source of leaves, until a stage numbers its own
	with      map[string]*view
	keys      map[string]string     // see intern
	presented bool                  // the plan is one of NewShown, so no state outlives it
	rowCounts map[*syntax.From]bool // see noteCounted
	serial    int                   // counts columns and terms
	depth     int
}

// largest limits the columns and terms of a plan, because views that name each other twice double them at each level.
const largest = 200_000

func newPlanner(catalog *Catalog) *planner {
	p := &planner{Plan: &Plan{Store: new(operator.Store), Context: new(operator.Context), Used: map[any]bool{}}, catalog: catalog, keys: map[string]string{}, rowCounts: map[*syntax.From]bool{}}
	if catalog.Metered {
		p.Context.Budget = &budget.Budget{Store: p.Store}
	}
	return p
}

// New plans a query. If into is set, the result is converted to its columns: those of names, or all in their order. The error is a
// *syntax.Error.
func New(catalog *Catalog, q *syntax.Query, into *syntax.Table, names []syntax.Name) (*Plan, error) {
	return planned(catalog, func(p *planner) {
		for i, name := range names {
			if slices.ContainsFunc(names[:i], func(earlier syntax.Name) bool { return earlier.Text == name.Text }) {
				p.refuseIgnored(name.At, "INSERT lists the column %s twice", name.Text)
			}
		}
		r := p.query(q, nil)
		if into != nil && len(into.Columns) > 0 {
			r = p.assign(r, into, names, q.At)
		} else if names != nil {
			r = p.listed(r, names, q.At)
		}
		if into != nil && into.Key != nil {
			r = p.keyed(r, into.Key)
		}
		p.finish(r)
	})
}

// NewView is New for a materialized view, whose rows are deleted when the query forgets their keys. If they can't be, Plan.Unbounded says so at the
// position at. reserved is the name of the field that a result gets if it updates.
func NewView(catalog *Catalog, q *syntax.Query, at int, reserved string) (*Plan, error) {
	return planned(catalog, func(p *planner) {
		r := p.query(q, nil)
		if r.key == nil {
			r.key = tree.DerivedKey(r.input())
		}
		ttl, bounded := lastTTL(r.node)
		mayUpdate := !slices.ContainsFunc(r.scope, func(b binding) bool { return b.name == reserved })
		if ttl != nil && mayUpdate {
			ttl.Retracts, r.updating = true, true
		} else if catalog.TTL > 0 && !bounded && len(r.key) > 0 {
			p.Unbounded = append(p.Unbounded, syntax.Name{At: at, Text: "the rows of a materialized view only expire if its last step is a GROUP BY, " +
				"DISTINCT or rank without a window, so those of this one are kept"})
		}
		p.finish(r)
	})
}

// lastTTL returns the TTL of the last operator with state below a node, if that can retract what it forgets. bounded reports that the operator has
// a limited number of results.
func lastTTL(n *operator.Node) (ttl *operator.TTL, bounded bool) {
	for operator.Stateless(n.Operator) && len(n.Inputs) == 1 {
		n = n.Inputs[0]
	}
	switch step := n.Operator.(type) {
	case *operator.Group:
		return step.TTL, false
	case *operator.Top:
		return step.TTL, len(step.Partition) == 0
	}
	return nil, false
}

// listed gives a result the names that INSERT lists for a table without declared columns.
func (p *planner) listed(r *relation, names []syntax.Name, at int) *relation {
	hasThem := slices.EqualFunc(r.scope, names, func(b binding, name syntax.Name) bool { return strings.EqualFold(b.name, name.Text) })
	if hasThem || !p.corrects("the columns of INSERT") {
		return r
	}
	if len(names) != len(r.scope) {
		syntax.Fail(at, "the query has %d columns, and INSERT lists %d", len(r.scope), len(names))
	}
	return rename(r, "", names)
}

// assign converts a result to the columns of a table.
func (p *planner) assign(r *relation, into *syntax.Table, names []syntax.Name, at int) *relation {
	stored := slices.DeleteFunc(slices.Clone(into.Columns), func(c syntax.Column) bool { return c.Computed != nil || c.Metadata != "" })
	var all []string
	listed := names != nil
	for _, c := range stored {
		if all = append(all, c.Name.Text); !listed {
			names = append(names, c.Name)
		}
	}
	if len(names) != len(r.scope) {
		syntax.Fail(at, "the query has %d columns, and %d of %s are to be filled", len(r.scope), len(names), into.Name.Text)
	}
	given := map[string]*term{}
	for i, name := range names {
		if !slices.ContainsFunc(all, func(other string) bool { return strings.EqualFold(other, name.Text) }) {
			syntax.Fail(name.At, "%s has no column %s%s", into.Name.Text, name.Text, syntax.Meant(name.Text, all))
		}
		given[strings.ToLower(name.Text)] = r.scope[i].term
	}
	var items []binding
	var required []syntax.Name
	same := map[*column]int{} // the items that are equal exactly if a column of r is
	for _, c := range stored {
		t := given[strings.ToLower(c.Name.Text)]
		if t == nil {
			t = p.literal(at, nil)
		}
		from := t.shape.Type
		if _, fits := value.Common(from, c.Type); !fits && from.Kind != value.Struct || !value.Castable(from.Kind, c.Type.Kind) {
			syntax.Fail(t.at, "the column %s of %s is %s, and the query has %s at its place: check the order, or cast it", c.Name.Text, into.Name.Text, c.Type, from)
		}
		converts := c.Type.Kind != value.Any && from.String() != c.Type.String() && from.Loose().String() != c.Type.String()
		if !converts || from.Kind == value.Integer && (c.Type.Kind == value.Integer || c.Type.Kind == value.Exact || c.Type.Kind == value.Text) {
			same[t.column] = len(items)
		}
		if converts {
			t = p.cast(t.at, t, c.Type, false)
		}
		if c.NotNull || slices.ContainsFunc(into.Key, func(name syntax.Name) bool { return strings.EqualFold(name.Text, c.Name.Text) }) {
			required = append(required, c.Name)
		}
		items = append(items, binding{name: c.Name.Text, term: t})
	}
	next := p.project(r, items)
	if next.key == nil && r.key != nil && containsAll(slices.Collect(maps.Keys(same)), r.key) {
		for _, c := range r.key {
			next.key = append(next.key, next.scope[same[c]].term.column)
		}
	}
	return p.notNull(next, into, required)
}

// notNull fails the rows that have a null in one of the named columns of a table.
func (p *planner) notNull(r *relation, into *syntax.Table, names []syntax.Name) *relation {
	if names == nil {
		return r
	}
	var columns []*column
	for _, name := range names {
		columns = append(columns, p.resolve(&scope{bindings: r.scope}, []syntax.Name{name}).column)
	}
	indexes := r.indexes(columns)
	return r.then(&operator.Check{Valid: func(row value.Row) {
		for i, index := range indexes {
			if row[index] == nil {
				value.Fail("the column %s of %s is null, and is in its key or NOT NULL: filter such rows, or give the column a default first, with COALESCE or a flow's map", names[i].Text, into.Name.Text)
			}
		}
	}}, "Not null: %s", nameColumns(columns))
}

// keyed gives a result the primary key of a table. If several of its rows can have the same, the latest one counts.
func (p *planner) keyed(r *relation, names []syntax.Name) *relation {
	var key []*column
	for _, name := range names {
		key = append(key, p.resolve(&scope{bindings: r.scope}, []syntax.Name{name}).column)
	}
	p.RepeatsLocalHour = repeatsLocalHour(key, r.input())
	p.overwrites = r.key == nil || !containsAll(key, r.key)
	if p.Lateness > 0 && tree.Identifies(withRevisedWindows(key, r.node), r.node) { // one bound identifies a window; other plans stay as they were stored
		p.overwrites = false
	}
	p.DropsTies = p.overwrites && slices.ContainsFunc(key, func(c *column) bool { return isResultOf(&term{column: c}, "RANK", "DENSE_RANK") })
	p.KeyFollowsClock = slices.ContainsFunc(key, func(c *column) bool { _, rises := fallsBack(p.reference(0, c)); return rises })
	if r.updating && p.overwrites {
		r = r.then(&operator.Latest{Key: r.indexes(key), Rows: p.Store.NewTable(), Arrivals: p.Store.NewTable()}, "Upsert by %s", nameColumns(key))
		p.Unbounded = append(p.Unbounded, syntax.Name{At: names[0].At, Text: "the primary key is not known to be unique in the result, so all of its rows are kept"})
	}
	r.key = key
	return r
}

// finish ends the plan with the columns of a relation.
func (p *planner) finish(r *relation) {
	var columns []*column
	for _, b := range r.scope {
		name := b.name
		for n := 2; slices.ContainsFunc(p.Columns, func(f value.Field) bool { return f.Name == name }); n++ {
			name = fmt.Sprintf("%s_%d", b.name, n)
		}
		p.Columns, columns = append(p.Columns, value.Field{Name: name, Type: b.term.shape.Type}), append(columns, b.term.column)
	}
	p.Time.Index = slices.IndexFunc(columns, func(c *column) bool { is, timed := r.times[c]; return timed && !is.start })
	if p.Time.Index >= 0 {
		p.Time = r.timeColumn(columns[p.Time.Index], p.Time.Index)
	}
	if p.Updating = r.updating; r.key != nil && containsAll(columns, r.key) {
		p.Key = []int{}
		for _, c := range r.key {
			p.Key = append(p.Key, slices.Index(columns, c))
		}
	}
	if indexes := r.indexes(columns); !slices.Equal(columns, r.layout) {
		ordered := &operator.Project{}
		for _, index := range indexes {
			ordered.Copy(index)
		}
		r = r.then(ordered, "Select %s", nameColumns(columns))
		r.layout = columns
	}
	p.result = columns
	p.addStage(r.input(), nil)
	for _, s := range p.Stages {
		p.addDynamicFilters(s.Root, nil)
	}
}

// NeedsTicks reports whether the result can change without input.
func (p *Plan) NeedsTicks() bool { return p.Ticks || p.FollowsClock }

// addStage ends a stage, and numbers its inputs.
func (p *planner) addStage(root *operator.Node, call *syntax.Function) {
	s := &Stage{Root: root, Call: call, plan: p.Plan}
	s.numberInputs(p.inputs)
	refuseUnsorted(root, p.Order == nil)
	p.noteLostOrders(root, p.presented && p.shown == nil)
	s.tolerate(root, nil)
	p.pace(s, root, false)
	s.Result = tree.Partition(root, s.resultKey())
	p.Stages = append(p.Stages, s)
}

// numberInputs sets Inputs, and the Source of each leaf, which is its place among some inputs so far.
func (s *Stage) numberInputs(inputs []Input) {
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		if len(n.Inputs) > 0 || n.Source < 0 {
			return
		}
		in := inputs[n.Source]
		n.Source = slices.IndexFunc(s.Inputs, func(other Input) bool {
			return other.Table == in.Table && other.Stage == in.Stage && other.View == in.View
		})
		if n.Source < 0 {
			n.Source, s.Inputs = len(s.Inputs), append(s.Inputs, in)
		}
		s.Inputs[n.Source].Static = s.Inputs[n.Source].Static || in.Static
	})
}

// Reads reports whether the plan uses a column of a table, by its place in the table's Input.
func (p *Plan) Reads(t *Table, column int) (reads bool) {
	for _, s := range p.Stages {
		walk(s.Root, 0, func(n *operator.Node, _ int) {
			if step, is := n.Operator.(*operator.Project); is && len(n.Inputs) == 0 && n.Source >= 0 && s.Inputs[n.Source].Table == t {
				reads = reads || step.Columns[column] != nil
			}
		})
	}
	return reads
}

func walk(n *operator.Node, depth int, visit func(n *operator.Node, depth int)) {
	visit(n, depth)
	for _, input := range n.Inputs {
		walk(input, depth+1, visit)
	}
}

// Stateful reports whether the stage's result depends on more than its current row.
func (s *Stage) Stateful() (stateful bool) {
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		stateful = stateful || !operator.Stateless(n.Operator) || n.Replaced > 0
	})
	return stateful || s.plan.ReadsWatermark
}

// EventTime returns the event time of a row that a Stateful stage emits; ok is false if the row has none.
func (s *Stage) EventTime(row value.Row) (at value.Timestamp, ok bool) {
	if s.Call != nil {
		return TimeColumn{Index: CallArguments + len(s.Arguments)}.of(row)
	}
	return s.plan.Time.of(row)
}

// ttl returns the TTL of an operator whose state can grow for ever. Without one, it notes the operator.
func (p *planner) ttl(at int, keeps string) *operator.TTL {
	if p.catalog.TTL == 0 {
		p.Unbounded = append(p.Unbounded, syntax.Name{At: at, Text: keeps})
		return nil
	}
	p.Ticks = true
	// p.Lateness is set once an operator before this one may correct its results, which has to find their state.
	return &operator.TTL{Micros: p.catalog.TTL + p.Lateness, Ends: p.Store.NewTable(), Due: p.Store.NewTable()}
}

// next returns a new number for a column or term.
func (p *planner) next(at int) int {
	if p.serial++; p.serial > largest {
		syntax.Fail(at, "the query is too large: with its views it has more than %d expressions", largest)
	}
	return p.serial
}

// known returns the names of the tables and views, for messages.
func (p *planner) known() []string {
	return slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Keys(p.with)), slices.Collect(maps.Keys(p.catalog.Tables)), slices.Collect(maps.Keys(p.catalog.Views)))))
}
