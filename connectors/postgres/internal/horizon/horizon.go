// Package horizon follows the open write transactions of a PostgreSQL database.
package horizon

import (
	"context"
	"slices"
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

// Writers returns the transactions that write to a table of the database, or have taken a value of a sequence.
func Writers(ctx context.Context, conn *pgconn.PgConn) (names []string, err error) {
	result := conn.ExecParams(ctx, `SELECT DISTINCT CASE WHEN l.pid IS NULL THEN $1 ELSE l.virtualtransaction END
		FROM pg_locks l JOIN pg_class c ON c.oid = l.relation JOIN pg_database d ON d.oid = l.database
		WHERE l.mode = 'RowExclusiveLock' AND c.relkind IN ('r', 'p', 'S') AND d.datname = current_database()`, [][]byte{[]byte(prepared)}, nil, nil, nil).Read()
	for _, row := range result.Rows {
		names = append(names, string(row[0]))
	}
	return names, result.Err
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
