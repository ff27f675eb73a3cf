package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// writer publishes messages. It implements broker.Writer.
type writer struct {
	connection
	subject *broker.Template
	encoder *codec.Encoder
	js      jetstream.JetStream
	denials *denials
	longest int // length of the longest subject of the last write
	tooLong int // length of a subject for which the server has closed the connection; 0: none
}

// Connect implements broker.Writer.
func (w *writer) Connect(_ context.Context, task *gstorm.TaskContext) error {
	if w.conn != nil && strings.Contains(strings.ToLower(fmt.Sprint(w.conn.LastError())), "maximum control line") { // the server does not announce the limit
		w.tooLong = w.longest
	}
	if err := w.open(task); err != nil {
		return err
	}
	w.denials = cmp.Or(w.denials, &denials{noted: make(chan struct{}, 1)})
	w.conn.SetErrorHandler(w.denials.note)
	var err error
	w.js, err = jetstream.New(w.conn, jetstream.WithPublishAsyncTimeout(answerLimit))
	return err
}

// part writes a value so that it can be one part of a subject.
func part(value string) string {
	if value == "" {
		return "_"
	}
	return strings.NewReplacer(".", "%2E", "*", "%2A").Replace(url.PathEscape(value))
}

// Write implements broker.Writer.
func (w *writer) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	messages := make([]*nats.Msg, len(tuples)) // nil: the tuple has failed
	w.longest = 0
	failed, err := broker.Prepare(tuples, func(i int, t *gstorm.Tuple) (err error) {
		messages[i], err = w.message(ctx, t, broker.MessageID(c, i))
		return err
	})
	if err != nil {
		return err
	}
	answers := make([]jetstream.PubAckFuture, len(messages))
	for i, m := range messages {
		switch {
		case m == nil:
			continue
		case w.values.Bool("stored"):
			answers[i], err = w.js.PublishMsgAsync(m)
		default:
			err = w.conn.PublishMsg(m)
		}
		if errors.Is(err, nats.ErrMaxPayload) {
			failed[i] = badtuple.Mark(fmt.Errorf("a message of %d bytes is, with its headers, larger than the server takes (%d, max_payload of its configuration)", len(m.Data), w.conn.MaxPayload()))
		} else if err != nil {
			return explain(err)
		}
	}
	denied, err := w.denials.take(ctx, w.conn)
	if err != nil {
		return err
	}
	for i, m := range messages {
		if m != nil && denied[m.Subject] != nil {
			answers[i], failed[i] = nil, fmt.Errorf("the user may not publish to the subject: %w", denied[m.Subject])
		}
	}
	if err := w.await(ctx, answers, failed, c.Writer != ""); err != nil {
		return err
	}
	return broker.Refused(failed)
}

// message returns the message for a tuple. id may be empty.
func (w *writer) message(ctx context.Context, t *gstorm.Tuple, id string) (*nats.Msg, error) {
	subject, err := w.subject.Fill(t, part)
	if err != nil {
		return nil, err
	}
	if w.tooLong > 0 && len(subject) >= w.tooLong {
		return nil, fmt.Errorf("a subject of %d bytes is longer than the server takes (max_control_line of its configuration)", len(subject))
	}
	w.longest = max(w.longest, len(subject))
	m := &nats.Msg{Subject: subject}
	if m.Data, err = w.encoder.Append(ctx, nil, t); err != nil {
		return nil, err
	}
	if id != "" {
		m.Header = nats.Header{jetstream.MsgIDHeader: {id}}
	}
	return m, nil
}

// await waits until a stream has stored the messages, and adds those that none has to failed. With IDs, a message that may be stored is an
// error instead, because all of them can be sent again.
func (w *writer) await(ctx context.Context, answers []jetstream.PubAckFuture, failed gstorm.TupleErrors, ids bool) error {
	for i, answer := range answers {
		if answer == nil {
			continue
		}
		select {
		case <-answer.Ok():
		case err := <-answer.Err():
			var api *jetstream.APIError
			subject := answer.Msg().Subject
			refused := errors.As(err, &api) && (api.Code < http.StatusInternalServerError || strings.Contains(api.Description, "per subject exceeded"))
			if errors.Is(err, jetstream.ErrNoStreamResponse) || errors.Is(err, nats.ErrNoResponders) {
				_, missing := w.js.StreamNameBySubject(ctx, subject)
				refused = errors.Is(missing, jetstream.ErrStreamNotFound) // otherwise the server has just begun
				err = fmt.Errorf("no stream stores the subject %q: create one, or set stored: false: %w", subject, err)
			}
			if ids && !refused {
				return err
			}
			failed[i] = err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
