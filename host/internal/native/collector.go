package native

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/gather"
)

// errOver is the error of an emit whose anchor was answered before.
var errOver = errors.New("emit anchored to a held tuple that is over")

// errNotTold is the error of an EmitAt in a bolt that is not given watermarks.
var errNotTold = errors.New("EmitAt in a bolt without the setting " + gstorm.ToldTime)

// nativeSink receives the emits of a Go component. Emits during a call are anchored to the tuples of that call.
type nativeSink struct {
	*task.Task
	anchors []acker.Anchor // tuples of the current call; empty: the call is about none
	part    struct {       // the part of a batch that the calls are about, one call for each of its tuples
		input   *intake.Input
		acc     uint64
		anchors [1]acker.Anchor
		alone   bool // it has one tuple
		kept    bool // that tuple is held, and will be answered with the part's edge
	}
	err   error // the first emit that was refused
	emits int
	tuple gstorm.Tuple // the tuple that is being emitted

	gathered gather.Tuples // emits that take has not taken yet
	whole    wholeCalls    // of bolts whose failed tuples come again

	bolt   *nativeBolt         // nil for spouts
	time   *timeBolt           // nil: the bolt is not given watermarks
	reads  *stateReader        // nil: the bolt reads no state of another component
	writer *writerBolt         // set during gstorm.Writer.Write
	late   *intake.LateAnswers // nil for spouts
	held   uint64              // ID of the call's tuple if it is held; 0: it is not
}

// beginOther prepares for a call about no tuple.
func (s *nativeSink) beginOther() { s.beginCall(nil) }

// beginPart prepares for calls about the tuples of a part, which share a lineage. next has to be called before each of them.
func (s *nativeSink) beginPart(by *intake.Input, lineage *acker.Lineage, tuples int) {
	s.part.input, s.part.acc, s.part.alone, s.part.kept = by, 0, tuples == 1, false
	s.part.anchors[0] = acker.Anchor{Lineage: lineage, Acc: &s.part.acc}
	s.beginCall(s.part.anchors[:])
}

// next prepares for the next call about the same part.
func (s *nativeSink) next() { s.err, s.held = nil, 0 }

// beginCall prepares for a call about the given tuples.
func (s *nativeSink) beginCall(anchors []acker.Anchor) {
	s.anchors, s.err, s.emits, s.held = anchors, nil, 0, 0
	s.whole.begin(&s.gathered)
}

// outcome returns the error of a call: its own, or that of its first refused emit.
func (s *nativeSink) outcome(err error) error {
	if s.held != 0 { // what was emitted since then is anchored to the held tuple alone
		s.gathered.Settle()
	}
	if err == nil {
		err = s.err
	}
	s.whole.end(s, err)
	return err
}

// Emit implements gstorm.Sink.
func (s *nativeSink) Emit(stream string, task int, values gstorm.Values) {
	if len(s.anchors) == 0 && s.held == 0 {
		if s.time != nil {
			s.time.emitNew(result{stream: stream, task: task, values: values, at: s.time.advanced})
			return
		}
		if s.writer != nil {
			s.writer.emit(stream, task, values)
			return
		}
		s.unanchored()
	}
	targets, err := s.route(stream, task, values)
	if err != nil {
		s.refuse(err)
		return
	}
	if s.whole.holds(s) {
		s.whole.later = append(s.whole.later, s.Out.Keep(&s.tuple, targets))
		return
	}
	s.bolt.stepIn()
	var lineages []acker.Lineage
	switch {
	case s.held != 0:
		lineages, _ = s.Out.AnchorInFlight(s.InFlight, []uint64{s.held}, len(targets))
	case len(s.anchors) > 0:
		lineages = s.Out.Anchor(s.anchors, len(targets))
	}
	s.Out.Send(&s.tuple, targets, lineages)
}

// EmitAnchored implements gstorm.BoltSink.
func (s *nativeSink) EmitAnchored(held []uint64, stream string, task int, values gstorm.Values) {
	targets, err := s.route(stream, task, values)
	if err != nil {
		s.refuse(err)
		return
	}
	s.bolt.stepIn()
	if len(held) == 0 {
		s.unanchored()
		s.Out.Send(&s.tuple, targets, nil)
		return
	}
	if !s.InFlight.Has(held) { // otherwise the trees of the other anchors would wait for a tuple that is never sent
		s.refuse(errOver)
		return
	}
	lineages, _ := s.Out.AnchorInFlight(s.InFlight, held, len(targets))
	s.Out.Send(&s.tuple, targets, lineages)
}

func (s *nativeSink) unanchored() {
	s.NoteUnanchored()
	s.NoteLoose()
}

// EventTime implements gstorm.TimeSink.
func (s *nativeSink) EventTime() (at int64) {
	for _, a := range s.anchors {
		at = acker.Later(at, a.Lineage.Time())
	}
	if at == 0 || acker.IsCall(at) {
		return s.Env.Manual.Now().UnixMilli()
	}
	return at
}

// Watermark implements gstorm.WatermarkSink.
func (s *nativeSink) Watermark() int64 {
	if len(s.anchors) != 1 {
		return 0
	}
	return s.anchors[0].Lineage.Watermark()
}

// EmitAt implements gstorm.TimeSink.
func (s *nativeSink) EmitAt(at int64, stream string, values gstorm.Values) {
	if s.time == nil {
		s.refuse(errNotTold)
		return
	}
	s.time.emitNew(result{stream: stream, values: values, at: at, mark: s.watermarkOf(at)})
}

// watermarkOf returns the watermark of a result with an event time.
func (s *nativeSink) watermarkOf(at int64) int64 {
	if mark := min(at, s.time.advanced); len(s.anchors) == 0 && mark != math.MinInt64 {
		return mark
	}
	return s.Watermark()
}

// Hold implements gstorm.BoltSink.
func (s *nativeSink) Hold() (id uint64, answer func(error)) {
	if len(s.anchors) != 1 || &s.anchors[0] != &s.part.anchors[0] || s.held != 0 {
		return 0, nil // a batch is answered as a whole, even a batch of one
	}
	s.bolt.stepIn()
	partial := s.bolt.keeps || len(s.whole.later) > 0
	s.whole.release(s)
	lineage, acc := *s.anchors[0].Lineage, s.part.acc
	if s.part.alone {
		s.part.kept = true
	} else { // the part's edge is answered with the other tuples, so this one gets an edge of its own below it
		lineage, acc = acker.Extend(s.anchors, s.Out.Random), 0
	}
	held := intake.Tuple{Lineage: lineage, Input: s.part.input, Since: time.Now(), Partial: partial}
	if s.Redeliveries != nil {
		held.Again = new(s.bolt.current())
	}
	s.held = s.InFlight.Hold(held, acc)
	return s.held, s.late.Func(s.held)
}

// route returns the tasks that get a tuple. The error tells what is wrong with the emit.
func (s *nativeSink) route(stream string, task int, values gstorm.Values) ([]route.Target, error) {
	s.emits++
	s.tuple.Source, s.tuple.Values, s.tuple.JSON = nil, values, nil // s.tuple has no Packed between two emits
	return s.Out.Route(stream, task, &s.tuple, len(values))
}

// refuse keeps the first error. The tuples of the current call fail with it.
func (s *nativeSink) refuse(err error) {
	if s.err == nil {
		s.err = err
	}
	if len(s.anchors) == 0 { // no tuple fails with it
		s.Lost(err)
	}
}

// Lost implements gstorm.LossSink.
func (s *nativeSink) Lost(err error) {
	if tuple, is := errors.AsType[*late.Error](err); is && s.time != nil {
		s.time.rejectLate(tuple, s.anchors)
	}
	if row, is := errors.AsType[*badtuple.Derived](err); !is || s.time == nil || !s.time.rejectDerived(row) {
		s.FailedWith(err, "", 1)
	}
}

// Gathered implements gather.Source.
func (s *nativeSink) Gathered() *gather.Tuples {
	s.gathered.ArityOf = func(stream string) int { return s.Out.TakesRows(cmp.Or(stream, gstorm.DefaultStream)) }
	s.gathered.Take = s.take
	return &s.gathered
}

// take sends the gathered tuples.
func (s *nativeSink) take() {
	stream, rows, n := s.gathered.Taken()
	stream = cmp.Or(stream, gstorm.DefaultStream)
	s.whole.take(s, stream, rows, n)
}

// send sends tuples on a stream, as many as possible at once.
func (s *nativeSink) send(stream string, rows gstorm.Values, n int) {
	arity := len(rows) / n
	if s.sharesEdges() {
		s.bolt.stepIn()
		sent := s.Out.SendRows(stream, rows, n, s.anchors)
		s.emits += sent
		if sent > 0 && len(s.anchors) == 0 {
			s.unanchored()
		}
		rows, n = rows[sent*arity:], n-sent
	}
	for ; n > 0; n-- {
		s.Emit(stream, 0, rows[:arity:arity])
		rows = rows[arity:]
	}
}

// sharesEdges reports whether the tuples that the current calls emit can share edges: they have at most one parent, whose tree is
// not traced.
func (s *nativeSink) sharesEdges() bool {
	if (s.time != nil || s.writer != nil) && len(s.anchors) == 0 {
		return false // each tuple begins a tree
	}
	return s.held == 0 && len(s.anchors) <= 1 && (len(s.anchors) == 0 || !s.anchors[0].Lineage.Traced())
}

// close calls the component's Close method, if it has one, and sends what it emits.
func (s *nativeSink) close(ctx context.Context, component any, out *gstorm.Collector) error {
	if closer, ok := component.(gstorm.Closer); ok {
		s.beginOther()
		if err := guard.Call(func() error { return closer.Close(ctx, out) }); err != nil {
			s.Failed(err, "close: ")
			continues := s.Env.Drain.State().Continues()
			if s.Component.Kind == gstorm.BoltKind && !continues && s.Count.Lost.Load() == 0 {
				s.Lose(1, "did not close properly, so its last results may be missing: "+report.SummaryLine(s.Hide(err.Error())))
			}
		}
		s.gathered.Settle()
	}
	s.Out.Flush()
	s.Answers.Flush()
	return nil
}
