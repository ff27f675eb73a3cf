package planner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/physical"
)

// notes has what the planner knows of a node, and its operator only has as closures.
type notes struct {
	layout   []*column
	key      []*column
	updating bool
	expires  bool  // it is a join with the clock that retracts each row in time
	untimed  bool  // it makes windows without a watermark
	unsorted *term // the beginning of an ORDER BY that its rows ignore; nil: there is none
	chosenBy *term // the first term of an ORDER BY that has chosen its rows, but does not sort them
	clauses  []clause
	joinKey  []*term   // the equalities of the join whose left input the node is
	running  []*column // the aggregates of DEFINE
	spread   []int     // the columns of operator.Sorter.Spread
	exchange string    // see logical.Node
	packed   []*column // the right side of ASOF JOIN
	order    []*column // of a rank
	window   []*column // the columns of operator.Map.Windows
	// reads has all that a filter, projection or group computes, and passes the columns of its input that its result has. Both are nil for other nodes.
	reads   []*term
	passes  []*column
	on      []*term // as joinKey: the conditions that decide about each pair
	ordered *term   // see dynamicfilter.Filter.Value
}

type clause struct {
	name  string
	terms []*term
}

func notesOf(n *operator.Node) *notes {
	if n.Notes == nil {
		n.Notes = &notes{}
	}
	return n.Notes.(*notes)
}

// tree reads the notes for the physical properties.
var tree = physical.Tree[column]{
	Layout:       func(n *operator.Node) []*column { return notesOf(n).layout },
	Key:          func(n *operator.Node) []*column { return notesOf(n).key },
	JoinKey:      joinColumns,
	Names:        nameColumns,
	NoteExchange: func(n *operator.Node, to string) { notesOf(n).exchange = to },
	Spread:       func(n *operator.Node) *[]int { return &notesOf(n).spread },
}

// noteClause adds a clause to the meaning of a node.
func noteClause(n *operator.Node, name string, terms ...*term) {
	notesOf(n).clauses = append(notesOf(n).clauses, clause{name, slices.Clone(terms)})
}

// Logical returns the plan up to the end of a stage as plain values. It has the ids of that stage's tables if flow, which runs it, is not nil.
func (p *Plan) Logical(stage int, flow *operator.Flow) *logical.Plan {
	if p.Shared != "" {
		described := p.LogicalOf(p.Stages[0].Root)
		described.Corrected = p.Corrected
		return described
	}
	d := p.newDescribing()
	if flow != nil {
		d.tables = flow.TableIDs()
	}
	described := &logical.Plan{Semantics: logical.Semantics, Corrected: p.Corrected, Root: d.describe(p.Stages[stage].Root, stage)}
	if p.Stages[stage].Call == nil {
		described.Key, described.Updating = p.Key, p.Updating
		for i, c := range p.result {
			described.Columns = append(described.Columns, logical.Expr{ID: d.column(c), Text: c.text(), Name: p.Columns[i].Name})
		}
	}
	return described
}

// Explain returns the operators as an indented tree, each above its inputs.
func (p *Plan) Explain() string { return p.Logical(len(p.Stages)-1, nil).Explain(p.Parallel) }

// describing makes a logical.Plan.
type describing struct {
	canon
	plan   *Plan
	counts map[logical.Kind]int
	tables map[*operator.Node]map[string]int
}

func (p *Plan) newDescribing() *describing {
	return &describing{canon: canon{columns: map[*column]string{}, terms: map[*term]string{}}, plan: p, counts: map[logical.Kind]int{}}
}

func (d *describing) describe(n *operator.Node, stage int) *logical.Node {
	own := notesOf(n)
	node := &logical.Node{Kind: n.Kind(), About: n.About, Stage: stage, Updating: own.updating, Tables: d.tables[n]}
	for _, input := range n.Inputs {
		node.Inputs = append(node.Inputs, d.describe(input, stage))
	}
	if node.Kind == logical.Call {
		caller := d.plan.Stages[stage].Inputs[n.Source].Stage
		node.Inputs = []*logical.Node{d.describe(d.plan.Stages[caller].Root, caller)}
	}
	d.enter(node.Kind, own.layout)
	for _, c := range own.clauses {
		node.Clauses = append(node.Clauses, d.clause(c.name, c.terms...))
	}
	if ttl := n.TTL(); ttl != nil {
		node.TTL, node.Forgets = ttl.Micros, !ttl.Retracts
	}
	node.Lists, node.ListsFrom = n.Lists()
	node.Unhashed, node.Spread, node.Exchange = n.Unhashed, own.spread != nil, own.exchange
	switch {
	case node.Kind == logical.Scan:
		node.Source = n.Source
	case node.Kind == logical.Call:
		node.Rows = [][]logical.Expr{d.row(own.layout)}
	case node.Kind == logical.Join || node.Kind == logical.Lookup:
		d.join(n, node)
	case len(n.Inputs) == 1:
		d.operator(n, node, notesOf(n.Inputs[0]).layout)
	}
	return node
}

// enter gives the columns that a node adds their IDs. Those without a definition, such as window_start, are known by their order.
func (d *describing) enter(kind logical.Kind, layout []*column) {
	d.counts[kind]++
	d.node = fmt.Sprint(kind, d.counts[kind])
	if kind == logical.Project || kind == logical.Call {
		d.node = ""
	}
	if kind.Stateful() {
		d.stateful++
	}
	added := 0
	for _, c := range layout {
		if d.columns[c] == "" && c.definition == nil {
			added++
			d.columns[c] = logical.ID(d.node, fmt.Sprint(added))
		}
		d.column(c)
	}
}

// at returns the terms of some columns of a layout.
func at(layout []*column, indexes ...int) (terms []*term) {
	for _, i := range indexes {
		t := &term{column: layout[i], text: layout[i].text()}
		if t.column.compute != nil { // see column.carried
			t = fact("unread", "unread "+t.text, t)
		}
		terms = append(terms, t)
	}
	return terms
}

// closing returns the end of an operator's window, if it has one.
func closing(layout []*column, windowed bool, end int) []*term {
	if !windowed {
		return nil
	}
	return at(layout, end)
}

// span returns a length of time such as 1h or 1m30s.
func span(micros int64) string {
	const longest = 1 << 53 // a time.Duration would overflow
	if max(micros, -micros) > longest {
		return fmt.Sprintf("%dus", micros)
	}
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace((time.Duration(micros) * time.Microsecond).String())
}

// windowFact describes a window, given the result of windowLengths.
func windowFact(kind string, time *term, lengths []int64) *term {
	var spans []string
	for _, length := range lengths {
		if length != 0 {
			spans = append(spans, span(length))
		}
	}
	return fact(fmt.Sprint(kind, spans), fmt.Sprintf("%s(%s, %s)", kind, time.text, strings.Join(spans, ", ")), time)
}

// operator describes the state of an operator with one input, whose columns are in.
func (d *describing) operator(n *operator.Node, node *logical.Node, in []*column) {
	own, storesRows := notesOf(n), true
	add := func(name string, terms ...*term) { node.Clauses = append(node.Clauses, d.clause(name, terms...)) }
	partition := func(columns []int) { node.Key = d.clause("PARTITION BY", at(in, columns...)...) }
	switch o := n.Operator.(type) {
	case *operator.Group:
		node.Key = d.clause("GROUP BY", at(in, o.Key...)...)
		node.Aggregates, node.Retracts, storesRows = d.aggregates(own.layout[len(o.Key):]), o.Retracts, false
		add("the window of GROUP BY", closing(in, o.Windowed, o.Window)...)
	case *operator.Panes:
		node.Early, node.KeysOnly = true, true
	case *operator.Sessions:
		partition(o.Partition)
		node.Early, node.KeysOnly = o.Into != nil, o.Into != nil && !o.KeepsRows
	case *operator.Top:
		partition(o.Partition)
		add("the rank", setting("%s <= %d", ranks[o.Ranking], o.Limit))
		add("the window of the rank", closing(in, o.Windowed, o.Window)...)
		add("the order of equal rows", setting("%s first", map[bool]string{false: "earliest", true: "latest"}[o.LatestFirst]))
		for i, e := range d.row(in) {
			if o.Retracts && o.Ranking == operator.RowNumber && e.ID != "" && !slices.Contains(o.Partition, i) && !slices.Contains(own.order, in[i]) {
				node.Ties = append(node.Ties, e)
			}
		}
	case *operator.Sorter:
		partition(o.Partition)
	case *operator.Over:
		partition(o.Partition)
		node.Aggregates, node.Retracts, storesRows = d.aggregates(own.layout[len(in):]), o.Retracts, o.Retracts
		add("the frame of OVER", frameFact(o))
		add("the time of OVER", at(in, o.Time)...)
	case *operator.Analytic:
		partition(o.Partition)
		ties := setting("arrival")
		if o.Retracts {
			ties = orderedFact(in, false)
		}
		add("the order of rows that are equal in ORDER BY", ties)
		add("the right row of ASOF JOIN", orderedFact(own.packed, true))
		d.nullable(own.packed)
	case *operator.Lag:
		partition(o.Partition)
		add("LAG", at(own.layout, len(in))...)
		storesRows = false
	case *operator.Lead:
		partition(o.Partition)
		add("LEAD", at(own.layout, len(in))...)
	case *operator.Match:
		partition(o.Partition)
		node.Aggregates = d.aggregates(own.running)
		add("WITHIN", setting("%s", span(o.Within)))
		add("the time of MATCH_RECOGNIZE", at(in, o.Time)...)
	case *operator.Upserts:
		node.Key = d.clause("PRIMARY KEY", at(in, o.Key...)...)
	case *operator.Results:
		node.Key = d.clause("the key of a function's rows", resultsKey(o, in)...)
	case *operator.Latest:
		node.Key = d.clause("PRIMARY KEY", at(in, o.Key...)...)
	default:
		storesRows = false
	}
	if storesRows {
		node.Rows = [][]logical.Expr{d.row(in)}
	}
	if node.Kind == logical.Changes && storesRows {
		for i, c := range in {
			if stored := &node.Rows[0][i]; stored.ID != "" {
				stored.Form = c.typ.String()
			}
		}
	}
}

// replacing returns the key by which a row of a lookup's table replaces another one. source may be nil.
func replacing(source *operator.RowSource) []*term {
	switch {
	case source != nil && source.Primary != nil:
		columns := at(notesOf(source.Leaf).layout, source.Primary...)
		return []*term{fact("key", nameTerms(columns), columns...)}
	case source != nil && source.Unique:
		return []*term{setting("that of the join")}
	}
	return nil
}

func frameFact(o *operator.Over) *term {
	unit, reach := "RANGE", span(o.Preceding)
	if o.Rows {
		unit, reach = "ROWS", fmt.Sprint(o.Preceding)
	}
	if o.Preceding < 0 {
		reach = "UNBOUNDED"
	}
	return setting("%s %s PRECEDING", unit, reach)
}

func (d *describing) join(n *operator.Node, node *logical.Node) {
	left, right := notesOf(n.Inputs[0]), notesOf(n.Inputs[1])
	node.Key, node.Rows = d.clause("ON", left.joinKey...), [][]logical.Expr{d.row(left.layout), d.row(right.layout)}
	var outer [2]bool
	var times []*term
	timed := func(how string, columns [2]int) {
		both := slices.Concat(at(left.layout, columns[0]), at(right.layout, columns[1]))
		times = []*term{fact(how, both[1].text+" "+how+" "+both[0].text, both...)}
	}
	kinds := map[[2]bool]string{{}: "INNER", {true, false}: "LEFT", {false, true}: "RIGHT", {true, true}: "FULL"}
	switch o := n.Operator.(type) {
	case *operator.Join:
		outer = o.Outer
		if t := notesOf(n).ordered; t != nil {
			node.OrderedBy = d.term(t)
		}
		if o.Semi {
			kinds = map[[2]bool]string{{}: "EXISTS", {true, false}: "NOT EXISTS"}
		}
		if b := o.Bounds; b != nil {
			timed(span(b.Low)+" to "+span(b.High)+" after", b.Times)
		}
	case *operator.Lookup:
		outer[0] = o.Outer
		node.Clauses = append(node.Clauses, d.clause("the key by which rows of the table are replaced", replacing(o.Source)...))
		if o.Versioned {
			timed("as of", o.Times)
		}
	}
	node.Clauses = append(node.Clauses, d.clause("the kind of join", setting("%s", kinds[outer])), d.clause(logical.JoinTimeClause, times...))
	for side, other := range []*notes{right, left} {
		if outer[side] {
			d.nullable(other.layout)
		}
	}
}
