package evolve

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/query/changeform"
	"github.com/gstorm/gstorm/internal/query/flowsql"
	"github.com/gstorm/gstorm/internal/query/flowtarget"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/logical"
)

// This file describes and pairs queries of standard SQL. query_edits.go decides about their state.

// The kinds of the parts that a script makes.
const (
	queryKind = job.Builtin
	viewKind  = "materialize"
)

// query describes a bolt of standard SQL. With format 1 of SQL's state a part has none, but only the digest of its text in Shape.
type query struct {
	job.Version
	// Tables has an element for each scan of the plan, also for those of earlier stages.
	Tables []table `json:"tables,omitempty"`
	// Target is what its sink writes; "": it has none.
	Target string `json:"target,omitempty"`
}

// isEditedTo reports whether the user has changed what a query computes. Both may be nil.
func (q *query) isEditedTo(next *query) bool {
	if q == nil || next == nil {
		return false
	}
	hasOtherText := !slices.Equal(q.Statements, next.Statements)
	return hasOtherText && string(encode(q.Plan)) != string(encode(next.Plan))
}

// tablesOf returns Tables for the scans of the query's version or its former one, whose joins can have another order. q may be nil.
func (q *query) tablesOf(v *job.Version) (tables []table) {
	if q == nil {
		return nil
	}
	own := q.Plan.All(logical.Scan)
	for _, scan := range v.Plan.All(logical.Scan) {
		i := slices.IndexFunc(own, func(n *logical.Node) bool { return n.Stage == scan.Stage && n.Source == scan.Source })
		if i < 0 || len(own) != len(q.Tables) {
			return q.Tables
		}
		tables = append(tables, q.Tables[i])
	}
	return tables
}

// table is the stream that a scan reads.
type table struct {
	From    string   `json:"from"`
	Stream  string   `json:"stream"`
	Sources []string `json:"sources,omitempty"`
}

var (
	// stageSuffix matches what the ids of a query's earlier stages and functions have after that of its last stage.
	stageSuffix = regexp.MustCompile(`\.call\d+(\..*\(\))?$`)
	// querySuffix matches what that id has after the name of the sink or view.
	querySuffix = regexp.MustCompile(`\.sql(_\d+)?$`)
)

func lastStage(id string) string { return stageSuffix.ReplaceAllString(id, "") }

// resultName returns the name of the sink or view of a query's stage.
func resultName(id string) string { return querySuffix.ReplaceAllString(lastStage(id), "") }

// describeQuery returns nil if the component is invalid.
func describeQuery(p *plan.Plan, c *plan.Component) *query {
	v := job.Describe(c.Implementation.Options)
	if v == nil {
		return nil
	}
	q := &query{Version: *v}
	for _, scan := range v.Plan.All(logical.Scan) {
		stage := c
		if scan.Stage != v.Plan.Root.Stage {
			stage = p.Component(fmt.Sprintf("%s.call%d", lastStage(c.ID), scan.Stage+1))
		}
		if stage != nil && scan.Source < len(stage.Inputs) {
			in := stage.Inputs[scan.Source]
			q.Tables = append(q.Tables, table{in.From, in.StreamID(), sourcesOf(p, in.From)})
		}
	}
	if sink := sinkOf(p, c.ID); sink != nil {
		q.Target = targetOf(sink, plainOptions(sink.Implementation.Options))
	}
	return q
}

// isFlowQuery reports whether a component is a stage of the query that computes a table of a flow.
func isFlowQuery(c *plan.Component) bool {
	return slices.ContainsFunc(plan.Names(c.Implementation.Options["sql"]), flowtarget.IsInsert)
}

// sinkOf returns the sink of the query that has a stage, or nil. In a flow, that is the component to which a table goes.
func sinkOf(p *plan.Plan, stage string) *plan.Component {
	last := p.Component(lastStage(stage))
	if last == nil {
		return nil
	}
	options := last.Implementation.Options
	if !isFlowQuery(last) {
		return p.Component(resultName(stage) + ".sink")
	}
	for from := last; options[changeform.Option] == nil; {
		i := slices.IndexFunc(p.Components, func(c plan.Component) bool {
			return !c.RunsQueries() && slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return in.From == from.ID })
		})
		if i < 0 {
			return nil
		}
		to := &p.Components[i]
		if _, isKeyed := tables.SinkKey(&to.Component); isKeyed || to.Implementation.Options["on_delete"] != nil {
			return to
		}
		if !strings.HasPrefix(to.ID, last.ID+".") { // otherwise it makes the keys of Kafka
			return nil
		}
		from = to
	}
	return nil
}

// emitsChanges reports whether a part of the new version is the query of a step changes.
func emitsChanges(n *part) bool {
	form, _ := n.of.Implementation.Options[changeform.Option].(string)
	return n.ID == lastStage(n.ID) && changeform.Form(form).IsEvents()
}

// viewOf returns the materialized view of a query's last stage, or nil.
func viewOf(parts []*part, q *part) *part {
	if v := find(parts, resultName(q.ID)); v != nil && v.Kind == viewKind && queryOf(parts, v) == q {
		return v
	}
	return nil
}

// queryOf returns the last stage of the query of a materialized view; nil: the part is none.
func queryOf(parts []*part, view *part) *part {
	if q := find(parts, view.ID+".sql"); view.Kind == viewKind && q != nil && q.Kind == queryKind {
		return q
	}
	return nil
}

// pairQueries pairs queries by what they write, even if they have changed. Otherwise the state could move to another query with the
// old meaning, and the edited one would overwrite its sink from empty state.
func (m *matching) pairQueries() {
	among := func(o *part) bool {
		return o.Kind == queryKind && !o.Unused && (o.keeps() || viewOf(m.stored, o) != nil)
	}
	stage := func(tests ...test) {
		m.unique(among, func(o, n *part) bool {
			return n.Kind == queryKind && !slices.ContainsFunc(tests, func(passes test) bool { return !passes(o, n) })
		})
	}
	sameID := func(o, n *part) bool { return o.ID == n.ID }
	named := func(o, n *part) bool { return o.Name != "" && resultName(o.ID) == resultName(n.ID) }
	keep := func(o, n *part) bool { return o.keeps() && n.keeps() }
	sameTarget := func(o, n *part) bool {
		return overlap(o.Downstream, n.Downstream) || o.Query != nil && n.Query != nil && o.Query.Target != "" && o.Query.Target == n.Query.Target
	}
	for _, alike := range []test{m.sameResult, m.sameMeaning} {
		stage(sameID, sameTarget, alike)
		stage(keep, sameTarget, alike)
		stage(keep, named, alike)
	}
	stage(sameID, named)
	stage(keep, named)
	stage(keep, sameTarget, func(o, _ *part) bool { return o.Name != "" })
	stage(m.sameResult)
	stage(keep, m.sameMeaning)
	stage(keep, sameID, sameTarget)
	stage(keep, func(o, n *part) bool {
		return o.Query == nil && o.Upstream == n.Upstream && m.sameSources(o.Sources, n.Sources)
	})
	m.unique(func(o *part) bool { return queryOf(m.stored, o) != nil }, func(o, n *part) bool {
		return queryOf(m.fresh, n) != nil && m.next[queryOf(m.stored, o)] == queryOf(m.fresh, n)
	})
}

// upgrade compares two queries. It returns nil if the stored one has only a digest, and that of another text.
func (m *matching) upgrade(o, n *part) *job.Upgrade {
	if n.Query == nil || o.Query == nil && o.Shape != n.Shape {
		return nil
	}
	pair := [2]*part{o, n}
	if m.upgrades[pair] == nil {
		stored := o.Query
		if stored == nil {
			stored = &query{Version: *n.Query.AsReleased()}
		}
		m.upgrades[pair] = job.NewUpgrade(&stored.Version, &n.Query.Version, o.anyKey, viewOf(m.fresh, n) != nil)
	}
	return m.upgrades[pair]
}

// sameResult reports whether two queries compute the same rows.
func (m *matching) sameResult(o, n *part) bool {
	u := m.upgrade(o, n)
	return u != nil && o.keeps() == n.keeps() && m.queryDifference(o, n) == nil && u.Output == nil && u.Result.Changes == nil && !u.Result.Moves
}

// queryDifference is difference for two queries.
func (m *matching) queryDifference(o, n *part) *difference {
	u := m.upgrade(o, n)
	if u == nil {
		return &difference{"its text has changed, and an older gstorm has stored its state without a plan. To keep the state, run the unedited query once with this gstorm, and edit it then", false}
	}
	changes, swapsTables := slices.Clone(u.Changes), false
	otherSource := func(was, is string) {
		changes = append(changes, fmt.Sprintf("FROM has changed: was %s, is %s", was, is))
	}
	if before, now := o.Query.tablesOf(u.From), n.Query.tablesOf(u.To); o.Query != nil && len(before) == len(now) {
		for i, was := range before {
			if is := now[i]; !m.sameTable(was, is) {
				otherSource(was.String(), is.String())
				swapsTables = swapsTables || slices.ContainsFunc(before, func(other table) bool { return m.sameTable(other, is) })
			}
		}
	} else if !m.sameSources(o.Sources, n.Sources) {
		otherSource(strings.Join(o.Sources, " and "), strings.Join(n.Sources, " and "))
	}
	called, calls := functionsOf(m.stored, o), functionsOf(m.fresh, n)
	if runsSteps := slices.ContainsFunc(slices.Concat(called, calls), job.RunsSteps); runsSteps && changes != nil {
		if !slices.Equal(called, calls) || slices.ContainsFunc(changes, flowsql.ShowsCalls) {
			changes = []string{"a step with a function was added or removed, or gets or makes other fields (a project before the step avoids this when its table gets a new field)"}
		}
	}
	if changes == nil && len(called) == len(calls) && !slices.Equal(called, calls) { // plans only have the names of CREATE FUNCTION
		changes = append(changes, fmt.Sprintf("it has called %s, and calls %s now", strings.Join(called, ", "), strings.Join(calls, ", ")))
	}
	if changes == nil {
		return nil
	}
	stateful := u.From.Plan.Root.Nodes(logical.Kind.Stateful)
	mixesTables := len(stateful) == 1 && stateful[0].Kind == logical.Aggregate
	meetsOtherRows := swapsTables && !mixesTables // the changes of one table would meet the stored rows of another
	return &difference{strings.Join(changes, "; "), !u.Unreadable && !meetsOtherRows}
}

// functionsOf returns the user's functions that a stage calls before it, by their names in the code.
func functionsOf(parts []*part, stage *part) (names []string) {
	for _, d := range parts {
		earlier := stage.ID == lastStage(stage.ID) || d.ID < stage.ID
		if !d.Unused && earlier && strings.HasSuffix(d.ID, "()") && lastStage(d.ID) == lastStage(stage.ID) {
			names = append(names, d.Class)
		}
	}
	slices.Sort(names)
	return names
}

func (m *matching) sameTable(was, is table) bool {
	if was.Stream != is.Stream || !m.sameSources(was.Sources, is.Sources) {
		return false
	}
	next := cmp.Or(m.next[find(m.stored, was.From)], find(m.fresh, was.From))
	if next != nil {
		return next.ID == is.From
	}
	return find(m.stored, is.From) == nil // it was renamed or replaced, which is decided with its own state
}

// String returns the name of the table, and its spouts if it is none itself.
func (t table) String() string {
	name := strings.TrimSuffix(t.From+"."+t.Stream, ".default")
	if slices.Contains(t.Sources, t.From) {
		return name
	}
	return name + " of " + strings.Join(t.Sources, " and ")
}

// callsDiffer reports whether the tuples in flight to a part are calls of a query, or their results, whose rows the new version would misread.
func (m *matching) callsDiffer(o *part) bool {
	before, now := find(m.stored, lastStage(o.ID)), find(m.fresh, lastStage(m.next[o].ID))
	if before == nil || now == nil || before.Query == nil || now.Query == nil || o.Query != nil && o.Query.Plan.All(logical.Call) == nil {
		return false
	}
	return !logical.SameCalls(before.Query.Plan, now.Query.Plan)
}
