package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// scope has the names that an expression can use.
type scope struct {
	bindings  []binding
	outer     *scope                    // has those that bindings lacks: of an enclosing query, or the aliases of SELECT
	windows   map[string]*syntax.Window // of the clause WINDOW
	group     []*column                 // start, end and time of a window in GROUP BY; nil: there is none
	groupCall *syntax.Expr              // of that window
	// special binds the expressions that have another meaning in MATCH_RECOGNIZE, and returns nil for the others. It may be nil.
	special func(*syntax.Expr) *term
	// hidesAggregates is set around a subquery that would take the aggregates of outer for its own.
	hidesAggregates bool
}

// find returns the term of a name, or nil. An exact spelling comes before one in another case.
func (s *scope) find(table string, name syntax.Name) *term {
	for _, equal := range []func(a, b string) bool{func(a, b string) bool { return a == b }, strings.EqualFold} {
		var found *binding
		for i := range s.bindings {
			b := &s.bindings[i]
			named := equal(b.name, name.Text) || b.scalar && table == "" && equal(b.table, name.Text)
			if !named || table == "" && b.hidden || table != "" && !strings.EqualFold(b.table, table) {
				continue
			}
			if found != nil && found.term.key != b.term.key {
				if found.table == b.table {
					syntax.Fail(name.At, "several columns have the name %s: rename one with AS", name.Text)
				}
				syntax.Fail(name.At, "%s is ambiguous: write %s.%[1]s or %[3]s.%[1]s", name.Text, found.table, b.table)
			}
			found = b
		}
		if found != nil {
			at := *found.term
			at.at = name.At
			return &at
		}
	}
	return nil
}

// hasColumn reports whether names begin with a table and its column in a scope or an enclosing one. s may be nil.
func (s *scope) hasColumn(names []syntax.Name) bool {
	return s != nil && len(names) > 1 && (s.find(names[0].Text, names[1]) != nil || s.outer.hasColumn(names))
}

// resolve returns the term of a column, with its table before it and its fields after it.
func (p *planner) resolve(s *scope, names []syntax.Name) *term {
	hidesAggregates := false
	for in := s; in != nil; in = in.outer {
		hidesAggregates = hidesAggregates || in.hidesAggregates
		t, rest := (*term)(nil), names[1:]
		if len(names) > 1 {
			t, rest = in.find(names[0].Text, names[1]), names[2:]
		}
		if t == nil {
			t, rest = in.find("", names[0]), names[1:]
			if t != nil && in.outer.hasColumn(names) && p.corrects("the name of an outer table") { // it comes before a field of a column
				continue
			}
		}
		if t == nil {
			continue
		}
		if hidesAggregates && t.has(isAggregate) {
			syntax.Fail(t.at, "the aggregate %s of the enclosing query is not supported here: compute it in a query before", names[0].Text)
		}
		for _, field := range rest {
			t = p.apply(field.At, ".", t, p.literal(field.At, field.Text))
		}
		return t
	}
	var columns, tables, ofTable []string
	for _, b := range s.bindings {
		if columns = append(columns, b.name); b.table != "" && b.table != markTable && !slices.Contains(tables, b.table) {
			tables = append(tables, b.table)
		}
		if strings.EqualFold(b.table, names[0].Text) {
			ofTable = append(ofTable, b.name)
		}
	}
	for in := s.outer; in != nil && ofTable == nil; in = in.outer {
		for _, b := range in.bindings {
			if strings.EqualFold(b.table, names[0].Text) {
				ofTable = append(ofTable, b.name)
			}
		}
	}
	switch name := names[0]; {
	case len(names) == 1:
		syntax.Fail(name.At, "there is no column %s%s", name.Text, syntax.Meant(name.Text, columns))
	case ofTable != nil:
		syntax.Fail(names[1].At, "%s has no column %s%s", name.Text, names[1].Text, syntax.Meant(names[1].Text, ofTable))
	}
	syntax.Fail(names[0].At, "there is no table or column %s here%s", names[0].Text, syntax.Meant(names[0].Text, tables))
	return nil
}

// condition binds an expression that is true or false, and returns the operands of its ANDs. It returns none for nil.
func (p *planner) condition(e *syntax.Expr, s *scope, clause string) []*term {
	if e == nil {
		return nil
	}
	terms := p.bind(e, s).conjuncts()
	for i, t := range terms {
		terms[i] = p.converted(t, 'b', clause)
	}
	return terms
}

func (p *planner) bindAll(list []*syntax.Expr, s *scope) []*term {
	terms := make([]*term, len(list))
	for i, e := range list {
		terms[i] = p.bind(e, s)
	}
	return terms
}

func (p *planner) bind(e *syntax.Expr, s *scope) *term {
	if s.special != nil {
		if t := s.special(e); t != nil {
			return t
		}
	}
	switch e.Kind {
	case syntax.Literal:
		return p.literal(e.At, e.Value)
	case syntax.Path:
		return p.resolve(s, e.Names)
	case syntax.Star:
		syntax.Fail(e.At, "* is only allowed in SELECT and in COUNT(*)")
	case syntax.Subquery:
		return p.bindScalar(e, s)
	}
	function := p.catalog.Functions[strings.ToLower(e.Op)]
	isAggregate := aggregate.Exists(e.Op)
	checkNullTreatment(e)
	switch {
	case function == nil && (isAggregate || e.Over != nil):
		return p.bindAggregate(e, s)
	case e.Distinct || e.Filter != nil || e.Order != nil || e.Over != nil:
		syntax.Fail(e.At, "%s is no aggregate that gstorm supports%s", e.Op, syntax.MeantWord(e.Op, aggregate.Names()))
	case e.Type != nil:
		return p.bindCast(e, s)
	case testsSubquery(e), e.Op == "IN" && e.Args[len(e.Args)-1].Kind == syntax.Subquery && !p.corrects("a list of IN that ends with a subquery"):
		return p.bindTest(e, s)
	case p.returnsSet(e):
		return p.bindSet(e, s)
	case function != nil:
		t := p.newTerm(e.At, function.Name.Text, p.bindAll(e.Args, s), nil)
		p.Used[function], t.function, t.shape.Type = true, function, function.Returns
		return t
	}
	return p.bindCall(e, s)
}

// refuseAggregation fails if a call that does not go through bind has a clause of an aggregate.
func (p *planner) refuseAggregation(e *syntax.Expr) {
	selectsRows := e.Distinct || e.Filter != nil || e.Nulls == "IGNORE"
	if selectsRows || e.Order != nil || e.Over != nil {
		p.refuseIgnored(e.At, "%s is no aggregate, so it takes no DISTINCT, FILTER, ORDER BY, IGNORE NULLS or OVER", e.Op)
	}
}

// refuseArguments fails if a call has arguments.
func (p *planner) refuseArguments(e *syntax.Expr, advice string) {
	if len(e.Args) > 0 {
		p.refuseIgnored(e.Args[0].At, "%s takes no arguments%s", e.Op, advice)
	}
}

var scalarNames = eval.Names()

// clocks are the functions that return the processing time.
var clocks = []string{"PROCTIME", "NOW", "CURRENT_TIMESTAMP", "LOCALTIMESTAMP", "CURRENT_ROW_TIMESTAMP"}

func (p *planner) bindCall(e *syntax.Expr, s *scope) *term {
	kind, part, _ := strings.Cut(e.Op, "_")
	_, exists := slices.BinarySearch(scalarNames, e.Op)
	switch {
	case e.Op == "AGE" && len(e.Args) == 1:
		return p.bindCall(syntax.NewCall(e.At, e.Op, syntax.NewCall(e.At, "CURRENT_DATE"), e.Args[0]), s)
	case e.Op == "TIMEZONE" && len(e.Args) == 2:
		return p.bindCall(syntax.InZone(e.At, e.Args[1], e.Args[0]), s)
	case e.Op == "postfix ISNULL", e.Op == "postfix NOTNULL":
		return p.nullTest(e, s)
	case e.Op == "REGEXP_MATCHES":
		syntax.Fail(e.At, "REGEXP_MATCHES is not supported%s", syntax.InsteadOfMatches)
	case exists:
		return p.scalarCall(e.At, e.Op, p.bindAll(e.Args, s))
	case e.Op == "CURRENT_DATE":
		p.refuseArguments(e, ": for a local date, write CAST(now() AT TIME ZONE 'Europe/Berlin' AS DATE)")
		return p.cast(e.At, p.now(e.At, "NOW"), value.DateKind.Type(), false)
	case slices.Contains(clocks, e.Op):
		return p.bindClock(e)
	case isGroupWindow(kind) && slices.Contains([]string{"START", "END", "ROWTIME", "PROCTIME"}, part):
		if s.group == nil {
			syntax.Fail(e.At, "%s needs GROUP BY %s(...)", e.Op, kind)
		}
		p.checkSameWindow(e, kind, s.groupCall)
		return p.reference(e.At, s.group[min(slices.Index([]string{"START", "END", "ROWTIME", "PROCTIME"}, part), 2)])
	case slices.Contains([]string{"RAND", "RANDOM", "RAND_INTEGER", "UUID"}, e.Op):
		syntax.Fail(e.At, "%s is not supported, because a replayed or retracted row would get another value", e.Op)
	case e.Op == "CURRENT_WATERMARK":
		return p.watermark(e, s)
	case e.Op == "GROUPING" || e.Op == "GROUPING_ID":
		if len(e.Args) < 1 || len(e.Args) > 62 {
			syntax.Fail(e.At, "%s takes 1 to 62 columns of GROUP BY", e.Op)
		}
		t := p.newTerm(e.At, "GROUPING", p.bindAll(e.Args, s), nil)
		t.shape.Type = value.Integer.Type()
		return t
	case isGroupWindow(e.Op):
		syntax.Fail(e.At, "%s is only allowed in FROM and GROUP BY", e.Op)
	case slices.Contains(windowFunctions, e.Op):
		syntax.Fail(e.At, "%s needs OVER (PARTITION BY ... ORDER BY ...)", e.Op)
	}
	hint := syntax.MeantWord(e.Op, slices.Concat(scalarNames, aggregate.Names()))
	if instead := insteadOfDuckDB[e.Op]; instead != "" {
		hint = ": write " + instead
	} else if hint == "" {
		hint = ": CREATE FUNCTION adds one of your own"
	}
	syntax.Fail(e.At, "the function %s is not supported%s", e.Op, hint)
	return nil
}

// bindClock binds a call of one of clocks, which can have the number of fractional digits.
func (p *planner) bindClock(e *syntax.Expr) *term {
	now := p.now(e.At, e.Op)
	if len(e.Args) == 0 {
		return now
	}
	digits, isInteger := e.Args[0].Value.(int64)
	switch {
	case !isInteger || digits < 0 || len(e.Args) > 1:
		p.refuseIgnored(e.Args[0].At, "%s takes only a number of fractional digits: for a local time, add AT TIME ZONE 'Europe/Berlin'", e.Op)
	case digits < 3 && p.corrects("the precision of "+e.Op):
		rounded, _ := syntax.ParseType(fmt.Sprintf("TIMESTAMP(%d)", digits)) // it is valid
		return p.cast(e.At, now, rounded, false)
	}
	return now
}

// now returns the processing time, in milliseconds as the clock of windows has it.
func (p *planner) now(at int, op string) *term {
	c := p.Context
	p.ReadsClock = true
	t := p.newTerm(at, op, nil, func([]eval.Expr) eval.Expr {
		return eval.Expr{Type: value.TimestampKind.Type(), Eval: func(value.Row) any { return value.Timestamp(c.Now) }}
	})
	t.volatile, t.needed = true, &p.UsesClock
	return t
}

// watermark binds CURRENT_WATERMARK. As in Flink it is the last time that is late, and null before the first row.
func (p *planner) watermark(e *syntax.Expr, s *scope) *term {
	if args := p.bindAll(e.Args, s); len(args) != 1 || args[0].column == nil || !args[0].column.watermarked {
		syntax.Fail(e.At, "CURRENT_WATERMARK takes the column that WATERMARK FOR names")
	}
	c := p.Context
	t := p.newTerm(e.At, e.Op, nil, func([]eval.Expr) eval.Expr {
		return eval.Expr{Type: value.TimestampKind.Type(), Eval: func(value.Row) any {
			if c.Mark <= eventtime.Beginning*value.Millisecond {
				return nil
			}
			return value.At(c.Mark - value.Millisecond)
		}}
	})
	t.volatile, p.ReadsWatermark = true, true
	return t
}

// insteadOfDuckDB has what to write for functions of DuckDB.
var insteadOfDuckDB = map[string]string{
	"ARG_MAX": "first_value(x ORDER BY y DESC)", "ARG_MIN": "first_value(x ORDER BY y)", "COUNT_IF": "count(*) FILTER (WHERE condition)",
	"DATE_DIFF": "timestampdiff(DAY, a, b), or b - a for two dates", "STRFTIME": "to_char(t, 'YYYY-MM-DD')",
	"QUANTILE_CONT": "percentile_cont(0.5) WITHIN GROUP (ORDER BY x)", "TODAY": "current_date", "MEAN": "avg",
}
