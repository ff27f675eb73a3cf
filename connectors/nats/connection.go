package nats

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// answerLimit limits how long the server may take to answer.
const answerLimit = 10 * time.Second

// notInNames are the characters that the names of consumers and queue groups can't have.
const notInNames = " .*>/\\"

// connectionOptions are the options of the spout and the bolt about the server.
func connectionOptions() []catalog.Option {
	return append([]catalog.Option{
		{Name: "url", Type: catalog.Texts, Required: true, Doc: "one or more servers, such as `nats://user:$secret:NATS_PASSWORD@host:4222`"},
		{Name: "credentials", Type: catalog.Text, File: catalog.Support, Doc: "file with the user's credentials, for example `$secretfile:NATS_CREDENTIALS`"},
	}, broker.TLSOptions()...)
}

// checkConnection returns an error for connectionOptions that can't work.
func checkConnection(v catalog.Values) error {
	for _, url := range v.Texts("url") {
		if !strings.Contains(url, "://") && !catalog.Unresolved(url) {
			return errors.New("option url must be like nats://host:4222")
		}
	}
	return broker.CheckTLS(v)
}

// connection is a connection to the server, which the library opens again by itself.
type connection struct {
	values catalog.Values
	task   *gstorm.TaskContext
	conn   *nats.Conn // nil: not connected yet
	group  string
}

// open connects, unless that was done before.
func (c *connection) open(task *gstorm.TaskContext) error {
	if c.conn != nil && !c.conn.IsClosed() {
		return nil
	}
	c.task = task
	c.group = strings.Map(func(r rune) rune {
		if strings.ContainsRune(notInNames, r) {
			return '_'
		}
		return r
	}, broker.Group(c.values, task))
	options := []nats.Option{nats.Name("gstorm " + task.Topology + " " + task.Component), nats.MaxReconnects(-1), nats.ReconnectWait(time.Second), nats.Timeout(answerLimit / 2)}
	options = append(options, nats.PingInterval(answerLimit)) // the library's default is two minutes, and it gives up only after several pings
	if file := c.values.Text("credentials"); file != "" {
		options = append(options, nats.UserCredentials(file))
	}
	config, err := broker.TLS(c.values)
	if err != nil {
		return broker.Permanent(err)
	}
	if config != nil {
		options = append(options, nats.Secure(config))
	}
	c.conn, err = nats.Connect(strings.Join(c.values.Texts("url"), ","), options...)
	return explain(err)
}

// Close disconnects.
func (c *connection) Close() error {
	if c.conn != nil {
		c.conn.Close()
	}
	return nil
}

// advice says what to do about errors that waiting does not mend.
var advice = []struct {
	of  error
	say string
}{
	{nats.ErrAuthorization, "the server refuses the user or password in the option url"},
	{nats.ErrAuthExpired, "the credentials have expired"},
	{nats.ErrAuthRevoked, "the credentials were revoked"},
	{nats.ErrPermissionViolation, "the user has no right to do so"},
	{nats.ErrSecureConnRequired, "the server only takes encrypted connections: set tls: true"},
	{nats.ErrSecureConnWanted, "the server does not encrypt connections: remove tls: true"},
	{jetstream.ErrStreamNotFound, "there is no such stream: create it, or correct its name"},
	{jetstream.ErrConsumerMultipleFilterSubjectsNotSupported, "a server before 2.10 filters a stream by one subject only: give one in the option subjects, or upgrade the server"},
	{jetstream.ErrJetStreamNotEnabled, "the server has no JetStream: start it with -js"},
	{jetstream.ErrJetStreamNotEnabledForAccount, "the user's account has no JetStream"},
}

// explain adds advice to an error of the client, and marks it if waiting does not mend it.
func explain(err error) error {
	for _, a := range advice {
		if errors.Is(err, a.of) {
			return broker.Permanent(fmt.Errorf("%s: %w", a.say, err))
		}
	}
	return err
}

// metadata returns the values of the option metadata. about is nil without a stream. The error says that one of them is not valid UTF-8.
func (c *connection) metadata(subject string, header nats.Header, about *jetstream.MsgMetadata) (values []any, err error) {
	names := c.values.Texts("metadata")
	values = make([]any, len(names))
	for i, name := range names {
		switch {
		case name == "subject":
			if values[i] = subject; !utf8.ValidString(subject) {
				err = fmt.Errorf("the subject %q is not valid UTF-8: remove subject from the option metadata to read the message", subject)
			}
		case name == "headers":
			all := make(map[string]any, len(header))
			for key := range header {
				value := header.Get(key)
				if all[key] = value; !utf8.ValidString(key) || !utf8.ValidString(value) {
					err = fmt.Errorf("the header %q is not valid UTF-8: remove headers from the option metadata to read the message", key)
				}
			}
			values[i] = all
		case about == nil:
		case name == "sequence":
			values[i] = int64(about.Sequence.Stream)
		case name == "timestamp":
			values[i] = about.Timestamp.UnixMilli()
		}
	}
	return values, err
}
