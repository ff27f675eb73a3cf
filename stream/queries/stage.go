package queries

import (
	"context"
	"time"

	"github.com/gstorm/gstorm"
)

// stage is a component of a query, and what a host is to it: it passes on what the bolt emits. It implements gstorm.BoltSink, gstorm.TimeSink and
// gstorm.LossSink.
type stage struct {
	host   *bolt
	bolt   gstorm.Bolt
	timed  gstorm.TimeBolt // nil: the bolt is not told the time
	keeper gstorm.Keeper   // nil: the bolt remembers nothing
	owned  owned           // the same as bolt, if it has results of several queries
	lazy   bool            // Advance is skipped until a result is due, so each tuple carries the latest watermark
	out    *gstorm.Collector
	source gstorm.Source // of what the bolt emits
	next   *stage        // nil: what the bolt emits is an answer
	tuple  gstorm.Tuple  // that next gets; bolts don't keep tuples after a call
}

// sized is implemented by bolts that remember something.
type sized interface {
	// Keys returns how many keys the bolt remembers something of.
	Keys() int
}

// open makes the bolt of the i-th component of a plan.
func (s *stage) open(ctx context.Context, p *shape, i int, task *gstorm.TaskContext) error {
	c := &p.Components[i]
	s.bolt = p.bolts[i]()
	if told, _, _ := c.Config.Bool(gstorm.ToldTime); told {
		s.timed, _ = s.bolt.(gstorm.TimeBolt)
	}
	s.keeper, _ = s.bolt.(gstorm.Keeper)
	s.out = gstorm.NewCollector(s)
	s.source = gstorm.Source{Component: c.ID, Stream: gstorm.DefaultStream, Fields: c.Outputs[gstorm.DefaultStream].Fields}
	opener, opens := s.bolt.(gstorm.Opener)
	if !opens {
		return nil
	}
	own := gstorm.TaskContext{Topology: task.Topology, Component: c.ID, Task: task.Task, Tasks: 1, Logger: task.Logger}
	for _, in := range c.Inputs {
		source := gstorm.Source{Component: in.From, Stream: in.StreamID()}
		if i > 0 {
			source.Fields = p.Components[i-1].Outputs[in.StreamID()].Fields
		}
		for k := range task.Sources {
			if of := &task.Sources[k]; i == 0 && of.Component == in.From && of.Stream == in.StreamID() {
				source.Fields = of.Fields
			}
		}
		own.Sources = append(own.Sources, source)
	}
	return opener.Open(ctx, &own)
}

// take gives the bolt a tuple.
func (s *stage) take(t *gstorm.Tuple) {
	if err := s.bolt.Execute(s.host.ctx, t, s.out); err != nil {
		s.host.current.fail(err)
	}
}

// Emit implements gstorm.Sink. Nobody subscribes to other streams than the default one, such as that of late tuples.
func (s *stage) Emit(stream string, _ int, values gstorm.Values) {
	if stream != gstorm.DefaultStream || !s.attribute() {
		return
	}
	if s.next == nil {
		s.host.current.answer(values)
		return
	}
	s.tuple = gstorm.Tuple{Source: &s.source, Values: values}
	s.next.take(&s.tuple)
	s.tuple.Values = nil // do not keep the values alive
}

// attribute has what follows count for the query that a result or an error of the bolt is of. It returns false if that does not run any more.
func (s *stage) attribute() bool {
	if s.owned != nil {
		s.host.turn(s.host.byOwner[s.owned.Owner()])
	}
	return s.host.current != nil && s.host.current.chain != nil
}

// EventTime implements gstorm.TimeSink.
func (s *stage) EventTime() int64 { return s.host.at }

// Watermark implements gstorm.WatermarkSink.
func (s *stage) Watermark() int64 {
	if s.lazy && s.host.reached > 0 {
		return max(s.host.mark, s.host.reached)
	}
	return s.host.mark
}

// EmitAt implements gstorm.TimeSink.
func (s *stage) EmitAt(at int64, stream string, values gstorm.Values) {
	before := s.host.at
	s.host.at = at
	s.Emit(stream, 0, values)
	s.host.at = before
}

// Lost implements gstorm.LossSink.
func (s *stage) Lost(err error) {
	if s.attribute() {
		s.host.current.fail(err)
	}
}

// Hold implements gstorm.BoltSink. None of the bolts holds tuples.
func (s *stage) Hold() (id uint64, answer func(error)) { return 0, nil }

// EmitAnchored implements gstorm.BoltSink.
func (s *stage) EmitAnchored(_ []uint64, stream string, task int, values gstorm.Values) {
	s.Emit(stream, task, values)
}

// advance tells the bolt how far time is.
func (s *stage) advance(to time.Time) {
	if s.timed == nil {
		return
	}
	if err := s.timed.Advance(s.host.ctx, to, s.out); err != nil {
		s.Lost(err)
	}
}
