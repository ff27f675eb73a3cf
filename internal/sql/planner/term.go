package planner

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// term is an expression whose names are resolved and whose types are checked.
type term struct {
	at   int
	key  string  // equal for terms that compute the same
	text string  // for people
	op   string  // of a call
	args []*term // all terms in it, also those of FILTER, ORDER BY and OVER
	// shape is the term compiled without places for its columns. It has the type, and can compute a constant.
	shape eval.Expr
	// build compiles it from its args; nil: an operator has to compute it.
	build func(args []eval.Expr) eval.Expr

	column    *column
	aggregate *aggregateCall   // also of a window function
	function  *syntax.Function // of the user
	subquery  *subquery
	name      string // by which a query with grouping sets reads the column
	typeName  string // of a cast, as in syntax.Expr
	volatile  bool   // it reads the clock
	needed    *bool  // is set when something reads the term; may be nil
}

// has reports whether a term or one in it is of a kind.
func (t *term) has(is func(*term) bool) bool {
	return is(t) || slices.ContainsFunc(t.args, func(arg *term) bool { return arg.has(is) })
}

// within reports whether all columns of a term are among some.
func (t *term) within(columns []*column) bool {
	return !t.has(func(t *term) bool { return t.column != nil && !slices.Contains(columns, t.column) })
}

func (t *term) need() {
	t.has(func(t *term) bool {
		if t.column != nil {
			t.column.need()
		}
		if t.needed != nil {
			*t.needed = true
		}
		return false
	})
}

// conjuncts returns the operands of AND.
func (t *term) conjuncts() []*term {
	if t.op == "AND" {
		return append(t.args[0].conjuncts(), t.args[1].conjuncts()...)
	}
	return []*term{t}
}

func (p *planner) conjunction(terms []*term) *term {
	if len(terms) == 1 {
		return terms[0]
	}
	return p.apply(terms[0].at, "AND", p.conjunction(terms[:len(terms)/2]), p.conjunction(terms[len(terms)/2:]))
}

func (p *planner) reference(at int, c *column) *term {
	return &term{at: at, key: "#" + strconv.Itoa(c.id), text: c.label, shape: eval.Expr{Type: c.typ}, column: c}
}

func (p *planner) references(columns []*column) []*term {
	terms := make([]*term, len(columns))
	for i, c := range columns {
		terms[i] = p.reference(0, c)
	}
	return terms
}

func (p *planner) literal(at int, v any) *term {
	t := p.newTerm(at, fmt.Sprintf("%q", value.Append(nil, v)), nil, func([]eval.Expr) eval.Expr { return eval.Constant(v) })
	t.text = value.Show(v)
	return t
}

// newTerm returns a call. It fails if build does.
func (p *planner) newTerm(at int, op string, args []*term, build func([]eval.Expr) eval.Expr) *term {
	t := &term{at: at, op: op, args: args, build: build}
	keys, texts, shapes := make([]string, len(args)), make([]string, len(args)), make([]eval.Expr, len(args))
	for i, arg := range args {
		keys[i], texts[i], shapes[i] = arg.key, arg.text, arg.shape
	}
	t.key, t.text = p.intern(at, op+"("+strings.Join(keys, ",")+")"), fmt.Sprintf("%.200s", spell(op, texts))
	if build != nil {
		p.checked(at, op, func() { t.shape = build(shapes) })
	}
	if budget := p.Context.Budget; budget != nil && t.shape.Constant {
		_ = value.Catch(func() { budget.Metered(t.shape.Eval)(nil) }) // only a row that reads it fails
	}
	return t
}

// intern returns a short key for a long one.
func (p *planner) intern(at int, key string) string {
	if p.keys[key] == "" {
		p.keys[key] = strconv.Itoa(len(p.keys))
	}
	p.next(at)
	return p.keys[key]
}

func spell(op string, args []string) string {
	switch {
	case op == ".":
		return args[0] + "." + strings.Trim(args[1], "'")
	case len(args) == 2 && (op == "AND" || op == "LIKE" || op == "IS DISTINCT FROM" || strings.ContainsAny(op, "=<>") && len(op) < 3):
		return args[0] + " " + op + " " + args[1]
	case len(args) == 2 && (op == "OR" || len(op) == 1 || strings.ContainsAny(op, "|&~#") || op == "->>" || strings.HasSuffix(op, " ZONE")):
		return "(" + args[0] + " " + op + " " + args[1] + ")"
	case strings.HasPrefix(op, "IS "):
		return args[0] + " " + op
	}
	return op + "(" + strings.Join(args, ", ") + ")"
}

// checked makes a failure of f an error at a place.
func (p *planner) checked(at int, what string, f func()) {
	if err := value.Catch(f); err != nil && strings.Trim(what, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789") == "" {
		syntax.Fail(at, "%s: %v", what, err)
	} else if err != nil {
		syntax.Fail(at, "%v", err)
	}
}

// apply returns the call of an operator or scalar function that exists.
func (p *planner) apply(at int, op string, args ...*term) *term {
	return p.newTerm(at, op, args, func(args []eval.Expr) eval.Expr { e, _ := eval.Call(op, args); return e })
}

func (p *planner) cast(at int, t *term, to value.Type, try bool) *term {
	cast := p.newTerm(at, fmt.Sprint("CAST ", to, try), []*term{t}, func(args []eval.Expr) eval.Expr { return eval.Cast(args[0], to, try) })
	cast.text = fmt.Sprintf("CAST(%s AS %s)", t.text, to)
	return cast
}

// converted returns a term as a parameter of a letter takes it; see eval.Argument.
func (p *planner) converted(t *term, letter byte, what string) *term {
	var e eval.Expr
	if p.checked(t.at, what, func() { e = eval.Argument(t.shape, letter) }); e.Type.Kind == t.shape.Type.Kind && e.Type.Kind != value.Any {
		return t
	}
	converted := p.newTerm(t.at, "as "+string(letter), []*term{t}, func(args []eval.Expr) eval.Expr { return eval.Argument(args[0], letter) })
	converted.text = t.text
	return converted
}

// mapArgs returns the term with other arguments. It keeps its key.
func (p *planner) mapArgs(t *term, f func(*term) *term) *term {
	if len(t.args) == 0 {
		return t
	}
	mapped := *t
	mapped.args = make([]*term, len(t.args))
	for i, arg := range t.args {
		p.next(t.at)
		mapped.args[i] = f(arg)
	}
	return &mapped
}

// replace returns the term with columns in place of the terms that they have, by key.
func (p *planner) replace(t *term, columns map[string]*column) *term {
	if c := columns[t.key]; c != nil {
		return p.reference(t.at, c)
	}
	return p.mapArgs(t, func(arg *term) *term { return p.replace(arg, columns) })
}

// evaluate is compile, and has the term's columns computed.
func (p *planner) evaluate(t *term, r *relation) eval.Func {
	t.need()
	return p.compile(t, r)
}

// compile returns the function that computes a term from the rows of a relation.
func (p *planner) compile(t *term, r *relation) eval.Func { return p.expression(t, r).Eval }

func (p *planner) expression(t *term, r *relation) eval.Expr {
	uses, common := map[string]int{}, &eval.Common{}
	t.countUses(uses)
	e := p.subexpression(t, r, uses, common)
	e.Eval = p.Context.Budget.Metered(common.Whole(e.Eval))
	return e
}

// countUses counts the calls in a term by key, but not again within a repeated one. BETWEEN and CASE repeat their operands.
func (t *term) countUses(uses map[string]int) {
	if uses[t.key]++; uses[t.key] == 1 {
		for _, arg := range t.args {
			arg.countUses(uses)
		}
	}
}

func (p *planner) subexpression(t *term, r *relation, uses map[string]int, common *eval.Common) eval.Expr {
	switch {
	case t.column != nil:
		index := slices.Index(r.layout, t.column)
		if index < 0 {
			syntax.Fail(t.at, "%s has to be in GROUP BY, or in an aggregate such as MAX(%[1]s)", t.text)
		}
		return eval.Column(index, t.column.typ)
	case t.volatile && r.updating:
		syntax.Fail(t.at, "%s is not supported on rows that update, because their retractions would get another time: write max(PROCTIME()) for the arrival of a group's last row, or now() for a time that follows the clock", t.text)
	case isNow(t):
		p.Stamps = append(p.Stamps, t.at)
	case isDelay(t):
		p.Delays = append(p.Delays, collect(t.args, isNow)[0].at)
	case t.aggregate != nil && t.aggregate.over != nil:
		syntax.Fail(t.at, "OVER is only allowed in SELECT and QUALIFY: filter by it in an outer query")
	case t.aggregate != nil:
		syntax.Fail(t.at, "the aggregate %s is only allowed in SELECT and HAVING, and not in another one", t.op)
	case t.op == "GROUPING":
		syntax.Fail(t.at, "GROUPING is only allowed after a GROUP BY with ROLLUP, CUBE or GROUPING SETS")
	case isSet(t):
		syntax.Fail(t.at, "UNNEST and GENERATE_SERIES are only allowed in FROM, and in SELECT outside of aggregates")
	case t.build == nil:
		syntax.Fail(t.at, "a subquery or a function of your own is not supported here: compute it in a query before")
	}
	args := make([]eval.Expr, len(t.args))
	for i, arg := range t.args {
		args[i] = p.subexpression(arg, r, uses, common)
		if arg.column == nil && !isAccess(arg.op) || !isAccess(t.op) {
			args[i].Eval = p.Context.Budget.Metered(args[i].Eval)
		}
	}
	e := t.build(args)
	if uses[t.key] > 1 && !e.Constant {
		return common.Part(t.key, e)
	}
	return e
}

// isAccess reports whether the cost of an operator does not depend on the size of its collection.
func isAccess(op string) bool { return op == "." || op == "[]" || op == "CARDINALITY" }

// constant returns the value of an expression without columns.
func (p *planner) constant(e *syntax.Expr, letter byte, what string) (v any) {
	t := p.converted(p.bind(e, &scope{}), letter, what)
	if t.shape.Constant {
		p.checked(e.At, what, func() { v = t.shape.Eval(nil) })
	}
	if v == nil {
		syntax.Fail(e.At, "%s needs a constant here", what)
	}
	return v
}

// duration returns a constant interval in microseconds.
func (p *planner) duration(e *syntax.Expr, what string) int64 {
	i := p.constant(e, 'v', what).(value.Interval)
	if i.Months != 0 || i.Micros%value.Millisecond != 0 {
		syntax.Fail(e.At, "%s needs a fixed length, from milliseconds to weeks; for months, GROUP BY DATE_TRUNC('month', ...)", what)
	}
	return i.Micros
}

// corrects reports whether a corrected function is used, and notes its name if so. Stored state sees it as an edit: see spec/sql.md.
func (p *planner) corrects(name string) bool {
	if !p.catalog.Uncorrected && !slices.Contains(p.Corrected, name) {
		p.Corrected = append(p.Corrected, name)
	}
	return !p.catalog.Uncorrected
}

// refuseIgnored fails at a clause that a release has parsed and ignored. The plan of that release is still made, to convert its state.
func (p *planner) refuseIgnored(at int, format string, args ...any) {
	if !p.catalog.Uncorrected {
		syntax.Fail(at, format, args...)
	}
}

// isResultOf reports whether a term is the result of one of some aggregates or window functions, also after a cast.
func isResultOf(t *term, functions ...string) bool {
	switch {
	case t.aggregate != nil:
		return slices.Contains(functions, t.aggregate.Op)
	case t.column != nil && t.column.resultOf != "":
		return slices.Contains(functions, t.column.resultOf)
	case t.column != nil && t.column.definition != nil:
		return isResultOf(t.column.definition, functions...)
	}
	return strings.HasPrefix(t.text, "CAST(") && len(t.args) == 1 && isResultOf(t.args[0], functions...)
}

// isTruncatedShare reports whether a quotient of integers is probably meant as a fraction.
func isTruncatedShare(dividend, divisor *term) bool {
	if dividend.shape.Type.Kind != value.Integer || divisor.shape.Type.Kind != value.Integer {
		return false
	}
	isAverage := isResultOf(dividend, "SUM") && isResultOf(divisor, "COUNT")
	isTotal := func(t *term) bool { return isResultOf(t, "SUM", "COUNT") }
	return !isAverage && dividend.has(isTotal) && (divisor.has(isTotal) || divisor.subquery != nil)
}

// tableColumn returns the column of a table whose value a term is; nil: it is computed.
func tableColumn(t *term) *column {
	for c := t.column; c != nil && c.definition != nil; c = c.definition.column {
		if c.table != nil {
			return c
		}
	}
	return nil
}

// noteNullTest adds a call to Plan.NullTests if its argument is a column of a table.
func (p *planner) noteNullTest(at int, argument *term) {
	if c := tableColumn(argument); c != nil {
		p.NullTests = append(p.NullTests, NullTest{at, c.table, c.label})
	}
}

// noteCompared adds those of some terms that are columns of text to Plan.ComparedTexts.
func (p *planner) noteCompared(terms []*term, isOrdered bool) {
	for _, t := range terms {
		if c := tableColumn(t); c != nil && c.typ.Kind == value.Text {
			p.ComparedTexts = append(p.ComparedTexts, ComparedText{c.table, c.label, isOrdered})
		}
	}
}

// orderingOperators are the calls whose results depend on the order of their arguments' values.
var orderingOperators = []string{"<", "<=", ">", ">=", "BETWEEN", "GREATEST", "LEAST", "MIN", "MAX"}

// scalarCall is apply for a call that the user has written.
func (p *planner) scalarCall(at int, op string, args []*term) *term {
	if isOrdered := slices.Contains(orderingOperators, op); isOrdered || slices.Contains(rowOperators, op) || op == "LIKE" {
		p.noteCompared(args, isOrdered)
	}
	if comparesRows(op, args) && p.corrects("the comparison of rows") {
		return p.rowComparison(at, op, args)
	}
	if slices.Contains(rowOperators, op) || op == "IS DISTINCT FROM" || op == "NULLIF" {
		args = p.comparedLiterals(args)
	}
	if op == "||" || op == "CONCAT" || op == "CONCAT_WS" || op == "FORMAT" {
		args = mapped(args, p.padded)
	}
	if op == "AT TIME ZONE" && isLocalTime(args[0]) {
		op = "FROM TIME ZONE"
	}
	if len(args) > 0 && slices.Contains([]string{"IS NULL", "COALESCE", "IFNULL", "NVL"}, op) {
		p.noteNullTest(at, args[0])
	}
	if op == "/" && isTruncatedShare(args[0], args[1]) {
		p.TruncatedShares = append(p.TruncatedShares, at)
	}
	if op == "[]" && args[0].shape.Type.Kind == value.Any && args[1].shape.Constant && args[1].text == "0" {
		p.ZeroSubscripts = append(p.ZeroSubscripts, at)
	}
	if op == "||" && (mergesJSON(args[0], args[1]) || mergesJSON(args[1], args[0])) && p.corrects("|| of JSON") {
		return p.apply(at, "JSONB_CONCAT", args...)
	}
	shapes := make([]eval.Expr, len(args))
	for i, arg := range args {
		shapes[i] = arg.shape
	}
	name := eval.Corrected(op, shapes)
	if name == "" || !p.corrects(strings.Replace(op, "DATE_PART", "EXTRACT", 1)) {
		return p.apply(at, op, args...)
	}
	t := p.newTerm(at, op, args, func(args []eval.Expr) eval.Expr {
		e, _ := eval.Call(name, args)
		return e
	})
	t.op = name
	return t
}

// bindCast binds CAST and TRY_CAST. JSON is the type ANY, but a cast to it parses a string.
func (p *planner) bindCast(e *syntax.Expr, s *scope) *term {
	t, try := p.bind(e.Args[0], s), e.Op == "TRY_CAST"
	if e.Type.Kind == value.Text {
		t = p.padded(t)
	}
	parses := strings.HasPrefix(e.TypeName, "JSON") && e.Type.Kind == value.Any && t.shape.Type.Kind == value.Text
	if !parses || !p.corrects("the cast to JSON") {
		cast := p.cast(e.At, t, *e.Type, try)
		cast.typeName = e.TypeName
		return cast
	}
	parsed := p.apply(e.At, "PARSE_JSON", t)
	if try {
		return p.apply(e.At, "CASE", p.apply(e.At, "IS JSON", t), parsed, p.literal(e.At, nil))
	}
	return parsed
}

// padded returns a term that is about to become text. If it is ROUND(x, 2), it gets both decimals. ROUND itself does not add zeros,
// because that would count as an edit of each stored query that rounds.
func (p *planner) padded(t *term) *term {
	call := t
	for call.column != nil && call.column.definition != nil {
		call = call.column.definition
	}
	if call.op != "ROUND" && call.op != "TRUNC" || len(call.args) != 2 || call.function != nil || t.shape.Type.Kind == value.Double {
		return t
	}
	scale, err := strconv.Atoi(call.args[1].text)
	if err != nil || scale < 1 || scale > value.MostDigits/2 || !p.corrects("ROUND as text") {
		return t
	}
	return p.cast(t.at, t, value.Type{Kind: value.Exact, Precision: value.MostDigits, Scale: scale}, false)
}

// mergesJSON reports whether an operand of || is certainly a document, and the other one is no plain string.
func mergesJSON(one, other *term) bool {
	return isDocument(one) && (other.shape.Type.Kind == value.Any || other.shape.Constant && documentLiteral.MatchString(other.text))
}

var documentLiteral = regexp.MustCompile(`^'[{[][^']`)

var rowOperators = []string{"=", "<>", "<", "<=", ">", ">=", "IN"}

// comparesRows reports whether a call compares rows of one length, as (a, b) < (1, 2) does.
func comparesRows(op string, args []*term) bool {
	return slices.Contains(rowOperators, op) && len(args) > 1 && !slices.ContainsFunc(args, func(t *term) bool {
		return t.op != "ROW" || len(t.args) == 0 || len(t.args) != len(args[0].args)
	})
}

// rowComparison compares rows by their fields, so that a null gives null and equalities become the key of a join.
func (p *planner) rowComparison(at int, op string, rows []*term) *term {
	switch op {
	case "<>":
		return p.apply(at, "NOT", p.rowComparison(at, "=", rows))
	case "IN":
		t := p.rowComparison(at, "=", rows[:2])
		for _, row := range rows[2:] {
			t = p.apply(at, "OR", t, p.rowComparison(at, "=", []*term{rows[0], row}))
		}
		return t
	}
	compare := func(op string, i int) *term { return p.scalarCall(at, op, []*term{rows[0].args[i], rows[1].args[i]}) }
	last := len(rows[0].args) - 1
	t := compare(op, last)
	for i := last - 1; i >= 0; i-- {
		t = p.apply(at, "AND", compare("=", i), t)
		if op != "=" {
			t = p.apply(at, "OR", compare(op[:1], i), t)
		}
	}
	return t
}

func isDocument(t *term) bool {
	return t.shape.Type.Kind == value.Any && t.function == nil && (strings.Contains(t.op, "JSON") || t.op == "->" || t.op == "#>")
}

// origin returns the term that an earlier query has computed a column by, or else t.
func origin(t *term) *term {
	for t.column != nil && t.column.definition != nil && (t.column.definition.build != nil || t.column.definition.column != nil || t.column.definition.aggregate != nil) {
		t = t.column.definition
	}
	return t
}

var yearOrMonth = regexp.MustCompile(`^\d{4}(\d\d)?$`)

// comparedLiterals returns the operands of a comparison. A literal beside a document is JSON, and a year beside a timestamp is an error.
func (p *planner) comparedLiterals(args []*term) []*term {
	timed := slices.ContainsFunc(args, func(t *term) bool { return t.shape.Type.Kind == value.TimestampKind })
	document := slices.ContainsFunc(args, func(t *term) bool { return isDocument(origin(t)) })
	return mapped(args, func(t *term) *term {
		if !t.shape.Constant || t.shape.Type.Kind != value.Text || len(t.args) > 0 {
			return t
		}
		text, _ := t.shape.Eval(nil).(string)
		if timed && yearOrMonth.MatchString(text) && p.corrects("a year as a timestamp") {
			syntax.Fail(t.at, "%s is not a valid TIMESTAMP: write a whole date, such as '%.4s-01-01'", t.text, text)
		}
		if document && strings.ContainsAny(text, `"[{`) && json.Valid([]byte(text)) && p.corrects("the comparison of JSON") {
			return p.apply(t.at, "PARSE_JSON", t)
		}
		return t
	})
}

// isLocalTime reports whether an earlier query has made a term a TIMESTAMP WITHOUT TIME ZONE; see syntax.InZone.
func isLocalTime(t *term) bool {
	t = origin(t)
	switch t.op {
	case "AT TIME ZONE", "MAKE_TIMESTAMP":
		return true
	case "DATE_TRUNC", "DATE_BIN", "+", "-", "MIN", "MAX", "COALESCE", "GREATEST", "LEAST":
		first := slices.IndexFunc(t.args, func(arg *term) bool { return arg.shape.Type.Kind == value.TimestampKind })
		return first >= 0 && isLocalTime(t.args[first])
	}
	return t.typeName == "TIMESTAMP"
}

// nullTest binds ISNULL and NOTNULL, which a release took for aliases.
func (p *planner) nullTest(e *syntax.Expr, s *scope) *term {
	t := p.bind(e.Args[0], s)
	if !p.corrects("ISNULL and NOTNULL") {
		return t
	}
	t = p.apply(e.At, "IS NULL", t)
	if e.Op == "postfix NOTNULL" {
		return p.apply(e.At, "NOT", t)
	}
	return t
}
