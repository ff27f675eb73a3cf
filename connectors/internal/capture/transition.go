package capture

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// A job that starts with new fields, or with other types, first gets the changes that it has not read, and then a refresh. Until that, its table
// has null for these fields, and the changes from before a conversion have the former values. Nothing tells what the conversion made of them.

// mostNamedRows is how many keys the warning of a Transition has.
const mostNamedRows = 50

// Transition has the changes that precede such a refresh. The zero value has none.
type Transition struct {
	fields  []string
	changes int
	keys    []string
}

// Take notes a change of a table whose consumers lack some fields. In those fields it replaces the values that do not have their present types
// by null. Otherwise the whole change would be refused, although its event may not depend on them.
// columns are all that the server has logged with the change.
func (t *Transition) Take(v catalog.Values, edit Edit, columns []string, m *broker.Message) {
	lacked := edit.Lacked
	fields, row := v.Texts("fields"), map[string]any{}
	if m.Values == nil {
		decoder := json.NewDecoder(bytes.NewReader(m.Data))
		if decoder.UseNumber(); decoder.Decode(&row) != nil { // the spout's decoder reports it
			return
		}
	}
	for i, value := range m.Values {
		row[fields[i]] = value
	}
	t.note(v, lacked, row)
	markLacked(v, edit, columns, m)
	types, hasMisfit := typed.InOption(v[gstorm.TypesOption]), false
	for _, field := range lacked {
		if _, err := typed.Convert(row[field], new(typed.Of(types, field)), typed.Form{Builtin: true}); err != nil {
			row[field], hasMisfit = nil, true
		}
	}
	if hasMisfit {
		m.Values = nil
		m.Data, _ = json.Marshal(row) // it was JSON
	}
}

// markLacked tells the query for which fields its old row says nothing.
func markLacked(v catalog.Values, edit Edit, columns []string, m *broker.Message) {
	place := slices.Index(v.Texts("metadata"), rowkind.UnchangedColumns)
	if place < 0 || place >= len(m.Extra) {
		return
	}
	names, _ := m.Extra[place].([]any)
	names = slices.Clone(names)
	hasRemovedColumn := slices.ContainsFunc(edit.Removed, func(field string) bool { return slices.Contains(columns, field) })
	for _, field := range edit.Lacked {
		prefix := rowkind.LackedPrefix
		if isNoRename := hasRemovedColumn && slices.Contains(columns, field); isNoRename {
			prefix = rowkind.ReplacedPrefix
		}
		names = append(names, prefix+field)
	}
	m.Extra = slices.Clone(m.Extra) // messages can share it
	m.Extra[place] = names
}

func (t *Transition) note(v catalog.Values, lacked []string, row map[string]any) {
	t.fields = lacked
	t.changes++
	var parts []string
	for _, field := range v.Texts("primary_key") {
		parts = append(parts, fmt.Sprint(row[field]))
	}
	if key := strings.Join(parts, "/"); len(t.keys) < mostNamedRows && !slices.Contains(t.keys, key) {
		t.keys = append(t.keys, key)
	}
}

// End names the changes that Take has got since the last call.
func (t *Transition) End(task *gstorm.TaskContext) {
	if t.changes == 0 {
		return
	}
	task.Logger.Warn("changes came before the table was loaded with its new fields or types, so the events of the step changes take these fields for unchanged. That is right for a backfill. "+
		"If the application has changed them meanwhile, and a condition on events reads them, check these rows, and pause its writers for the next such deploy",
		slog.String("fields", strings.Join(t.fields, ",")), slog.Int("changes", t.changes), slog.String("first_keys", strings.Join(t.keys, ",")))
	*t = Transition{}
}
