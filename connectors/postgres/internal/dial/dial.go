// Package dial opens connections to PostgreSQL that notice when they are dead.
package dial

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/internal/liveness"
)

// workingQuery finds the backend with a process ID if it is busy, and not waiting for its client. PgBouncer hides that ID, so any statement
// of gstorm that has been running for about as long counts too.
const workingQuery = `SELECT 1 FROM pg_stat_activity WHERE state = 'active' AND coalesce(wait_event_type, '') NOT IN ('Client', 'Activity')
	AND (pid::text = $1 OR application_name = 'gstorm' AND backend_type = 'client backend' AND query_start < now() - interval '10 seconds')`

// isWorking is the liveness.Probe for the backend with a process ID.
func isWorking(ctx context.Context, config *pgconn.Config, pid uint32) bool {
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return errors.As(err, new(*pgconn.PgError))
	}
	defer func() { _ = conn.Close(ctx) }() // it has only read
	result := conn.ExecParams(ctx, workingQuery, [][]byte{fmt.Append(nil, pid)}, nil, nil, nil).Read()
	return len(result.Rows) > 0 || errors.As(result.Err, new(*pgconn.PgError))
}

// Connect opens a connection that fails with liveness.ErrSilent instead of waiting for ever. plain is the configuration for the
// connections that ask whether the server is working. Connect changes config.
func Connect(ctx context.Context, config, plain *pgconn.Config) (*pgconn.PgConn, error) {
	var last atomic.Pointer[liveness.Conn] // several hosts may be tried, and a cancellation dials again
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		limited, cancel := context.WithTimeout(ctx, max(liveness.AnswerLimit, config.ConnectTimeout))
		defer cancel()
		socket, err := plain.DialFunc(limited, network, address)
		if err != nil {
			return nil, err
		}
		watched := liveness.Watch(socket, func(ctx context.Context, pid uint32) bool { return isWorking(ctx, plain, pid) })
		last.Store(watched)
		return watched, nil
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err == nil {
		last.Load().SetSession(conn.PID())
	}
	return conn, err
}
