package nats

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/gstorm/gstorm/connectors/broker"
)

// offset identifies a message. The times, in nanoseconds since 1970, tell it from one of another stream with the same name; 0: unknown.
type offset struct {
	Sequence uint64 `json:"sequence"`
	Time     int64  `json:"time"`    // of the message
	Created  int64  `json:"created"` // of the stream
}

// replaced says why a stream can't be the one of the offset; "": it can be.
func (o offset) replaced(now *jetstream.StreamInfo) string {
	switch {
	case o.Sequence > now.State.LastSeq:
		return fmt.Sprintf("the stream was read up to message %d, and now ends at %d, because it was created again", o.Sequence, now.State.LastSeq)
	case o.Created == 0 || o.Created == now.Created.UnixNano():
		return ""
	case now.State.Msgs > 0 && now.State.FirstTime.UnixNano() <= o.Time: // it was restored from a backup, with its messages
		return ""
	}
	return "the stream was deleted and created again"
}

// watch notices messages that the server skips. A consumer numbers its deliveries, to whichever task they go, so the sequence of the stream
// can only grow faster than that number if messages are missing.
type watch struct {
	last      jetstream.SequencePair // of the last first delivery
	begun     bool                   // last is known
	filtered  bool                   // the consumer skips other subjects
	compacted bool                   // the stream removes messages that newer ones replace, or that were acked
	blind     bool                   // the user may not read the state of the stream
}

// skipped returns the first sequence that is missing before a message, or 0.
func (w *watch) skipped(about *jetstream.MsgMetadata) uint64 {
	if about.NumDelivered > 1 {
		return 0
	}
	before, now, begun := w.last, about.Sequence, w.begun
	w.last, w.begun = now, true
	if !begun || w.filtered || w.compacted || w.blind || now.Consumer <= before.Consumer || now.Stream <= before.Stream+now.Consumer-before.Consumer {
		return 0
	}
	return before.Stream + 1
}

// inspect returns the stream with its current state.
func (s *stream) inspect(ctx context.Context) (jetstream.Stream, error) {
	source, err := s.js.Stream(ctx, s.name)
	if err != nil {
		return nil, explain(fmt.Errorf("stream %q: %w", s.name, err))
	}
	return source, nil
}

// recognize returns an error if the stream is not the one of the offset. If the user accepts that, it moves the offset to the beginning.
func (s *stream) recognize(now *jetstream.StreamInfo) (replaced bool, err error) {
	if lost := s.at.replaced(now); lost != "" {
		if err := broker.Gap(s.task, s.name, lost); err != nil {
			return false, err
		}
		s.at, replaced = offset{}, true
	}
	s.at.Created = now.Created.UnixNano()
	subjects := s.values.Texts("subjects")
	s.watch = watch{
		filtered:  len(subjects) > 0 && !sameSubjects(subjects, now.Config.Subjects),
		compacted: now.Config.MaxMsgsPerSubject > 0 || now.Config.AllowRollup || now.Config.Retention != jetstream.LimitsPolicy,
	}
	return replaced, nil
}

// removed returns an error if retention has removed the messages from a sequence up to before first, unless the user accepts that.
func (s *stream) removed(from, first uint64) error {
	if from >= first {
		return nil
	}
	return broker.Gap(s.task, s.name, fmt.Sprintf("the messages from %d to %d were removed before they were read (by the limits of the stream, or a purge)", from, first-1))
}

// checkBatch returns an error if retention has removed messages before those of a batch. Single deleted ones are no gap.
func (s *stream) checkBatch(ctx context.Context, batch []delivery) error {
	var source jetstream.Stream
	for _, d := range batch {
		from := s.watch.skipped(d.about)
		if from == 0 {
			continue
		}
		if source == nil {
			var err error
			if source, err = s.inspect(ctx); err != nil {
				return err
			}
		}
		if err := s.removed(from, min(d.about.Sequence.Stream, source.CachedInfo().State.FirstSeq)); err != nil {
			return err
		}
	}
	return nil
}

// checkIdle returns an error if the stream was deleted. A request to a consumer that is gone may just get no answer.
func (s *stream) checkIdle(ctx context.Context) error {
	if s.watch.blind || !s.conn.IsConnected() {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	source, err := s.inspect(limited)
	if errors.Is(err, jetstream.ErrStreamNotFound) || err == nil && source.CachedInfo().Created.UnixNano() != s.at.Created {
		return errors.New("the stream was deleted") // Connect finds out what that means
	}
	return nil
}

// denied reports whether the server has refused the request for the state of the stream.
func (s *stream) denied() bool {
	err := s.conn.LastError()
	return errors.Is(err, nats.ErrPermissionViolation) && deniedSubject(err) == jetstream.DefaultAPIPrefix+"STREAM.INFO."+s.name
}

func sameSubjects(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
