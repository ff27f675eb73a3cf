package job

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/query/needs"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// Standing is a standing query: one INSERT or CREATE VIEW that reads only streams of a topology, after the SET and the views that it uses.
type Standing struct {
	// Name follows INSERT INTO or CREATE VIEW.
	Name string
	// View is set for CREATE VIEW.
	View bool
	// Fields are those of its results. The last one is Operation if Updating is set.
	Fields   gstorm.Fields
	Updating bool
	// Needs has one element for each place at which it reads a stream. It needs a tuple if one of them fits.
	Needs []needs.Need
	// Warnings name the state that grows for ever.
	Warnings []string

	plan    *planner.Plan
	streams []*Stream      // for each input of the plan, with the fields that are declared
	at      gstorm.Problem // of the name
}

// standingCompiler makes a Standing. Its methods call syntax.Fail.
type standingCompiler struct {
	*compiler
	*Standing
	stream  func(name string) (*Stream, error)
	tables  map[[2]string]*planner.Table // by component and stream
	streams map[*planner.Table]*Stream
	where   map[*syntax.From][]needs.Condition
}

// CompileStanding plans a standing query. stream is as in Environment, but returns an error in place of nil. It reads no files. The error
// is a gstorm.Problems with the first problem.
func CompileStanding(text string, stream func(name string) (*Stream, error)) (*Standing, error) {
	named := namedFields(text)
	s, err := compileStanding(text, func(name string) (*Stream, error) {
		whole, err := stream(name)
		if err != nil {
			return nil, err
		}
		return &Stream{Component: whole.Component, Name: whole.Name, Fields: named(whole.Fields), Time: whole.Time}, nil
	})
	if err != nil {
		if _, withAll := compileStanding(text, stream); withAll != nil { // its message can suggest any field
			err = withAll
		}
	}
	return s, err
}

// namedFields returns a function that selects the fields of a stream which a text may read. The layout of the state depends on these, so
// an upgrade can add, drop and move the others.
func namedFields(text string) func(gstorm.Fields) gstorm.Fields {
	words, star := map[string]bool{}, false
	syntax.EachToken(text, func(t, next syntax.Token) {
		words[strings.ToLower(strings.ToUpper(t.Text))] = true
		star = star || t.Is("NATURAL") || next.Is("*") && slices.ContainsFunc([]string{"SELECT", "DISTINCT", "ALL", ",", "."}, t.Is)
	})
	return func(all gstorm.Fields) gstorm.Fields {
		if star {
			return all
		}
		named := slices.DeleteFunc(slices.Clone(all), func(field string) bool { return !words[strings.ToLower(strings.ToUpper(field))] })
		if slices.Sort(named); len(named) == 0 {
			return gstorm.Fields{"\x00"} // a table needs a column
		}
		return named
	}
}

func compileStanding(text string, stream func(name string) (*Stream, error)) (*Standing, error) {
	c := &standingCompiler{
		compiler: newStandingCompiler(text), Standing: &Standing{}, stream: stream,
		tables: map[[2]string]*planner.Table{}, streams: map[*planner.Table]*Stream{}, where: map[*syntax.From][]needs.Condition{},
	}
	c.catalog.Find, c.catalog.Metered = c.find, true
	if err := c.eachStatement(func(s *syntax.Statement, last bool) {
		if s.Set == nil {
			eachSelect(headOf(s).Query, func(sel *syntax.Select) { needs.NoteConditions(sel, c.where) })
		}
		switch {
		case last && s.Set != nil:
			syntax.Fail(s.At, "SET belongs before the query")
		case last:
			c.query(s)
		case s.Insert != nil:
			syntax.Fail(s.At, "only SET and CREATE VIEW can come before a query: add several queries one by one, or as a file")
		default:
			c.declare(s, planner.Table{})
		}
	}); err != nil {
		return nil, err
	}
	c.catalog.Find, c.declarations = nil, nil // the plan can keep the catalog alive
	return c.Standing, nil
}

func newStandingCompiler(text string) *compiler {
	return &compiler{script: newScript(text), Job: &Job{}, env: Environment{At: gstorm.Position{Line: 1}}, sources: map[*planner.Table]gstorm.Input{}}
}

// eachStatement visits the statements of the text, and refuses those that standing queries can't have. The error is a gstorm.Problems.
func (c *compiler) eachStatement(visit func(s *syntax.Statement, last bool)) error {
	statements, err := syntax.Parse(c.text)
	if err == nil {
		err = syntax.Catch(func() {
			if len(statements) == 0 {
				syntax.Fail(0, "there is no query")
			}
			for i, s := range statements {
				refuseInStanding(s)
				visit(s, i == len(statements)-1)
			}
		})
	}
	if mistake, is := errors.AsType[*syntax.Error](err); is {
		return gstorm.Problems{c.problem(gstorm.Error, mistake.At, mistake.Message)}
	}
	return err
}

// refuseInStanding fails at what would let the author of a query read files, reach servers or run programs, and at queries without a name.
func refuseInStanding(s *syntax.Statement) {
	switch {
	case s.Explain || s.Analyze:
		syntax.Fail(s.At, "EXPLAIN is no standing query: gstorm query NAME explain takes the text after it")
	case s.Table != nil:
		syntax.Fail(s.At, "a standing query can't have CREATE TABLE: its tables are the streams of the topology, so add a spout or a bolt there")
	case s.Function != nil:
		syntax.Fail(s.At, "a standing query can't have CREATE FUNCTION, because that runs a program: compute the value in a bolt of the topology")
	case s.Query != nil:
		syntax.Fail(s.At, "a standing query needs a name: write INSERT INTO name before it")
	case s.View != nil && s.View.Materialized:
		syntax.Fail(s.At, "a standing query can't be served as a materialized view: write CREATE VIEW, which emits the changes")
	}
}

// headOf returns the name, the columns and the query of an INSERT or a view.
func headOf(s *syntax.Statement) *syntax.View {
	if s.Insert != nil {
		return &syntax.View{Name: s.Insert.Table, Columns: s.Insert.Columns, Query: s.Insert.Query}
	}
	return s.View
}

// find is planner.Catalog.Find. It keeps its tables out of the catalog, so that it learns of each place that reads one.
func (c *standingCompiler) find(f *syntax.From) *planner.Table {
	if f.File != "" {
		syntax.Fail(f.At, "a standing query can't read files: its tables are the streams of the topology")
	}
	name := planner.TableName(f)
	s, err := c.stream(name)
	if err != nil {
		syntax.Fail(f.At, "%v", err)
	}
	t := c.tables[[2]string{s.Component, s.Name}]
	if t == nil {
		c.env.Stream = func(string) (*Stream, error) { return s, nil }
		t = c.compiler.find(f)
		clear(c.catalog.Tables)
		c.tables[[2]string{s.Component, s.Name}], c.streams[t] = t, s
	}
	isField := func(column string) bool { return s.Fields.Contains(column) && column != s.Time }
	c.Needs = append(c.Needs, needs.Of(s.Component, s.Name, c.where[f], isField))
	return t
}

func (c *standingCompiler) query(s *syntax.Statement) {
	head := headOf(s)
	defer refuseOverBudget(head.Query.At)
	p, err := planner.New(&c.catalog, head.Query, nil, nil)
	if err != nil {
		panic(c.aboutStreams(err))
	}
	if len(c.Needs) == 0 {
		syntax.Fail(head.Query.At, "a standing query has to read a stream")
	}
	c.Name, c.View, c.Standing.plan, c.Updating = head.Name.Text, s.View != nil, p, p.Updating
	c.at = c.problem(gstorm.Error, head.Name.At, "")
	c.nameFields(head)
	for _, in := range p.Stages[0].Inputs {
		c.Standing.streams = append(c.Standing.streams, c.streams[in.Table])
	}
	for _, state := range p.Unbounded {
		warning := unboundedState + state.Text
		if c.catalog.TTL == 0 && !strings.Contains(state.Text, "kept") {
			warning += "; " + ttlAdvice
		}
		if !slices.Contains(c.Standing.Warnings, warning) {
			c.Standing.Warnings = append(c.Standing.Warnings, warning)
		}
	}
}

// refuseOverBudget is deferred around planning, which computes the constants of a query.
func refuseOverBudget(at int) {
	problem := recover()
	if _, is := problem.(OverBudget); is {
		syntax.Fail(at, "the constants of this query are too large for a standing query: build smaller values")
	}
	if problem != nil {
		panic(problem)
	}
}

// aboutStreams replaces the planner's advice to declare something, which a standing query can't follow.
func (c *standingCompiler) aboutStreams(err error) error {
	mistake, is := errors.AsType[*syntax.Error](err)
	if !is {
		return err
	}
	message := strings.TrimSuffix(mistake.Message, ": CREATE FUNCTION adds one of your own")
	if before, _, found := strings.Cut(message, "declare WATERMARK FOR"); found {
		var times []string
		for s := range maps.Values(c.streams) {
			if s.Time == "" {
				times = append(times, s.Component+" has no field with its event time, so use PROCTIME()")
			} else {
				times = append(times, "the event time of "+s.Component+" is "+s.Time+", which has to be passed on unchanged")
			}
		}
		slices.Sort(times)
		message = before + strings.Join(slices.Compact(times), "; ") + ". Joins without bounds on time lose it"
	}
	return &syntax.Error{At: mistake.At, Message: message}
}

// nameFields sets Fields.
func (c *standingCompiler) nameFields(head *syntax.View) {
	columns := c.Standing.plan.Columns
	if head.Columns != nil && len(head.Columns) != len(columns) {
		syntax.Fail(head.Name.At, "there are %d names for %d columns", len(head.Columns), len(columns))
	}
	for i, column := range columns {
		name := syntax.Name{Text: column.Name, At: head.Name.At}
		if head.Columns != nil {
			name = head.Columns[i]
		}
		if c.Fields.Contains(name.Text) {
			syntax.Fail(name.At, "%s has two columns %s", head.Name.Text, name.Text)
		}
		if c.Updating && name.Text == Operation {
			syntax.Fail(name.At, "a result that updates gets the field %s, so its column of that name needs another one", Operation)
		}
		c.Fields = append(c.Fields, name.Text)
	}
	if c.Updating {
		c.Fields = append(c.Fields, Operation)
	}
}

// Explain returns the operators as an indented tree, each above its inputs.
func (s *Standing) Explain() string { return s.plan.Explain() }

// NameError returns a gstorm.Problems about Name.
func (s *Standing) NameError(format string, args ...any) error {
	p := s.at
	p.Message += fmt.Sprintf(format, args...)
	return gstorm.Problems{p}
}
