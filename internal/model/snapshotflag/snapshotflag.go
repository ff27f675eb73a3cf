// Package snapshotflag reads and writes the flag --resnapshot, which asks change spouts for new snapshots of tables.
package snapshotflag

import (
	"cmp"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sys/shellword"
)

// Requested returns the tables that the flag names in a valid configuration, and the ID of the request. Both are empty without the flag.
func Requested(config gstorm.Config) (tables []string, id string) {
	tables, _, _ = config.Strings(gstorm.Resnapshot)
	if len(tables) == 0 {
		return nil, ""
	}
	id, _ = config[gstorm.ResnapshotID].(string)
	return tables, cmp.Or(id, strings.Join(tables, ","))
}

// Flags returns the flags for some tables, as they are typed into a shell.
func Flags(tables ...string) string {
	flags := make([]string, len(tables))
	for i, table := range tables {
		flags[i] = "--resnapshot " + shellword.Quote(table)
	}
	return strings.Join(flags, " ")
}
