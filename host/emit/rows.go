package emit

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// TakesRows returns the arity of the tuples on a stream if SendRows can send them, otherwise 0. It cannot if a consumer does not
// take Go values: the tuples are then encoded at each emit, because the component may change a list or map afterwards.
func (e *Emitter) TakesRows(stream string) (arity int) {
	s := e.stream(stream)
	if s == nil || s.json || s.direct || e.options.Observe != nil {
		return 0
	}
	return len(s.source.Fields)
}

// SendRows sends tuples on a stream. rows has their values, one tuple after the other, which nobody may change afterwards. The
// tuples for one task share an edge, so there is at most one anchor, whose tree is not traced. SendRows returns how many tuples it
// has sent. The caller has to emit the others one by one: none was sent if somebody looks at single tuples or if the number of tasks
// depends on the tuple, and otherwise the first of the others can't be routed.
func (e *Emitter) SendRows(stream string, rows gstorm.Values, tuples int, anchors []acker.Anchor) (sent int) {
	s := e.stream(stream)
	if e.watched(s) {
		return 0
	}
	arity := len(s.source.Fields)
	if targets, ok := s.route.RouteAll(rows, arity); ok && e.takeRuns(targets) {
		e.count(s, tuples, len(targets))
		for _, t := range targets {
			e.outbox.Run(t.Task, t.Feedback, transfer.Run{
				Source: s.source, Lineage: acker.Extend(anchors, e.Random), Values: rows, Tuples: int32(tuples), Arity: int32(arity),
			})
		}
		return tuples
	}
	e.targets, sent = s.route.RouteEach(e.targets[:0], rows, arity)
	if sent == 0 {
		return 0
	}
	each := len(e.targets) / sent
	e.count(s, sent, each)
	e.expect(s, anchors)
	for i := range sent {
		values := rows[i*arity : (i+1)*arity : (i+1)*arity]
		for _, t := range e.targets[i*each : (i+1)*each] {
			if e.outbox.TakesRuns[t.Task] {
				e.outbox.Place(t.Task, values)
				continue
			}
			d := e.outbox.Slot(t.Task, t.Feedback, 0)
			d.Tuple, d.Lineage = gstorm.Tuple{Source: s.source, Values: values}, acker.Extend(anchors, e.Random)
		}
	}
	return sent
}

// expect begins a run for each of e.targets that takes runs.
func (e *Emitter) expect(s *Stream, anchors []acker.Anchor) {
	e.calls++
	for _, t := range e.targets {
		if !e.outbox.TakesRuns[t.Task] {
			continue
		}
		if run := e.outbox.Expect(t.Task, t.Feedback, e.calls); run != nil {
			run.Source, run.Lineage, run.Arity = s.source, acker.Extend(anchors, e.Random), int32(len(s.source.Fields))
		}
	}
}

// SendEncoded is SendRows for rows from another process, with the ID of their anchor. The tuples only share edges if all go to the same
// tasks, which run Go code in this process.
func (e *Emitter) SendEncoded(stream string, rows packed.Rows, tuples, arity int, inFlight *intake.InFlight, anchor []uint64) (sent int) {
	s := e.stream(stream)
	if s == nil || s.json && !rows.JSON || s.direct || arity != len(s.source.Fields) || e.watched(s) || !inFlight.Untraced(anchor) {
		return 0
	}
	if targets, ok := s.route.RouteRows(rows); ok && e.takeRuns(targets) {
		e.count(s, tuples, len(targets))
		lineages, _ := e.AnchorInFlight(inFlight, anchor, len(targets))
		for i, t := range targets {
			e.outbox.Run(t.Task, t.Feedback, transfer.Run{
				Source: s.source, Lineage: lineages[i], Rows: rows, Tuples: int32(tuples), Arity: int32(arity),
			})
		}
		return tuples
	}
	if e.targets, sent = s.route.RouteEachRow(e.targets[:0], rows); sent == 0 {
		return 0
	}
	each := len(e.targets) / sent
	e.count(s, sent, each)
	lineages, _ := e.AnchorInFlight(inFlight, anchor, len(e.targets))
	for i := range sent {
		row := rows.Next()
		for n := i * each; n < (i+1)*each; n++ {
			d := e.outbox.Slot(e.targets[n].Task, e.targets[n].Feedback, len(row))
			d.Lineage, d.Tuple.Source = lineages[n], s.source
			if rows.JSON {
				d.Tuple.JSON = row
			} else {
				d.Tuple.Packed = row
			}
		}
	}
	return sent
}

// watched reports whether somebody looks at the single tuples of a stream.
func (e *Emitter) watched(s *Stream) bool {
	return e.options.Observe != nil || s.taps.Load() != nil || e.hasWatcher()
}

func (e *Emitter) hasWatcher() bool { return e.Watcher != nil && e.Watcher.Watching() }

// takeRuns reports whether all targets are Go code in this process.
func (e *Emitter) takeRuns(targets []route.Target) bool {
	for _, t := range targets {
		if !e.outbox.TakesRuns[t.Task] {
			return false
		}
	}
	return true
}
