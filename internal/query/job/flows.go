package job

import (
	"strings"

	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// FlowTarget is the name of the table into which the query of a flow inserts.
const FlowTarget = "flow result"

// IsFlowOutput reports whether a statement is the one that emits the rows of a flow's query.
func IsFlowOutput(statement string) bool {
	return strings.HasPrefix(statement, "INSERT INTO "+syntax.Quote(FlowTarget))
}
