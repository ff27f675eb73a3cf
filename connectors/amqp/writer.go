package amqp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rabbitmq/amqp091-go"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/codec"
)

const (
	// mostReturned is how many messages the server may return before they are looked at. The library would wait if there were more.
	mostReturned = 1000
	// mostKeyBytes is the protocol's limit for a routing key.
	mostKeyBytes = 255
)

// writer publishes messages. It implements broker.Writer.
type writer struct {
	connection
	key      *broker.Template
	encoder  *codec.Encoder
	own      gstorm.Commit // names the last batch that was no group of a checkpoint, for the IDs of its messages
	task     *gstorm.TaskContext
	returned chan amqp091.Return
	closed   chan *amqp091.Error
}

// Connect implements broker.Writer.
func (w *writer) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	w.task = task
	if err := w.open(ctx, task); err != nil {
		return err
	}
	if exchange := w.values.Text("exchange"); exchange != "" {
		// the type does not matter in a passive declaration, which only asks whether there is one
		if err := w.channel.ExchangeDeclarePassive(exchange, "direct", true, false, false, false, nil); err != nil {
			return explain(fmt.Errorf("exchange %q: %w", exchange, err))
		}
	}
	w.returned = w.channel.NotifyReturn(make(chan amqp091.Return, mostReturned))
	w.closed = w.channel.NotifyClose(make(chan *amqp091.Error, 1))
	return explain(w.channel.Confirm(false))
}

// Write implements broker.Writer.
func (w *writer) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	if c.Writer == "" {
		w.own.Number++
		c = w.own
	}
	messages := make([]outgoing, 0, len(tuples))
	failed, err := broker.Prepare(tuples, func(i int, t *gstorm.Tuple) error {
		m, err := w.message(ctx, t)
		if err != nil {
			return err
		}
		m.tuple, m.MessageId = i, broker.MessageID(c, i)
		messages = append(messages, m)
		return nil
	})
	if err != nil {
		return err
	}
	for some := range slices.Chunk(messages, cap(w.returned)) {
		if err := w.publish(ctx, some, failed); err != nil {
			return err
		}
	}
	return broker.Refused(failed)
}

// message returns the message for a tuple, without an ID.
func (w *writer) message(ctx context.Context, t *gstorm.Tuple) (outgoing, error) {
	key, err := w.key.Fill(t, nil)
	if err != nil {
		return outgoing{}, err
	}
	if len(key) > mostKeyBytes {
		return outgoing{}, fmt.Errorf("a routing key has %d bytes, and may have %d", len(key), mostKeyBytes)
	}
	body, err := w.encoder.Append(ctx, nil, t)
	return outgoing{key: key, Publishing: amqp091.Publishing{Body: body, ContentType: w.encoder.MediaType(), DeliveryMode: amqp091.Persistent}}, err
}

// outgoing is a message with its routing key.
type outgoing struct {
	key   string
	tuple int // its position
	amqp091.Publishing
}

// publish publishes messages, and adds the refused ones to failed. For some of them the server closes the channel, without saying which one it
// was. Then the unconfirmed messages are published again one by one.
func (w *writer) publish(ctx context.Context, messages []outgoing, failed gstorm.TupleErrors) error {
	unconfirmed, err := w.send(ctx, messages, failed)
	if !aboutMessage(err) {
		return explain(err)
	}
	if err := w.Connect(ctx, w.task); err != nil {
		return err
	}
	if len(messages) == 1 {
		failed[messages[0].tuple] = fmt.Errorf("the server refuses a message with the routing key %q: %w", messages[0].key, err)
		return nil
	}
	for one := range slices.Chunk(unconfirmed, 1) {
		if err := w.publish(ctx, one, failed); err != nil {
			return err
		}
	}
	return nil
}

// aboutMessage reports whether the server has closed the channel because of one message: it is too large, or the user has no right to its
// routing key.
func aboutMessage(err error) bool {
	var answer *amqp091.Error
	return errors.As(err, &answer) &&
		(answer.Code == amqp091.PreconditionFailed || answer.Code == amqp091.AccessRefused && strings.Contains(answer.Reason, "access to topic"))
}

// send publishes messages once, and adds those that the server returns or rejects to failed. If the channel is closed meanwhile, it returns the
// reason, and the messages without a confirmation.
func (w *writer) send(ctx context.Context, messages []outgoing, failed gstorm.TupleErrors) (unconfirmed []outgoing, err error) {
	confirmations := make([]*amqp091.DeferredConfirmation, 0, len(messages))
	for _, m := range messages {
		c, err := w.channel.PublishWithDeferredConfirmWithContext(ctx, w.values.Text("exchange"), m.key, true, false, m.Publishing)
		if err != nil && !w.channel.IsClosed() {
			return nil, err
		}
		if err != nil {
			break
		}
		confirmations = append(confirmations, c)
	}
	for i, c := range confirmations {
		confirmed, err := c.WaitContext(ctx)
		if err != nil {
			return nil, fmt.Errorf("the server has not confirmed a message: %w", err)
		}
		if !confirmed {
			unconfirmed = append(unconfirmed, messages[i])
		}
	}
	unconfirmed = append(unconfirmed, messages[len(confirmations):]...)
	if err := w.noteReturned(messages, failed); err != nil {
		return nil, err
	}
	if len(unconfirmed) > 0 && w.channel.IsClosed() {
		return unconfirmed, w.whyClosed(ctx)
	}
	for _, m := range unconfirmed {
		failed[m.tuple] = fmt.Errorf("the server has rejected a message with the routing key %q: a queue is full (x-overflow: reject-publish), or can't store it", m.key)
	}
	return nil, nil
}

// whyClosed returns the reason for which the channel was closed.
func (w *writer) whyClosed(ctx context.Context) error {
	select {
	case reason := <-w.closed:
		if reason != nil {
			return reason
		}
	case <-ctx.Done():
	}
	return errors.New("the connection was lost")
}

// noteReturned adds the messages that no queue takes to failed. The server returns them before it confirms them.
func (w *writer) noteReturned(messages []outgoing, failed gstorm.TupleErrors) error {
	for len(w.returned) > 0 {
		r := <-w.returned
		i := slices.IndexFunc(messages, func(m outgoing) bool { return m.MessageId == r.MessageId })
		if i < 0 {
			return fmt.Errorf("the server has returned a message with the unknown id %q", r.MessageId)
		}
		remedy := fmt.Sprintf("bind one to the exchange %q by it", r.Exchange)
		if r.Exchange == "" {
			remedy = "create a queue of that name, or set the option exchange"
		}
		failed[messages[i].tuple] = fmt.Errorf("no queue takes messages with the routing key %q: %s (%s)", r.RoutingKey, remedy, r.ReplyText)
	}
	return nil
}
