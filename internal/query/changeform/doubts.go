package changeform

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// mostNamedRows is how many keys the warning of Doubts has.
const mostNamedRows = 50

// Doubts has the changes for which the value of a column was not known. The zero value has none.
type Doubts struct {
	fields, keys []string
	changes      int
}

// Add notes the change of a row with a key at some places, for which the values of some fields are not known.
func (d *Doubts) Add(fields []string, row value.Row, key []int) {
	d.changes++
	for _, field := range fields {
		if !slices.Contains(d.fields, field) {
			d.fields = append(d.fields, field)
		}
	}
	var parts []string
	for _, place := range key {
		parts = append(parts, fmt.Sprint(value.Export(row[place])))
	}
	if name := strings.Clone(strings.Join(parts, "/")); len(d.keys) < mostNamedRows && !slices.Contains(d.keys, name) {
		d.keys = append(d.keys, name)
	}
}

// Warn names the changes since its last call, if there are any.
func (d *Doubts) Warn(log *slog.Logger) {
	if d.changes == 0 {
		return
	}
	log.Warn("changes came before the table was loaded with its new fields or types, so their events take these fields for unchanged, or have null for them. That is right for a backfill. "+
		"If the application has changed them meanwhile, and a condition reads them, check these rows, and pause its writers for the next such deploy",
		slog.String("fields", strings.Join(d.fields, ",")), slog.Int("changes", d.changes), slog.String("first_keys", strings.Join(d.keys, ",")))
	*d = Doubts{}
}
