package queries

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/basic"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/query/needs"
	"github.com/gstorm/gstorm/stream/join"
	"github.com/gstorm/gstorm/stream/match"
	"github.com/gstorm/gstorm/stream/once"
	"github.com/gstorm/gstorm/stream/sql"
	"github.com/gstorm/gstorm/stream/window"
)

// Streams are what the queries of a topology can use. One goroutine at a time may use it.
type Streams struct {
	Sources []gstorm.Source          // that they can read: the inputs of the bolt
	Into    map[string]gstorm.Fields // the bolt's own streams, by the names for INTO; empty: all answers go to the default stream
	// Topology has the components of Sources. Without them, no field is an event time in standard SQL.
	Topology gstorm.Topology
	// DialectOnly makes Plan refuse standard SQL. Planning that computes its constants, which can take any amount of memory.
	DialectOnly bool

	shapes map[string]*shape      // by the text of their components
	tables map[string]*job.Stream // by their names in standard SQL
}

// Plan says how a query runs.
type Plan struct {
	Label string     // the name after INTO or CREATE VIEW, or else the one that was given
	Needs []sql.Need // which tuples it gets
	Into  string     // one of Streams.Into; "": the default stream
	// Replaces is set if the query takes the place of another one with the name Label. Otherwise both run.
	Replaces bool
	// Warnings name state that grows for ever, and likely errors.
	Warnings []string
	*shape

	span, period time.Duration
	standard     *job.Standing        // nil: it is in the first dialect, or was started
	comparisons  [][]needs.Comparison // for each Equal of Needs; nil in the first dialect
}

// shape is the components of queries that differ only in constants by which they are found.
type shape struct {
	Components []gstorm.Component // that handle a tuple, one after the other; none in standard SQL
	Fields     gstorm.Fields      // of the answers

	bolts  []func() gstorm.Bolt
	common *chain // for the queries of the shape that can have it together, so ten thousand of these need little time and memory; nil: there is none
}

// mostShapes is how many shapes are remembered.
const mostShapes = 1000

// definitions are those of the components that queries become.
var definitions = sync.OnceValue(func() map[string]catalog.Definition {
	all := map[string]catalog.Definition{}
	for _, d := range slices.Concat(basic.Definitions(), []catalog.Definition{join.Definition(), match.Definition(), once.Definition(), window.Definition()}) {
		all[d.Name] = d
	}
	return all
})

// fields implements sql.Streams.
func (s *Streams) fields(component, stream string) (gstorm.Fields, error) {
	var components, streams []string
	for i := range s.Sources {
		of := &s.Sources[i]
		if of.Component == component && (of.Stream == stream || stream == "") {
			return of.Fields, nil
		}
		if of.Component == component {
			streams = append(streams, component+"."+of.Stream)
		}
		if !slices.Contains(components, of.Component) {
			components = append(components, of.Component)
		}
	}
	if len(streams) > 0 {
		return nil, fmt.Errorf("queries can read %s, not the stream %s", strings.Join(streams, ", "), stream)
	}
	if near := gstorm.Nearest(component, components); near != "" {
		return nil, fmt.Errorf("there is no stream %s, did you mean %s?", component, near)
	}
	return nil, fmt.Errorf("there is no stream %s (queries can read: %s)", component, strings.Join(components, ", "))
}

// Plan returns the plan of a query. It is standard SQL unless it is a bare SELECT. The error names the problem and its place; in the first
// dialect it can be an *sql.Error.
func (s *Streams) Plan(name, text string) (p *Plan, err error) {
	if job.IsStandard(text) {
		return s.planStandard(text)
	}
	q, err := sql.ParseInto(text, name)
	if err == nil {
		p, err = s.planDialect(q)
	}
	switch {
	case s.DialectOnly:
		return p, err
	case err == nil:
		p.Warnings = append(p.Warnings, s.differences(q, text)...)
		return p, nil
	case s.wouldBeStandard(text):
		err = fmt.Errorf("%w. %s", err, job.BareSelect)
	}
	return nil, err
}

// planDialect is Plan for the first dialect.
func (s *Streams) planDialect(q *sql.Query) (_ *Plan, err error) {
	p := &Plan{Label: q.Into, span: q.Span(), period: q.Period()}
	if p.Needs, err = q.Extract(s.fields); err != nil {
		return nil, err
	}
	into := q.Into
	q.Into = "query" // the same for all, because it becomes a part of the components' IDs
	components, err := q.Components(s.fields)
	if err != nil {
		return nil, err
	}
	if p.shape, err = s.shapeOf(components); err != nil {
		return nil, err
	}
	if q.Into = into; len(s.Into) > 0 && !q.Unnamed() {
		p.Into, err = s.target(q, p.Fields)
	}
	return p, err
}

// shapeOf returns the shape with these components.
func (s *Streams) shapeOf(components []gstorm.Component) (*shape, error) {
	text, err := json.Marshal(components)
	if err != nil {
		return nil, err
	}
	if known := s.shapes[string(text)]; known != nil {
		return known, nil
	}
	made := &shape{Components: components}
	if err := made.make(s.Sources); err != nil {
		return nil, err
	}
	if len(s.shapes) >= mostShapes || s.shapes == nil {
		s.shapes = map[string]*shape{}
	}
	s.shapes[string(text)] = made
	return made, nil
}

// make makes the components.
func (p *shape) make(sources []gstorm.Source) error {
	t := gstorm.Topology{}
	for _, s := range sources {
		if c := t.Component(s.Component); c != nil {
			c.Outputs[s.Stream] = gstorm.Stream{Fields: s.Fields}
			continue
		}
		t.Components = append(t.Components, gstorm.Component{ID: s.Component, Kind: gstorm.SpoutKind, Outputs: map[string]gstorm.Stream{s.Stream: {Fields: s.Fields}}})
	}
	first := len(t.Components)
	t.Components = append(t.Components, p.Components...)
	made := map[*gstorm.Implementation]func() gstorm.Bolt{}
	problems := t.SettleBuiltins(func(_ gstorm.Kind, impl *gstorm.Implementation, inputs []gstorm.Fields) (gstorm.Outline, error) {
		d := definitions()[impl.Name]
		m, err := d.Build(impl.Options, inputs)
		made[impl] = m.NewBolt
		return m.Outline, err
	})
	if len(problems) > 0 {
		_, message, _ := strings.Cut(problems[0].Message, ": ") // which has the name of a component that the user does not know
		return errors.New(message)
	}
	p.Components = t.Components[first:]
	for i := range p.Components {
		p.bolts = append(p.bolts, made[&p.Components[i].Implementation])
	}
	p.Fields = p.Components[len(p.Components)-1].Outputs[gstorm.DefaultStream].Fields
	return nil
}

// target returns the stream that INTO names. The query must have its fields.
func (s *Streams) target(q *sql.Query, fields gstorm.Fields) (string, error) {
	wanted, known := s.Into[q.Into]
	if !known {
		var names []string
		for name := range s.Into {
			names = append(names, name)
		}
		slices.Sort(names)
		if near := gstorm.Nearest(q.Into, names); near != "" {
			return "", q.IntoError("there is no stream %s for answers, did you mean %s?", q.Into, near)
		}
		return "", q.IntoError("there is no stream %s for answers (there are: %s). Without INTO they go to the default stream", q.Into, strings.Join(names, ", "))
	}
	return q.Into, sameFields(q.Into, wanted, fields, q.IntoError)
}

// sameFields returns an error unless a query has the fields of its stream, in any order.
func sameFields(stream string, wanted, fields gstorm.Fields, mistake func(format string, args ...any) error) error {
	for _, name := range wanted {
		if !fields.Contains(name) {
			return mistake("the stream %s has a field %s, which the query does not select", stream, name)
		}
	}
	for _, name := range fields {
		if !wanted.Contains(name) {
			return mistake("the stream %s has no field %s (its fields: %s)", stream, name, wanted)
		}
	}
	return nil
}

// Read is a stream that a query reads.
type Read struct {
	Component, Stream string
	Found             string // how the query gets its tuples
}

// Reads returns the streams that the query reads, for people.
func (p *Plan) Reads() (all []Read) {
	for _, need := range p.Needs {
		r := Read{Component: need.Component, Stream: cmp.Or(need.Stream, gstorm.DefaultStream), Found: "it tries every tuple"}
		if len(need.Equal) > 0 {
			fields := make([]string, len(need.Equal))
			for i, e := range need.Equal {
				fields[i] = e.Field
			}
			r.Found = "found by " + strings.Join(fields, " and ") + ", others cost it nothing"
		}
		if !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	return all
}
