// Package debezium turns the change events of Debezium into changes like those of the spout postgres_changes. It has no I/O.
package debezium

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// Fields are the names of what Change.Field returns.
var Fields = []string{"operation", "table", "timestamp", "old", "unchanged", "snapshot_row", "unchanged_columns"}

// operations are those of package broker, by Debezium's codes. A row of a snapshot is an insert.
var operations = map[string]string{"c": "insert", "r": "insert", "u": "update", "d": "delete", "t": "truncate"}

// Change is what has happened to a row.
type Change struct {
	Operation string
	Row       map[string]any // after an insert or update, before a delete; empty for a truncate
	Old       map[string]any // before an update or delete; nil: it was not sent
	Unchanged []string       // columns whose values were not sent, sorted. Row lacks them
	source    map[string]any
	copied    bool // it is a row of a snapshot
}

// Field returns the value of one of Fields.
func (c *Change) Field(name string) any {
	switch name {
	case "operation":
		return c.Operation
	case "snapshot_row":
		return c.copied
	case "table":
		return c.source["table"]
	case "timestamp":
		if n, ok := integer(c.source["ts_ms"]); ok {
			return n
		}
	case "old":
		if c.Old != nil {
			return c.Old
		}
	case "unchanged", "unchanged_columns":
		list := make([]any, len(c.Unchanged))
		for i, column := range c.Unchanged {
			list[i] = column
		}
		return list
	}
	return nil
}

// Changes returns the changes of an event, which it takes over. It has none if it is a tombstone or about no row. of is its type; nil: unknown.
// An update of one of the columns of key becomes a delete and an update.
func Changes(event any, of *Type, key []string) ([]Change, error) {
	if event == nil {
		return nil, nil
	}
	envelope, _ := event.(map[string]any)
	code, isEvent := envelope["op"].(string)
	source, _ := envelope["source"].(map[string]any)
	c := Change{Operation: operations[code], source: source, copied: code == "r"}
	switch {
	case !isEvent:
		return nil, errors.New("it is no change event of Debezium, because it has no field op: read only the topics of tables, and remove the option envelope if the events are flattened")
	case code == "m": // a logical decoding message
		return nil, nil
	case c.Operation == "":
		return nil, fmt.Errorf("its op %.20q is none of c, r, u, d and t", code)
	case code == "t":
		c.Row = map[string]any{}
		return []Change{c}, nil
	}
	var err error
	if c.Old, err = row(envelope, of, "before"); err != nil {
		return nil, err
	}
	for name, value := range c.Old {
		if unavailable(value) {
			delete(c.Old, name)
		}
	}
	if code == "d" {
		if c.Row = c.Old; c.Row == nil {
			return nil, errors.New("the delete has no row in before: give the table a primary key, or REPLICA IDENTITY FULL")
		}
		return []Change{c}, nil
	}
	if c.Row, err = row(envelope, of, "after"); err != nil {
		return nil, err
	} else if c.Row == nil {
		return nil, fmt.Errorf("the %s has no row in after", c.Operation)
	}
	for name, value := range c.Row {
		if !unavailable(value) {
			continue
		}
		if c.Row[name] = c.Old[name]; c.Row[name] == nil {
			delete(c.Row, name)
			c.Unchanged = append(c.Unchanged, name)
		}
	}
	slices.Sort(c.Unchanged)
	if slices.ContainsFunc(key, func(name string) bool { return c.Old[name] != nil && !reflect.DeepEqual(c.Old[name], c.Row[name]) }) {
		return []Change{{Operation: operations["d"], Row: c.Old, Old: c.Old, source: source}, c}, nil
	}
	return []Change{c}, nil
}

// row returns the row before or after.
func row(envelope map[string]any, of *Type, name string) (map[string]any, error) {
	if envelope[name] == nil {
		return nil, nil
	}
	columns, is := envelope[name].(map[string]any)
	if !is {
		return nil, fmt.Errorf("its field %s is no object: only the events of relational databases are supported", name)
	}
	if of != nil {
		source, _ := envelope["source"].(map[string]any)
		connector, _ := source["connector"].(string)
		if _, err := of.fields[name].convert(columns, connector); err != nil {
			return nil, err
		}
	}
	return columns, nil
}

// placeholder stands for a long (TOAST) value that an update has not sent.
const placeholder = "__debezium_unavailable_value"

// The placeholder in an array of UUIDs, which is the UUID of version 3 of its bytes, and in an hstore that is sent as JSON.
const (
	placeholderAsUUID   = "b68a35a7-17ad-35b3-af2a-ae46edb4545a"
	placeholderAsHstore = `{"` + placeholder + `":"` + placeholder + `"}`
)

var placeholderInBase64 = base64.StdEncoding.EncodeToString([]byte(placeholder))

func unavailable(value any) bool {
	switch value := value.(type) {
	case string:
		return value == placeholder || value == placeholderInBase64 || value == placeholderAsUUID || value == placeholderAsHstore
	case map[string]any:
		return len(value) == 1 && value[placeholder] == placeholder
	case []byte:
		return bytes.Equal(value, []byte(placeholder))
	case []any: // an array of numbers has one for each byte
		if len(value) != len(placeholder) {
			return len(value) == 1 && unavailable(value[0])
		}
		for i, item := range value {
			if n, ok := integer(item); !ok || n != int64(placeholder[i]) {
				return false
			}
		}
		return true
	}
	return false
}
