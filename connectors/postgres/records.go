package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/postgres/internal/policies"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// record is a row with the texts that the server has sent. The zero value is no row.
type record struct {
	columns   []column
	values    [][]byte // nil: null
	unchanged []string // columns whose long values were not sent
	// reselected says that values has the unchanged ones too, as they were when the change was read.
	reselected bool
	defaults   int // how many of the columns the server has not sent; see laterDefaults
}

// value returns the text of a column. has is false if it was not sent.
func (r *record) value(name string) (text []byte, has bool) {
	if i := slices.IndexFunc(r.columns, func(c column) bool { return c.name == name }); i >= 0 {
		return r.values[i], true
	}
	return nil, false
}

// key returns the row's key; nil if its table has none, or the row lacks it.
func (r *record) key(table *relation) (key []string) {
	for _, c := range table.key {
		text, _ := r.value(c.name)
		if text == nil {
			return nil
		}
		key = append(key, string(text))
	}
	return key
}

// json returns the row as an object. tags is convert.TagOption.
func (r *record) json(tags bool) []byte {
	size := len("{}")
	for i, c := range r.columns {
		size += len(c.name) + len(r.values[i]) + len(`"":null,`)
	}
	dst := append(make([]byte, 0, size), '{')
	for i, c := range r.columns {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst = append(jsontext.AppendString(dst, c.name), ':'); r.values[i] == nil {
			dst = append(dst, "null"...)
		} else {
			dst = c.appendJSON(dst, string(r.values[i]), tags)
		}
	}
	return append(dst, '}')
}

// record returns a row of the table. old has the long values that are not in it, with REPLICA IDENTITY FULL.
func (p *published) record(row, old *pglogrepl.TupleData) (r record) {
	if row == nil {
		return r
	}
	r.columns, r.values = make([]column, 0, len(row.Columns)), make([][]byte, 0, len(row.Columns))
	for i, sent := range row.Columns {
		if p.columns[i].omitted {
			continue
		}
		if sent.DataType == pglogrepl.TupleDataTypeToast && old != nil && old.Columns[i].DataType == pglogrepl.TupleDataTypeText {
			sent = old.Columns[i]
		}
		switch sent.DataType {
		case pglogrepl.TupleDataTypeToast:
			r.unchanged = append(r.unchanged, p.columns[i].name)
		case pglogrepl.TupleDataTypeNull:
			r.columns, r.values = append(r.columns, p.columns[i]), append(r.values, nil)
		default:
			r.columns, r.values = append(r.columns, p.columns[i]), append(r.values, append([]byte{}, sent.Data...))
		}
	}
	r.columns, r.values = append(r.columns, p.defaults.columns...), append(r.values, p.defaults.values...)
	r.defaults = len(p.defaults.columns)
	return r
}

// reselect reads the unchanged values of a row from its table, as they are now. They stay missing if the row is gone.
func (c *changes) reselect(ctx context.Context, p *published, r *record) error {
	key := r.key(p.root)
	if key == nil || len(r.unchanged) == 0 {
		return nil
	}
	columns := slices.DeleteFunc(slices.Clone(p.root.columns), func(c column) bool { return !slices.Contains(r.unchanged, c.name) })
	row, err := one(ctx, c.db, fmt.Sprintf("SELECT %s FROM %s WHERE (%s) = %s", quoteAll(namesOf(columns)...), p.root.name, quoteAll(namesOf(p.root.key)...), p.root.keyParameters(0)), key...)
	readerHasThem := slices.Contains(c.values.Texts("metadata"), rowkind.UnchangedColumns)
	if row == nil && err == nil && !readerHasThem {
		err = explain(policies.Check(ctx, c.db, p.root.name)) // the row may only be hidden
	}
	if row != nil {
		r.columns, r.values, r.reselected = append(r.columns, columns...), append(r.values, row...), true
	} else if err == nil && !c.warnedOfGoneRow && !readerHasThem {
		c.warnedOfGoneRow = true
		c.task.Logger.Warn("an update lacks long values that it has left unchanged, and its row was deleted since, so they are null until that delete",
			"table", p.root.name, "columns", r.unchanged, "fix", "ALTER TABLE "+p.root.name+" REPLICA IDENTITY FULL")
	}
	return err
}

// take returns the messages of a change of the current transaction. before is the old row, if the server has sent it.
func (c *changes) take(ctx context.Context, id uint32, operation string, after, before *pglogrepl.TupleData) (messages []broker.Message, err error) {
	p := c.published[id]
	if p == nil {
		return nil, fmt.Errorf("the server has not described the table with the id %d", id)
	}
	c.number++
	at := change{at: c.begun.FinalLSN, number: c.number, committed: c.begun.CommitTime.UnixMicro(), read: c.sent.read}
	if !at.after(c.sent) || at.at < c.source.From {
		return nil, nil
	}
	if p.root == nil {
		c.skip(p)
		return nil, nil
	}
	if messages, err = c.announce(ctx); err != nil {
		return messages, err
	}
	if c.leavesToSnapshot(p, operation) {
		return messages, nil
	}
	at.table = p.root.bare
	row, old := p.record(after, before), p.record(before, nil)
	key, oldKey := row.key(p.root), old.key(p.root)
	copied, err := c.inSnapshot(ctx, p.root, key)
	rekeyed, oldCopied := oldKey != nil && !slices.Equal(key, oldKey), copied
	if rekeyed && err == nil {
		oldCopied, err = c.inSnapshot(ctx, p.root, oldKey)
	}
	metadata := c.values.Texts("metadata")
	split := (rekeyed || c.movesDeclaredKey(p, &row, &old)) && (copied != oldCopied || !slices.Contains(metadata, "old"))
	named := slices.ContainsFunc(c.values.Texts("fields"), func(name string) bool { return slices.Contains(row.unchanged, name) })
	if err == nil && !copied && (split || named && !slices.Contains(metadata, "unchanged")) {
		err = c.reselect(ctx, p, &row)
	}
	if err == nil && !copied {
		err = c.checkSent(p)
	}
	partial := operation == broker.Truncate && p.partial
	if err == nil && !copied && operation == broker.Truncate {
		err = c.checkTruncate(p)
	}
	if err == nil && !copied {
		err = c.checkKey(p, operation, rekeyed)
	}
	if err == nil {
		err = c.track(p, operation, copied)
	}
	if broker.IsPermanent(err) && c.source.Reloads.ReadsBacklog(p.root.name) {
		c.skipBacklog(p, "table "+p.root.listed+" has changes whose rows can't be identified")
		return messages, nil
	}
	if err != nil {
		return messages, err
	}
	at.segments = c.sent.segments.without(func(s segment) bool {
		return at.at > s.Until || operation == broker.Truncate && !p.partial && !copied && s.Table == p.root.name
	})
	committed := c.begun.CommitTime.UnixMilli()
	if halfSent := at.at == c.sent.at && at.number == c.sent.number; split && !oldCopied && !halfSent {
		first := at
		first.half = true
		messages = append(messages, c.message(first, broker.Delete, committed, old, &old))
	}
	if copied || partial && !capture.NamesPartitions(metadata) {
		return messages, nil
	}
	if partial {
		partition := record{columns: []column{{name: "partition", dataType: &dataType{}}}, values: [][]byte{[]byte(p.name)}}
		return append(messages, c.message(at, operation, committed, row, &partition)), nil
	}
	if before == nil || split {
		return append(messages, c.message(at, operation, committed, row, nil)), nil
	}
	return append(messages, c.message(at, operation, committed, row, &old)), nil
}

// message returns the message of a change, which counts as sent.
func (c *changes) message(at change, operation string, timestamp int64, row record, old *record) broker.Message {
	at.source = c.source
	if c.dropsPadding() {
		row.dropPadding()
		old.dropPadding()
	}
	tags := c.values.Bool(convert.TagOption)
	m := broker.Message{Data: row.json(tags), Place: at, Part: changesPart}
	for _, name := range c.values.Texts("metadata") {
		var value any
		switch {
		case name == "operation":
			value = operation
		case name == "table":
			value = at.table
		case name == "timestamp":
			value = timestamp
		case name == rowkind.ServerTime:
			value = c.serverTime(at, timestamp)
		case name == "snapshot_row":
			value = at.copied && (c.replay != nil || !c.source.Reloads.IsDifference(operation))
		case name == "unchanged" && row.reselected:
			value = []any{}
		case name == "unchanged", name == rowkind.UnchangedColumns:
			list := make([]any, len(row.unchanged))
			for i, column := range row.unchanged {
				list[i] = column
			}
			value = list
		case name == "truncated_partition":
			if operation == broker.Truncate && old != nil {
				value = string(old.values[0])
			}
		case old != nil:
			object := gstorm.Tuple{Source: &gstorm.Source{Component: at.table}, JSON: fmt.Appendf(nil, "[%s]", old.json(tags))}
			if _, m.Err = object.Decode(); m.Err == nil {
				value = object.Values[0]
			}
		}
		m.Extra = append(m.Extra, value)
	}
	if capture.HasNoRow(operation) && c.values.Has("fields") { // the decoder would warn of an object without the fields
		m.Values = make([]any, len(c.values.Texts("fields")))
	}
	if c.replay == nil {
		if edit := c.source.Reloads.EditOf(operation, at.copied); edit.Lacked != nil {
			edit.Amend(c.values, namesOf(row.columns[:len(row.columns)-row.defaults]), &m)
		}
	}
	c.sent = at
	c.progress.receive(at, false)
	return m
}
