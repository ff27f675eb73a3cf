package gotask

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/multilang"
)

// turn is how long a spout is called repeatedly before it is told of ended trees.
const turn = 2 * time.Millisecond

// spoutTask is the task of a spout.
type spoutTask struct {
	*conversation
	spout   gstorm.Spout
	sink    spoutSink
	batch   multilang.PackedBatch // what the current call has emitted, if the spout can go back
	emitter *gstorm.SpoutCollector
	source  gstorm.Positioned // nil: the spout can't go back, or need not
}

func newSpoutTask(c *conversation, spout gstorm.Spout) *spoutTask {
	s := &spoutTask{conversation: c, spout: spout}
	c.code = spout
	s.sink = spoutSink{conversation: c, ids: map[uint64]any{}}
	s.emitter = gstorm.NewSpoutCollector(&s.sink)
	if source, ok := spout.(gstorm.Positioned); ok && c.agree(multilang.FeaturePosition) {
		s.source = source
	}
	return s
}

func (s *spoutTask) component() any { return s.spout }

// handle answers a command. An error of the spout ends the process.
func (s *spoutTask) handle(ctx context.Context, f *frame) error {
	switch c := &f.command; c.Command {
	case "next":
		if err := s.tell(c); err != nil {
			return err
		}
		if err := s.next(ctx, c); err != nil {
			return err
		}
	case "seek":
		if err := s.seek(c.Position); err != nil {
			return fmt.Errorf("seek to the stored offsets: %w", err)
		}
	case "activate":
		if err := s.switched(func(a gstorm.Activator) error { return a.Activate(ctx) }); err != nil {
			return fmt.Errorf("activate: %w", err)
		}
	case "deactivate":
		if err := s.switched(func(a gstorm.Activator) error { return a.Deactivate(ctx) }); err != nil {
			return fmt.Errorf("deactivate: %w", err)
		}
	}
	s.out.add((*multilang.PackedBatch).Sync)
	s.out.flush()
	return nil
}

// tell tells the spout of ended trees.
func (s *spoutTask) tell(c *command) error {
	for _, id := range c.Acks {
		if err := s.end(id, gstorm.Acknowledger.Ack); err != nil {
			return err
		}
	}
	for _, id := range c.Fails {
		if err := s.end(id, gstorm.Acknowledger.Fail); err != nil {
			return err
		}
	}
	return nil
}

func (s *spoutTask) end(id uint64, tell func(gstorm.Acknowledger, any)) error {
	message, ok := s.sink.ids[id]
	delete(s.sink.ids, id)
	listener, listens := s.spout.(gstorm.Acknowledger)
	if !ok || !listens {
		return nil
	}
	return guard.Call(func() error {
		tell(listener, message)
		return nil
	})
}

// next calls the spout until it has emitted enough tuples or has none, but at most for turn.
func (s *spoutTask) next(ctx context.Context, c *command) error {
	n := 1
	if c.N != nil {
		n = *c.N
	}
	if n == 0 {
		return nil
	}
	s.sink.emits = 0
	began := time.Now()
	for before := -1; s.sink.emits < n && s.sink.emits != before && time.Since(began) < turn; {
		before = s.sink.emits
		err := s.call(ctx)
		s.done.Add(1)
		refused, failed := s.refused()
		if failed != nil {
			return failed
		}
		if errors.Is(err, gstorm.ErrFinished) {
			if !refused { // otherwise the spout may want to emit the message again
				s.out.say(report{Command: "finished"})
			}
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// call calls the spout once. If the spout can go back, what it emits goes out together with its position.
func (s *spoutTask) call(ctx context.Context) error {
	if s.source == nil {
		return guard.Call(func() error { return s.spout.Next(ctx, s.emitter) })
	}
	before := s.sink.emits
	s.sink.whole = &s.batch
	err := guard.Call(func() error { return s.spout.Next(ctx, s.emitter) })
	s.sink.whole = nil
	if s.sink.emits == before || err != nil && !errors.Is(err, gstorm.ErrFinished) {
		s.batch.Reset() // the next process emits it again
		return err
	}
	if err := s.position(); err != nil {
		return err
	}
	s.out.addCall(&s.batch)
	return err
}

// position adds where the source is to the batch.
func (s *spoutTask) position() error {
	return guard.Call(func() error {
		positions, err := s.source.Positions()
		if err != nil {
			return fmt.Errorf("positions: %w", err)
		}
		text, err := json.Marshal(positions)
		if err != nil {
			return fmt.Errorf("positions: %w", err)
		}
		s.batch.Position(text)
		return nil
	})
}

// seek has the spout go on where an earlier process was.
func (s *spoutTask) seek(position json.RawMessage) error {
	if s.source == nil {
		return nil
	}
	var positions map[string]json.RawMessage
	if err := json.Unmarshal(position, &positions); err != nil {
		return err
	}
	return guard.Call(func() error { return s.source.Seek(positions) })
}

// refused fails the messages that could not be emitted. It reports whether there were any.
func (s *spoutTask) refused() (any bool, err error) {
	ids := s.sink.refused
	s.sink.refused = nil
	for _, id := range ids {
		if err := s.end(id, gstorm.Acknowledger.Fail); err != nil {
			return true, err
		}
	}
	return len(ids) > 0, nil
}

func (s *spoutTask) switched(tell func(gstorm.Activator) error) error {
	a, ok := s.spout.(gstorm.Activator)
	if !ok {
		return nil
	}
	return guard.Call(func() error { return tell(a) })
}

func (s *spoutTask) finish(ctx context.Context) error {
	for _, err := range s.sink.unsent {
		s.Lost(fmt.Errorf("a message that could not be emitted was not repeated: %w", err))
	}
	if closer, ok := s.spout.(gstorm.Closer); ok {
		sink := &boltSink{conversation: s.conversation}
		if err := guard.Call(func() error { return closer.Close(ctx, gstorm.NewCollector(sink)) }); err != nil {
			_ = s.failed(err, 0)
		}
	}
	return nil
}

// spoutSink receives the tuples that a spout emits. gstorm knows its messages by numbers; the sink maps them to the
// spout's IDs.
type spoutSink struct {
	*conversation
	whole   *multilang.PackedBatch // receives the emits of the current call; nil: they go out at once
	emits   int
	last    uint64
	ids     map[uint64]any
	refused []uint64
	unsent  map[string]error // errors of messages that could not be emitted, until they are emitted again
}

// Emit implements gstorm.Sink.
func (s *spoutSink) Emit(stream string, task int, values gstorm.Values) {
	s.emits++
	if err := s.send(stream, task, 0, values); err != nil {
		s.Lost(err)
	}
}

// EmitID implements gstorm.SpoutSink.
func (s *spoutSink) EmitID(id any, stream string, values gstorm.Values) {
	s.emits++
	s.last++
	s.ids[s.last] = id
	err := s.send(stream, 0, s.last, values)
	if err != nil {
		_ = s.failed(err, 0)
		s.refused = append(s.refused, s.last)
	}
	if err == nil && len(s.unsent) == 0 {
		return
	}
	key := fmt.Sprintf("%T %#v", id, id) // formatted, because the ID may not be comparable
	delete(s.unsent, key)
	if err != nil {
		if s.unsent == nil {
			s.unsent = map[string]error{}
		}
		s.unsent[key] = err
	}
}

func (s *spoutSink) send(stream string, task int, id uint64, values gstorm.Values) error {
	skip, err := s.check(stream, values)
	if err != nil || skip && id == 0 {
		return err
	}
	if s.whole != nil {
		return s.whole.Emit(stream, task, nil, id, values)
	}
	return s.out.emit(stream, task, nil, id, values)
}
