package gstorm

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"time"
)

// ErrFinished is returned by Spout.Next when the spout has nothing more to emit. The host then calls Next again only after it has
// reported a failed message, so a spout that emits failed messages again returns ErrFinished whenever it has none left.
var ErrFinished = errors.New("spout finished")

// Spout brings tuples into a topology. One task calls all methods of a spout, one at a time. Optional interfaces: Opener,
// Acknowledger, Activator, Closer.
type Spout interface {
	// Next emits any number of tuples and returns. If it emits none, the host waits a little before the next call. It must return
	// soon after ctx ends. An error other than ErrFinished counts as the death of the component.
	Next(ctx context.Context, out *SpoutCollector) error
}

// Bolt receives tuples and emits others. One task calls all methods of a bolt, one at a time. Optional interfaces: Opener,
// Closer, Ticker, Flusher, BatchBolt.
type Bolt interface {
	// Execute handles one tuple. Emitted tuples are anchored to it. Returning nil acks the tuple, unless it is held
	// (Collector.Hold). An error or a panic fails it. t is only valid during the call; to keep the tuple, copy it (kept := *t).
	// Its values must not be changed.
	Execute(ctx context.Context, t *Tuple, out *Collector) error
}

// Opener is implemented by components that need preparation. Open is called once, before any other method.
type Opener interface {
	Open(ctx context.Context, task *TaskContext) error
}

// Closer is implemented by components that finish their work at the end. Close is called once, after the last tuple. What it
// emits still reaches the following components.
type Closer interface {
	Close(ctx context.Context, out *Collector) error
}

// Acknowledger is implemented by spouts that want to know what has become of their messages. For each tuple that was emitted with
// an ID, exactly one of the two methods is called once with that ID.
type Acknowledger interface {
	Ack(id any)
	Fail(id any)
}

// Ticker is implemented by bolts that handle ticks (topology.tick.tuple.freq.secs) separately. Otherwise ticks come as tuples.
type Ticker interface {
	Tick(ctx context.Context, out *Collector) error
}

// Flusher is implemented by bolts that hold tuples to handle many together (Collector.Hold). Flush is called after each checkpoint
// (gstorm run --state), and when one waits for these tuples: the bolt handles and answers now what it holds.
type Flusher interface {
	Flush(ctx context.Context, out *Collector) error
}

// Activator is implemented by spouts that want to know when the topology is activated and deactivated. Activate is also called
// before the first Next. An error counts as the death of the component.
type Activator interface {
	Activate(ctx context.Context) error
	Deactivate(ctx context.Context) error
}

// BatchBolt is implemented by bolts that handle many tuples at once, for example to write them to a database together.
// ExecuteBatch is called instead of Execute, with up to some hundred waiting tuples in order. Emitted tuples are anchored to all
// of them. Returning nil acks all tuples; an error or a panic fails all of them, and TupleErrors only some. A tick comes to Tick,
// or as a batch of its own.
type BatchBolt interface {
	Bolt
	ExecuteBatch(ctx context.Context, tuples []*Tuple, out *Collector) error
}

// TupleErrors is an error of ExecuteBatch that fails only some tuples of the batch: their errors, by position. The others are acked.
type TupleErrors map[int]error

// Error returns the first error, and how many there are.
func (e TupleErrors) Error() string {
	if len(e) == 0 {
		return "no tuple failed"
	}
	first := e[slices.Min(slices.Collect(maps.Keys(e)))]
	if len(e) == 1 {
		return first.Error()
	}
	return fmt.Sprintf("%d tuples of a batch failed, the first one: %v", len(e), first)
}

// TaskContext describes the task that a component runs in.
type TaskContext struct {
	Topology  string
	Component string
	Task      int // ID of the task, unique in the topology
	Index     int // number of the task among those of its component, from 0
	Tasks     int // number of the component's tasks
	// Subscribers are the IDs of the components that receive each output stream (Storm's getThisTargets). nil: unknown, for
	// example in a test of a single component.
	Subscribers map[string][]string
	// Sources are the streams that a bolt subscribes to, in the order in which the topology has them (Storm's getThisSources). Their Task
	// is 0. nil: unknown, for example in a test of a single component.
	Sources   []Source
	Commits   bool   // the host stores the positions of a gstorm.Positioned spout with those of all tasks (gstorm run --state)
	GroupedBy Fields // the fields by which a bolt gets its tuples (FieldsGrouping); empty: it has another grouping
	Config    Config // the component's configuration merged over the topology's
	Logger    *slog.Logger
	Metrics   Metrics
	// Background runs the functions that are passed to Go. nil: in plain goroutines, for example in a test of a single component.
	Background Background
	// Clock is what Now reads. nil: the system's clock.
	Clock func() time.Time
	// Print takes a line for the standard output, if that of the process is not the user's, as in a cluster. nil: use os.Stdout.
	Print func(line string)
}

// Now returns the processing time. It is time.Now, except in a test harness, whose test moves the clock.
func (t *TaskContext) Now() time.Time {
	if t == nil || t.Clock == nil {
		return time.Now()
	}
	return t.Clock()
}

// KeyFields returns fields in the order in which the keys of a Keeper have their values: first GroupedBy, which must be among them. If it is
// not and there are several tasks, own is false: tuples with the same key come to several of them, so the Keeper saves nothing.
func (t *TaskContext) KeyFields(fields []string) (ordered []string, own bool) {
	if slices.ContainsFunc(t.GroupedBy, func(name string) bool { return !slices.Contains(fields, name) }) {
		return fields, t.Tasks <= 1
	}
	rest := slices.DeleteFunc(slices.Clone(fields), t.GroupedBy.Contains)
	return slices.Concat(t.GroupedBy, rest), true
}

// Missing is called by a spout that can't go on where it was, because its source has dropped what follows. what says which part of the source it
// is about, and what is missing. The result is an error for the user, which the spout returns. It is nil if the user accepts the loss
// (AcceptLoss): Missing has logged it, and the spout goes on with what is left.
func (t *TaskContext) Missing(what string) error {
	if accepted, _ := t.Config[AcceptLoss].(bool); !accepted {
		return fmt.Errorf("%s, so the spout can't resume at its offset. If that is lost for good, --accept-loss has it go on with what is left", what)
	}
	t.Logger.Warn("a part of the source is lost, and the spout continues with what is there, because --accept-loss or the plan of a rebuild says so", slog.String("missing", what))
	return nil
}

// Go runs work that the component's calls do not wait for, such as an upload. At the end, after Close, the host waits for it as
// long as a run's end may take (gstorm run --drain-limit). Then the context ends, and the work is named and counted as lost. A
// panic is reported and ends only this work. name is for people. Go may be called from any goroutine.
func (t *TaskContext) Go(name string, work func(ctx context.Context)) {
	if t.Background == nil {
		go work(context.Background())
		return
	}
	t.Background.Go(name, work)
}

// Background runs the work that a component passes to TaskContext.Go.
//
// Deprecated: only for gstorm's implementation.
type Background interface {
	Go(name string, work func(ctx context.Context))
}

// Metrics receives figures that a component reports about itself. It may be used from any goroutine.
type Metrics interface {
	// Set sets a metric of the task. The value must be one that a tuple can have.
	Set(name string, value any)
}

// Feed supplies the tuples of a Reliable spout: their values, one after the other, for the default stream. It is called once for
// each task. The spout has finished when the feed has ended and everything is handled. An error counts as the death of the
// component. ctx ends with the run.
type Feed func(ctx context.Context, task *TaskContext) iter.Seq2[Values, error]

// Reliable returns a Spout that emits each tuple of a feed with a message ID, and emits failed tuples again until they are acked.
// It keeps unacked tuples in memory; topology.max.spout.pending limits their number. If its process dies they are lost, unless
// the feed supplies them again.
func Reliable(f Feed) Spout { return &reliable{feed: f, pending: map[uint64]Values{}} }

// reliable is the spout of a feed.
type reliable struct {
	feed    Feed
	pull    func() (Values, error, bool)
	stop    func()
	pending map[uint64]Values
	failed  []uint64
	last    uint64
}

// Open implements Opener.
func (r *reliable) Open(ctx context.Context, task *TaskContext) error {
	r.pull, r.stop = iter.Pull2(r.feed(ctx, task))
	return nil
}

// Next implements Spout. Failed tuples come first.
func (r *reliable) Next(_ context.Context, out *SpoutCollector) error {
	if len(r.failed) > 0 {
		id := r.failed[0]
		r.failed = r.failed[1:]
		out.EmitID(id, "", r.pending[id]...)
		return nil
	}
	values, err, ok := r.pull()
	if !ok {
		return ErrFinished
	}
	if err != nil {
		return err
	}
	r.last++
	r.pending[r.last] = values
	out.EmitID(r.last, "", values...)
	return nil
}

// Ack implements Acknowledger.
func (r *reliable) Ack(id any) { delete(r.pending, id.(uint64)) }

// Fail implements Acknowledger.
func (r *reliable) Fail(id any) { r.failed = append(r.failed, id.(uint64)) }

// Close implements Closer. It ends the feed.
func (r *reliable) Close(context.Context, *Collector) error {
	r.stop()
	return nil
}
