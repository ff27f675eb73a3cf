package planner

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// lookup plans FOR SYSTEM_TIME AS OF.
func (p *planner) lookup(left, right *relation, s *source, on []*term) *relation {
	if s.Join.Kind != "INNER" && s.Join.Kind != "LEFT" {
		syntax.Fail(s.At, "FOR SYSTEM_TIME AS OF is joined by JOIN or LEFT JOIN")
	}
	time := p.bind(s.right.AsOf, &scope{bindings: s.left.scope, outer: &scope{bindings: s.right.scope}})
	if !time.within(s.left.columns) && time.within(s.right.columns) {
		if !right.times[time.column].processing {
			syntax.Fail(time.at, "FOR SYSTEM_TIME AS OF a column of the right table is not supported: name a time of the left one, or PROCTIME()")
		}
		time = p.now(time.at, "PROCTIME")
	}
	left, times := p.extend(left, time)
	clock, timed := p.clock(left, times[0])
	if !timed {
		needsWatermark(time, left, "FOR SYSTEM_TIME AS OF")
	}
	step := &operator.Lookup{Outer: s.Join.Kind == "LEFT", Rows: p.Store.NewTable(), Waiting: p.Store.NewTable(), Replaced: p.Store.NewTable()}
	keys, rest := on, []*term(nil)
	if step.Versioned = !clock.Processing; step.Versioned {
		keys, rest = versionKeys(left, right, s, on)
		step.Times, step.Clock.Delay = [2]int{left.index(times[0]), right.index(right.version.time)}, max(left.delay, right.delay)
		if upserts := right.version.upserts; upserts != nil {
			upserts.Raw, step.Latest = true, p.Store.NewTable()
		}
		step.KeepsVersions = p.readsOnlyFiniteTables(right.node)
	} else {
		step.Source = p.rowSource(left, right, on)
		walk(right.node, 0, func(n *operator.Node, _ int) {
			if len(n.Inputs) > 0 || n.Source < 0 {
				return
			}
			if in := &p.inputs[n.Source]; in.Table != nil && in.Table.Bounded && !in.Table.HasEventTime() {
				in.Static, step.Static = true, true
			}
		})
	}
	var r *relation
	if step.Pairing, r = p.pairing(left, right, keys); rest != nil {
		step.Condition = p.evaluate(p.conjunction(on), r)
	}
	if r.updating, r.key, r.times = false, left.key, maps.Clone(left.times); step.Versioned {
		r.times = map[*column]role{times[0]: left.times[times[0]]}
	} else {
		r.key = nil
	}
	if !p.readsOnlyFiniteTables(right.node) {
		p.Unbounded = append(p.Unbounded, syntax.Name{At: s.right.At, Text: "the table of FOR SYSTEM_TIME AS OF is kept whole"})
	}
	r.node = p.joinNode(step, "Temporal join", left, right, on)
	return r
}

// readsOnlyFiniteTables reports whether all rows of a node stem from tables that end.
func (p *planner) readsOnlyFiniteTables(root *operator.Node) bool {
	areFinite := true
	walk(root, 0, func(n *operator.Node, _ int) {
		if isLeaf := len(n.Inputs) == 0 && n.Source >= 0; isLeaf {
			table := p.inputs[n.Source].Table
			areFinite = areFinite && table != nil && table.Bounded
		}
	})
	return areFinite
}

// versionKeys divides the conditions of a join with a versioned table into those on its key, which have to be complete, and the others.
func versionKeys(left, right *relation, s *source, on []*term) (keys, rest []*term) {
	if right.version == nil || !containsAll(right.layout, append([]*column{right.version.time}, right.version.key...)) {
		syntax.Fail(s.right.At, "a join as of an event time needs versions: a table with PRIMARY KEY and WATERMARK, or a view with the latest row "+
			"of each key by ROW_NUMBER(). Other conditions than on the key belong in ON; AS OF PROCTIME() joins the current rows of any query")
	}
	var covered []*column
	keys, rest = divide(on, func(t *term) bool {
		_, b, op := oriented(t, left, right)
		is := op == "=" && slices.Contains(right.version.key, b.column)
		if is {
			covered = append(covered, b.column)
		}
		return is
	})
	if !containsAll(covered, right.version.key) {
		syntax.Fail(s.At, "the join has to compare the whole key of the versioned table: %s", nameColumns(right.version.key))
	}
	return keys, rest
}

// rowSource returns the table from which the right side of a lookup derives row by row; nil: there is none.
func (p *planner) rowSource(left, right *relation, on []*term) *operator.RowSource {
	leaf, filters, expands := right.node, false, false
	for ; len(leaf.Inputs) == 1 && operator.Stateless(leaf.Operator); leaf = leaf.Inputs[0] {
		switch leaf.Operator.(type) {
		case *operator.Filter:
			filters = true
		case *operator.Expand, *operator.Windows:
			expands = true
		}
	}
	if len(leaf.Inputs) > 0 || leaf.Source < 0 || p.inputs[leaf.Source].Table == nil {
		return nil
	}
	source, key := &operator.RowSource{Leaf: leaf}, p.inputs[leaf.Source].key
	if key == nil {
		return source
	}
	joined := equalColumns(left, right, on)
	source.Unique = !expands && containsAll(joined, key.columns)
	if !source.Unique || filters || !containsAll(key.columns, joined) {
		source.Primary = (&relation{layout: key.layout}).indexes(key.columns)
		source.Key = source.Primary
	} else {
		source.Key = (&relation{layout: key.layout}).indexes(joined)
	}
	return source
}

// primaryKey has the columns of a table's PRIMARY KEY, and all that its leaf reads.
type primaryKey struct{ columns, layout []*column }

// equalColumns returns the right column of each key of a join; nil for an expression, and where a conversion can make different values equal.
func equalColumns(left, right *relation, on []*term) (columns []*column) {
	for _, t := range on {
		switch a, b, op := oriented(t, left, right); {
		case op != "=":
		case a.shape.Type.Kind == b.shape.Type.Kind && b.shape.Type.Kind != value.Any:
			columns = append(columns, b.column)
		default:
			columns = append(columns, nil)
		}
	}
	return columns
}

// LookupRoles returns the setting gstorm.Lookups of the stage's bolt; nil: it has no lookup.
func (s *Stage) LookupRoles() []string {
	uses := make([][]string, len(s.Inputs))
	collectRoles(s.Root, eventtime.Stream, uses)
	roles := make([]string, len(uses))
	for i, all := range uses {
		all = slices.Compact(all)
		switch {
		case len(all) == 1:
			roles[i] = all[0]
		case slices.Contains(all, eventtime.Table) || slices.Contains(all, eventtime.Replaceable):
			roles[i] = eventtime.Table
		default:
			roles[i] = eventtime.Versions
		}
	}
	if !slices.ContainsFunc(roles, func(role string) bool { return role != eventtime.Stream }) {
		return nil
	}
	return roles
}

// ClockRoles is LookupRoles for a stage whose changes are events; nil: it does not follow the clock. After a restart now() has to stand
// still until the backlog is read, or a row would pass a deadline that it has met in time. So the inputs are awaited as tables are.
func (s *Stage) ClockRoles() (roles []string) {
	followsClock := false
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		_, is := n.Operator.(*operator.CurrentTime)
		followsClock = followsClock || is
	})
	if !followsClock {
		return nil
	}
	for _, in := range s.Inputs {
		if in.Table != nil && in.Table.HasEventTime() { // its windows need the watermark meanwhile
			roles = append(roles, eventtime.Stream)
		} else {
			roles = append(roles, eventtime.Table)
		}
	}
	return roles
}

// collectRoles adds the role of each leaf below a node to the uses of its input.
func collectRoles(n *operator.Node, role string, uses [][]string) {
	if len(n.Inputs) == 0 && n.Source >= 0 {
		uses[n.Source] = append(uses[n.Source], role)
	}
	lookup, _ := n.Operator.(*operator.Lookup)
	for side, input := range n.Inputs {
		switch {
		case lookup == nil || side == 0:
			collectRoles(input, role, uses)
		case lookup.Versioned:
			collectRoles(input, eventtime.Versions, uses)
		case lookup.Source != nil:
			collectRoles(input, eventtime.Replaceable, uses)
		default:
			collectRoles(input, eventtime.Table, uses)
		}
	}
}
