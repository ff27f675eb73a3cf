package redis

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
)

const (
	// atOnce is how many messages are received at once.
	atOnce = 500
	// answerLimit limits how long the server may take to answer a command that does not wait.
	answerLimit = 10 * time.Second
	// wait is how long a command waits for messages.
	wait = time.Second
)

// connection has two connections to the server, because a command that waits for messages keeps its own busy. The bolt only has writer.
type connection struct {
	values catalog.Values
	task   *gstorm.TaskContext
	group  string
	reader redis.Conn // nil: not connected
	writer redis.Conn // nil: not connected
	lease  lease
}

// checkURL returns an error for a URL that can't be one of a server. It does not show the URL, which has the password.
func checkURL(v catalog.Values) error {
	if catalog.Unresolved(v.Text("url")) {
		return nil
	}
	u, err := url.Parse(v.Text("url"))
	if err != nil || u.Scheme != "redis" && u.Scheme != "rediss" || u.Host == "" {
		return errors.New("option url must be like redis://:password@host:6379/0")
	}
	return nil
}

// open connects anew.
func (c *connection) open(ctx context.Context, task *gstorm.TaskContext) error {
	c.disconnect() // it has failed
	c.task, c.group = task, broker.Group(c.values, task)
	var err error
	if c.reader, err = c.dial(ctx); err == nil {
		c.writer, err = c.dial(ctx)
	}
	if err != nil || c.values.Text("channel") != "" { // a cluster sends the messages of a channel to all nodes
		return err
	}
	return c.refuseCluster(ctx)
}

// refuseCluster returns an error for a node of a Redis Cluster, unless one shard has all keys. The client follows no redirects.
func (c *connection) refuseCluster(ctx context.Context) error {
	about, err := redis.String(c.do(ctx, c.writer, "CLUSTER", "INFO"))
	switch {
	case errors.As(err, new(redis.Error)): // it is no cluster, or the user may not ask
		return nil
	case err != nil || slices.Contains(strings.Fields(about), "cluster_size:1"):
		return err
	}
	return broker.Permanent(errCluster)
}

var errCluster = errors.New("the server is a node of a Redis Cluster, which is not supported: set the option url to a standalone server")

func (c *connection) dial(ctx context.Context) (redis.Conn, error) {
	limited, cancel := context.WithTimeout(ctx, answerLimit) // also for the login
	defer cancel()
	conn, err := redis.DialURLContext(limited, c.values.Text("url"))
	if err != nil {
		return nil, explain(err)
	}
	_, err = c.do(ctx, conn, "PING")
	return conn, err
}

// mend connects the writer anew if its connection is lost. The reader may not have noticed anything, or wait.
func (c *connection) mend(ctx context.Context) (err error) {
	if c.writer == nil || c.writer.Err() != nil {
		c.writer, err = c.dial(ctx)
	}
	return err
}

// do runs a command that does not wait.
func (c *connection) do(ctx context.Context, conn redis.Conn, command string, arguments ...any) (any, error) {
	limited, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	answer, err := redis.DoContext(conn, limited, command, arguments...)
	return answer, explain(err)
}

// Close disconnects.
func (c *connection) Close() error {
	c.release()
	c.disconnect()
	return nil
}

func (c *connection) disconnect() {
	for _, conn := range []redis.Conn{c.reader, c.writer} {
		if conn != nil {
			_ = conn.Close() // nothing is under way
		}
	}
}

// temporary are the beginnings of the server's errors that end without a change of the topology.
var temporary = []string{"LOADING", "READONLY", "CLUSTERDOWN", "TRYAGAIN", "MASTERDOWN", "BUSY ", "OOM", "NOREPLICAS", "MISCONF", "ERR max number of clients"}

// refused reports whether an error is the server's answer to a command, which will be the same next time.
func refused(err error) bool {
	var answer redis.Error
	if !errors.As(err, &answer) {
		return false
	}
	for _, prefix := range temporary {
		if strings.HasPrefix(answer.Error(), prefix) {
			return false
		}
	}
	return true
}

// explain marks an error of the client if waiting does not mend it.
func explain(err error) error {
	if !refused(err) {
		return err
	}
	switch code, _, _ := strings.Cut(err.Error(), " "); {
	case code == "NOGROUP", err.Error() == "ERR no such key", strings.HasPrefix(err.Error(), "ERR The XGROUP subcommand requires the key"):
		return errNoGroup
	case code == "MOVED", code == "ASK", code == "CROSSSLOT":
		return broker.Permanent(fmt.Errorf("%w: %w", errCluster, err))
	}
	return broker.Permanent(fmt.Errorf("redis refuses: %w", err))
}
