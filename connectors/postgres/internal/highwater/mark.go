// Package highwater notices the events after which the offset in a polled table no longer tells new rows from those that were read. The
// usual one is a database that has gone back in time, so that new rows get keys which the offset has passed.
//
// Before the spout reads rows, it stores their highest key in gstorm_positions: the high-water mark. So the mark is never below an offset,
// unless the database was restored. Unlike the sequence, it stays there when the application adds rows. The offset of the group would not
// do, because it is stored after the checkpoint, and lags after a crash.
package highwater

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// Mark is the high-water mark of a group. Keys are in their text form.
type Mark struct {
	// Group is that of the spout; "": it can't use gstorm_positions, and the methods do nothing.
	Group string
	// KeyType is the type of the key in SQL, with its collation.
	KeyType string
}

const store = `INSERT INTO gstorm_positions AS p VALUES ($1, $2) ON CONFLICT ("group") DO UPDATE SET position = excluded.position`

// Set stores a key as the mark.
func (m Mark) Set(ctx context.Context, conn *pgconn.PgConn, key string) error {
	_, err := m.query(ctx, conn, store, key)
	return err
}

// Raise is Set, unless the mark is higher.
func (m Mark) Raise(ctx context.Context, conn *pgconn.PgConn, key string) error {
	_, err := m.query(ctx, conn, fmt.Sprintf("%s WHERE p.position::%s < excluded.position::%[2]s", store, m.KeyType), key)
	return err
}

// Below returns the mark if it is lower than a key; "": it is not, or there is none.
func (m Mark) Below(ctx context.Context, conn *pgconn.PgConn, key string) (string, error) {
	// The CASE keeps the server from casting the positions of other groups.
	return m.query(ctx, conn, fmt.Sprintf(`SELECT position FROM gstorm_positions
		WHERE "group" = $1 AND CASE WHEN "group" = $1 THEN position::%s < $2::text::%[1]s END`, m.KeyType), key)
}

// query returns the first value of a statement whose parameters are the name of the mark and a key.
func (m Mark) query(ctx context.Context, conn *pgconn.PgConn, sql, key string) (string, error) {
	if m.Group == "" {
		return "", nil
	}
	return first(ctx, conn, sql, m.Group+" high-water mark", key)
}

// first returns the first value of a statement; "": it has no row.
func first(ctx context.Context, conn *pgconn.PgConn, sql string, parameters ...string) (string, error) {
	var values [][]byte
	for _, parameter := range parameters {
		values = append(values, []byte(parameter))
	}
	result := conn.ExecParams(ctx, sql, values, nil, nil, nil).Read()
	if len(result.Rows) == 0 {
		return "", result.Err
	}
	return string(result.Rows[0][0]), result.Err
}
