package sinkcore

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// Table is what a driver has read of a table of its target.
type Table struct {
	ID  string   // identifies it in the target, and in messages
	Key []string // its primary key; the option upsert replaces that. Empty in a Change: rows are appended
	// Has reports whether there is a column; nil: the table takes all.
	Has func(column string) bool
	// IsDate reports whether a column holds dates; nil: none is known to.
	IsDate func(column string) bool
	// Cascades are the IDs of the tables whose rows a delete or key change in this one can change, also indirectly.
	Cascades []string
	// Details is for the driver.
	Details any

	name    string         // as the sink's options give it
	times   []string       // the fields of the option upsert that have the type TIMESTAMP
	related bool           // its sink writes other tables too
	options catalog.Values // for broker.ReadRow
	checked []string       // the last columns that it was found to have

	scales    []scaledColumn // those of its columns that can round a field with the type DECIMAL
	hasScales bool           // they were read
}

// Change is what is to be done to a table.
type Change struct {
	broker.Row
	Table *Table
	// InOrder says that the sink writes several tables and has written all earlier changes, so a row that the change references and the target
	// lacks is missing in the source too.
	InOrder bool

	keys         []string // see rowKeys; nil: not computed yet
	reached      []string // of a delete whose cascades the sink repeats: the IDs of the tables that these can change
	awaitsParent bool     // see marks.awaitsParents
}

// readRow sets the row from a tuple. Typed times in its key are in UTC, so that equal ones have one spelling, unless their column holds dates.
func (c *Change) readRow(options catalog.Values, t *gstorm.Tuple) (err error) {
	if c.Row, err = broker.ReadRow(options, t); err != nil {
		return err
	}
	if c.Operation == rowkind.MarkRows {
		c.Operation = broker.Truncate
	}
	for _, name := range c.Table.times {
		at := slices.Index(c.Columns, name)
		if at < 0 || c.Table.IsDate != nil && c.Table.IsDate(name) {
			continue
		}
		if text, _ := c.Values[at].(string); !strings.HasSuffix(text, "Z") {
			if instant, ok := convert.Instant(text); ok {
				c.Values[at] = instant.UTC().Format(time.RFC3339Nano)
			}
		}
	}
	return nil
}

// Removes reports whether the change is a delete or a truncate, so its columns are not written.
func (c *Change) Removes() bool {
	return c.Operation == broker.Delete || c.Operation == broker.Truncate
}

// beginsMarks reports whether the change is rowkind.MarkRows, which has the operation of a truncate here. It is not sent to the driver.
func (c *Change) beginsMarks() bool { return c.MarkID != "" && c.Operation == broker.Truncate }

// isSweep reports whether the change is rowkind.SweepRows. It is neither ordered nor sent to the driver.
func (c *Change) isSweep() bool { return c.Operation == rowkind.SweepRows }

// Moves reports whether the change is an update of the key.
func (c *Change) Moves() bool { return c.Operation == broker.Update && c.Rekeyed }

// NewKey returns the values of the key after an insert or update. Those that the change lacks are nil.
func (c *Change) NewKey() []any {
	key := make([]any, len(c.Table.Key))
	copy(key, c.Key)
	for i, name := range c.Table.Key {
		if at := slices.Index(c.Columns, name); at >= 0 {
			key[i] = c.Values[at]
		}
	}
	return key
}

// isBarrier reports whether the change concerns rows besides those of rowKeys. Children that overtook a new key of their parent could
// reference a key that it has yet to give up. But a row must not hold back the snapshot that brings its own parent.
func (c *Change) isBarrier() bool {
	cascadesInTarget := len(c.Table.Cascades) > 0 && (c.Removes() || c.Moves())
	movesParent := c.Table.related && c.Moves() && !c.awaitsParent
	return c.Operation == broker.Truncate || movesParent || cascadesInTarget || c.cascades()
}

// rowKeys identifies the row, and after that its new key if it moves. A truncate and an appended row have none. Only refusals need the keys.
func (c *Change) rowKeys() []string {
	if c.keys != nil {
		return c.keys
	}
	c.keys = []string{}
	if c.Operation == broker.Delete || c.Moves() {
		c.addKey(c.Key)
	}
	if !c.Removes() && len(c.Table.Key) > 0 {
		c.addKey(c.NewKey())
	}
	return c.keys
}

// addKey compares values as text, because a target takes 7 and "7" for the same key. A null is equal to no other key.
func (c *Change) addKey(values []any) {
	key := strconv.AppendQuote(nil, c.Table.ID)
	for _, value := range values {
		text, err := broker.ValueText(value)
		if value == nil || err != nil {
			return
		}
		key = strconv.AppendQuote(key, text)
	}
	c.keys = append(c.keys, string(key))
}

// fold adds a change to earlier ones, merged with the last one of its row if that is possible. It may modify the list, but no change.
func fold(earlier []*Change, next *Change) []*Change {
	keys := next.rowKeys()
	for i, c := range slices.Backward(earlier) {
		own := c.rowKeys()
		if !slices.ContainsFunc(own, func(key string) bool { return slices.Contains(keys, key) }) {
			continue
		}
		if own[len(own)-1] != keys[0] || c.Removes() && (next.Moves() || !next.Removes() && len(next.Unchanged) > 0) {
			break
		}
		earlier[i] = merge(c, next)
		return earlier
	}
	return append(earlier, next)
}

// merge returns one change with the effect of two successive changes of a row.
func merge(first, second *Change) *Change {
	if first.Removes() {
		return second
	}
	both := &Change{Row: second.Row, Table: second.Table, reached: second.reached}
	if first.Moves() {
		both.Key = first.Key
	}
	if second.Removes() {
		return both
	}
	if first.Moves() {
		both.Operation, both.Rekeyed = broker.Update, true
	}
	both.Columns, both.Values = slices.Clone(second.Columns), slices.Clone(second.Values)
	for i, name := range first.Columns {
		if !slices.Contains(second.Columns, name) {
			both.Columns = append(both.Columns, name)
			both.Values = append(both.Values, first.Values[i])
		}
	}
	both.Unchanged = slices.DeleteFunc(slices.Clone(second.Unchanged), func(name string) bool { return slices.Contains(first.Columns, name) })
	return both
}
