// Package flowtarget marks the queries that are generated for flows over tables.
package flowtarget

import (
	"strings"

	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// Name is that of the table into which the query of a flow inserts.
const Name = "flow result"

// IsInsert reports whether a statement is the one that emits the rows of a flow's query.
func IsInsert(statement string) bool {
	return strings.HasPrefix(statement, "INSERT INTO "+syntax.Quote(Name))
}
