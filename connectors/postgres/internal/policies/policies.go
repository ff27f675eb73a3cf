// Package policies keeps PostgreSQL's row-level security from hiding rows in silence.
package policies

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/broker"
)

// Setting is the server's setting that applies policies if it is on. If it is off, a query to which one would apply fails.
const Setting = "row_security"

// Fix says how a user gets all rows of a table.
const Fix = "give the user BYPASSRLS, or a policy FOR SELECT with USING (true) and no restrictive one"

// showAll is the condition that policies apply to the table $1, and let the user read each row: a permissive one has no condition, and
// no restrictive one has any. The role 0 is PUBLIC.
const showAll = `CASE WHEN row_security_active($1::regclass) THEN (
	SELECT coalesce(bool_or(polpermissive AND qual = 'true') AND bool_and(polpermissive OR qual = 'true'), false)
	FROM pg_policy, pg_get_expr(polqual, polrelid) qual
	WHERE polrelid = $1::regclass AND polcmd IN ('r', '*') AND qual IS NOT NULL
		AND EXISTS (SELECT FROM unnest(polroles) r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)) ELSE false END`

// Guard is an expression after which the transaction reads all rows of the table or view $1, or fails with an error for which IsRefusal is true.
const Guard = `set_config('` + Setting + `', (` + showAll + `)::text, true)`

// IsRefusal reports whether the server has refused a query because a policy would apply to it.
func IsRefusal(answer *pgconn.PgError) bool { return answer.Routine == "check_enable_rls" }

// Check returns a permanent error if policies may hide rows of a table from the user. table is a name for SQL.
func Check(ctx context.Context, conn *pgconn.PgConn, table string) error {
	result := conn.ExecParams(ctx, "SELECT 1 WHERE row_security_active($1::regclass) AND NOT "+showAll, [][]byte{[]byte(table)}, nil, nil, nil).Read()
	if len(result.Rows) == 0 {
		return result.Err
	}
	return broker.Permanent(fmt.Errorf("row-level security can hide rows of table %s from the user: %s", table, Fix))
}

// CheckLock returns a permanent error if the user may not lock a table for a snapshot. Privileges on its columns do not suffice for that.
func CheckLock(ctx context.Context, conn *pgconn.PgConn, table string) error {
	result := conn.ExecParams(ctx, "SELECT 1 WHERE NOT has_table_privilege($1, 'SELECT')", [][]byte{[]byte(table)}, nil, nil, nil).Read()
	if len(result.Rows) == 0 {
		return result.Err
	}
	return broker.Permanent(fmt.Errorf("permission denied: a snapshot locks table %s, which needs GRANT SELECT on the whole table. "+
		"To keep columns out of the job, use the option fields or the column list of a publication", table))
}
