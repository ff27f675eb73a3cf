package nats

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/history"
)

// replay is what a stream needs to read a history.Range. Its only trace in the server is an ephemeral consumer.
type replay struct {
	cut      offset
	table    bool
	end      uint64        // the last sequence to read
	received atomic.Uint64 // the last sequence
}

// Replay is that of history.Source.
func (s *stream) Replay(of history.Range) error {
	live := stream{name: s.name}
	err := live.Seek(of.Cut)
	s.replay = &replay{cut: live.at, table: of.Table}
	return err
}

// Survey is that of history.Source.
func (s *stream) Survey(ctx context.Context, task *gstorm.TaskContext) (extent history.Extent, err error) {
	if err := s.connection.open(task); err != nil {
		return extent, err
	}
	defer s.conn.Close()
	if s.js, err = jetstream.New(s.conn); err != nil {
		return extent, err
	}
	source, err := s.inspect(ctx)
	if err != nil {
		return extent, err
	}
	now := source.CachedInfo()
	end, missing := s.replay.remains(0, now)
	extent = history.Extent{Records: int64(min(end, now.State.Msgs)), Missing: missing}
	if missing != nil && now.State.Msgs > 0 {
		extent.GoneUntil = now.State.FirstTime.UnixMilli()
	}
	return extent, nil
}

// Replayed is that of history.Source.
func (s *stream) Replayed() float64 {
	r := s.replay
	if r.cut.Sequence == 0 {
		return 1
	}
	return min(1, float64(r.received.Load())/float64(r.cut.Sequence))
}

// remains returns the last sequence to read, and what a stream lacks after a sequence.
func (r *replay) remains(after uint64, now *jetstream.StreamInfo) (end uint64, missing []string) {
	name, state := now.Config.Name, now.State
	compacted := now.Config.MaxMsgsPerSubject > 0 || now.Config.AllowRollup
	expires := now.Config.MaxAge > 0 || now.Config.MaxMsgs > 0 || now.Config.MaxBytes > 0
	switch {
	case now.Config.Retention != jetstream.LimitsPolicy:
		return 0, []string{fmt.Sprintf("the stream %s deletes messages when they are acknowledged", name)}
	case r.cut.replaced(now) != "":
		return 0, []string{fmt.Sprintf("the stream %s was deleted and created again", name)}
	case r.table && compacted && !expires:
		return state.LastSeq, nil
	case after >= r.cut.Sequence:
	case state.FirstSeq > after+1:
		missing = []string{fmt.Sprintf("the messages %d to %d of the stream %s were removed", after+1, min(state.FirstSeq-1, r.cut.Sequence), name)}
	case state.NumDeleted > 0:
		missing = []string{fmt.Sprintf("%d messages of the stream %s were deleted or replaced", state.NumDeleted, name)}
	}
	return r.cut.Sequence, missing
}

// resumeReplay reports what is gone, and has a consumer read the rest.
func (s *stream) resumeReplay(ctx context.Context, source jetstream.Stream) error {
	now := source.CachedInfo()
	end, missing := s.replay.remains(s.at.Sequence, now)
	for _, what := range missing {
		if err := s.task.Missing(what); err != nil {
			return broker.Permanent(err)
		}
	}
	s.replay.end = end
	s.at.Sequence, s.resumes = max(s.at.Sequence+1, now.State.FirstSeq)-1, true
	if s.at.Sequence >= end {
		s.replay.received.Store(s.replay.cut.Sequence)
		return gstorm.ErrFinished
	}
	return s.resume(ctx, source)
}

// receivePast is Receive for a replay.
func (s *stream) receivePast(ctx context.Context) ([]broker.Message, error) {
	r := s.replay
	r.received.Store(s.at.Sequence)
	if s.at.Sequence >= r.end {
		return nil, gstorm.ErrFinished
	}
	messages, err := s.receive(ctx)
	if len(messages) > 0 || err != nil {
		return slices.DeleteFunc(messages, func(m broker.Message) bool { return m.Place.(stored).Sequence > r.end }), err
	}
	about, err := s.consumer.Info(ctx)
	switch {
	case err != nil || about.NumPending > 0:
		return nil, err
	case about.Delivered.Consumer != s.log.received || s.log.broken:
		return nil, errors.New("messages may be lost with a connection")
	}
	source, err := s.inspect(ctx) // the rest has other subjects, or was removed
	if err != nil {
		return nil, err
	}
	err = s.removed(s.at.Sequence+1, source.CachedInfo().State.FirstSeq)
	s.at.Sequence = r.end
	return nil, err
}
