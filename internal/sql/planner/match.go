package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// matcher binds the expressions of a MATCH_RECOGNIZE.
type matcher struct {
	*planner
	rows      *relation // gets a column for each PREV
	input     *scope
	variables []string
	partition []*column
	time      *column
	variable  *column // of a row
	defining  string  // the variable whose condition is being bound; "": MEASURES is
	calls     *[]matchCall
	previous  map[string]*column
}

// matchCall is an aggregate, FIRST or LAST over the rows of a variable; "" stands for all.
type matchCall struct {
	*term
	variable string
	result   *column
}

// match plans MATCH_RECOGNIZE.
func (p *planner) match(clause *syntax.Match, at int) *relation {
	r := p.table(clause.Table, nil)
	m := &matcher{planner: p, input: &scope{bindings: r.scope}, variable: p.newColumn(at, "CLASSIFIER()", value.Text.Type(), nil), previous: map[string]*column{}}
	step := &operator.Match{}
	items := m.order(r, clause, step)
	m.pattern(clause, step)

	var running, measures []matchCall
	conditions, s := map[string]*term{}, &scope{bindings: r.scope, special: m.special}
	for _, d := range clause.Define {
		if m.defining, m.calls = m.known(d.Variable), &running; conditions[m.defining] != nil {
			syntax.Fail(d.Variable.At, "%s is defined twice", d.Variable.Text)
		}
		conditions[m.defining] = steady(p.conjunction(p.condition(d.Condition, s, "DEFINE")))
	}
	m.defining, m.calls = "", &measures
	for _, item := range clause.Measures {
		items = append(items, binding{name: item.Name, term: p.bind(item.Expr, s)})
	}
	if items == nil {
		syntax.Fail(at, "MATCH_RECOGNIZE needs MEASURES or PARTITION BY, which are its columns")
	}

	var seen, next *relation
	seen, step.Running = m.aggregates(running)
	next, step.Measures = m.aggregates(measures)
	branches := len(step.First) > 1
	for i, state := range step.States {
		if branches = branches || len(state.Next) > 1; conditions[state.Variable] != nil {
			step.States[i].Condition = p.evaluate(conditions[state.Variable], seen)
		}
	}
	step.Partition, step.Time = m.rows.indexes(m.partition), m.rows.index(m.time)
	step.Searches, step.Rows, step.Ends, step.Found = p.Store.NewTable(), p.Store.NewTable(), p.Store.NewTable(), p.Store.NewTable()
	if step.Within == 0 && (branches || len(m.partition) > 0) {
		step.TTL = p.ttl(at, "MATCH_RECOGNIZE without WITHIN keeps the rows of partial matches")
	}
	next.node = m.rows.then(step, "Match %s in partitions by %s", strings.Join(m.variables, ", "), nameColumns(m.partition)).node
	m.note(next.node, clause, conditions, running)
	// A match that may still grow is held back, and only WITHIN limits for how long.
	if next.delay = r.delay; !step.Clock.Processing && (!branches || step.Within > 0) {
		if next.setRole(m.time, role{}); branches {
			next.delay += step.Within
		}
	}
	return p.project(next, items)
}

// note adds the clauses of the logical plan to the node of the pattern.
func (m *matcher) note(n *operator.Node, clause *syntax.Match, conditions map[string]*term, running []matchCall) {
	var definitions []*term
	for _, variable := range m.variables {
		if t := conditions[variable]; t != nil {
			definitions = append(definitions, fact("define "+variable, variable+" AS "+t.text, t))
		}
	}
	noteClause(n, "PATTERN", setting("%s", patternText(clause.Pattern)))
	noteClause(n, "DEFINE", definitions...)
	noteClause(n, "AFTER MATCH SKIP", setting("%s", strings.TrimSpace(clause.Skip+" "+strings.ToUpper(clause.SkipTo.Text))))
	for _, call := range running {
		notesOf(n).running = append(notesOf(n).running, call.result)
	}
}

// order sorts the rows, and returns the columns of PARTITION BY.
func (m *matcher) order(r *relation, clause *syntax.Match, step *operator.Match) (items []binding) {
	var terms []*term
	for _, o := range clause.Order {
		terms = append(terms, m.bind(o.Expr, m.input))
	}
	r, m.partition = m.extend(r, m.bindAll(clause.Partition, m.input)...)
	r, order := m.extend(r, terms...)
	var timed bool
	if step.Clock, timed = m.clock(r, order[0]); !timed {
		needsWatermark(terms[0], r, "MATCH_RECOGNIZE")
	}
	if clause.Order[0].Descending {
		syntax.Fail(terms[0].at, "MATCH_RECOGNIZE by a descending time is not supported")
	}
	m.rows, m.time = m.sorted(r, order, clause.Order, nil, false), order[0]
	for i, e := range clause.Partition {
		name := m.partition[i].label
		if e.Kind == syntax.Path {
			name = e.Names[len(e.Names)-1].Text
		}
		items = append(items, binding{name: name, term: m.reference(e.At, m.partition[i])})
	}
	return items
}

// pattern plans PATTERN, WITHIN and AFTER MATCH.
func (m *matcher) pattern(clause *syntax.Match, step *operator.Match) {
	step.States, step.First = compilePattern(clause.Pattern)
	for _, state := range slices.Backward(step.States) {
		if state.Variable != "" && !slices.Contains(m.variables, state.Variable) {
			m.variables = append(m.variables, state.Variable)
		}
	}
	if clause.Within != nil {
		if step.Within = m.duration(clause.Within, "WITHIN"); step.Within <= 0 {
			syntax.Fail(clause.Within.At, "WITHIN has to be more than 0")
		}
	}
	target := ""
	if clause.SkipTo.Text != "" {
		target = m.known(clause.SkipTo)
	}
	if clause.Skip == "FIRST" && !slices.ContainsFunc(step.First, func(i int) bool { return step.States[i].Variable != target }) {
		syntax.Fail(clause.SkipTo.At, "each match begins with %s, so skipping to it would find the same match again: write SKIP TO NEXT ROW", target)
	}
	step.Skip = skipOf(clause.Skip, target)
}

// known returns a variable of the pattern in upper case.
func (m *matcher) known(name syntax.Name) string {
	variable := strings.ToUpper(name.Text)
	if !slices.Contains(m.variables, variable) {
		syntax.Fail(name.At, "the pattern has no variable %s%s", name.Text, syntax.Meant(name.Text, m.variables))
	}
	return variable
}

// steady returns a term, which the operator may compute several times for a row.
func steady(t *term) *term {
	if t.has(external) || t.has(func(t *term) bool { return t.volatile }) {
		syntax.Fail(t.at, "a subquery, the current time or a function of your own is not supported here in MATCH_RECOGNIZE: compute it in a query before")
	}
	return t
}

func isNavigation(e *syntax.Expr) bool { return e.Op == "FIRST" || e.Op == "LAST" || e.Op == "PREV" }

// special is scope.special for DEFINE and MEASURES.
func (m *matcher) special(e *syntax.Expr) *term {
	isAggregate := aggregate.Exists(e.Op)
	m.checkMatchFunction(e)
	switch {
	case e.Over != nil:
		syntax.Fail(e.At, "OVER is not supported in MATCH_RECOGNIZE: use PREV, or compute it in a query before")
	case e.Op == "NEXT", e.Op == "MATCH_NUMBER":
		syntax.Fail(e.At, "%s is not supported in MATCH_RECOGNIZE", e.Op)
	case e.Op == "MATCH_ROWTIME":
		return m.reference(e.At, m.time)
	case e.Op == "MATCH_PROCTIME":
		return m.now(e.At, "PROCTIME")
	case e.Op == "CLASSIFIER":
		return m.reference(e.At, m.variable)
	case e.Kind == syntax.Path, isNavigation(e):
		return m.navigate(e)
	case isAggregate:
		return m.aggregate(e)
	}
	return nil
}

// checkMatchFunction refuses the arguments and clauses that the functions of a match have no use for.
func (m *matcher) checkMatchFunction(e *syntax.Expr) {
	switch e.Op {
	case "CLASSIFIER", "MATCH_PROCTIME":
		m.refuseAggregation(e)
		m.refuseArguments(e, "")
	case "MATCH_ROWTIME":
		m.refuseAggregation(e)
		for _, arg := range e.Args { // Flink takes the column for its type
			if arg.Kind != syntax.Path || m.resolve(m.input, arg.Names[len(arg.Names)-1:]).column != m.time {
				m.refuseIgnored(arg.At, "MATCH_ROWTIME takes only the time of ORDER BY: write LAST(column) for another one")
			}
		}
	}
}

// ofRow returns the scope of an expression over one row. Binding sets variable to the one that its columns name.
func (m *matcher) ofRow(variable *string) *scope {
	named := false
	return &scope{bindings: m.input.bindings, special: func(e *syntax.Expr) *term {
		if aggregate.Exists(e.Op) || isNavigation(e) {
			syntax.Fail(e.At, "%s is not supported inside an aggregate, FIRST, LAST or PREV", e.Op)
		}
		if e.Op == "CLASSIFIER" {
			m.checkMatchFunction(e)
			return m.reference(e.At, m.variable)
		}
		if e.Kind != syntax.Path {
			return nil
		}
		own, names := "", e.Names
		if first := names[0]; len(names) > 1 && (slices.Contains(m.variables, strings.ToUpper(first.Text)) || m.input.find("", first) == nil && m.input.find(first.Text, names[1]) == nil) {
			own, names = m.known(first), names[1:]
		}
		if named && own != *variable {
			syntax.Fail(e.At, "the columns in an aggregate, FIRST, LAST or PREV have to be of one pattern variable")
		}
		named, *variable = true, own
		return m.resolve(m.input, names)
	}}
}

// offset returns the operand of FIRST, LAST or PREV, and its offset.
func (m *matcher) offset(e *syntax.Expr, otherwise int64) (*syntax.Expr, int) {
	if len(e.Args) < 1 || len(e.Args) > 2 || e.Distinct || e.Filter != nil || e.Order != nil {
		syntax.Fail(e.At, "%s takes a value, and optionally an offset", e.Op)
	}
	m.refuseAggregation(e)
	if len(e.Args) == 2 {
		if otherwise = m.constant(e.Args[1], 'i', e.Op).(int64); otherwise < 0 || otherwise > 10_000 {
			syntax.Fail(e.Args[1].At, "the offset of %s is from 0 to 10000", e.Op)
		}
	}
	return e.Args[0], int(otherwise)
}

// navigate binds a column, FIRST, LAST or PREV. PREV is a column of each row, because it counts rows outside the match too.
func (m *matcher) navigate(e *syntax.Expr) *term {
	at, back, nth, variable := e.At, 0, operator.Nth{Last: true}, ""
	if e.Op == "PREV" {
		e, back = m.offset(e, 1)
	}
	if e.Op == "FIRST" || e.Op == "LAST" {
		nth.Last = e.Op == "LAST"
		e, nth.Offset = m.offset(e, 0)
	}
	t := steady(m.bind(e, m.ofRow(&variable)))
	if back > 0 {
		t = m.reference(at, m.earlier(t, back))
	}
	if m.defining != "" && nth == (operator.Nth{Last: true}) && (variable == "" || variable == m.defining) {
		return t // of the current row
	}
	call := m.newTerm(at, fmt.Sprint("NTH", nth), []*term{t}, nil)
	call.text, call.shape.Type, call.aggregate = t.text, t.shape.Type, &aggregateCall{Expr: &syntax.Expr{}, function: nth, arguments: 1}
	return m.result(call, variable)
}

// earlier returns the column with a term's value some rows before.
func (m *matcher) earlier(t *term, back int) *column {
	key := fmt.Sprint(t.key, " ", back)
	if !t.within(m.rows.layout) {
		syntax.Fail(t.at, "CLASSIFIER is not supported in PREV: write LAST(CLASSIFIER(), 1)")
	}
	if m.previous[key] == nil {
		m.previous[key] = m.newColumn(t.at, "PREV("+t.text+")", t.shape.Type, nil)
		m.previous[key].definition = fact(fmt.Sprint("PREV ", back), fmt.Sprintf("PREV(%s, %d)", t.text, back), t)
		m.rows = m.rows.then(&operator.Lag{
			Partition: m.rows.indexes(m.partition), Value: m.evaluate(t, m.rows), Otherwise: eval.Constant(nil).Eval, Offset: back,
			Values: m.Store.NewTable(), TTL: m.partitionTTL(t.at, m.partition, "PREV keeps values for each partition"),
		}, "PREV(%s, %d) by %s", t.text, back, nameColumns(m.partition))
		m.rows.layout = append(m.rows.layout, m.previous[key])
	}
	return m.previous[key]
}

func (m *matcher) aggregate(e *syntax.Expr) *term {
	variable := ""
	if e.Op == "COUNT" && len(e.Args) == 1 && e.Args[0].Kind == syntax.Star && len(e.Args[0].Names) > 0 {
		variable = m.known(e.Args[0].Names[0])
	}
	if e.Nulls == "RESPECT" {
		m.refuseIgnored(e.At, "aggregates skip nulls, so they take no RESPECT NULLS: FIRST and LAST keep nulls")
	}
	t := steady(m.bindAggregate(e, m.ofRow(&variable)))
	if stores, _ := aggregate.UsesTable(t.aggregate.function); m.defining != "" && (stores || e.Distinct) {
		syntax.Fail(e.At, "DISTINCT and aggregates that keep values, such as ARRAY_AGG and MEDIAN, are not supported in DEFINE, but in MEASURES")
	}
	return m.result(t, variable)
}

// result returns the term of a call's result.
func (m *matcher) result(t *term, variable string) *term {
	i := slices.IndexFunc(*m.calls, func(c matchCall) bool { return c.key == t.key && c.variable == variable })
	if i < 0 {
		i, *m.calls = len(*m.calls), append(*m.calls, matchCall{t, variable, m.newColumn(t.at, t.text, t.shape.Type, nil)})
		(*m.calls)[i].result.definition = fact("of "+variable, t.text, t)
	}
	return m.reference(t.at, (*m.calls)[i].result)
}

// aggregates compiles calls, and returns the layout of a row with its variable and their results.
func (m *matcher) aggregates(calls []matchCall) (*relation, operator.Aggregates) {
	r, place := &relation{layout: append(slices.Clip(m.rows.layout), m.variable)}, len(m.rows.layout)
	var terms []*term
	for _, c := range calls {
		terms = append(terms, c.term)
	}
	_, all := m.planner.aggregates(r, terms, false)
	for i, c := range calls {
		all.List[i].Repeats = 0 // equal filters may be of different variables
		call := all.List[i]
		if _, is := call.Function.(operator.Nth); is {
			all.List[i].Argument = func(row value.Row) any { return []any{call.Argument(row)} }
		}
		if c.variable != "" {
			all.List[i].Filter = func(row value.Row) any {
				return row[place] == c.variable && (call.Filter == nil || call.Filter(row) == true)
			}
		}
		r.layout = append(r.layout, c.result)
	}
	return r, all
}

// mostStates limits the size of a pattern whose quantifiers are written out.
const mostStates = 2000

// automaton is a pattern as states. One without a variable is a fork: it takes no row.
type automaton struct{ states []operator.State }

// compilePattern returns the states of a pattern, and those at its beginning. None of them leads to a fork.
func compilePattern(pattern *syntax.Pattern) (states []operator.State, first []int) {
	a := &automaton{}
	if first = a.reach(a.add(pattern, operator.Accept), nil, map[int]bool{}); slices.Contains(first, operator.Accept) {
		syntax.Fail(pattern.At, "a pattern that can match no rows is not supported: one of its variables needs at least one row")
	}
	states = make([]operator.State, len(a.states))
	for i, s := range a.states {
		if s.Variable != "" {
			states[i] = operator.State{Variable: s.Variable, Next: a.reach(s.Next[0], nil, map[int]bool{})}
		}
	}
	return states, first
}

func (a *automaton) state(at int, variable string, next ...int) int {
	if len(a.states) == mostStates {
		syntax.Fail(at, "the pattern is too large: with its quantifiers written out it has more than %d parts. Use + and COUNT in DEFINE", mostStates)
	}
	a.states = append(a.states, operator.State{Variable: variable, Next: next})
	return len(a.states) - 1
}

// add adds a pattern that is followed by the state next, and returns its first state.
func (a *automaton) add(p *syntax.Pattern, next int) int {
	switch {
	case p.Variable != "":
		return a.state(p.At, p.Variable, next)
	case p.Sequence != nil:
		for _, part := range slices.Backward(p.Sequence) {
			next = a.add(part, next)
		}
		return next
	case len(p.Choice) == 1:
		return a.add(p.Choice[0], next)
	case p.Choice != nil:
		var firsts []int
		for _, choice := range p.Choice {
			firsts = append(firsts, a.add(choice, next))
		}
		return a.state(p.At, "", firsts...)
	}
	after, optional := next, p.Most-p.Least
	if p.Most < 0 {
		optional = 1
	}
	for range optional {
		fork := a.state(p.At, "")
		if p.Most < 0 {
			next = fork
		}
		ways := []int{a.add(p.Repeated, next), after}
		if p.Reluctant {
			slices.Reverse(ways)
		}
		a.states[fork].Next, next = ways, fork
	}
	for range p.Least {
		next = a.add(p.Repeated, next)
	}
	return next
}

// reach appends the states that take the next row at a state, the preferred one first.
func (a *automaton) reach(state int, found []int, seen map[int]bool) []int {
	if seen[state] {
		return found
	}
	if seen[state] = true; state == operator.Accept || a.states[state].Variable != "" {
		return append(found, state)
	}
	for _, next := range a.states[state].Next {
		found = a.reach(next, found, seen)
	}
	return found
}

// patternText returns a pattern in a canonical spelling.
func patternText(p *syntax.Pattern) string {
	var parts []string
	for _, part := range slices.Concat(p.Sequence, p.Choice) {
		parts = append(parts, patternText(part))
	}
	switch {
	case p.Variable != "":
		return p.Variable
	case len(parts) == 1:
		return parts[0]
	case p.Sequence != nil:
		return "(" + strings.Join(parts, " ") + ")"
	case p.Choice != nil:
		return "(" + strings.Join(parts, " | ") + ")"
	}
	quantifier := fmt.Sprintf("{%d,%d}", p.Least, p.Most)
	if p.Most < 0 {
		quantifier = fmt.Sprintf("{%d,}", p.Least)
	}
	if p.Reluctant {
		quantifier += "?"
	}
	return patternText(p.Repeated) + quantifier
}

// skipOf returns operator.Match.Skip.
func skipOf(kind, variable string) func(variables []string) int {
	return func(variables []string) int {
		switch kind {
		case "PAST":
			return len(variables)
		case "NEXT":
			return 1
		case "FIRST":
			return slices.Index(variables, variable)
		}
		last := len(variables) - 1
		for last >= 0 && variables[last] != variable {
			last--
		}
		return last
	}
}
