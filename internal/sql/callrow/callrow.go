// Package callrow writes and reads the row that a query passes along with a call of a user's function. It needs no plan of the query.
//
// text is always the field row of a call, and a signature is a value of gstorm.CallSignature.
package callrow

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// SnapshotMark begins the text of a row that derives from a snapshot, in a query that needs to know.
const SnapshotMark = "*"

// read returns nil for a damaged row, which its query reports.
func read(text string) value.Row {
	row, _ := Read(text)
	return row
}

// Key returns the key of a call as JSON. numbers are those of gstorm.OrderKey. Columns that the row lacks are left out.
func Key(text string, numbers []string) string {
	row, key := read(text), []any{}
	for _, number := range numbers {
		if i, err := strconv.Atoi(number); err == nil && i >= 0 && i < len(row) {
			key = append(key, value.Export(row[i]))
		}
	}
	encoded, err := json.Marshal(key)
	if err != nil { // such keys share one order
		return "[]"
	}
	return string(encoded)
}

// Version returns the key of a row that updates, and a number that rises with its changes. The number is 0 for any other row.
func Version(text string, signature []string) (key string, number int64) {
	row := read(text)
	if !isChange(row, signature) {
		return "", 0
	}
	return operator.VersionOf(row)
}

func isChange(row value.Row, signature []string) bool {
	return len(row) == len(signature)-1+operator.MessageValues
}

// split returns the two values of a call or its result, a JSON list. ok is false for any other values, and without a signature.
func split(values json.RawMessage, signature []string) (first json.RawMessage, text string, ok bool) {
	ok = len(signature) > 0 && json.Unmarshal(values, &[]any{&first, &text}) == nil
	return first, text, ok
}

// IsChange reports whether the values of a call, a JSON list, belong to an insert or update of a table.
func IsChange(values json.RawMessage, signature []string) bool {
	_, text, ok := split(values, signature)
	return ok && isChange(read(text), signature)
}

// Columns returns the values that the query reads, by name.
func Columns(text string, signature []string) map[string]any {
	columns, names := map[string]any{}, signature[1:]
	for i, v := range read(text) {
		if i < len(names) && names[i] != "" {
			columns[names[i]] = value.Export(v)
		}
	}
	return columns
}

// Readable returns the values of a call or its result, a JSON list, with Columns in place of the row. Others stay as they are.
func Readable(values json.RawMessage, signature []string) json.RawMessage {
	arguments, row, ok := split(values, signature)
	if !ok {
		return values
	}
	text, err := json.Marshal([]any{arguments, Columns(row, signature)})
	if err != nil {
		return values
	}
	return text
}

// callOf returns the text of a call without the conditions before it.
func callOf(signature []string) string {
	call, _, _ := strings.Cut(signature[0], " WHERE ")
	return call
}

// SkipsCondition reports whether another version of a query has other conditions before the call, which a converted row has not passed.
func SkipsCondition(from, to []string) bool { return from[0] != to[0] && to[0] != callOf(to) }

// Convert returns the row for another version of its query, or why that version can't use the call.
func Convert(text string, from, to []string) (string, error) {
	if callOf(from) != callOf(to) {
		return "", fmt.Errorf("it has the arguments of %s, and the query now calls %s", callOf(from), callOf(to))
	}
	row, unused := read(text), slices.Clone(from[1:])
	if len(row) < len(unused) {
		return "", errors.New("its row is damaged")
	}
	converted := make(value.Row, len(to)-1)
	for i, name := range to[1:] {
		if name == "" {
			continue
		}
		at := slices.Index(unused, name)
		if at < 0 {
			return "", fmt.Errorf("it lacks the column %s, which the query now reads", name)
		}
		converted[i], unused[at] = row[at], ""
	}
	converted = append(converted, row[len(unused):]...) // the number and kind of a change
	mark := text[:len(text)-len(strings.TrimPrefix(text, SnapshotMark))]
	return mark + string(Append(nil, converted)), nil
}
