package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// A condition that reads now() has to be decided again as time passes. So it becomes a join with operator.CurrentTime, and rows enter and
// leave the result. That makes them update, which a release did not. Therefore a condition on rows that only append follows the clock
// only if the result updates anyway, and all operators by time stay what they are. Otherwise it reads the clock once, as PROCTIME() always does.
//
// Values follow the clock in the same way, except where a release has given them a meaning of their own: on rows that only append,
// now() is a stamp, and now() - ts a delay.

// planned returns the plan that build makes, with conditions that follow the clock where they can.
func planned(catalog *Catalog, build func(*planner)) (*Plan, error) {
	p := newPlanner(catalog)
	err := syntax.Catch(func() { build(p) })
	if err != nil || catalog.AtArrival || !p.Updating {
		return p.Plan, err
	}
	if p.final && !slices.ContainsFunc(p.Stages, (*Stage).endless) { // the time of its short run will do
		p.AtArrival, p.Stamps = nil, nil
	}
	if p.AtArrival == nil {
		return p.Plan, nil
	}
	expiring := newPlanner(catalog)
	expiring.expires = true
	if syntax.Catch(func() { build(expiring) }) != nil || expiring.operatorsByTime() != p.operatorsByTime() {
		return p.Plan, nil
	}
	return expiring.Plan, nil
}

// operatorsByTime counts the operators that need a time attribute, which rows that update do not have.
func (p *Plan) operatorsByTime() (count int) {
	for _, s := range p.Stages {
		walk(s.Root, 0, func(n *operator.Node, _ int) {
			if n.GoesByTime() {
				count++
			}
		})
	}
	return count
}

func isNow(t *term) bool {
	return t.volatile && (t.op == "NOW" || t.op == "CURRENT_TIMESTAMP" || t.op == "LOCALTIMESTAMP")
}

func readsNow(t *term) bool { return t.has(isNow) }

// isDelay reports whether a term is the time between now() and a value of the row.
func isDelay(t *term) bool {
	return slices.Contains([]string{"-", "AGE", "TIMESTAMPDIFF"}, t.op) && t.build != nil && readsNow(t) && !t.within(nil)
}

// isScalar reports whether a term can be computed from one row alone.
func isScalar(t *term) bool {
	return !t.has(func(t *term) bool { return t.column == nil && t.build == nil || t.aggregate != nil })
}

// followsClock reports whether some conditions on the rows of a relation read now(), and follow it. It notes those that do not.
func (p *planner) followsClock(r *relation, conditions []*term) bool {
	reads := collect(conditions, isNow)
	if reads != nil && !r.updating && !p.expires {
		p.AtArrival = append(p.AtArrival, reads[0].at)
		return false
	}
	return reads != nil
}

// withoutClockSubqueries returns a WHERE, which may be nil, with now() in place of each (SELECT now()) that bounds a value, if both follow
// the clock. Only the plain form drops the rows below its bound.
func (p *planner) withoutClockSubqueries(e *syntax.Expr) *syntax.Expr {
	switch {
	case e == nil || !p.expires:
		return e
	case e.Kind == syntax.Subquery && selectsOnlyTime(e.Query):
		return e.Query.Select.Items[0].Expr
	case e.Kind != syntax.Call || !slices.Contains([]string{"AND", "<", "<=", ">", ">=", "BETWEEN", "+", "-"}, e.Op):
		return e
	}
	plain := *e
	plain.Args = nil
	for _, arg := range e.Args {
		plain.Args = append(plain.Args, p.withoutClockSubqueries(arg))
	}
	return &plain
}

// selectsOnlyTime reports whether a query is one value that is computed from the current time and constants.
func selectsOnlyTime(q *syntax.Query) bool {
	s := q.Select
	if s == nil || len(s.Items) != 1 || s.From != nil || s.Where != nil || s.Qualify != nil || aggregated(s) || q.Limit != nil {
		return false
	}
	readsTime, readsMore := false, false
	s.Items[0].Expr.Walk(func(e *syntax.Expr) bool {
		isTime := slices.Contains([]string{"NOW", "CURRENT_TIMESTAMP", "CURRENT_DATE"}, e.Op)
		isArithmetic := e.Kind == syntax.Literal || slices.Contains([]string{"+", "-", "CAST"}, e.Op)
		readsTime, readsMore = readsTime || isTime, readsMore || !isTime && !isArithmetic
		return true
	})
	return readsTime && !readsMore
}

// allRowsExpire reports whether a lower bound by the clock retracts each row of a node in time.
func allRowsExpire(n *operator.Node) bool {
	switch n.Operator.(type) {
	case *operator.Project, *operator.Filter, *operator.Check:
		return len(n.Inputs) == 1 && allRowsExpire(n.Inputs[0])
	}
	return notesOf(n).expires
}

// currentTime returns a table with one row, and changes terms so that they read the time from it.
func (p *planner) currentTime(terms []*term) *relation {
	reads := collect(terms, isNow)
	at := reads[0].at
	r := p.values(at, [][]*syntax.Expr{{}}).then(&operator.CurrentTime{Last: p.Store.NewTable()}, "Current time")
	now := p.newColumn(at, "now()", value.TimestampKind.Type(), nil)
	r.layout, r.updating, now.rises, p.FollowsClock = []*column{now}, true, true, true
	by := map[string]*term{}
	for _, t := range reads {
		by[t.key] = p.reference(t.at, now)
	}
	p.substituteAll(terms, by)
	return r
}

// substituteAll is substitute for each of some terms, in place.
func (p *planner) substituteAll(terms []*term, by map[string]*term) {
	for i, t := range terms {
		terms[i] = p.substitute(t, by)
	}
}

// joinClock returns the rows of r with the values that terms compute from the time alone, and changes terms so that they read these.
// The join then has nothing to do while current_date stays the same. With filters, the terms are its conditions.
func (p *planner) joinClock(r *relation, terms []*term, filters bool) *relation {
	parts := collect(terms, func(t *term) bool {
		return readsNow(t) && t.within(nil) && !t.has(func(t *term) bool { return t.volatile && !isNow(t) })
	})
	computed := slices.Clone(parts)
	clock, columns := p.compute(p.currentTime(computed), computed, false)
	by := map[string]*term{}
	for i, t := range parts {
		by[t.key] = p.reference(t.at, columns[i])
	}
	p.substituteAll(terms, by)

	step := &operator.Join{Rows: [2]*operator.Table{p.Store.NewTable(), p.Store.NewTable()}, Retracts: [2]bool{r.updating, true}}
	step.Widths = [2]int{len(r.layout), len(clock.layout)}
	next := *r
	next.layout, next.times, next.updating, next.version = slices.Concat(r.layout, clock.layout), maps.Clone(r.times), true, nil
	var on []*term
	if filters { // also equalities, because a key would hide that rows expire
		on = terms
		step.Condition, notesOf(r.node).on = p.evaluate(p.conjunction(on), &next), on
	}
	next.node = p.joinNode(step, "Join", r, clock, on)
	next.node.Optional = true
	notesOf(next.node).clauses[0].name = "WHERE" // the user has written no join
	notesOf(next.node).expires = slices.ContainsFunc(on, func(t *term) bool { return p.floorOf(t, r, clock) != nil })
	if !isOneRow(r) && !notesOf(next.node).expires {
		p.Unbounded = append(p.Unbounded, syntax.Name{At: parts[0].at, Text: "all rows are kept to follow the current time, except by a condition like ts > now() - INTERVAL '7 days'"})
	}
	return &next
}

// filterByClock returns the rows for which conditions with now() are true at each moment.
func (p *planner) filterByClock(r *relation, conditions []*term) *relation {
	next, _ := p.compute(p.joinClock(r, conditions, true), p.references(r.layout), false)
	return next
}

// isOneRow reports whether a relation is that of a SELECT without FROM.
func isOneRow(r *relation) bool {
	_, isConstant := r.node.Operator.(*operator.Values)
	return isConstant && len(r.layout) == 0
}

// readsOnlyDays reports whether a term reads the clock only as a date, or truncated.
func readsOnlyDays(t *term) bool {
	isDay := t.within(nil) && (t.shape.Type.Kind == value.DateKind || t.op == "DATE_TRUNC")
	return isDay || !isNow(t) && !slices.ContainsFunc(t.args, func(arg *term) bool { return !readsOnlyDays(arg) })
}

// isAge reports whether a term combines the current date with a column.
func isAge(t *term) bool { return !t.within(nil) && readsOnlyDays(t) }

// clockTerms returns the parts of terms that can follow the clock: the conditions, or without any the values.
func clockTerms(r *relation, terms []*term) []*term {
	if !slices.ContainsFunc(terms, readsNow) { // the search takes quadratic time in a long chain of operators
		return nil
	}
	isCandidate := func(t *term) bool { return readsNow(t) && isScalar(t) && t.within(r.layout) }
	if conditions := collect(terms, func(t *term) bool { return t.shape.Type.Kind == value.Boolean && isCandidate(t) }); conditions != nil {
		return conditions
	}
	return collect(terms, func(t *term) bool {
		return isCandidate(t) && (r.updating || isOneRow(r) || isAge(t))
	})
}

// clockColumns returns a relation with a column for each of the clockTerms if they follow the clock, and these by the keys of the terms.
// Otherwise it returns r and nil.
func (p *planner) clockColumns(r *relation, terms []*term) (*relation, map[string]*term) {
	conditions := clockTerms(r, terms)
	if !p.followsClock(r, conditions) {
		return r, nil
	}
	decided := slices.Clone(conditions)
	joined := p.joinClock(r, decided, false)
	next, columns := p.compute(joined, slices.Concat(p.references(r.layout), decided), false)
	by := map[string]*term{}
	for i, t := range conditions {
		by[t.key] = p.reference(t.at, columns[len(r.layout)+i])
	}
	return next, by
}

// decideByClock is clockColumns, and changes terms so that they read the columns.
func (p *planner) decideByClock(r *relation, terms []*term) *relation {
	r, by := p.clockColumns(r, terms)
	if by == nil {
		return r
	}
	p.substituteAll(terms, by)
	return p.decideByClock(r, terms)
}

// selectByClock is decideByClock for the items of SELECT. Without FROM, they are parameters of the enclosing query, so all follow the clock.
func (p *planner) selectByClock(r *relation, items []*term) *relation {
	if isOneRow(r) && p.followsClock(r, items) {
		return p.currentTime(items)
	}
	return p.decideByClock(r, items)
}

// valuesByClock plans VALUES that read no rows. If they follow the clock, it plans them as a union of SELECTs.
func (p *planner) valuesByClock(q *syntax.Query, outer *scope) *block {
	earlier := len(p.Stamps)
	r := p.values(q.At, q.Values)
	if stamps := p.Stamps[earlier:]; len(stamps) > 0 && p.expires {
		p.Stamps = p.Stamps[:earlier]
		return p.setOperation(q, outer)
	}
	p.AtArrival = append(p.AtArrival, p.Stamps[earlier:]...)
	return p.ordered(q, r)
}

// clockInJoin returns the sides and conditions of an outer or semi join, with columns in place of now().
func (p *planner) clockInJoin(left, right *relation, on []*term) (_, _ *relation, _ []*term) {
	on = slices.Clone(on)
	left = p.decideByClock(left, on)
	right = p.decideByClock(right, on)
	if slices.ContainsFunc(on, readsNow) { // a condition on both sides
		left = p.joinClock(left, on, false)
	}
	return left, right, on
}

// floorOf returns a term of the right side below which the left side's value never meets a condition again, or nil.
func (p *planner) floorOf(condition *term, left, right *relation) *term {
	c, ok := p.comparisonOf(condition, left, right)
	if !ok || c.op[0] == '<' {
		return nil
	}
	days, rises := fallsBack(c.threshold)
	switch {
	case !rises:
		return nil
	case days == 0:
		return c.threshold
	case !c.threshold.shape.Type.Kind.Temporal():
		return nil
	}
	return p.apply(condition.at, "-", c.threshold, p.literal(condition.at, value.Interval{Micros: days * value.Day}))
}

// fallsBack reports whether a term rises with the current time, and returns by how many days it can fall below an earlier value.
// A local time does when daylight saving time ends, and a month before 31 March begins again on 28 February.
func fallsBack(t *term) (days int64, rises bool) {
	if c := t.column; c != nil {
		if c.rises || c.definition == nil {
			return 0, c.rises
		}
		return fallsBack(c.definition)
	}
	varying, constants := divide(t.args, func(arg *term) bool { return !arg.shape.Constant })
	if len(varying) != 1 || t.build == nil {
		return 0, false
	}
	var constant any
	if len(constants) > 0 && value.Catch(func() { constant = constants[0].shape.Eval(nil) }) != nil {
		return 0, false
	}
	days, rises = fallsBack(varying[0])
	result := t.shape.Type.Kind
	switch {
	case !result.Temporal() && !result.Numeric():
		return 0, false
	case t.op == "+", t.op == "-" && varying[0] == t.args[0]:
		if interval, is := constant.(value.Interval); is && interval.Months != 0 || value.KindOf(constant) == value.Text {
			days++
		}
	case t.op == "AT TIME ZONE", t.op == "FROM TIME ZONE", t.op == "TIMESTAMPADD":
		days++
	case t.op == "*":
		rises = rises && value.KindOf(constant).Numeric() && value.ToFloat(constant) > 0
	case isEpoch(t, constant), isCast(t), t.op == "DATE", t.op == "DATE_TRUNC", t.op == "FLOOR":
	default:
		return 0, false
	}
	return days, rises
}

// isEpoch reports whether a call with one constant operand returns the seconds since 1970.
func isEpoch(t *term, constant any) bool {
	part, _ := constant.(string)
	return strings.HasSuffix(t.op, "DATE_PART") && strings.EqualFold(part, "epoch")
}

func isCast(t *term) bool { return strings.HasPrefix(t.op, "CAST ") }
