package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/analytic"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Sort is a column by which a result is shown.
type Sort struct {
	Column                 int
	Descending, NullsFirst bool
}

// NewShown is New for a result that the caller sorts by Plan.Order. final says that the caller only needs the last rows if the input
// ends, and that the state ends with the run.
func NewShown(catalog *Catalog, q *syntax.Query, final bool) (*Plan, error) {
	return planned(catalog, func(p *planner) {
		p.shown, p.final, p.presented = q.Order, final, true
		p.finish(p.query(q, nil))
	})
}

// shows reports whether a query has the ORDER BY of NewShown.
func (p *planner) shows(q *syntax.Query) bool {
	return p.shown != nil && slices.Equal(q.Order, p.shown)
}

// orderedItems applies ORDER BY and LIMIT, and computes the items.
func (p *planner) orderedItems(r *relation, q *syntax.Query, terms []*term, items []binding) *relation {
	for i, t := range terms {
		if q.Select != nil && q.Select.Distinct && !t.has(external) && !t.within(r.layout) {
			syntax.Fail(t.at, "with DISTINCT, ORDER BY can only name what is selected: select %s, or write DISTINCT ON", t.text)
		}
		if !p.shows(q) {
			continue
		}
		column := slices.IndexFunc(items, func(item binding) bool { return item.term.key == t.key })
		if column < 0 {
			column, items = len(items), append(slices.Clip(items), binding{name: "order", term: t})
			p.Hidden++
		}
		p.Order = append(p.Order, Sort{column, q.Order[i].Descending, q.Order[i].NullsFirst})
	}
	return p.project(p.order(r, q, terms), items)
}

// orderTerms binds ORDER BY, where the names of the result come first.
func (p *planner) orderTerms(q *syntax.Query, items []binding, s *scope) (terms []*term) {
	for _, o := range q.Order {
		p.refuseQuotedName(o.Expr, items, s)
		t := byPosition(o.Expr, items)
		if t == nil && len(o.Expr.Names) == 1 {
			t = (&scope{bindings: items}).find("", o.Expr.Names[0])
		}
		if t == nil {
			within := *s
			within.outer = &scope{bindings: items, outer: s.outer}
			t = p.bind(o.Expr, &within)
		}
		terms = append(terms, t)
	}
	return terms
}

// order applies ORDER BY and LIMIT.
func (p *planner) order(r *relation, q *syntax.Query, terms []*term) *relation {
	if q.Limit != nil {
		r = p.limit(r, q, nil, terms)
	}
	if len(terms) == 0 || p.shows(q) {
		return r
	}
	if q.Limit != nil || q.Select != nil && q.Select.DistinctOn != nil {
		if q.Limit == nil || p.rowCount(q.Limit, "LIMIT") > 1 {
			notesOf(r.node).chosenBy = terms[0]
		}
		return r
	}
	r, columns := p.extend(r, terms...)
	if _, timed := p.clock(r, columns[0]); !timed || q.Order[0].Descending {
		notesOf(r.node).unsorted = terms[0]
		return r
	}
	return p.sorted(r, columns, q.Order, nil, false)
}

// refuseUnsorted fails at an ORDER BY from n down that was ignored, if the order of its rows would show. shows says that the order of n's does.
func refuseUnsorted(n *operator.Node, shows bool) {
	if t := notesOf(n).unsorted; t != nil && shows {
		syntax.Fail(t.at, "ORDER BY without LIMIT is only supported by a time with a watermark, ascending, because a stream has no last row: "+
			"move it to the aggregate, OVER or LIMIT that needs it, or to the end of a query of gstorm sql")
	}
	shows = showsInputOrder(n, shows)
	join, _ := n.Operator.(*operator.Join)
	for side, input := range n.Inputs {
		refuseUnsorted(input, shows && (join == nil || !join.Semi || side == 0))
	}
}

// noteLostOrders is refuseUnsorted for Plan.LostOrders.
func (p *planner) noteLostOrders(n *operator.Node, shows bool) {
	if t := notesOf(n).chosenBy; t != nil && shows {
		p.LostOrders = append(p.LostOrders, t.at)
	}
	for _, input := range n.Inputs {
		p.noteLostOrders(input, len(n.Inputs) == 1 && showsInputOrder(n, shows)) // no database keeps an order through a join
	}
}

// showsInputOrder reports whether the order of a node's input shows in the result. shows says that the order of its output does.
func showsInputOrder(n *operator.Node, shows bool) bool {
	switch o := n.Operator.(type) {
	case *operator.Group:
		return slices.ContainsFunc(o.List, func(a operator.Aggregate) bool { return a.Order == nil && isOrdered(a) })
	case *operator.Top:
		return len(o.Order) == 0
	case *operator.Analytic:
		return len(o.Order) == 0
	}
	return shows
}

// deepestPage is up to which row a LIMIT after an OFFSET is a top-N, which reads all of its rows at each change.
const deepestPage = 100

// limit applies LIMIT, OFFSET and WITH TIES to each partition. terms are those of ORDER BY.
func (p *planner) limit(r *relation, q *syntax.Query, partition, terms []*term) *relation {
	limit, offset := p.rowCount(q.Limit, "LIMIT"), int64(0)
	if q.Offset != nil {
		offset = min(p.rowCount(q.Offset, "OFFSET"), analytic.MostOffset)
	}
	last := offset + min(limit, syntax.NoLimit-offset)
	compared := func(c *column, op string, n int64) *term {
		return p.apply(q.At, op, p.reference(q.At, c), p.literal(q.At, n))
	}
	switch {
	case q.Offset != nil && offset == 0 && limit == syntax.NoLimit:
		return r
	case limit == 0, offset == 0 && !q.Ties:
		r, _ = p.top(r, q.At, partition, terms, q.Order, operator.RowNumber, limit)
		return r
	case last <= deepestPage && !q.Ties:
		r, number := p.top(r, q.At, partition, terms, q.Order, operator.RowNumber, last)
		return p.filter(r, []*term{compared(number, ">", offset)})
	}
	w := p.newPartitions(r, q.At, partition, terms, q.Order)
	var conditions []*term
	keep := func(kind analytic.RankKind, op string, n int64) {
		rank := w.add(analytic.Rank{Kind: kind, Highest: n + 1}, value.Integer.Type(), setting("%s() up to %d", ranks[kind], n+1))
		conditions = append(conditions, compared(rank, op, n))
	}
	if offset > 0 {
		keep(analytic.RowNumber, ">", offset)
	}
	if q.Ties {
		keep(analytic.SparseRank, "<=", min(last, analytic.MostOffset))
	} else if last < syntax.NoLimit {
		keep(analytic.RowNumber, "<=", last)
	}
	return p.filter(w.finish("OFFSET or WITH TIES"), conditions)
}

func (p *planner) rowCount(e *syntax.Expr, what string) int64 {
	n := p.constant(e, 'i', what).(int64)
	if n < 0 {
		syntax.Fail(e.At, "%s can't be negative", what)
	}
	return n
}

// distinctTerms binds DISTINCT ON, whose names are those of ORDER BY.
func (p *planner) distinctTerms(sel *syntax.Select, items []binding, s *scope) []*term {
	var q syntax.Query
	for _, e := range sel.DistinctOn {
		q.Order = append(q.Order, syntax.Order{Expr: e})
	}
	return p.orderTerms(&q, items, s)
}

// distinctOn keeps the first row of each key. order has the terms of ORDER BY.
func (p *planner) distinctOn(r *relation, q *syntax.Query, keys, order []*term) *relation {
	first := 0
	for first < len(order) && slices.ContainsFunc(keys, func(key *term) bool { return key.key == order[first].key }) {
		first++
	}
	r, _ = p.top(r, q.At, keys, order[first:], q.Order[first:], operator.RowNumber, 1)
	return r
}

// resultKey returns the columns within whose values the changes of a stage's result have an order; nil: they have none.
func (s *Stage) resultKey() []int {
	switch {
	case s.Call != nil:
		return nil
	case s.plan.Shared != "": // its readers need the order of its steps
		return []int{}
	case s.plan.Key != nil || !s.plan.Updating:
		return s.plan.Key
	}
	whole := make([]int, len(s.plan.Columns))
	for i := range whole {
		whole[i] = i
	}
	return whole
}

// ReadsOrder reports whether the final result can depend on the order in which rows pass the stages.
func (p *Plan) ReadsOrder() (reads bool) {
	for _, s := range p.Stages {
		walk(s.Root, 0, func(n *operator.Node, _ int) {
			switch o := n.Operator.(type) {
			case *operator.Join, *operator.Panes, *operator.Values, *operator.CurrentTime:
			case *operator.Group:
				reads = reads || slices.ContainsFunc(o.List, isOrdered)
			default:
				reads = reads || !operator.Stateless(o)
			}
		})
	}
	return reads || p.ReadsWatermark || p.overwrites
}

// ArrivalReaders returns the nodes of a plan's only stage whose final result can depend on the order in which rows arrive at the leaves below them.
// Unlike ReadsOrder, it assumes that the changes of each row stay in order.
func (p *Plan) ArrivalReaders() (nodes []*operator.Node) {
	root := p.Stages[0].Root
	walk(root, 0, func(n *operator.Node, _ int) {
		var reads bool
		switch o := n.Operator.(type) {
		case *operator.Group:
			reads = slices.ContainsFunc(o.List, isOrdered)
		case *operator.Top:
			reads = !o.Retracts
		case *operator.Analytic:
			reads = !o.Retracts
		case *operator.Latest:
			reads = orderDecides(tree.ColumnsAt(n.Inputs[0], o.Key), n.Inputs[0])
		}
		if isOverwritten := n == root && p.RepeatsKeys(); reads || isOverwritten {
			nodes = append(nodes, n)
		}
	})
	return nodes
}

// isOrdered reports whether an aggregate depends on the order of its values.
func isOrdered(a operator.Aggregate) bool { return aggregate.Ordered(a.Function) }
