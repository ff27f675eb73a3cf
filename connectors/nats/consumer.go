package nats

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/gstorm/gstorm/connectors/broker"
)

// join uses the durable consumer of the group, and creates it if there is none. now is nil if the user may not read the state of the stream.
func (s *stream) join(ctx context.Context, now *jetstream.StreamInfo) (err error) {
	replaced := false
	if now == nil {
		s.watch = watch{blind: true}
	} else if replaced, err = s.recognize(now); err != nil {
		return err
	}
	consumer, err := s.js.Consumer(ctx, s.name, s.group)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		consumer, err = s.create(ctx, replaced)
	}
	if err != nil {
		return explain(fmt.Errorf("stream %q: %w", s.name, err))
	}
	about := consumer.CachedInfo()
	reads := about.Config.FilterSubjects
	if about.Config.FilterSubject != "" {
		reads = []string{about.Config.FilterSubject}
	}
	if err := s.checkSubjects(reads, about.Config, now); err != nil {
		return err
	}
	if s.consumer == nil && !s.resumes && now != nil {
		s.warnOfSkipped(about, now)
	}
	s.consumer = consumer
	if now == nil {
		return nil
	}
	w := &s.watch
	w.filtered = len(reads) > 0 && !sameSubjects(reads, now.Config.Subjects)
	w.last = jetstream.SequencePair{Stream: about.Delivered.Stream, Consumer: about.Delivered.Consumer}
	// What is removed before the first read of a stream's backlog is no gap.
	w.begun = w.last.Consumer > 0 || w.last.Stream >= now.State.LastSeq
	if !w.begun || w.filtered || w.compacted {
		return nil
	}
	w.last.Stream = max(w.last.Stream+1, now.State.FirstSeq) - 1
	return s.removed(about.Delivered.Stream+1, now.State.FirstSeq)
}

// create creates the durable consumer. Another task may have been faster, with the same configuration.
func (s *stream) create(ctx context.Context, replaced bool) (jetstream.Consumer, error) {
	config := jetstream.ConsumerConfig{Durable: s.group, AckPolicy: jetstream.AckExplicitPolicy, AckWait: ackWait, MaxAckPending: mostOpen}
	s.filter(&config)
	if s.values.Text("start") == broker.StartNew && !replaced {
		config.DeliverPolicy = jetstream.DeliverNewPolicy
		if s.consumer != nil {
			if err := broker.Gap(s.task, s.name, fmt.Sprintf("the consumer %s was deleted during the run, with its offset", s.group)); err != nil {
				return nil, err
			}
		}
	}
	consumer, err := s.js.CreateOrUpdateConsumer(ctx, s.name, config)
	if errors.Is(err, jetstream.ErrConsumerMultipleFilterSubjectsNotSupported) { // the server has created it without a filter
		err = errors.Join(err, s.js.DeleteConsumer(ctx, s.name, s.group))
	}
	return consumer, err
}

// checkSubjects refuses a consumer that reads other subjects than the option says. An update would keep its offset, and so skip the backlog of
// the new subjects. Without the option, a consumer that the user has created keeps its filter.
func (s *stream) checkSubjects(reads []string, config jetstream.ConsumerConfig, now *jetstream.StreamInfo) error {
	wanted := s.values.Texts("subjects")
	all := func(subjects []string) bool {
		return len(subjects) == 0 || now != nil && sameSubjects(subjects, now.Config.Subjects)
	}
	own := config.AckWait == ackWait && config.MaxAckPending == mostOpen
	if sameSubjects(reads, wanted) || all(reads) && all(wanted) || len(wanted) == 0 && !own {
		return nil
	}
	return broker.Permanent(fmt.Errorf("the consumer %[1]s of stream %[2]s reads %[3]s, but the option subjects says %[4]s: set another group, or delete the consumer and its offset (nats consumer rm %[2]s %[1]s)",
		s.group, s.name, describe(reads), describe(wanted)))
}

func describe(subjects []string) string {
	if len(subjects) == 0 {
		return "all subjects"
	}
	return fmt.Sprintf("%q", subjects)
}
