package postgres

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// bytesAtOnce is about how many bytes of rows or changes are read at once.
	bytesAtOnce = 1 << 20
	// firstPage is how many rows are asked for while their width is unknown.
	firstPage = 16
)

// formats are the settings by which types.go reads values, as pairs of a name and a value. Those of the server, database or role could lose
// digits, or give strings that another server reads differently.
var formats = []string{"DateStyle", "ISO", "IntervalStyle", "postgres", "extra_float_digits", "3", "bytea_output", "hex"}

// setFormats sets formats until the end of the transaction.
var setFormats = func() string {
	var calls []string
	for pair := range slices.Chunk(formats, 2) {
		calls = append(calls, fmt.Sprintf("set_config('%s', '%s', true)", pair[0], pair[1]))
	}
	return "SELECT " + strings.Join(calls, ", ")
}()

// pager reads tables in pages of at most atOnce rows and about bytesAtOnce bytes. The zero value is ready.
type pager struct{ limit int }

// read returns the first rows of a query without a LIMIT. more is true if there may be others.
func (p *pager) read(ctx context.Context, conn *pgconn.PgConn, sql string, parameters ...string) (rows [][][]byte, more bool, err error) {
	limit, size := cmp.Or(p.limit, firstPage), 0
	// A batch is one transaction. A pooler such as PgBouncer refuses these settings on connecting, and shares sessions.
	var batch pgconn.Batch
	batch.ExecParams(setFormats, nil, nil, nil, nil)
	values := make([][]byte, len(parameters))
	for i, parameter := range parameters {
		values[i] = []byte(parameter)
	}
	batch.ExecParams(fmt.Sprintf("%s LIMIT %d", sql, limit), values, nil, nil, nil)
	results := conn.ExecBatch(ctx, &batch)
	for statement := 0; results.NextResult(); statement++ {
		result := results.ResultReader()
		for statement > 0 && !more && result.NextRow() {
			row := make([][]byte, len(result.Values()))
			for i, value := range result.Values() {
				row[i] = bytes.Clone(value)
				size += len(value)
			}
			rows = append(rows, row)
			more = len(rows) == limit || size > 4*bytesAtOnce // the rest is read again
		}
		_, _ = result.Close() // results.Close returns the error
	}
	if err := results.Close(); err != nil {
		return nil, false, explain(err)
	}
	if size > 0 {
		p.limit = min(atOnce, 1+len(rows)*bytesAtOnce/size)
	}
	return rows, more, nil
}
