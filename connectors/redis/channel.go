package redis

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
)

// published is a message of a channel.
type published struct {
	channel string
	number  int64 // among those that were received
}

// String implements fmt.Stringer.
func (p published) String() string { return fmt.Sprintf("channel %s, message %d", p.channel, p.number) }

// channel listens to a channel or a pattern. It implements broker.Client.
type channel struct {
	connection
	received int64
}

// Connect implements broker.Client.
func (c *channel) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	if err := c.open(ctx, task); err != nil || task.Index > 0 {
		return err
	}
	name := c.values.Text("channel")
	if strings.ContainsAny(name, "*?[") {
		return redis.PubSubConn{Conn: c.reader}.PSubscribe(name)
	}
	return redis.PubSubConn{Conn: c.reader}.Subscribe(name)
}

// Receive implements broker.Client.
func (c *channel) Receive(ctx context.Context) ([]broker.Message, error) {
	if c.task.Index > 0 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	subscription := redis.PubSubConn{Conn: c.reader}
	ping := time.AfterFunc(answerLimit, func() { _ = subscription.Ping("") }) // a quiet channel looks like a dead connection
	defer ping.Stop()
	limited, cancel := context.WithTimeout(ctx, 2*answerLimit)
	defer cancel()
	switch received := subscription.ReceiveContext(limited).(type) {
	case error:
		return nil, explain(received)
	case redis.Message:
		c.received++
		return []broker.Message{{Data: received.Data, Place: published{received.Channel, c.received}}}, nil
	}
	return nil, nil // the answer to the subscription, or to a ping
}

// Settle implements broker.Client. Redis does not want to know.
func (c *channel) Settle(context.Context, []fmt.Stringer) error { return nil }
