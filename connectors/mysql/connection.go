package mysql

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/liveness"
	"github.com/gstorm/gstorm/connectors/mysql/internal/encryption"
)

const (
	// silence is how long a server may take to accept a connection, or send nothing of its binlog, not even a heartbeat.
	silence = 30 * time.Second
	// idleSeconds is how long the server waits for a connection that backpressure holds up.
	idleSeconds = "604800"
	// session makes values and literals independent of the server's defaults.
	session = "SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION', autocommit = 1, sql_select_limit = 18446744073709551615, sql_safe_updates = 0, " +
		"sql_quote_show_create = 1, sql_auto_is_null = 0, sql_big_selects = 1, wait_timeout = " + idleSeconds + ", net_write_timeout = " + idleSeconds
)

// address is what the option url says.
type address struct{ host, user, password, database string }

// parseURL reads the option url. Its error has no part of it, because of the password.
func parseURL(text string) (a address, err error) {
	scheme, rest, _ := strings.Cut(text, "://")
	if at := strings.LastIndexByte(rest, '@'); at >= 0 { // a secret is not escaped, and may have any character
		user, password, _ := strings.Cut(rest[:at], ":")
		a.user, a.password, rest = unescaped(user), unescaped(password), rest[at+1:]
	}
	u, err := url.Parse("//" + rest)
	if err != nil || scheme != "mysql" && scheme != "mariadb" || u.Hostname() == "" || len(u.Path) < len("/a") {
		return a, errors.New("option url must be like mysql://user:password@host:3306/name")
	}
	if u.RawQuery != "" {
		return a, errors.New("option url takes no parameters after ?: encryption has the options tls and tls_ca")
	}
	a.host, a.database = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "3306")), u.Path[1:]
	return a, nil
}

func unescaped(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// socket is a connection that can notice a server that has vanished.
type socket struct {
	net.Conn
	patience time.Duration // how long a read waits; 0: without end
}

// Read implements io.Reader.
func (s *socket) Read(into []byte) (int, error) {
	if s.patience > 0 {
		if err := s.SetReadDeadline(time.Now().Add(s.patience)); err != nil {
			return 0, err
		}
	}
	return s.Conn.Read(into)
}

// conn is a connection whose calls end with their contexts, after which it is closed.
type conn struct {
	*client.Conn
	socket *socket
	host   string
}

// connect opens a connection as the options url and tls say. Its calls fail with liveness.ErrSilent instead of waiting for ever.
func connect(ctx context.Context, v catalog.Values) (*conn, error) {
	var watched *liveness.Conn
	c, err := connectThrough(ctx, v, func(plain net.Conn) net.Conn {
		watched = liveness.Watch(plain, func(ctx context.Context, id uint32) bool { return isWorking(ctx, v, id) })
		return watched
	})
	if err == nil {
		watched.SetSession(c.GetConnectionID())
	}
	return c, err
}

// workingQuery finds the session with an ID if it is busy, and not waiting for its client. A proxy may hide that ID, so any statement of the
// same user that has been running for about as long counts too.
const workingQuery = `SELECT 1 FROM information_schema.processlist WHERE command <> 'Sleep' AND coalesce(state, '') NOT IN ('Sending to client', 'Writing to net')
	AND (id = %d OR user = substring_index(user(), '@', 1) AND command = 'Query' AND time >= 10)`

// isWorking is the liveness.Probe for the session with an ID.
func isWorking(ctx context.Context, v catalog.Values, id uint32) (found bool) {
	c, err := connectThrough(ctx, v, func(plain net.Conn) net.Conn { return plain })
	if err == nil {
		defer c.quit()
		err = c.each(ctx, fmt.Sprintf(workingQuery, id), func([][]byte) { found = true })
	}
	return found || errors.As(err, new(*serverError))
}

// connectThrough opens a connection on what wrap makes of its socket.
func connectThrough(ctx context.Context, v catalog.Values, wrap func(net.Conn) net.Conn) (*conn, error) {
	a, err := parseURL(v.Text("url"))
	if err != nil {
		return nil, broker.Permanent(err)
	}
	encrypted, err := encryption.Config(v)
	if err != nil {
		return nil, broker.Permanent(err)
	}
	ctx, cancel := context.WithTimeout(ctx, silence)
	defer cancel()
	plain, err := new(net.Dialer).DialContext(ctx, "tcp", a.host)
	if err != nil {
		return nil, err
	}
	c := &conn{host: a.host, socket: &socket{Conn: wrap(plain)}}
	defer context.AfterFunc(ctx, c.close)()
	dialed := func(context.Context, string, string) (net.Conn, error) { return c.socket, nil }
	c.Conn, err = client.ConnectWithDialer(ctx, "tcp", a.host, a.user, a.password, a.database, dialed, func(c *client.Conn) error {
		if encrypted != nil {
			encrypted.ServerName, _, _ = net.SplitHostPort(a.host) // parseURL has joined it
			c.SetTLSConfig(encrypted)
		}
		return nil
	})
	if err = explain(err); err == nil {
		err = c.exec(ctx, session)
	} else if encrypted != nil && strings.Contains(err.Error(), "does not support TLS") { // the library has no value for it
		err = broker.Permanent(fmt.Errorf("option tls: the server %s offers no encryption", a.host))
	} else if _, is := errors.AsType[x509.HostnameError](err); is {
		err = fmt.Errorf("%w: for the certificate that MySQL generates, set tls_ca to its ca.pem, and tls_verify: ca", err)
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// close ends the connection, and with it its transaction. c may be nil.
func (c *conn) close() {
	if c != nil {
		_ = c.socket.Close() // it may be closed already
	}
}

// quit closes a connection that no call uses, so that the server does not log it as aborted. c may be nil.
func (c *conn) quit() {
	if c != nil && c.socket.SetDeadline(time.Now().Add(time.Second)) == nil {
		_ = c.Quit() // nothing is lost by that
	}
	c.close()
}

func (c *conn) isMariaDB() bool { return strings.Contains(c.GetServerVersion(), "MariaDB") }

func (c *conn) execute(ctx context.Context, sql string) (*protocol.Result, error) {
	stop := context.AfterFunc(ctx, c.close)
	result, err := c.Execute(sql)
	if !stop() { // also after a success, because the connection is closed
		return nil, ctx.Err()
	}
	return result, explain(err)
}

// exec runs statements up to the first error.
func (c *conn) exec(ctx context.Context, statements ...string) error {
	for _, sql := range statements {
		if _, err := c.change(ctx, sql); err != nil {
			return err
		}
	}
	return nil
}

// change runs a statement and returns how many rows it has changed.
func (c *conn) change(ctx context.Context, sql string) (uint64, error) {
	result, err := c.execute(ctx, sql)
	if err != nil {
		return 0, err
	}
	defer result.Close()
	return result.AffectedRows, nil
}

// each runs a query and calls take with the texts of each row, which are valid during the call; nil is null.
// It holds one row at a time, so take must not use the connection.
func (c *conn) each(ctx context.Context, sql string, take func(texts [][]byte)) error {
	stop := context.AfterFunc(ctx, c.close)
	var texts [][]byte
	err := c.ExecuteSelectStreaming(sql, &protocol.Result{}, func(row []protocol.FieldValue) error {
		texts = texts[:0]
		for i := range row {
			text := row[i].AsString()
			if row[i].Type == protocol.FieldValueTypeNull {
				text = nil
			} else if text == nil {
				text = []byte{}
			}
			texts = append(texts, text)
		}
		take(texts)
		return nil
	}, func(result *protocol.Result) error {
		for _, field := range result.Fields {
			field.Type = protocol.MYSQL_TYPE_VAR_STRING // the library would parse numbers
		}
		return nil
	})
	if !stop() {
		return ctx.Err()
	}
	return explain(err)
}

// query returns the rows of a query. Null is "".
func (c *conn) query(ctx context.Context, sql string) (rows [][]string, err error) {
	err = c.each(ctx, sql, func(texts [][]byte) {
		row := make([]string, len(texts))
		for i, text := range texts {
			row[i] = string(text)
		}
		rows = append(rows, row)
	})
	return rows, err
}

// one returns the first row of a query; nil: there is none.
func (c *conn) one(ctx context.Context, sql string) ([]string, error) {
	rows, err := c.query(ctx, sql)
	if len(rows) == 0 {
		return nil, err
	}
	return rows[0], nil
}

// ensure creates one of gstorm's own tables, unless there is one. A user who may not create it can still use it.
func (c *conn) ensure(ctx context.Context, table, create string) error {
	err := c.exec(ctx, "SELECT 1 FROM "+table+" LIMIT 0")
	if broker.IsPermanent(err) {
		err = c.exec(ctx, create)
	}
	if broker.IsPermanent(err) {
		return fmt.Errorf("the table %s can't be created. A user with the right to do so can: %s; GRANT SELECT, INSERT, UPDATE, DELETE ON %[1]s TO the user of the option url: %[3]w", table, create, err)
	}
	return err
}

// serverError is an error that the server has sent.
type serverError struct{ protocol.MyError }

func (e *serverError) Error() string { return fmt.Sprintf("mysql: %s (%d)", e.Message, e.Code) }

// code returns the number of an error that the server has sent; 0 for all others.
func code(err error) uint16 {
	if answer, is := errors.AsType[*serverError](err); is {
		return answer.Code
	}
	return 0
}

// Numbers of errors that the library has no names for.
const (
	errInsecureTransport = 3159
	errCheckViolated     = 3819
	errCannotConvert     = 3854
	errConversion        = 3988
)

// explain marks an error of the server if a retry does not fix it: a wrong password, a missing database, table, column or right. These
// have the SQLSTATE classes 28, 3D and 42, but so do the limits of a user's connections.
func explain(err error) error {
	answer, is := errors.AsType[*protocol.MyError](err)
	if err == nil {
		return nil
	} else if !is {
		return fmt.Errorf("mysql: %w", err) // a log would print the stack that the library's errors have
	}
	told := &serverError{*answer}
	told.Message, told.State = strings.Clone(told.Message), strings.Clone(told.State) // they point into the library's buffers
	switch {
	case told.Code == protocol.ER_TOO_MANY_USER_CONNECTIONS, told.Code == protocol.ER_USER_LIMIT_REACHED:
		return told
	case told.Code == errInsecureTransport:
		return broker.Permanent(fmt.Errorf("%w: set the option tls", told))
	case told.in("28", "3D", "42"):
		return broker.Permanent(told)
	}
	return told
}

func (e *serverError) in(classes ...string) bool {
	return slices.ContainsFunc(classes, func(class string) bool { return strings.HasPrefix(e.State, class) })
}

// refused reports whether an error of the server is about the content of a row: its values, a constraint, a view's check, or a trigger.
func refused(err error) bool {
	answer, is := errors.AsType[*serverError](err)
	return is && (answer.in("01", "21", "22", "23", "44", "45") || slices.Contains([]uint16{
		protocol.ER_NO_DEFAULT_FOR_FIELD, protocol.ER_TRUNCATED_WRONG_VALUE_FOR_FIELD, protocol.ER_INVALID_CHARACTER_STRING, protocol.ER_WRONG_VALUE,
		protocol.ER_CANT_AGGREGATE_2COLLATIONS, protocol.ER_NO_PARTITION_FOR_GIVEN_VALUE, protocol.ER_VIEW_CHECK_FAILED, protocol.ER_SIGNAL_EXCEPTION,
		protocol.ER_TOO_BIG_ROWSIZE, errCheckViolated, errCannotConvert, errConversion}, answer.Code))
}
