package operator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/storm/bridge"
)

// resultsOfMark is how many results hang on one Mark. All must be handled within topology.message.timeout.secs.
const resultsOfMark = 1000

// operator is a task of a bolt. It implements the sink of the built-in bolt.
type operator struct {
	gstorm.Bolt // the built-in one
	spec        *Spec
	tasks       map[int]string
	sources     map[source]*input
	own         *gstorm.Collector // what the built-in bolt emits with
	passes      bool              // others are told the time, too

	// Of the current call:
	out   *gstorm.Collector
	about bool  // it is about a tuple
	at    int64 // the time of that

	line    *bridge.Timeline // nil: the bolt is not told the time
	results []bridge.Result  // wait for a Mark to hang on
	waits   bool             // some of them have not found room at the last Mark
	since   int64            // how far time was before the first of these
	most    int              // gstorm.retry.max; 0: results are emitted again for ever

	answers map[gstorm.Call][]functions.Row // of the bolt return
	servers map[string]*server              // that gave the calls, by address
}

// source is a stream of a task.
type source struct {
	component, stream string
	task              int
}

// input is a source as the built-in bolt knows it.
type input struct {
	*Input
	source gstorm.Source
}

func newOperator(s *Spec, b gstorm.Bolt) *operator {
	o := &operator{Bolt: b, spec: s, sources: map[source]*input{}, answers: map[gstorm.Call][]functions.Row{}, servers: map[string]*server{}}
	o.own = gstorm.NewCollector(o)
	return o
}

// SetComponents is called before Open.
func (o *operator) SetComponents(tasks map[int]string) { o.tasks = tasks }

// Open implements gstorm.Opener.
func (o *operator) Open(ctx context.Context, task *gstorm.TaskContext) error {
	if len(o.spec.Tellers) > 0 {
		var from []int
		for id, component := range o.tasks {
			if slices.Contains(o.spec.Tellers, component) {
				from = append(from, id)
			}
		}
		o.line = bridge.NewTimeline(from)
	}
	o.most, _, _ = task.Config.Int(gstorm.RetryMax) // it was checked when the topology was exported
	o.passes = len(task.Subscribers[bridge.TimeStream]) > 0
	own := *task
	own.Sources, own.GroupedBy = nil, o.spec.GroupedBy
	for _, in := range o.spec.Inputs {
		if in.Asks == "" {
			own.Sources = append(own.Sources, gstorm.Source{Component: in.From, Stream: in.Stream, Fields: in.Fields})
		}
	}
	if opener, ok := o.Bolt.(gstorm.Opener); ok {
		return opener.Open(ctx, &own)
	}
	return nil
}

// Execute implements gstorm.Bolt.
func (o *operator) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	o.out = out
	switch t.Source.Stream {
	case bridge.TimeStream:
		return o.mark(ctx, t)
	case CallStream:
		return o.endCall(ctx, t)
	}
	in := o.input(t.Source)
	values, err := t.Decode()
	if err != nil {
		return err
	}
	if o.at, err = t.Int(bridge.TimeField); err != nil {
		return err
	}
	own := gstorm.Tuple{Source: &in.source, Values: values[: len(values)-1 : len(values)-1]}
	o.about = true
	defer func() { o.about = false }()
	if in.Asks != "" {
		return o.tell(&own, in)
	}
	return o.Bolt.Execute(ctx, &own, o.own)
}

func (o *operator) input(of *gstorm.Source) *input {
	key := source{of.Component, of.Stream, of.Task}
	in := o.sources[key]
	if in == nil {
		in = &input{Input: &Input{}, source: *of}
		for i := range o.spec.Inputs {
			if i := &o.spec.Inputs[i]; i.From == of.Component && i.Stream == of.Stream {
				in.Input, in.source.Fields = i, i.Fields
			}
		}
		o.sources[key] = in
	}
	return in
}

// tell passes on a tuple with what the bolt remembers of its key.
func (o *operator) tell(t *gstorm.Tuple, in *input) error {
	key := make([]any, len(in.Key))
	for i, field := range in.Key {
		var err error
		if key[i], err = t.Value(field); err != nil {
			return err
		}
	}
	values, err := t.Decode()
	if err != nil {
		return err
	}
	value, err := o.Bolt.(gstorm.Teller).Tell(key) // the exporter has seen that it is one
	if err != nil {
		return err
	}
	o.Emit(in.Asks, 0, append(slices.Clip(values), value))
	return nil
}

// mark tells the bolt how far time is, and emits what comes of it.
func (o *operator) mark(ctx context.Context, t *gstorm.Tuple) error {
	m, err := bridge.ReadMark(t)
	if err != nil {
		return err
	}
	from := t.Source.Task
	again, failed := o.line.Take(from, m)
	if len(again) > 0 && o.most > 0 && failed >= o.most {
		o.line.Drop(from, m)
		o.out.Lost(fmt.Errorf("%d results are lost: what comes of at least one of them has failed %d times (%s)", len(again), failed, gstorm.RetryMax))
		again = nil
	}
	if len(again) > 0 { // no others before these are handled
		o.send(again)
	} else if reached, may := o.line.Advance(m); may {
		if !o.waits {
			o.since = o.line.Reached
		}
		o.advance(ctx, reached)
		if n := min(len(o.results), resultsOfMark); n > 0 {
			o.send(o.results[:n])
			o.line.Keep(from, m, o.since, o.results[:n])
			o.results = slices.Clone(o.results[n:])
		}
		o.waits = len(o.results) > 0
	}
	if o.passes {
		next := o.line.Pass(m)
		if o.waits {
			next.Low = min(next.Low, o.since)
		}
		o.out.EmitTo(bridge.TimeStream, next.Values()...)
	}
	return nil
}

func (o *operator) advance(ctx context.Context, to int64) {
	timed, ok := o.Bolt.(gstorm.TimeBolt)
	if !ok || to <= o.line.Reached {
		return
	}
	o.line.Reached = to
	if err := timed.Advance(ctx, time.UnixMilli(to), o.own); err != nil {
		o.out.Lost(fmt.Errorf("advance: %w", err))
	}
}

func (o *operator) send(results []bridge.Result) {
	for _, r := range results {
		if r.Task > 0 {
			o.out.EmitDirect(r.Task, r.Stream, r.Values...)
		} else {
			o.out.EmitTo(r.Stream, r.Values...)
		}
	}
}

// Tick implements gstorm.Ticker. All built-in bolts have the method.
func (o *operator) Tick(ctx context.Context, out *gstorm.Collector) error {
	o.out = out
	if ticker, ok := o.Bolt.(gstorm.Ticker); ok {
		return ticker.Tick(ctx, o.own)
	}
	return nil
}

// Close implements gstorm.Closer. Nothing more will come.
func (o *operator) Close(ctx context.Context, out *gstorm.Collector) (err error) {
	o.out = out
	if o.line != nil {
		o.advance(ctx, progress.End)
	}
	if closer, ok := o.Bolt.(gstorm.Closer); ok {
		err = closer.Close(ctx, o.own)
	}
	o.send(o.results)
	o.results = nil
	return err
}

// Emit implements gstorm.Sink.
func (o *operator) Emit(stream string, task int, values gstorm.Values) {
	at := o.at
	if !o.about {
		at = time.Now().UnixMilli()
		if o.line != nil {
			at = o.line.Reached
		}
	}
	result := bridge.Result{Stream: stream, Task: task, Values: append(slices.Clip(values), at)}
	if o.about || o.line == nil {
		o.send([]bridge.Result{result})
	} else {
		o.results = append(o.results, result)
	}
}

// EmitAt implements gstorm.TimeSink.
func (o *operator) EmitAt(at int64, stream string, values gstorm.Values) {
	o.results = append(o.results, bridge.Result{Stream: stream, Values: append(slices.Clip(values), at)})
}

// EventTime implements gstorm.TimeSink.
func (o *operator) EventTime() int64 {
	if !o.about || o.at == 0 || acker.IsCall(o.at) {
		return time.Now().UnixMilli()
	}
	return o.at
}

// Lost implements gstorm.LossSink.
func (o *operator) Lost(err error) { o.out.Lost(err) }

// Hold implements gstorm.BoltSink. No built-in bolt that runs here holds tuples.
func (o *operator) Hold() (id uint64, answer func(error)) { return 0, nil }

// EmitAnchored implements gstorm.BoltSink.
func (o *operator) EmitAnchored(_ []uint64, stream string, task int, values gstorm.Values) {
	o.Emit(stream, task, values)
}
