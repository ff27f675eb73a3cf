// Package horizon follows the open write transactions of a PostgreSQL database.
package horizon

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/broker"
)

// Horizon finds up to which key a table is complete: no transaction can add a row before it any more. Transactions take their keys and end
// in different orders, so a visible row may have an invisible one before it.
//
// A transaction locks a table or a sequence before it takes a key, and until its end. So the highest key is noted first, and then who
// has such locks. The table is complete up to that key when all of them have ended. Transaction IDs would not do: one is assigned only
// after the key.
type Horizon struct {
	key     string   // highest one at an earlier look; empty: none
	writers []string // transactions that may have a lower key
}

// prepared stands for all prepared transactions. PREPARE TRANSACTION gives one another name, so any of them may be one that is waited for.
const prepared = "prepared"

// Look takes the highest visible key, and the result of a later call of Writers. It returns the key up to which the table is complete;
// empty: that is no further than before.
func (h *Horizon) Look(highest string, writers []string) (complete string) {
	if h.key != "" && !anyOf(h.writers, writers) {
		complete, h.key = h.key, ""
	}
	if len(writers) == 0 {
		return highest
	}
	if h.key == "" && highest != complete {
		h.key, h.writers = highest, writers
	}
	return complete
}

// anyOf reports whether one of some earlier writers has not ended.
func anyOf(earlier, now []string) bool {
	return slices.ContainsFunc(now, func(w string) bool { return w == prepared || slices.Contains(earlier, w) })
}

// writeLocks selects the locks l of the transactions that write to a table of the database, or have taken a value of a sequence.
const writeLocks = `pg_locks l JOIN pg_class c ON c.oid = l.relation JOIN pg_database d ON d.oid = l.database
	WHERE l.mode = 'RowExclusiveLock' AND c.relkind IN ('r', 'p', 'S') AND d.datname = current_database()`

// Writers returns the transactions that write to a table of the database, or have taken a value of a sequence.
func Writers(ctx context.Context, conn *pgconn.PgConn) (names []string, err error) {
	return texts(ctx, conn, "SELECT DISTINCT "+writerName+" FROM "+writeLocks, prepared)
}

// writerName is the name of the transaction of a lock l. The first parameter is prepared.
const writerName = "CASE WHEN l.pid IS NULL THEN $1 ELSE l.virtualtransaction END"

// WritersOf is Writers for one table, with its partitions, and the sequence from which it takes its keys.
func WritersOf(ctx context.Context, conn *pgconn.PgConn, table, sequence string) (names []string, err error) {
	return texts(ctx, conn, `WITH RECURSIVE own(oid) AS (SELECT unnest(ARRAY[$2::regclass::oid, $3::regclass::oid]) UNION SELECT inhrelid FROM pg_inherits JOIN own ON inhparent = own.oid)
		SELECT DISTINCT `+writerName+" FROM "+writeLocks+" AND l.relation IN (SELECT oid FROM own)", prepared, table, sequence)
}

// Blockers describes the transactions for which the horizon waits, for people.
func (h *Horizon) Blockers(ctx context.Context, conn *pgconn.PgConn) ([]string, error) {
	described, err := texts(ctx, conn, `SELECT DISTINCT concat_ws(' ', 'process', a.pid, 'of', a.usename, nullif(a.application_name, ''), 'since ' || date_trunc('second', a.xact_start))
		FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid WHERE l.virtualtransaction = ANY (string_to_array($1, ' '))`, strings.Join(h.writers, " "))
	if described == nil && err == nil {
		described = []string{"a prepared transaction"}
	}
	return described, err
}

// texts returns the first column of a query.
func texts(ctx context.Context, conn *pgconn.PgConn, sql string, parameters ...string) (column []string, err error) {
	var values [][]byte
	for _, parameter := range parameters {
		values = append(values, []byte(parameter))
	}
	result := conn.ExecParams(ctx, sql, values, nil, nil, nil).Read()
	for _, row := range result.Rows {
		column = append(column, string(row[0]))
	}
	return column, result.Err
}

// Await waits until the present writers have ended, and asks for them at an interval.
func Await(ctx context.Context, conn *pgconn.PgConn, interval time.Duration) error {
	first, err := Writers(ctx, conn)
	for now := first; err == nil && anyOf(first, now); {
		if err = broker.Wait(ctx, interval); err == nil {
			now, err = Writers(ctx, conn)
		}
	}
	return err
}
