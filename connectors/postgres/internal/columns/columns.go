// Package columns reads the definitions of a table's columns from the catalog of PostgreSQL.
package columns

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/internal/tableschema"
)

// columnsQuery returns the columns of the table $1. b is the base type of a domain, and e that type or its element. A type of a user
// or an extension is text for a copy, and a composite one JSON.
const columnsQuery = `SELECT attnum, attname, format_type(b.oid, greatest(atttypmod, t.typtypmod)),
		CASE WHEN e.typnamespace = 'pg_catalog'::regnamespace THEN NULL WHEN e.typtype = 'c' THEN 'jsonb' WHEN e.oid = b.oid THEN 'text' ELSE 'text[]' END,
		(SELECT json_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = e.oid), e.oid::regtype,
		attnotnull, atthasdef OR attidentity <> '', coalesce(to_jsonb(a)->>'attgenerated', '') <> '',
		EXISTS (SELECT FROM pg_index WHERE indrelid = attrelid AND indkey[0] = attnum AND indisvalid AND indpred IS NULL)
	FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid JOIN pg_type b ON b.oid = coalesce(nullif(t.typbasetype, 0), t.oid)
		JOIN pg_type e ON e.oid = CASE WHEN b.typinput = 'array_in'::regproc THEN b.typelem ELSE b.oid END
	WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`

// Column is the definition of a column.
type Column struct {
	tableschema.Column
	Number   int
	Portable string // the type for a copy; "": Type
}

// Read returns the columns of a table, by its name for SQL. A table that does not exist has none.
func Read(ctx context.Context, conn *pgconn.PgConn, table string) ([]Column, error) {
	result := conn.ExecParams(ctx, columnsQuery, [][]byte{[]byte(table)}, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, result.Err
	}
	isTrue := func(value []byte) bool { return string(value) == "t" }
	all := make([]Column, len(result.Rows))
	for i, row := range result.Rows {
		all[i] = Column{Portable: string(row[3]), Column: tableschema.Column{
			Name: string(row[1]), Type: string(row[2]), EnumName: string(row[5]), NotNull: isTrue(row[6]), HasDefault: isTrue(row[7]), IsGenerated: isTrue(row[8]),
			IsIndexed: isTrue(row[9]),
		}}
		all[i].Number, _ = strconv.Atoi(string(row[0])) // the server has written it
		if row[4] == nil {
			continue
		}
		if err := json.Unmarshal(row[4], &all[i].Labels); err != nil {
			return nil, fmt.Errorf("the labels of the column %s of table %s: %w", row[1], table, err)
		}
	}
	return all, nil
}
