package mysql

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm/connectors/broker"
)

// layout is a table as the binlog has described it for the rows that follow, which may be before an ALTER TABLE.
type layout struct {
	*shape
	table    string // with its database
	event    []byte // from which it was made
	columns  []logged
	charsets *charsets
}

// logged is a column in the binlog.
type logged struct {
	at      int // in the row
	kind    kind
	charset *charset // nil: the value needs no conversion
	labels  []string // of an ENUM or SET
	set     bool
	bits    bool
	width   int    // of BINARY, whose zeros at the end are not logged
	plugin  string // the name of MariaDB's type, if it is logged as BINARY
}

// mapTable notes the columns of the rows that follow. event is the encoded one, which comes before each statement.
func (c *changes) mapTable(ctx context.Context, m *replication.TableMapEvent, event []byte) error {
	t := c.tableOf(m)
	if t == nil {
		return nil
	}
	event = event[:len(event)-replication.BinlogChecksumLength] // a changed table also has another ID, which is at the start
	if l := c.log.layouts[t]; l != nil && bytes.Equal(l.event, event) {
		return nil
	}
	if delete(c.log.layouts, t); len(m.ColumnName) == 0 {
		return nil
	}
	// The binlog does not tell MariaDB's JSON from text, nor UUID from BINARY. The catalog does, unless the column is gone by now.
	now, err := describe(ctx, c.db, t.tableName)
	fields := m.ColumnNameString()
	if err == nil {
		fields = c.fieldsFor(fields, now)
		now.columns = append(now.columns, slices.DeleteFunc(t.columns, func(old *column) bool { return now.column(old.name) != nil })...)
		*t = *now
	} else if !broker.IsPermanent(err) {
		return err
	}
	l := &layout{table: t.String(), event: event, charsets: &c.charsets}
	var names, key []string
	for i, name := range fields {
		if t.column(name) == nil && strings.HasPrefix(name, "DB_ROW_HASH_") { // MariaDB's hidden column for a long unique index
			continue
		}
		column, err := l.column(ctx, m, i, t.column(name))
		if err != nil {
			return err
		}
		names, l.columns = append(names, name), append(l.columns, column)
	}
	for _, i := range m.PrimaryKey {
		key = append(key, fields[i])
	}
	l.shape = newShape(names, key, c.fields, slices.ContainsFunc(l.columns, func(c logged) bool { return c.kind == asJSON }))
	c.log.layouts[t] = l
	return nil
}

// fieldsFor returns the fields for the columns of an event. If the option fields already has the name that a later statement gives to a column,
// the column has that name. Only the place of a column in the catalog tells that before the statement is read.
func (c *changes) fieldsFor(logged []string, now *table) []string {
	fields := slices.Clone(logged)
	for i, name := range logged[:min(len(logged), len(now.columns))] {
		later := now.columns[i].name
		isAwaited := slices.Contains(c.fields, later) && !slices.Contains(logged, later)
		if isGone := now.column(name) == nil; isGone && isAwaited && !slices.Contains(c.fields, name) {
			fields[i] = later
		}
	}
	return fields
}

// column describes a column of an event. known is that of the catalog with its name; nil: there is none.
func (l *layout) column(ctx context.Context, m *replication.TableMapEvent, i int, known *column) (c logged, err error) {
	c.at = i
	switch m.ColumnType[i] {
	case protocol.MYSQL_TYPE_JSON:
		c.kind = asJSON
	case protocol.MYSQL_TYPE_GEOMETRY, protocol.MYSQL_TYPE_VECTOR:
		c.kind = asBytes
	case protocol.MYSQL_TYPE_DATETIME, protocol.MYSQL_TYPE_DATETIME2:
		c.kind = asDatetime
	case protocol.MYSQL_TYPE_TIMESTAMP, protocol.MYSQL_TYPE_TIMESTAMP2:
		c.kind = asTimestamp
	case protocol.MYSQL_TYPE_NEWDECIMAL:
		c.kind = asNumber
	case protocol.MYSQL_TYPE_BIT:
		c.bits = true
	case protocol.MYSQL_TYPE_STRING, protocol.MYSQL_TYPE_VAR_STRING, protocol.MYSQL_TYPE_VARCHAR, protocol.MYSQL_TYPE_BLOB:
		if m.IsEnumOrSetColumn(i) {
			return l.enumeration(ctx, m, i)
		}
		return l.text(ctx, m, i, known)
	}
	return c, nil
}

func (l *layout) text(ctx context.Context, m *replication.TableMapEvent, i int, known *column) (c logged, err error) {
	c.at = i
	if collation := m.CollationMap()[i]; collation != binaryCollation {
		if known != nil && known.kind == asJSON {
			c.kind = asJSON
		}
		c.charset, err = l.charsets.of(ctx, collation)
		return c, err
	}
	if c.kind = asBytes; m.ColumnType[i] == protocol.MYSQL_TYPE_STRING {
		c.width = int(m.ColumnMeta[i] & 0xff)
	}
	if known != nil && c.width > 0 && c.width == map[string]int{"uuid": 16, "inet6": 16, "inet4": 4}[known.dataType] {
		c.kind, c.plugin = asText, known.dataType
	}
	return c, nil
}

func (l *layout) enumeration(ctx context.Context, m *replication.TableMapEvent, i int) (c logged, err error) {
	c = logged{at: i, set: m.IsSetColumn(i), labels: slices.Concat(m.EnumStrValueMap()[i], m.SetStrValueMap()[i])}
	from, err := l.charsets.of(ctx, m.EnumSetCollationMap()[i])
	for n := 0; n < len(c.labels) && err == nil; n++ {
		c.labels[n], err = l.charsets.decode(ctx, from, c.labels[n])
	}
	return c, err
}

// record returns a row that the library has decoded, in its array.
func (l *layout) record(ctx context.Context, row []any) (r record, err error) {
	r = record{l.shape, row[:len(l.columns)]}
	for i := range l.columns {
		c := &l.columns[i]
		switch v := row[c.at].(type) {
		case nil:
			r.values[i] = nil
		case string:
			if r.values[i] = row[c.at]; c.kind == asText && c.charset == nil && c.plugin == "" && utf8.ValidString(v) {
				continue
			}
			r.values[i], err = l.textValue(ctx, c, v)
		case []byte:
			r.values[i], err = l.textValue(ctx, c, string(v))
		case float32:
			r.values[i] = asFloat.value(strconv.FormatFloat(float64(v), 'g', -1, 64))
		case float64:
			r.values[i] = asDouble.value(strconv.FormatFloat(v, 'g', -1, 64))
		case int32:
			r.values[i] = json.Number(strconv.Itoa(int(v)))
		case int64:
			r.values[i] = c.number(v)
		default: // the other integers
			r.values[i] = json.Number(fmt.Sprint(v))
		}
		if err != nil {
			return r, err
		}
	}
	return r, nil
}

func (l *layout) textValue(ctx context.Context, c *logged, text string) (any, error) {
	if len(text) < c.width {
		text += strings.Repeat("\x00", c.width-len(text))
	}
	switch c.plugin {
	case "":
	case "uuid":
		return uuidText(text), nil
	case "inet4":
		return netip.AddrFrom4([4]byte([]byte(text))).String(), nil
	default: // the server shortens addresses by rules of its own
		row, err := l.charsets.db.one(ctx, "SELECT CAST("+quoteBytes(text)+" AS INET6)")
		if row == nil {
			return nil, err
		}
		return row[0], nil
	}
	text, err := l.charsets.decode(ctx, c.charset, text)
	return c.kind.value(text), err
}

// number returns the value of a BIGINT, BIT, ENUM or SET.
func (c *logged) number(n int64) any {
	switch {
	case c.bits:
		return json.Number(strconv.FormatUint(uint64(n), 10))
	case c.set:
		var members []string
		for i, label := range c.labels {
			if n>>i&1 == 1 {
				members = append(members, label)
			}
		}
		return strings.Join(members, ",")
	case c.labels == nil:
		return json.Number(strconv.FormatInt(n, 10))
	case n < 1 || n > int64(len(c.labels)): // what a session that is not strict stores for an invalid value
		return ""
	}
	return c.labels[n-1]
}
