package capture

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// A job that starts with new fields, or with other types, first gets the changes that it has not read, and then a refresh. Until that, its table
// has null for these fields, and the changes from before a conversion have the former values. Nothing tells what the conversion made of them.

// Amend prepares a change of a table whose consumers lack some fields. In those fields it replaces the values that do not have their present types
// by null. Otherwise the whole change would be refused, although its event may not depend on them. columns are all that the server has logged with it.
func (edit Edit) Amend(v catalog.Values, columns []string, m *broker.Message) {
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
	markLacked(v, edit, columns, m)
	types, hasMisfit := typed.InOption(v[gstorm.TypesOption]), false
	for _, field := range edit.Lacked {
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
