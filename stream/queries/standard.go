package queries

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/query/needs"
	"github.com/gstorm/gstorm/stream/sql"
)

// Split returns the queries of a text that has semicolons between them. The error names the problem and its place.
func Split(text string) ([]string, error) {
	if !job.IsStandard(text) {
		return sql.Split(text)
	}
	list, err := job.SplitStanding(text)
	return list, inOneLine(err)
}

// inOneLine returns an error in standard SQL as those of the dialect are written.
func inOneLine(err error) error {
	problems, is := errors.AsType[gstorm.Problems](err)
	switch {
	case !is:
		return err
	case problems[0].At.Line > 1:
		return fmt.Errorf("line %d, %s", problems[0].At.Line, problems[0].Message)
	}
	return errors.New(problems[0].Message)
}

// stream returns the stream that a table of standard SQL stands for.
func (s *Streams) stream(name string) (*job.Stream, error) {
	if known := s.tables[name]; known != nil {
		return known, nil
	}
	of := gstorm.Source{Component: name, Stream: gstorm.DefaultStream}
	if dot := strings.LastIndexByte(name, '.'); dot > 0 && !slices.ContainsFunc(s.Sources, func(in gstorm.Source) bool { return in.Component == name }) {
		of.Component, of.Stream = name[:dot], name[dot+1:]
	}
	var err error
	if of.Fields, err = s.fields(of.Component, of.Stream); err != nil {
		return nil, err
	}
	if s.tables == nil {
		s.tables = map[string]*job.Stream{}
	}
	s.tables[name], err = job.StreamOf(&s.Topology, of)
	return s.tables[name], err
}

// wouldBeStandard reports whether a bare SELECT would be a query in standard SQL if it had a name.
func (s *Streams) wouldBeStandard(text string) bool {
	_, err := job.CompileStanding("INSERT INTO name "+text, s.stream)
	return err == nil
}

// differences returns a warning for each place at which a query in the first dialect could give other rows in standard SQL, if it is valid in both.
func (s *Streams) differences(q *sql.Query, text string) (warnings []string) {
	var known sql.Columns
	if from, err := s.stream(q.Sources()[0]); err == nil && from.Time != "" {
		known.Times = []string{from.Time}
	}
	found := q.Differences(known)
	if len(found) == 0 || !s.wouldBeStandard(text) {
		return nil
	}
	for _, difference := range found {
		warnings = append(warnings, fmt.Sprintf("%v. %s", difference, job.BareSelect))
	}
	return warnings
}

// planStandard is Plan for standard SQL.
func (s *Streams) planStandard(text string) (*Plan, error) {
	if s.DialectOnly {
		return nil, errors.New("a new query in standard SQL can only be explained with the role operate")
	}
	q, err := job.CompileStanding(text, s.stream)
	if err != nil {
		return nil, inOneLine(err)
	}
	p := &Plan{Label: q.Name, Replaces: q.View, Warnings: q.Warnings, shape: &shape{Fields: q.Fields}, standard: q}
	for _, need := range q.Needs {
		listed, comparisons := sql.Need{Component: need.Component, Stream: need.Stream}, []needs.Comparison(nil)
		for _, e := range need.Equal {
			listed.Equal, comparisons = append(listed.Equal, sql.Equal{Field: e.Field, Values: e.Values}), append(comparisons, e.Comparison)
		}
		p.Needs, p.comparisons = append(p.Needs, listed), append(p.comparisons, comparisons)
	}
	wanted, declared := s.Into[q.Name]
	if !declared {
		if near := gstorm.Nearest(q.Name, slices.Sorted(maps.Keys(s.Into))); near != "" {
			p.Warnings = append(p.Warnings, fmt.Sprintf("there is no stream %s, so its results go to the default stream: did you mean %s?", q.Name, near))
		}
		return p, nil
	}
	if q.Updating && !wanted.Contains(job.Operation) {
		return nil, inOneLine(q.NameError("the result updates, so the stream %s needs the field %s (its fields: %s)", q.Name, job.Operation, wanted))
	}
	p.Into = q.Name
	return p, inOneLine(sameFields(q.Name, wanted, q.Fields, q.NameError))
}

// Operators returns the operators of a query in standard SQL as an indented tree, each above its inputs; "": it is in the first dialect.
func (p *Plan) Operators() string {
	if p.standard == nil {
		return ""
	}
	return p.standard.Explain()
}

// standardChain returns the chain of a query in standard SQL, which has one stage.
func (b *bolt) standardChain(ctx context.Context, r *running) (*chain, error) {
	made, err := r.standard.Open(ctx, b.task)
	if r.standard = nil; err != nil { // only the chain has its state, so that a suspension frees it
		return nil, err
	}
	s := &stage{host: b, bolt: made}
	s.out = gstorm.NewCollector(s)
	c := &chain{bolt: b, stages: []*stage{s}, query: r, fields: r.Fields}
	if k, keeps := made.(*job.StandingKeeper); keeps {
		s.timed, s.keeper, s.lazy = k, k, true
		c.standard, c.timed, c.keeps, c.due = k, true, true, unknown
	}
	return c, nil
}

// unknown is chain.due after a tuple.
const unknown = math.MinInt64

// advanceIfDue passes the watermark to a query in standard SQL, if that can trigger a result. It reports whether the query still waits for a watermark.
func (c *chain) advanceIfDue(to time.Time) (waits bool) {
	if waits = true; c.due == unknown {
		c.due, waits = c.standard.Due()
	}
	if waits && c.due <= to.UnixMilli() {
		c.advance(to)
		if c.query.chain == nil { // it was suspended
			return false
		}
		c.due, waits = c.standard.Due()
	}
	return waits
}

// tick advances the processing time of a query in standard SQL.
func (c *chain) tick() {
	b := c.bolt
	c.changed, c.due, b.at = true, unknown, b.reached
	c.activate()
	b.turn(c.query)
	defer b.turn(nil)
	defer b.rescue()
	if err := c.standard.Tick(b.ctx, c.stages[0].out); err != nil {
		c.query.fail(err)
	}
}
