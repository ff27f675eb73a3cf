package job

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/query/changeform"
	"github.com/gstorm/gstorm/internal/query/sample"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// PrintSuffix follows the ID of a query without INSERT in that of the bolt that prints its result.
const PrintSuffix = ".print"

// Operation is the last field of a result that updates: insert, update or delete.
const Operation = "operation"

// Environment is what a script can use besides its own declarations.
type Environment struct {
	// At is where the script begins.
	At gstorm.Position
	// Folder is what relative paths of sources begin at.
	Folder string
	// Functions are those of the topology's own file, and Taken the IDs of its components.
	Functions, Taken []string
	// Presented is set if the caller shows the results of queries without INSERT, and can sort them: see planner.Plan.Order.
	Presented bool
	// Final is set if it only shows the last rows of those whose sources end, and keeps no state.
	Final bool
	// Before are statements that Declarations has returned. They come first, and nothing of them runs.
	Before []string
	// Stream returns a stream of the topology around the script, or nil if it has none of the name. It is nil for a script that is a whole
	// topology. Otherwise INSERT INTO can also name a new component, to which bolts can subscribe.
	Stream func(name string) (*Stream, error)
	// Origins divide a script that gstorm has written for the steps of a flow, by ascending offsets. They replace At.
	Origins []Origin

	allColumns bool // see completeTable
}

// Origin says where a part of a script comes from.
type Origin struct {
	// Offset is where the part begins in the script.
	Offset int
	At     gstorm.Position
	// Step is the operation for which the part was generated; "": the user has written it. Messages do not quote generated text.
	Step string
	// ID replaces that of the bolt with the part's result.
	ID string
	// Options are added to those of the table that the part declares.
	Options map[string]any
	// HasOneRow gives that table an empty primary key, which SQL can't write.
	HasOneRow bool
	// KeepsVersions says that no version of a row may be skipped for a later one, because each makes an event.
	KeepsVersions bool
}

// originOf returns the origin of an offset; the zero value if the script has none.
func (c *compiler) originOf(at int) (origin Origin) {
	for _, o := range c.env.Origins {
		if o.Offset <= at {
			origin = o
		}
	}
	return origin
}

// Stream is an output stream of a component.
type Stream struct {
	Component, Name string
	Fields          gstorm.Fields
	// Types are the declared types of its fields.
	Types gstorm.Types
	// Time is the field with the event time; "": there is none.
	Time string
	// Key has the fields by which its tuples replace and delete rows; nil: they are events.
	Key []string
	// NeedsKey says that a row fails if its Key is one field, and null.
	NeedsKey bool
}

// Job is a compiled script.
type Job struct {
	Components []gstorm.Component
	Results    []Result
	// Warnings name the state that grows for ever.
	Warnings gstorm.Problems
	// ResultWarnings are those of Warnings that also matter if the sources end.
	ResultWarnings gstorm.Problems

	compared []comparedField
}

// Result is a query of a script.
type Result struct {
	// Component emits it; "": the statement is an EXPLAIN.
	Component string
	// Printed is set for a query without INSERT. The bolt with the ID Component + PrintSuffix prints it.
	Printed bool
	// Bounded is set if all of its sources end.
	Bounded bool
	// Limited is set if a Printed query has a LIMIT.
	Limited bool
	// Analyzed is set if the figures of a Printed query are wanted in place of its rows.
	Analyzed bool
	// Statement is nil for an EXPLAIN.
	Statement *syntax.Statement
	// Plan must not be run.
	Plan *planner.Plan
}

// compiler makes a Job. Its methods call syntax.Fail.
type compiler struct {
	*script
	*Job
	env      Environment
	sources  map[*planner.Table]gstorm.Input // of the tables that have a component
	files    map[*planner.Table]*file        // of those without a declaration
	former   func(column string) bool        // see file
	samples  map[*planner.Table]*sample.File // of the declared tables in CSV
	unnamed  int
	reads    map[*planner.Table][]tableRead
	written  []writtenTable
	reloaded []*reloadedTable
	doubts   []readingDoubt
	inserts  map[string]int // how many statements insert into each table, by its name in lower case
	begin    int            // the offset after Environment.Before
}

// compile is Compile with the former or the current types of files. It returns the compiler also with an error.
func compile(text string, env Environment, former func(column string) bool) (*compiler, error) {
	before := ""
	for _, statement := range env.Before {
		before += statement + "\n;\n"
	}
	text = before + text
	env.At.Line = max(env.At.Line, 1)
	c := &compiler{script: newScript(text), begin: len(before), Job: &Job{}, env: env, former: former, sources: map[*planner.Table]gstorm.Input{}, files: map[*planner.Table]*file{}}
	c.samples = map[*planner.Table]*sample.File{}
	c.reads = map[*planner.Table][]tableRead{}
	c.catalog.Find, c.catalog.Reorder = c.find, env.Presented
	c.shown, c.final = env.Presented, env.Final
	c.addFunctions()
	statements, err := syntax.Parse(text)
	c.inserts = map[string]int{}
	for _, statement := range statements {
		if statement.Insert != nil && !statement.Explain {
			c.inserts[strings.ToLower(statement.Insert.Table.Text)]++
		}
	}
	if err == nil {
		err = syntax.Catch(func() {
			for _, statement := range statements {
				c.statement(statement)
			}
		})
	}
	if mistake, is := errors.AsType[*syntax.Error](err); is {
		return c, gstorm.Problems{c.problem(gstorm.Error, mistake.At, mistake.Message)}
	}
	c.checkCommonColumns()
	c.finishReloaded()
	c.NameComparedFields(c.Components)
	c.warnOfStaleReads()
	return c, nil
}

// problem returns a message about an offset. It has a line and a column unless it is in Environment.Before.
func (c *compiler) problem(severity gstorm.Severity, at int, message string) gstorm.Problem {
	if step := c.originOf(at).Step; step != "" {
		return gstorm.Problem{Severity: severity, At: c.position(at), Message: step + ": " + message}
	}
	line := strings.LastIndexByte(c.text[:at], '\n') + 1
	near := secrets.SQLFrom(c.text, at)
	where := "at the end"
	if short := fmt.Sprintf("%.20s", near); short != near {
		where = "at `" + short + "...`"
	} else if near != "" {
		where = "at `" + strings.TrimSpace(near) + "`"
	}
	if at >= c.begin {
		where = fmt.Sprintf("column %d, %s", utf8.RuneCountInString(c.text[line:at])+1, where)
	}
	return gstorm.Problem{Severity: severity, At: c.position(at), Message: where + ": " + message}
}

// unboundedState begins the warning about an operator whose state grows for ever.
const unboundedState = "unbounded state: "

// ttlAdvice follows such a warning. It suggests no length, because only the user knows when a key can no longer return.
const ttlAdvice = "exact results need that; SET '" + ttlOption + "' bounds it, but a key that returns after that time starts from nothing, and overwrites its result"

func isUnbounded(p gstorm.Problem) bool {
	return p.Severity == gstorm.Warning && strings.Contains(p.Message, ": "+unboundedState)
}

// WithoutUnboundedState returns some problems without the warnings about unbounded state.
func WithoutUnboundedState(problems gstorm.Problems) gstorm.Problems {
	return slices.DeleteFunc(slices.Clone(problems), isUnbounded)
}

// Summarize returns some problems with one warning in place of several about unbounded state.
func Summarize(problems gstorm.Problems) gstorm.Problems {
	others := WithoutUnboundedState(problems)
	count := len(problems) - len(others)
	if count < 2 {
		return problems
	}
	summary := problems[slices.IndexFunc(problems, isUnbounded)]
	summary.Message, summary.Hint = fmt.Sprintf("%s%d steps of SQL keep their rows for ever", unboundedState, count), "gstorm validate lists them"
	return append(others, summary)
}

// warn adds one of ResultWarnings.
func (c *compiler) warn(at int, message, hint string) {
	warning := c.problem(gstorm.Warning, at, message)
	warning.Hint = hint
	c.ResultWarnings = append(c.ResultWarnings, warning)
	c.Warnings = append(c.Warnings, warning)
}

func (c *compiler) position(at int) gstorm.Position {
	if o := c.originOf(at); c.env.Origins != nil {
		if o.Step == "" {
			o.At.Line += strings.Count(c.text[o.Offset:at], "\n")
		}
		return o.At
	}
	if at < c.begin {
		return gstorm.Position{File: c.env.At.File}
	}
	return gstorm.Position{File: c.env.At.File, Line: c.env.At.Line + strings.Count(c.text[c.begin:at], "\n")}
}

func (c *compiler) statement(s *syntax.Statement) {
	for _, length := range s.Ignored {
		if length.At >= c.begin {
			c.warn(length.At, "a cast ignores the length or precision of this type, unlike in PostgreSQL", "remove it; "+length.Text)
		}
	}
	if s.Analyze && !c.env.Presented {
		syntax.Fail(s.At, "EXPLAIN ANALYZE is for gstorm sql: the web UI and gstorm status show the same figures of a running job")
	}
	if s.Analyze && s.Query == nil {
		syntax.Fail(s.At, "EXPLAIN ANALYZE takes a query, because it runs it: leave out INSERT INTO or CREATE")
	}
	if s.Describe != nil && !s.Explain {
		c.describe(s)
		return
	}
	var traits planner.Table
	if s.Table != nil {
		added := c.originOf(s.At).Options
		for _, name := range slices.Sorted(maps.Keys(added)) {
			s.Table.Options = append(s.Table.Options, syntax.Option{Name: syntax.Name{Text: name, At: s.At}, Value: added[name]})
		}
		if c.originOf(s.At).HasOneRow {
			s.Table.Key = []syntax.Name{}
		}
		c.inherit(s.Table)
		if declaration := c.completeTable(s); declaration != "" {
			c.completed[s.Table] = declaration
		}
		traits = c.traits(s.Table)
	}
	if f := s.Function; f != nil {
		functionConfig(f) // for its errors
		if path, name := functionSource(f); strings.Contains(name, ".") || name == "" || path == "" && !slices.Contains(c.env.Functions, name) {
			syntax.Fail(f.Source.At, "a function is in a file of Ruby, Python, JavaScript or Go, as in 'functions.py:%s'; classes of Java are not supported", f.Name.Text)
		}
	}
	if s.Explain && !isQuery(s) {
		syntax.Fail(s.At, "EXPLAIN takes a query or an INSERT")
	}
	if c.declare(s, traits); s.View != nil && s.At >= c.begin && c.env.Presented {
		c.plan(s) // so that an error is shown where the view is declared
	}
	if s.Table != nil {
		c.noteReloaded(c.catalog.Tables[strings.ToLower(s.Table.Name.Text)])
	}
	if isQuery(s) && s.At >= c.begin {
		c.query(s)
	}
}

// query compiles an INSERT, a materialized view or a query.
func (c *compiler) query(s *syntax.Statement) {
	p, restore := c.planReloading(s)
	defer restore()
	if s.Explain {
		p = cmp.Or(c.reordered(s, p), p)
		p.Parallel = c.parallelism > 1
		c.Results = append(c.Results, Result{Plan: p})
		return
	}
	if p.Updating && slices.ContainsFunc(p.Columns, func(f value.Field) bool { return f.Name == Operation }) {
		syntax.Fail(s.At, "a result that updates gets the field %s, so its column of that name needs another one", Operation)
	}
	c.warnOfPlan(s, p)
	result := Result{Statement: s, Plan: p, Analyzed: s.Analyze, Printed: s.Query != nil, Limited: s.Query != nil && s.Query.Limit != nil, Bounded: hasBoundedInput(p)}
	switch {
	case s.Insert != nil:
		result.Component = c.insert(s, p)
	case s.View != nil:
		result.Component = c.materialize(s, p)
	default:
		c.unnamed++
		result.Component = c.run(s, p, fmt.Sprintf("query_%d", c.unnamed))
		c.add(gstorm.BoltKind, result.Component+PrintSuffix, "file", map[string]any{"path": "-", "format": "json"}, s.At).Inputs = from(result.Component)
	}
	c.noteAppending(p, result.Component)
	c.noteComparedTexts(p)
	c.warnOfEmptyCells(p) // the spouts have sampled their files by now
	c.Results = append(c.Results, result)
}

// warnOfPlan names what a query does that its author may not expect.
func (c *compiler) warnOfPlan(s *syntax.Statement, p *planner.Plan) {
	for _, state := range p.Unbounded {
		warning := c.problem(gstorm.Warning, state.At, unboundedState+state.Text)
		if c.catalog.TTL == 0 && !p.FollowsClock && !strings.Contains(state.Text, "kept") {
			warning.Hint = ttlAdvice
		}
		isOfSameView := func(earlier gstorm.Problem) bool {
			return earlier.At == warning.At && earlier.Message == warning.Message
		}
		if !slices.ContainsFunc(c.Warnings, isOfSameView) {
			c.Warnings = append(c.Warnings, warning)
		}
	}
	if c.catalog.TTL > 0 && p.FollowsClock {
		c.warn(s.At, "the time to live also drops the keys of rows that still meet the condition on the current time, so their results begin again",
			"SET '"+ttlOption+"' = '0 s' before this query, unless its period is shorter")
	}
	for _, at := range slices.Compact(p.ZeroSubscripts) {
		c.warn(at, "[0] is always null, because subscripts count from 1", "write [1], or -> 0, which counts from 0")
	}
	for _, at := range slices.Compact(p.LostOrders) {
		c.warn(at, "this ORDER BY chooses the rows of a subquery, and the outer query gets them in any order", "repeat it in the outer query, its aggregate or its OVER")
	}
	for _, at := range slices.Compact(p.TruncatedShares) {
		c.warn(at, "this divides integers, so the fraction is cut off, and 1 / 2 is 0", "multiply the dividend by 1.0, and use floor if that is meant")
	}
	if p.DropsTies {
		c.warn(s.At, "the PRIMARY KEY has a rank, so only one of the rows with a tie is kept", "use ROW_NUMBER(), or make the key of the ranked rows the PRIMARY KEY")
	}
	if p.KeyFollowsClock {
		c.warn(s.At, "the PRIMARY KEY has the current date or time, so the rows of earlier days are deleted", "for a history, group by the date of the rows, with OVER for a running total")
	}
	if p.RepeatsLocalHour {
		c.warn(s.At, "the PRIMARY KEY is a local time, so when the clocks go back, one hour's windows overwrite those of the hour before", "make window_start itself the key, and keep the local time in another column")
	}
	c.warnOfStamps(s, p)
}

// hasBoundedInput reports whether all sources of a plan end.
func hasBoundedInput(p *planner.Plan) bool {
	return !slices.ContainsFunc(p.Stages, func(stage *planner.Stage) bool {
		return slices.ContainsFunc(stage.Inputs, func(in planner.Input) bool { return in.Table != nil && !in.Table.Bounded })
	})
}

// from returns a subscription that keeps the order of tuples.
func from(id string) []gstorm.Input { return []gstorm.Input{{From: id, Grouping: gstorm.Global}} }

func (c *compiler) component(id string) *gstorm.Component {
	return (&gstorm.Topology{Components: c.Components}).Component(id)
}

// add adds a built-in component. The result is valid until the next one.
func (c *compiler) add(kind gstorm.Kind, id, builtin string, options map[string]any, at int) *gstorm.Component {
	c.Components = append(c.Components, gstorm.Component{
		ID: id, Kind: kind, Parallelism: 1, At: c.position(at),
		Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: builtin, Options: options},
	})
	return &c.Components[len(c.Components)-1]
}

// unique returns id, with a number if a component has it.
func (c *compiler) unique(id string) string {
	free := id
	for n := 2; c.component(free) != nil || slices.Contains(c.env.Taken, free); n++ {
		free = fmt.Sprintf("%s_%d", id, n)
	}
	return free
}

// run adds the bolts of a plan, and returns the ID of the last one.
func (c *compiler) run(s *syntax.Statement, p *planner.Plan, id string) string {
	id = c.unique(cmp.Or(c.originOf(s.At).ID, id))
	first := len(c.Components)
	statements, calls := c.excerpt(s, p), make([]string, len(p.Stages))
	reorders, orderKeys := c.reordered(s, p) != nil, p.OrderKeys()
	if c.originOf(s.At).KeepsVersions {
		maps.Copy(orderKeys, p.VersionKeys())
	}
	for i, stage := range p.Stages {
		var inputs []gstorm.Input
		for _, in := range stage.Inputs {
			if in.Table == nil {
				inputs = append(inputs, from(calls[in.Stage])...)
			} else {
				inputs = append(inputs, c.source(in, p))
			}
		}
		if inputs == nil { // its rows are constant, and a spout that ends at once lets it emit them
			none := c.unique(id + ".none")
			c.add(gstorm.SpoutKind, none, noRows, nil, s.At)
			inputs = from(none)
		}
		own, options := id, map[string]any{"sql": statements}
		if stage.Call != nil {
			own, options["stage"] = fmt.Sprintf("%s.call%d", id, i+1), i+1
		}
		c.noteReads(own, stage, p)
		if numbers := c.sampledNumbers(stage, p); numbers != nil {
			options[numbersOption] = numbers
		}
		if reorders {
			options[retypedOption] = append([]string{setReorder}, statements...)
		}
		if c.declaresTypes {
			options[gstorm.TypesOption] = true
		}
		bolt := c.add(gstorm.BoltKind, own, Builtin, options, s.At)
		if bolt.Inputs = inputs; stage.Call != nil {
			calls[i] = c.function(own, stage, orderKeys[i])
		} else if c.nets != nil {
			bolt.Config = gstorm.Config{gstorm.NetChanges: *c.nets}
		}
	}
	c.divide(first, s, p)
	return id
}

// function adds the bolt that answers the calls of a stage, and returns its ID; see spec/sql.md. orderKey is gstorm.OrderKey, or nil.
func (c *compiler) function(stage string, planned *planner.Stage, orderKey []string) string {
	f := planned.Call
	path, name := functionSource(f)
	bolt := gstorm.Component{
		ID: stage + "." + name + "()", Kind: gstorm.BoltKind, Class: name, Parallelism: 1, Inputs: from(stage), At: c.position(f.Name.At),
		Implementation: gstorm.Implementation{Type: gstorm.FileImplementation},
		Outputs:        map[string]gstorm.Stream{gstorm.DefaultStream: {Fields: inputFields(planner.Input{})}},
	}
	bolt.Config = functionConfig(f).Merge(gstorm.Config{gstorm.CallSignature: planned.Signature()})
	if retries := !c.env.Presented || bolt.Config[gstorm.ErrorRules] != nil; retries && orderKey != nil {
		bolt.Config = bolt.Config.Merge(gstorm.Config{gstorm.OrderKey: orderKey})
	}
	if path != "" {
		bolt.Implementation.File, bolt.Implementation.Component = path, name+"()"
	}
	c.Components = append(c.Components, bolt)
	return bolt.ID
}

// functionSource returns the file of a function, which is "" for the topology's own, and its name there.
func functionSource(f *syntax.Function) (path, name string) {
	colon := strings.LastIndexByte(f.Source.Text, ':')
	return f.Source.Text[:max(colon, 0)], f.Source.Text[colon+1:]
}

// addFunctions declares the functions of the topology's own file. CREATE FUNCTION can give them a type.
func (c *compiler) addFunctions() {
	for _, name := range c.env.Functions {
		f := &syntax.Function{Name: syntax.Name{Text: name}, Source: syntax.Name{Text: name}}
		c.catalog.Functions[strings.ToLower(name)] = f
		c.declarations = append(c.declarations, declaration{f, "CREATE FUNCTION " + syntax.Quote(name) + " AS ''"})
	}
}

// Updates reports whether a component is a query whose result updates.
func Updates(c *gstorm.Component) bool {
	statements, _ := c.Implementation.Options["sql"].([]string)
	p, err := replan(statements)
	return c.Implementation.Name == Builtin && err == nil && p.Updating && c.Implementation.Options[changeform.Option] == nil
}

// materialize adds the bolt that keeps a result as a view.
func (c *compiler) materialize(s *syntax.Statement, p *planner.Plan) string {
	name := s.View.Name
	if p.Key == nil {
		syntax.Fail(name.At, "a materialized view is read by key, and none is known for %s: select all columns of its GROUP BY, "+
			"the keys of its joined tables, the PARTITION BY of its window functions, or a ROW_NUMBER(). After ROLLUP or FULL JOIN, GROUP BY the key once more", name.Text)
	}
	id := c.run(s, p, name.Text+".sql")
	c.addView(name, p, id)
	return id
}

// addView adds the bolt that keeps the rows of a query, given the ID of the one that emits them.
func (c *compiler) addView(name syntax.Name, p *planner.Plan, query string) *gstorm.Component {
	in, options := from(query), map[string]any{"changes": p.Updating}
	if key := keyNames(p); len(key) > 0 {
		in[0].Grouping, in[0].Fields, options["key"] = gstorm.FieldsGrouping, key, key
	}
	bolt := c.add(gstorm.BoltKind, name.Text, viewBuiltin, options, name.At)
	bolt.Inputs = in
	return bolt
}

func keyNames(p *planner.Plan) (names []string) {
	for _, index := range p.Key {
		names = append(names, p.Columns[index].Name)
	}
	return names
}

// find declares a file, or a stream of the topology.
func (c *compiler) find(f *syntax.From) *planner.Table {
	name := planner.TableName(f)
	t := &planner.Table{Inferred: true, Bounded: true}
	var columns []string
	if f.File != "" {
		found, err := sample.Look(c.env.path(f.File, false), "")
		if err != nil {
			syntax.Fail(f.At, "%s can't be read: %v", f.File, err)
		}
		c.files[t] = &file{found, c.env.path(f.File, false), c.former}
		c.checkFields(f.At, c.files[t])
		for _, column := range found.Fields {
			columns = append(columns, syntax.Quote(column)+" "+c.files[t].declaration(column))
		}
	} else if columns = c.stream(t, name, f.At); columns == nil {
		return nil
	}
	text := fmt.Sprintf("CREATE TABLE %s (%s)", syntax.Quote(name), strings.Join(columns, ", "))
	declared, err := syntax.Parse(text)
	if err != nil {
		syntax.Fail(f.At, "the columns of %s can't be declared: %v", name, err)
	}
	t.Table = declared[0].Table
	t.Name.At = f.At
	for i := range t.Columns {
		t.Columns[i].Name.At = f.At
	}
	c.addTable(t, text)
	return t
}

// stream returns the declarations of the columns of a topology's stream; nil: there is none of the name.
func (c *compiler) stream(t *planner.Table, name string, at int) (columns []string) {
	if c.env.Stream == nil {
		return nil
	}
	s, err := c.env.Stream(name)
	if err != nil {
		syntax.Fail(at, "%v", err)
	}
	if s == nil {
		return nil
	}
	for _, field := range s.Fields {
		switch quoted := syntax.Quote(field); {
		case s.Key != nil && !rowkind.IsColumn(field):
		case s.Key == nil && field == s.Time:
			columns = append(columns, quoted+" TIMESTAMP", "WATERMARK FOR "+quoted+" AS "+quoted)
		case s.NeedsKey && slices.Equal(s.Key, []string{field}):
			columns = append(columns, quoted+" "+typed.Text(columnType(typed.Of(s.Types, field)))+" NOT NULL")
		default:
			columns = append(columns, quoted+" "+typed.Text(columnType(typed.Of(s.Types, field))))
		}
	}
	if s.Key != nil {
		columns = append(columns, "PRIMARY KEY ("+syntax.QuoteAll(s.Key)+")")
	}
	t.Inferred, t.Bounded, t.Changes = false, false, s.Key != nil
	c.sources[t] = gstorm.Input{From: s.Component, Stream: s.Name, Grouping: gstorm.Global}
	return columns
}
