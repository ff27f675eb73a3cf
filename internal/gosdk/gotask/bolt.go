package gotask

import (
	"context"
	"errors"
	"maps"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/gosdk/timercall"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// boltTask is the task of a bolt.
type boltTask struct {
	*conversation
	bolt    gstorm.Bolt
	called  gstorm.Bolt      // gets the tuples of a bolt with state: bolt, or what calls it for its timers, too
	batches gstorm.BatchBolt // nil: the bolt takes one tuple at a time
	flusher gstorm.Flusher   // nil: the bolt holds no tuples, or can't be asked for them
	sink    boltSink
	emitter *gstorm.Collector
	tuples  multilang.PackedTuples
	sources map[source]*gstorm.Source
	batch   []gstorm.Tuple
	call    multilang.PackedBatch // what comes of the current call of a bolt with state
	blocked map[string]uint64     // keys whose tuples are returned unhandled, with the tuple that has failed; nil: gstorm does not want that
}

// source is the key of a gstorm.Source.
type source struct {
	component, stream string
	task              int
}

func newBoltTask(c *conversation, bolt gstorm.Bolt) *boltTask {
	b := &boltTask{conversation: c, bolt: bolt, called: bolt, sources: map[source]*gstorm.Source{}}
	b.sink.conversation, c.code = c, bolt
	b.emitter = gstorm.NewCollector(&b.sink)
	b.batches, _ = bolt.(gstorm.BatchBolt)
	c.agree(multilang.FeatureHold)
	c.agree(multilang.FeatureBackpressure)
	if b.flusher, _ = bolt.(gstorm.Flusher); b.flusher != nil {
		c.agree(multilang.FeatureFlush) // an older gstorm does not offer it
	}
	return b
}

func (b *boltTask) component() any { return b.bolt }

func (b *boltTask) handle(ctx context.Context, f *frame) error {
	if f.tuples == nil {
		return b.single(ctx, &f.command)
	}
	if err := b.readBatch(f); err != nil {
		return err
	}
	switch {
	case len(b.batch) == 0: // the first tuple could not be packed
	case b.sink.states != nil:
		return b.executeWhole(ctx)
	case b.batches != nil:
		b.executeAll(ctx)
	default:
		b.executeEach(ctx)
	}
	return nil
}

// readBatch sets batch to the tuples of a frame.
func (b *boltTask) readBatch(f *frame) error {
	if err := b.tuples.Read(f.tuples); err != nil {
		return err
	}
	from := b.source(b.tuples.Comp, b.tuples.Stream, b.tuples.Task)
	b.batch = b.batch[:0]
	for {
		row, ok, err := b.tuples.Next()
		if err != nil {
			return err
		}
		if !ok {
			break
		}
		t := gstorm.Tuple{Source: from, Packed: row}
		if text, ok := packed.Text(row); ok {
			t.JSON, t.Packed = text, nil
		}
		b.batch = append(b.batch, t)
	}
	return nil
}

// executeEach calls the bolt with each tuple of a batch, and answers it. An error or a panic fails the tuple,
// otherwise it is acked.
func (b *boltTask) executeEach(ctx context.Context) {
	for done := 0; done < len(b.batch); {
		err := guard.Call(func() error {
			for ; done < len(b.batch); done++ {
				id := b.tuples.First + uint64(done)
				b.sink.beginCall(id)
				b.answer(id, b.bolt.Execute(ctx, &b.batch[done], b.emitter))
				b.done.Add(1)
			}
			return nil
		})
		if err != nil { // a panic
			b.fail(b.tuples.First+uint64(done), err)
			done++
			b.done.Add(1)
		}
	}
}

// declareStates prepares for the states that the bolt declares, if there are any.
func (b *boltTask) declareStates() (err error) {
	b.sink.states, err = newStates(b.task.Config, b.ask)
	switch {
	case err != nil || b.sink.states == nil:
		return err
	case !b.agree(multilang.FeatureState):
		return errOtherVersion
	case b.batches != nil:
		return errors.New("a bolt with state handles one tuple after the other, so it can't have the method ExecuteBatch")
	case b.sink.states.hasTimers:
		b.called, err = timercall.Bolt(b.bolt)
	}
	b.agree(multilang.FeatureEvict) // an older gstorm does not offer it
	b.sink.states.evictions = b.evictions.Load
	if b.agree(multilang.FeatureOrder) { // an older gstorm does not offer it
		b.blocked = map[string]uint64{}
	}
	return err
}

// executeWhole is executeEach for a bolt with state. All that comes of a tuple goes out together with its ack, or not at all.
func (b *boltTask) executeWhole(ctx context.Context) error {
	s := b.sink.states
	if err := s.load(b.batch, b.shaken.Context.SourceGroupings[b.tuples.Comp][b.tuples.Stream].Fields); err != nil {
		return err
	}
	for i := range b.batch {
		id := b.tuples.First + uint64(i)
		if len(b.blocked) > 0 && b.blocked[s.batch[i].key] != 0 {
			b.out.add(func(p *multilang.PackedBatch) { p.Fail(id) })
			continue
		}
		b.sink.beginCall(id)
		s.begin(i)
		b.sink.whole = &b.call
		err := guard.Call(func() error { return b.called.Execute(ctx, &b.batch[i], b.emitter) })
		b.sink.whole = nil
		if err == nil {
			err = b.sink.err
		}
		if err == nil {
			err = s.end(&b.call, id)
		}
		if err != nil {
			b.call.Reset()
			if b.blocked != nil {
				b.blocked[s.batch[i].key] = id
			}
			b.fail(id, err)
		} else {
			b.call.Ack(id)
			b.out.addCall(&b.call)
		}
		b.done.Add(1)
	}
	s.current = nil
	return nil
}

// answer answers a tuple after its call, unless the bolt holds it.
func (b *boltTask) answer(id uint64, err error) {
	if err == nil {
		err = b.sink.err
	}
	switch {
	case err != nil:
		b.fail(id, err)
	case !b.sink.held:
		b.ack(id)
	}
}

// executeAll calls the bolt with a whole batch. An error or a panic fails all of its tuples, or those that a
// gstorm.TupleErrors names.
func (b *boltTask) executeAll(ctx context.Context) {
	tuples := make([]*gstorm.Tuple, len(b.batch))
	ids := make([]uint64, len(b.batch))
	for i := range b.batch {
		tuples[i], ids[i] = &b.batch[i], b.tuples.First+uint64(i)
	}
	b.sink.beginCall(ids...)
	b.sink.batch = true
	err := guard.Call(func() error { return b.batches.ExecuteBatch(ctx, tuples, b.emitter) })
	b.done.Add(1)
	if err == nil {
		err = b.sink.err
	}
	var some gstorm.TupleErrors
	all := err != nil && !errors.As(err, &some)
	reportsEach := !all && b.classes != nil // each error can have another class
	if err != nil && !reportsEach {
		b.report(err, ids[0], 0, ids...)
	}
	for i, id := range ids {
		if badtuple.Is(some[i]) || reportsEach && some[i] != nil {
			b.fail(id, some[i])
		} else if all || some[i] != nil {
			b.out.add(func(p *multilang.PackedBatch) { p.Fail(id) })
		} else {
			b.ack(id)
		}
	}
}

// single handles a tick, a tuple that came in a frame of its own, or a command.
func (b *boltTask) single(ctx context.Context, c *command) error {
	if c.Command == flushCommand && b.flusher != nil {
		b.callOther(func() error { return b.flusher.Flush(ctx, b.emitter) })
		return nil
	}
	if c.Command == evictCommand && b.sink.states != nil {
		b.sink.states.evict()
		return nil
	}
	id, err := c.tupleID()
	if err != nil {
		return nil // not a tuple; there are no other commands for bolts
	}
	if c.Command == resumeCommand {
		maps.DeleteFunc(b.blocked, func(_ string, failed uint64) bool { return failed <= id })
		return nil
	}
	defer b.done.Add(1)
	ticker, ok := b.bolt.(gstorm.Ticker)
	if !ok {
		b.sink.beginCall(id)
		t := gstorm.Tuple{
			Source: b.source(gstorm.SystemComponent, gstorm.TickStream, gstorm.SystemTask), Values: c.Tuple,
		}
		err := guard.Call(func() error { return b.bolt.Execute(ctx, &t, b.emitter) })
		b.answer(id, err)
		return nil
	}
	b.callOther(func() error { return ticker.Tick(ctx, b.emitter) })
	b.ack(id)
	return nil
}

// callOther calls a method of the bolt that is about no tuple.
func (b *boltTask) callOther(method func() error) {
	b.sink.beginCall()
	if err := guard.Call(method); err != nil {
		_ = b.failed(err, 0)
	}
}

func (b *boltTask) finish(ctx context.Context) error {
	if closer, ok := b.bolt.(gstorm.Closer); ok {
		b.callOther(func() error { return closer.Close(ctx, b.emitter) })
	}
	return nil
}

// source returns the Source that all tuples of a stream and task share.
func (b *boltTask) source(component, stream string, task int) *gstorm.Source {
	key := source{component, stream, task}
	s := b.sources[key]
	if s == nil {
		s = &gstorm.Source{Component: component, Stream: stream, Task: task, Fields: b.shaken.Context.SourceFields[component][stream]}
		if component == gstorm.SystemComponent && stream == gstorm.TickStream {
			s.Fields = gstorm.Fields{"rate_secs"}
		}
		if component == gstorm.SystemComponent && stream == gstorm.TimerStream {
			s.Fields = timercall.Fields
		}
		b.sources[key] = s
	}
	return s
}

// ack and fail answer a tuple.
func (c *conversation) ack(id uint64) {
	if c.out.add(func(p *multilang.PackedBatch) { p.Ack(id) }) {
		c.out.flush()
	}
}

func (c *conversation) fail(id uint64, err error) {
	_ = c.failed(err, id)
	c.out.add(func(p *multilang.PackedBatch) { p.Fail(id) })
}

// boltSink receives the tuples that a bolt emits. Tuples that are emitted during a call are anchored to the tuples of
// that call.
type boltSink struct {
	*conversation
	anchors []uint64
	batch   bool // the call is about a batch, even if it has only one tuple
	held    bool
	err     error                  // the first emit that could not be sent
	states  *states                // nil: the bolt declares none
	whole   *multilang.PackedBatch // receives the emits of the current call; nil: they go out at once
}

// beginCall prepares for a call about the given tuples.
func (s *boltSink) beginCall(ids ...uint64) {
	s.anchors, s.batch, s.held, s.err = append(s.anchors[:0], ids...), false, false, nil
}

// Emit implements gstorm.Sink.
func (s *boltSink) Emit(stream string, task int, values gstorm.Values) {
	s.emit(stream, task, s.anchors, values)
}

// EmitAnchored implements gstorm.BoltSink.
func (s *boltSink) EmitAnchored(held []uint64, stream string, task int, values gstorm.Values) {
	s.emit(stream, task, held, values)
}

func (s *boltSink) emit(stream string, task int, anchors []uint64, values gstorm.Values) {
	skip, err := s.check(stream, values)
	if skip {
		return
	}
	switch {
	case err != nil:
	case s.whole != nil:
		err = s.whole.Emit(stream, task, anchors, 0, values)
	default:
		err = s.out.emit(stream, task, anchors, 0, values)
	}
	if err != nil && s.err == nil {
		s.err = err
	}
	if err != nil && len(s.anchors) == 0 { // no tuple fails with it
		s.Lost(err)
	}
}

// Hold implements gstorm.BoltSink.
func (s *boltSink) Hold() (id uint64, answer func(error)) {
	if s.whole != nil && s.states == nil {
		panic("gstorm: Hold in a bolt with concurrency, where a tuple is answered at the end of its call")
	}
	if s.whole != nil {
		panic("gstorm: Hold in a bolt with state, where a tuple is answered at the end of its call")
	}
	if len(s.anchors) != 1 || s.batch || s.held {
		return 0, nil
	}
	s.held = true
	id = s.anchors[0]
	var once sync.Once
	return id, func(err error) {
		once.Do(func() {
			if err != nil {
				s.fail(id, err)
			} else {
				s.ack(id)
			}
		})
	}
}
