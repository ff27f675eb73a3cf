package mqtt

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/codec"
)

// idProperty is the user property with the ID of a message.
const idProperty = "message_id"

// writer publishes messages. It implements broker.Writer.
type writer struct {
	connection
	topic   *broker.Template
	encoder *codec.Encoder
	up      chan struct{} // closed after the first connection
	largest atomic.Uint32 // size of the largest packet that the broker takes; 0: no limit
}

// Connect implements broker.Writer.
func (w *writer) Connect(ctx context.Context, _ *gstorm.TaskContext) error {
	err := w.open(ctx, "", func(c *autopaho.ClientConfig) {
		c.CleanStartOnInitialConnection = true
		w.up = make(chan struct{})
		first := sync.OnceFunc(func() { close(w.up) })
		c.OnConnectionUp = func(_ *autopaho.ConnectionManager, answer *paho.Connack) {
			w.largest.Store(0)
			if p := answer.Properties; p != nil && p.MaximumPacketSize != nil {
				w.largest.Store(*p.MaximumPacketSize)
			}
			first()
		}
	})
	if err == nil {
		<-w.up // the library reports the connection just before it calls OnConnectionUp
	}
	return err
}

// check returns an error for a message for which the broker would close the connection, which fails all messages after it too.
func (w *writer) check(m *paho.Publish) error {
	switch {
	case m.Topic == "":
		return errors.New("the topic is empty")
	case len(m.Topic) > math.MaxUint16:
		return fmt.Errorf("a topic of %d bytes is longer than MQTT allows (%d)", len(m.Topic), math.MaxUint16)
	case !utf8.ValidString(m.Topic) || strings.ContainsFunc(m.Topic, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Noncharacter_Code_Point) }):
		return fmt.Errorf("the topic %q has a control character or is not valid UTF-8", m.Topic)
	}
	size, err := m.Packet().WriteTo(io.Discard)
	if limit := int64(w.largest.Load()); err == nil && limit > 0 && size > limit {
		return fmt.Errorf("a message of %d bytes is larger than the broker takes (%d, its maximum packet size)", size, limit)
	}
	return err
}

// escapes are for values in topics.
var escapes = strings.NewReplacer("%", "%25", "/", "%2F", "+", "%2B", "#", "%23", "\x00", "%00")

// Write implements broker.Writer.
func (w *writer) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	messages := make([]*paho.Publish, len(tuples)) // nil: the tuple has failed
	failed, err := broker.Prepare(tuples, func(i int, t *gstorm.Tuple) error {
		topic, err := w.topic.Fill(t, escapes.Replace)
		if err != nil {
			return err
		}
		payload, err := w.encoder.Append(ctx, nil, t)
		if err != nil {
			return err
		}
		m := &paho.Publish{QoS: 1, Topic: topic, Payload: payload, Retain: w.values.Bool("retain")}
		if id := broker.MessageID(c, i); id != "" {
			m.Properties = &paho.PublishProperties{User: paho.UserProperties{{Key: idProperty, Value: id}}}
		}
		if err := w.check(m); err != nil {
			return err
		}
		messages[i] = m
		return nil
	})
	if err != nil {
		return err
	}
	for i, m := range messages {
		if m == nil {
			continue
		}
		answer, err := w.manager.Publish(ctx, m)
		if err != nil && answer != nil { // the broker has answered
			failed[i] = fmt.Errorf("the broker refuses the message to %s: %w", m.Topic, err)
		} else if err != nil {
			return err
		}
	}
	return broker.Refused(failed)
}
