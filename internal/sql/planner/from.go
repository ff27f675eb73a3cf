package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// source is a FROM clause whose tables are planned, but not its joins: conditions of WHERE may still move into them.
type source struct {
	*syntax.From
	scope   []binding
	columns []*column

	table       *relation // nil in a join
	left, right *source
	on          []*term
	unnest      *term // of the right side of a join, which has neither table nor sides
	// branches are the correlated subquery that it is, or several of a UNION ALL. It then has neither table nor sides.
	branches []*term
	ordered  bool // reordered has decided its order
}

// from plans FROM and WHERE. A nil f is one row without columns.
func (p *planner) from(f *syntax.From, where *syntax.Expr, at int) *relation {
	p.refuseAsOf(f)
	s := p.source(f, where, at, nil)
	r := *p.assemble(s, p.condition(where, &scope{bindings: s.scope}, "WHERE"))
	r.scope = s.scope
	return &r
}

// refuseAsOf fails at a FOR SYSTEM_TIME AS OF where no join can use it. f may be nil.
func (p *planner) refuseAsOf(f *syntax.From) {
	if f != nil && f.AsOf != nil {
		p.refuseIgnored(f.At, "FOR SYSTEM_TIME AS OF belongs to the right side of a join, after a table")
	}
}

func tableSource(f *syntax.From, r *relation) *source {
	return &source{From: f, scope: r.scope, columns: r.layout, table: r}
}

// source binds a FROM clause. outer has the names of the enclosing queries, and may be nil.
func (p *planner) source(f *syntax.From, where *syntax.Expr, at int, outer *scope) *source {
	switch {
	case f == nil:
		return &source{From: &syntax.From{At: at}, table: p.values(at, [][]*syntax.Expr{{}})}
	case f.Query != nil && outer != nil && !p.rowCounts[f]:
		return p.derived(f, p.bindSubquery(f.At, "SELECT", f.Query, outer, asTable, renamed(limitsIn(where, f), f.Columns)))
	case f.Unnest != nil:
		s := p.unnested(f, &scope{outer: outer})
		if s.closed() {
			return p.elementsTable(s)
		}
		return s
	case f.Join == nil:
		return tableSource(f, p.marked(f, p.table(f, limitsIn(where, f))))
	}
	s := &source{From: f, left: p.source(f.Join.Left, where, at, outer)}
	p.refuseAsOf(f.Join.Left)
	if f.Columns != nil {
		p.refuseIgnored(f.Columns[0].At, "a join in parentheses takes no names of columns: write (SELECT * FROM ...) AS %s (...)", f.Alias)
	}
	if right := f.Join.Right; right.Unnest != nil {
		s.right = p.unnested(right, &scope{bindings: s.left.scope, outer: outer})
	} else if right.Lateral {
		s.right, s.on = p.lateral(s, outer)
	} else {
		s.right = p.source(right, where, at, outer)
	}
	s.scope = slices.Concat(s.left.scope, s.right.scope)
	s.on = append(s.on, p.condition(f.Join.On, &scope{bindings: s.scope, outer: outer}, "ON")...)
	p.mergeColumns(s)
	if s.right.unnest != nil && s.right.closed() && (!expands(s, s.on) || s.on != nil && p.returnsSet(s.right.Unnest)) {
		s.right = p.elementsTable(s.right)
	}
	s.columns = slices.Concat(s.left.columns, s.right.columns)
	return s
}

// sharedNames returns the columns that a join compares by USING or NATURAL.
func (s *source) sharedNames() (names []syntax.Name) {
	if !s.Join.Natural {
		return s.Join.Using
	}
	for _, b := range s.left.scope {
		name := syntax.Name{Text: b.name, At: s.At}
		if !b.hidden && (&scope{bindings: s.right.scope}).find("", name) != nil {
			names = append(names, name)
		}
	}
	return names
}

// mergeColumns adds the conditions of USING or NATURAL to a join, and gives it one column for each.
func (p *planner) mergeColumns(s *source) {
	var merged []binding
	for _, name := range s.sharedNames() {
		a, b := p.resolve(&scope{bindings: s.left.scope}, []syntax.Name{name}), p.resolve(&scope{bindings: s.right.scope}, []syntax.Name{name})
		s.on = append(s.on, p.apply(name.At, "=", a, b))
		for i := range s.scope {
			s.scope[i].hidden = s.scope[i].hidden || strings.EqualFold(s.scope[i].name, name.Text)
		}
		switch s.Join.Kind {
		case "RIGHT":
			a = b
		case "FULL":
			a = p.apply(name.At, "COALESCE", a, b)
		}
		merged = append(merged, binding{name: name.Text, term: a})
	}
	s.scope = append(merged, s.scope...)
}

// limitsIn returns the limits that a WHERE puts on the columns of a table.
func limitsIn(where *syntax.Expr, f *syntax.From) limits {
	kept := limits{}
	if where == nil || len(where.Args) != 2 {
		return kept
	}
	if where.Op == "AND" {
		kept = limitsIn(where.Args[0], f)
		maps.Copy(kept, limitsIn(where.Args[1], f))
		return kept
	}
	name, bound, op := where.Args[0], where.Args[1], where.Op
	if name.Kind == syntax.Literal {
		name, bound, op = bound, name, mirrored[op]
	}
	n, isNumber := bound.Value.(int64)
	if op == "<" {
		n, op = max(n, 1)-1, "<="
	}
	ours := len(name.Names) == 1 || len(name.Names) == 2 && (strings.EqualFold(name.Names[0].Text, f.Alias) || f.Alias == "" && strings.EqualFold(name.Names[0].Text, TableName(f)))
	if isNumber && ours && (op == "<=" || op == "=") {
		kept[strings.ToLower(name.Names[len(name.Names)-1].Text)] = n
	}
	return kept
}

// assemble plans the joins of a source. Each condition applies as early as it can.
func (p *planner) assemble(s *source, where []*term) *relation {
	if s.table != nil {
		return p.filter(s.table, where)
	}
	if s.Join.AsOf {
		return p.asOf(s, where)
	}
	s, where = p.reordered(s, where)
	kind := s.Join.Kind
	where, above := divide(where, func(t *term) bool { return !t.has(external) && !t.has(func(t *term) bool { return t.volatile }) })
	outer := [2]bool{kind == "LEFT" || kind == "FULL", kind == "RIGHT" || kind == "FULL"}
	on := s.on
	var pushed [2][]*term
	for side, of := range []*source{s.left, s.right} {
		if side == 1 && (of.AsOf != nil || of.unnest != nil || of.branches != nil) { // a filter would bring back older versions
			break
		}
		only := func(t *term) bool { return t.within(of.columns) }
		var moved []*term
		if !outer[1-side] { // it is never filled up with nulls
			pushed[side], where = divide(where, only)
		}
		if !outer[side] {
			moved, on = divide(on, func(t *term) bool { return only(t) && !s.followsUnnest(t) })
		}
		pushed[side] = append(pushed[side], moved...)
	}
	if kind == "INNER" {
		on, where = slices.Concat(on, where), nil
	}
	left := p.assemble(s.left, pushed[0])
	var r *relation
	switch {
	case s.right.branches != nil:
		r, _ = p.joinDependent(left, s.right, on, outer[0])
	case s.right.unnest != nil:
		r = p.unnest(left, s, on)
	case s.right.AsOf != nil:
		r = p.lookup(left, p.assemble(s.right, nil), s, on)
	default:
		r = p.join(left, p.assemble(s.right, pushed[1]), s.At, on, outer, false)
	}
	return p.filter(r, slices.Concat(where, above))
}

// followsUnnest reports whether a condition of ON is a semi join that stored state has after UNNEST.
func (s *source) followsUnnest(t *term) bool {
	return s.right.unnest != nil && t.has(func(t *term) bool {
		return isSemiJoin(t) && (t.op == "IN" || t.subquery.unused.where != nil)
	})
}

// unnested binds UNNEST. Its columns are the element, or the fields of a ROW, or key and value of a MAP; then the ordinality.
func (p *planner) unnested(f *syntax.From, names *scope) *source {
	p.refuseAsOf(f)
	bind := p.bind
	if syntax.ReturnsSet(f.Unnest.Op) && p.returnsSet(f.Unnest) {
		bind = p.bindSeries
	}
	s := &source{From: f, unnest: bind(f.Unnest, names)}
	fields := []value.Field{{Name: "unnest", Type: s.unnest.shape.Type.Inner()}}
	switch inner := fields[0].Type; {
	case s.unnest.shape.Type.Kind == value.Map:
		fields = []value.Field{{Name: "key", Type: value.Text.Type()}, {Name: "value", Type: inner}}
	case inner.Kind == value.Struct:
		fields = slices.Clone(inner.Fields)
	default:
		if s.unnest = p.converted(s.unnest, 'a', "UNNEST"); f.Alias != "" {
			fields[0].Name = f.Alias
		}
	}
	if p.returnsSet(f.Unnest) && strings.Contains(f.Unnest.Op, "_ELEMENTS") {
		fields[0].Name = "value"
	}
	if f.Ordinality {
		fields = append(fields, value.Field{Name: "ordinality", Type: value.Integer.Type()})
	}
	for _, field := range fields {
		c := p.newColumn(f.At, field.Name, field.Type, nil)
		s.columns, s.scope = append(s.columns, c), append(s.scope, binding{name: field.Name, term: p.reference(f.At, c)})
	}
	s.scope = rename(&relation{scope: s.scope}, f.Alias, f.Columns).scope
	s.scope[0].scalar = len(fields) == 1 && f.Columns == nil && p.returnsSet(f.Unnest)
	return s
}

// elementsTable plans an UNNEST that reads no columns.
func (p *planner) elementsTable(s *source) *source {
	r := p.unnest(p.values(s.At, [][]*syntax.Expr{{}}), &source{From: &syntax.From{At: s.At, Join: &syntax.Join{Kind: "INNER"}}, right: s}, nil)
	r.scope = s.scope
	return tableSource(s.From, r)
}

// expands reports whether unnest can plan a join.
func expands(s *source, on []*term) bool {
	return s.Join.Kind == "INNER" || s.Join.Kind == "LEFT" && (len(on) == 0 || len(on) == 1 && on[0].text == "true")
}

func (p *planner) unnest(left *relation, s *source, on []*term) *relation {
	outer, of := s.Join.Kind == "LEFT", s.right
	if !expands(s, on) {
		syntax.Fail(s.At, "UNNEST is joined by a comma, CROSS JOIN, or LEFT JOIN ... ON TRUE; other joins are not supported")
	}
	terms := []*term{of.unnest}
	left, terms = p.prepare(p.decideByClock(left, terms), terms)
	collection, fields, width := p.evaluate(terms[0], left), of.unnest.shape.Type.Inner().Fields, len(of.columns)
	r := left.then(&operator.Expand{More: func(row value.Row) []value.Row {
		rows := elements(collection(row), fields)
		for i := range rows {
			rows[i] = append(rows[i], int64(i+1))[:width]
		}
		if rows == nil && outer {
			return []value.Row{make(value.Row, width)}
		}
		return rows
	}}, "Unnest %s", of.unnest.text)
	noteClause(r.node, "UNNEST", fact("UNNEST "+s.Join.Kind, s.Join.Kind+" JOIN UNNEST("+of.unnest.text+")", terms[0]))
	r.layout, r.key, r.version = append(r.layout, of.columns...), nil, nil
	return p.filter(r, on)
}

// elements returns the rows of an array or map. fields are those of an array's elements, if these are ROWs.
func elements(collection any, fields []value.Field) (rows []value.Row) {
	members, _ := collection.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(members)) {
		rows = append(rows, value.Row{name, members[name]})
	}
	list, _ := collection.([]any)
	for _, element := range list {
		row := value.Row{element}
		if fields != nil {
			record, _ := element.(map[string]any)
			row = nil
			for _, f := range fields {
				row = append(row, record[f.Name])
			}
		}
		rows = append(rows, row)
	}
	return rows
}
