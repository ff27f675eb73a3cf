package columnar

import (
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// leaf reads the values of a column chunk, with their levels of repetition and definition. Its methods panic with errors; see Reader.guard.
type leaf struct {
	index   int
	convert func(parquet.Value) any
	from    parquet.ColumnChunkValueReader
	buffer  []parquet.Value
	unread  []parquet.Value // they point into a page, which the next read releases
	err     error           // of the last read
}

func (l *leaf) open(group parquet.RowGroup, row int64) error {
	l.from, l.unread, l.err = parquet.NewColumnChunkValueReader(group.ColumnChunks()[l.index]), nil, nil
	if l.buffer == nil {
		l.buffer = make([]parquet.Value, 256)
	}
	if row == 0 {
		return nil
	}
	return l.from.SeekToRow(row)
}

func (l *leaf) close() {
	if l.from != nil {
		_ = l.from.Close() // it was only read
	}
	l.from = nil
}

// more reports whether the chunk has another value.
func (l *leaf) more() bool {
	if len(l.unread) == 0 && l.err == nil {
		var n int
		n, l.err = l.from.ReadValues(l.buffer)
		l.unread = l.buffer[:n]
	}
	return len(l.unread) > 0
}

func (l *leaf) peek() *parquet.Value {
	if len(l.unread) == 0 && !l.more() {
		panic(l.err)
	}
	return &l.unread[0]
}

// repeats reports whether the next value continues the list at a level. After a damaged page that is unknown.
func (l *leaf) repeats(level int) bool {
	if !l.more() && l.err == io.EOF {
		return false
	}
	return l.peek().RepetitionLevel() >= level
}

// node assembles the values of a column, or of a part of one, from its leaves.
type node struct {
	name                   string
	optional, repeated     bool
	definition, repetition int
	members                []*node
	leaves                 []*leaf
	one                    func() any // reads a value that is there; of a repeated node, an element
}

func newNode(c *parquet.Column) *node {
	n := &node{name: c.Name(), optional: c.Optional(), repeated: c.Repeated(), definition: c.MaxDefinitionLevel(), repetition: c.MaxRepetitionLevel()}
	if c.Leaf() {
		l := &leaf{index: c.Index(), convert: converter(c.Type())}
		n.leaves, n.one = []*leaf{l}, func() any {
			v := *l.peek()
			if l.unread = l.unread[1:]; v.IsNull() {
				return nil
			}
			return l.convert(v)
		}
		return n
	}
	var members []*node
	for _, inner := range c.Columns() {
		members = append(members, newNode(inner))
		n.leaves = append(n.leaves, members[len(members)-1].leaves...)
	}
	n.members, n.one = members, func() any {
		object := make(map[string]any, len(members))
		for _, m := range members {
			object[m.name] = m.read()
		}
		return object
	}
	if logical := c.Type().LogicalType(); logical != nil && len(members) == 1 && members[0].repeated {
		n.unwrap(logical.Value, members[0])
	}
	return n
}

// unwrap makes a list or map of a group with one repeated member, by the rules for backward compatibility in Parquet's LogicalTypes.md.
func (n *node) unwrap(annotation format.LogicalTypeValue, entries *node) {
	inner := entries.members
	switch annotation.(type) {
	case *format.ListType:
		if n.one = entries.read; len(inner) == 1 && !inner[0].repeated && entries.name != "array" && entries.name != n.name+"_tuple" {
			entries.one = inner[0].read
		}
	case *format.MapType:
		if len(inner) == 0 || len(inner) > 2 {
			return
		}
		entries.one = func() any {
			var pair [2]any // the value may be left out
			for i, m := range inner {
				pair[i] = m.read()
			}
			return pair
		}
		n.one = func() any {
			object := map[string]any{}
			for _, entry := range entries.read().([]any) {
				pair := entry.([2]any)
				object[keyText(pair[0])] = pair[1]
			}
			return object
		}
	}
}

func keyText(key any) string {
	if text, is := value.Import(key).(string); is {
		return text
	}
	return value.JSON(value.Import(key))
}

// read returns the next value.
func (n *node) read() any {
	if len(n.leaves) == 0 { // a group without members has no values
		return nil
	}
	first := n.leaves[0]
	if (n.optional || n.repeated) && first.peek().DefinitionLevel() < n.definition {
		for _, l := range n.leaves {
			l.peek()
			l.unread = l.unread[1:]
		}
		if n.repeated {
			return []any{}
		}
		return nil
	}
	if !n.repeated {
		return n.one()
	}
	list := []any{n.one()}
	for first.repeats(n.repetition) {
		list = append(list, n.one())
	}
	return list
}
