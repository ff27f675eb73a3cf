package postgres

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// dataException is the class of the errors about a value.
const dataException = "22"

var parameter = regexp.MustCompile(`portal parameter \$(\d+)`)

// misfit returns the position of the column of a change that an error is about; -1: it is not known.
func misfit(answer *pgconn.PgError, c *sinkcore.Change) int {
	t := c.Table.Details.(*sinkTable)
	if found := parameter.FindStringSubmatch(answer.Where); found != nil {
		n := int(number([]byte(found[1])))
		if n > len(c.Columns) || c.Removes() || t.generates { // the parameters are not the columns
			return -1
		}
		return n - 1
	}
	if answer.Where != "" {
		return slices.IndexFunc(c.Columns, func(name string) bool { return strings.Contains(answer.Where, ", column "+name+": ") })
	}
	for i, name := range c.Columns { // an INSERT applies the limits of a type without naming the column
		if t.columns[name].isExceededBy(c.Values[i]) {
			return i
		}
	}
	return -1
}

// isExceededBy reports whether a value has more characters or digits than the column's type.
func (c sinkColumn) isExceededBy(v any) bool {
	var length int
	if _, err := fmt.Sscanf(strings.Replace(c.declared, " varying", "", 1), "character(%d)", &length); err == nil {
		text, _ := v.(string)
		return utf8.RuneCountInString(strings.TrimRight(text, " ")) > length
	}
	to := value.Exact.Type()
	d, isNumber := convert.Decimal(v)
	_, err := fmt.Sscanf(c.declared, "numeric(%d,%d)", &to.Precision, &to.Scale)
	return isNumber && err == nil && value.Catch(func() { value.Cast(d, &to) }) != nil
}
