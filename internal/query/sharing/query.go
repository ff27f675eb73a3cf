package sharing

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/physical"
	"github.com/gstorm/gstorm/internal/sql/planner"
)

// Stream is an input of a query.
type Stream struct {
	From string `json:"from"`
	Name string `json:"name"`
}

// Query is a query or a shared view, as if it computed all its views itself.
type Query struct {
	job.Version
	// Inputs has an element for each table that it reads.
	Inputs []Stream `json:"inputs"`
	// Reads has the views that it gets from other bolts instead.
	Reads []string `json:"reads,omitempty"`

	planned *planner.Plan // see whole
}

// whole returns the query's plan, which the caller must not change; nil: it is invalid.
func (q *Query) whole() *planner.Plan {
	if q.planned == nil {
		if p, err := q.NewPlan(); err == nil {
			q.planned = p
		}
	}
	return q.planned
}

// QueryOf returns the query of a component; nil: it is none, or can't read a view from another bolt.
func QueryOf(c *plan.Component) *Query {
	declaresView := func(statement string) bool { return strings.Contains(strings.ToUpper(statement), " VIEW") }
	if !c.IsStatefulQuery() || !slices.ContainsFunc(plan.Names(c.Implementation.Options["sql"]), declaresView) {
		return nil
	}
	version := job.Describe(c.Implementation.Options)
	if version == nil || version.Plan.Columns == nil || version.Plan.All(logical.Call) != nil {
		return nil
	}
	q := &Query{Version: job.Version{Statements: version.Statements, Plan: version.Plan}}
	for _, in := range c.InlineInputs() {
		q.Inputs = append(q.Inputs, Stream{in.From, in.StreamID()})
	}
	q.Reads = slices.Sorted(maps.Keys(job.ParseViews(plan.Names(c.Implementation.Options[job.ViewsOption]))))
	p := q.whole()
	if p == nil || p.ReadsWatermark || len(p.Stages[0].Inputs) != len(q.Inputs) || needsTime(p.Stages[0].Root) {
		return nil
	}
	return q
}

// needsTime reports whether an operator from n down has windows, lookups or an order by time. Their allowed lateness and their
// waiting for tables only work within one bolt.
func needsTime(n *operator.Node) bool {
	return n.GoesByTime() || n.Kind() == logical.Lookup || slices.ContainsFunc(n.Inputs, needsTime)
}

// columnIDs returns the argument of planner.Plan.ReadViews for a view.
func (q *Query) columnIDs() (ids []string) {
	for _, column := range q.Plan.Columns {
		ids = append(ids, column.ID)
	}
	return ids
}

// signature returns gstorm.CallSignature for a view.
func (q *Query) signature(name string) []string {
	signature := []string{"the view " + name}
	for _, column := range q.Plan.Columns {
		signature = append(signature, column.Text)
	}
	return signature
}

// covers reports whether a view has the rows and the state of a part of another query, which may read fewer columns.
func (q *Query) covers(part *logical.Plan, inputs []Stream) bool {
	edit := logical.Compare(q.Plan, part)
	isMissing := func(column logical.Expr) bool { return column.ID != "" && !slices.Contains(q.columnIDs(), column.ID) }
	if edit.Changes != nil || edit.Output != nil || slices.ContainsFunc(part.Columns, isMissing) {
		return false
	}
	sameStream := func(own, other *logical.Node) bool { return q.Inputs[own.Source] == inputs[other.Source] }
	sameStorage := func(own, other *logical.Node) bool {
		return own.OrderedBy == other.OrderedBy && own.TTL == other.TTL && own.Forgets == other.Forgets
	}
	return slices.EqualFunc(q.Plan.All(logical.Scan), part.All(logical.Scan), sameStream) &&
		slices.EqualFunc(q.Plan.Root.Nodes(logical.Kind.Stateful), part.Root.Nodes(logical.Kind.Stateful), sameStorage)
}

// CanRead reports whether the query has the same result if it gets some views from other bolts, and uses each of them.
func (q *Query) CanRead(names []string, views map[string]*Query) bool {
	p, err := q.NewPlan()
	if err != nil {
		return false
	}
	used := map[string]bool{}
	for _, use := range physical.Uses(p.Stages[0].Root, names) {
		view := views[use.View]
		if view == nil || !view.covers(p.LogicalOf(use), q.Inputs) {
			return false
		}
		used[use.View] = true
	}
	if len(used) != len(names) || readViews(p, names, views) != nil {
		return false
	}
	for _, n := range p.ArrivalReaders() {
		sources := sourcesOf(n)
		for _, source := range sources {
			view := views[p.Stages[0].Inputs[source].View]
			if view != nil && (len(sources) > 1 || view.reordersChanges()) {
				return false
			}
		}
	}
	return true
}

// reordersChanges reports whether the changes of a view can come in another order than within a query, because it emits net changes.
func (q *Query) reordersChanges() bool {
	return q.Plan.Updating && (q.Plan.All(logical.Aggregate) != nil || q.Plan.All(logical.Rank) != nil)
}

// sourcesOf returns the inputs that the leaves from a node down read, each once.
func sourcesOf(n *operator.Node) (sources []int) {
	if len(n.Inputs) == 0 && n.Source >= 0 {
		return []int{n.Source}
	}
	for _, input := range n.Inputs {
		sources = append(sources, sourcesOf(input)...)
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}

// ListsView reports whether the query's result can only be listed from the state of one of some views.
func (q *Query) ListsView(names []string) bool {
	var reaches func(n *operator.Node) bool
	reaches = func(n *operator.Node) bool {
		_, inputs := n.Lists()
		return slices.Contains(names, n.View) || slices.ContainsFunc(inputs, func(i int) bool { return reaches(n.Inputs[i]) })
	}
	p := q.whole()
	return p == nil || reaches(p.Stages[0].Root)
}

func readViews(p *planner.Plan, names []string, views map[string]*Query) error {
	columns := map[string][]string{}
	for _, name := range names {
		columns[name] = views[name].columnIDs()
	}
	return p.ReadViews(columns)
}

// wire gives the component of a query the inputs and the options with which it gets some views from other bolts. It replaces the map of options.
func (q *Query) wire(c *gstorm.Component, names []string, views map[string]*Query) error {
	if len(names) == 0 {
		makeWhole(c, q.inputs())
		return nil
	}
	p, err := q.NewPlan()
	if err != nil {
		return err
	}
	streams := map[*planner.Table]Stream{}
	for i, in := range p.Stages[0].Inputs {
		streams[in.Table] = q.Inputs[i]
	}
	if err := readViews(p, names, views); err != nil {
		return err
	}
	c.Inputs = nil
	for _, in := range p.Stages[0].Inputs {
		stream := streams[in.Table]
		if in.View != "" {
			stream = Stream{BoltID(in.View), gstorm.DefaultStream}
		}
		c.Inputs = append(c.Inputs, gstorm.Input{From: stream.From, Stream: stream.Name, Grouping: gstorm.Global})
	}
	var read, inline []string
	for _, name := range names {
		read = append(read, job.ViewOption(name, views[name].columnIDs()))
	}
	for _, in := range q.Inputs {
		inline = append(inline, in.From, in.Name)
	}
	options := maps.Clone(c.Implementation.Options)
	options[job.ViewsOption], options[plan.InlineInputsOption] = read, inline
	c.Implementation.Options = options
	return nil
}

func (q *Query) inputs() (inputs []gstorm.Input) {
	for _, in := range q.Inputs {
		inputs = append(inputs, gstorm.Input{From: in.From, Stream: in.Name, Grouping: gstorm.Global})
	}
	return inputs
}

// makeWhole has the component of a query compute all its views. It replaces the map of options.
func makeWhole(c *gstorm.Component, inputs []gstorm.Input) {
	c.Inputs, c.Implementation.Options = inputs, maps.Clone(c.Implementation.Options)
	delete(c.Implementation.Options, job.ViewsOption)
	delete(c.Implementation.Options, plan.InlineInputsOption)
}

// newView returns a view that a query names, with the columns at some places, or all for nil; nil: it can't have a bolt.
func (q *Query) newView(name string, places []int) *Query {
	statements, err := job.SharedExcerpt(q.Statements, name, places)
	if err != nil {
		return nil
	}
	version := job.Describe(map[string]any{"sql": statements})
	if version == nil || version.Plan.All(logical.Now) != nil { // the format of a reader's state says whether its own operators follow the clock
		return nil
	}
	view := &Query{Version: *version}
	whole, own := q.whole(), view.whole()
	if whole == nil || own == nil || len(own.Stages[0].Inputs) == 0 {
		return nil
	}
	for _, in := range own.Stages[0].Inputs {
		i := slices.IndexFunc(whole.Stages[0].Inputs, func(other planner.Input) bool { return other.Table.Name.Text == in.Table.Name.Text })
		if i < 0 {
			return nil
		}
		view.Inputs = append(view.Inputs, q.Inputs[i])
	}
	return view
}

// BoltID returns the id of the bolt that computes a view.
func BoltID(view string) string { return view + plan.ViewSuffix }
