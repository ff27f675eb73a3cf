package postgres

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/tablescan"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// dataType converts between the texts of a type and the values of tuples.
type dataType struct {
	oid        uint32
	delimiter  byte      // in arrays
	element    *dataType // nil: it is no array
	attributes []column  // nil: it is no composite type
}

// isoTime returns the server's text of a timestamp as in ISO 8601. The server leaves out the minutes of an offset of whole hours.
func isoTime(text string) string {
	text, isBC := strings.CutSuffix(strings.Replace(text, " ", "T", 1), " BC")
	if sign := len(text) - len("+00"); sign > 0 && (text[sign] == '+' || text[sign] == '-') {
		text += ":00"
	}
	if isBC {
		text += " BC"
	}
	return text
}

// appendJSON appends a value that the server has written with DateStyle ISO, as row_to_json would write it. tags is convert.TagOption.
func (t *dataType) appendJSON(dst []byte, text string, tags bool) []byte {
	switch {
	case t.element != nil:
		dst, _ = t.appendArray(dst, text[strings.IndexByte(text, '{'):], tags) // before it may be the bounds
		return dst
	case t.attributes != nil:
		return t.appendRecord(dst, text)
	}
	switch t.oid {
	case pgtype.BoolOID:
		return fmt.Append(dst, text == "t")
	case pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID, pgtype.Float4OID, pgtype.Float8OID, pgtype.NumericOID, pgtype.JSONOID, pgtype.JSONBOID:
		switch {
		case !json.Valid([]byte(text)): // NaN
		case tags && t.isJSON():
			return convert.AppendTagged(dst, text)
		default:
			return append(dst, text...)
		}
	case pgtype.TimestampOID, pgtype.TimestamptzOID:
		text = isoTime(text)
	}
	return jsontext.AppendString(dst, text)
}

// appendArray appends the array at the start of a text, and returns the rest of that.
func (t *dataType) appendArray(dst []byte, text string, tags bool) ([]byte, string) {
	dst = append(dst, '[')
	for text = text[1:]; text != "" && text[0] != '}'; {
		switch text[0] {
		case t.delimiter:
			dst, text = append(dst, ','), text[1:]
		case '{':
			dst, text = t.appendArray(dst, text, tags)
		default:
			var element string
			var quoted bool
			if element, quoted, text = cutValue(text, string(t.delimiter)+"}"); element == "NULL" && !quoted {
				dst = append(dst, "null"...)
			} else {
				dst = t.element.appendJSON(dst, element, tags)
			}
		}
	}
	return append(dst, ']'), strings.TrimPrefix(text, "}")
}

func (t *dataType) appendRecord(dst []byte, text string) []byte {
	dst = append(dst, '{')
	for i, a := range t.attributes {
		if len(text) < len("()") { // the type has got more attributes since
			break
		}
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(jsontext.AppendString(dst, a.name), ':')
		var value string
		var quoted bool
		if value, quoted, text = cutValue(text[1:], ",)"); value == "" && !quoted {
			dst = append(dst, "null"...)
		} else {
			dst = a.appendJSON(dst, value, false)
		}
	}
	return append(dst, '}')
}

// cutValue returns the value at the start of a part of an array or a record, and what follows it. Without quotes it ends before one of ends.
func cutValue(text, ends string) (value string, quoted bool, rest string) {
	if !strings.HasPrefix(text, `"`) {
		end := strings.IndexAny(text+ends, ends)
		return text[:end], false, text[end:]
	}
	var b strings.Builder
	for i := 1; i+1 < len(text); i++ {
		if text[i] == '\\' || text[i] == '"' && text[i+1] == '"' {
			i++
		} else if text[i] == '"' {
			return b.String(), true, text[i+1:]
		}
		b.WriteByte(text[i])
	}
	return b.String(), true, ""
}

func (t *dataType) isJSON() bool { return t.oid == pgtype.JSONOID || t.oid == pgtype.JSONBOID }

var inQuotes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// input returns a value that is not null as the server reads it. t is nil for a column that the table lacks, which the server reports.
func (t *dataType) input(value any) (string, error) {
	if t == nil {
		return broker.ValueText(value)
	}
	if document, tagged := convert.Document(value); tagged && t.isJSON() {
		return document, nil
	}
	if data, binary := convert.Bytes(value); binary && !t.isJSON() {
		value = data
	}
	if text, ok, err := t.timeInput(value); ok || err != nil {
		return text, err
	}
	switch v := value.(type) {
	case string:
		if t.isJSON() && !json.Valid([]byte(v)) {
			encoded, err := json.Marshal(v)
			return string(encoded), err
		}
		return v, nil
	case []byte:
		if t.oid == pgtype.ByteaOID {
			return `\x` + hex.EncodeToString(v), nil
		}
	case []any:
		if t.element != nil {
			return joinInputs("{", t.delimiter, "}", "NULL", len(v), func(i int) (*dataType, any) {
				if _, nested := v[i].([]any); nested && !t.element.isJSON() {
					return t, v[i]
				}
				return t.element, v[i]
			})
		}
	case map[string]any:
		if t.attributes != nil {
			return joinInputs("(", ',', ")", "", len(t.attributes), func(i int) (*dataType, any) { return t.attributes[i].dataType, v[t.attributes[i].name] })
		}
	}
	return broker.ValueText(value)
}

// timeInput returns a time in UTC for a type of times, because the server drops the offset unless the type has a zone. ok is false if the
// server can read the value as it is.
func (t *dataType) timeInput(value any) (text string, ok bool, err error) {
	layout := time.RFC3339Nano
	clock, isText := value.(string)
	switch {
	case t.oid == pgtype.TimestampOID, t.oid == pgtype.TimestamptzOID && !isText:
	case t.oid == pgtype.DateOID:
		day, isTime := convert.Day(value)
		return day.Format(time.DateOnly), isTime, convert.CheckDate(value)
	case t.oid == pgtype.TimeOID && isText:
		layout = "15:04:05.999999999"
		if strings.IndexByte(clock, ':') == len("15") {
			value = "2000-01-01T" + clock
		}
	default:
		return "", false, nil
	}
	at, ok := convert.Instant(value)
	if !ok {
		return "", false, nil
	}
	return at.Format(layout), true, nil
}

// takesTags reports whether input reads the tags of convert.AppendTagged.
func (t *dataType) takesTags() bool {
	return t != nil && (t.isJSON() || t.element != nil && t.element.isJSON())
}

// joinInputs returns the text of an array or a record with n parts.
func joinInputs(open string, delimiter byte, end, null string, n int, part func(i int) (*dataType, any)) (string, error) {
	texts := make([]string, n)
	for i := range texts {
		t, value := part(i)
		if texts[i] = null; value == nil {
			continue
		}
		var err error
		if texts[i], err = t.input(value); err != nil {
			return "", err
		}
		if open != "{" || t.element == nil { // otherwise it is a dimension
			texts[i] = `"` + inQuotes.Replace(texts[i]) + `"`
		}
	}
	return open + strings.Join(texts, string(delimiter)) + end, nil
}

// sqlTypes are the types of gstorm for those of the server. Other scalars are strings, also intervals, whose parts can have different signs.
var sqlTypes = map[uint32]string{
	pgtype.BoolOID: "BOOLEAN", pgtype.Int2OID: "BIGINT", pgtype.Int4OID: "BIGINT", pgtype.Int8OID: "BIGINT", pgtype.NumericOID: "DECIMAL",
	pgtype.Float4OID: "DOUBLE", pgtype.Float8OID: "DOUBLE", pgtype.DateOID: "DATE", pgtype.TimeOID: "TIME", pgtype.TimestampOID: "TIMESTAMP",
	pgtype.TimestamptzOID: "TIMESTAMP", pgtype.ByteaOID: "BYTES",
}

// sqlType returns the type of gstorm for the values that the spouts emit; "": it has none.
func (t *dataType) sqlType() string {
	switch {
	case t.element != nil && t.element.sqlType() != "":
		return "ARRAY<" + t.element.sqlType() + ">"
	case t.element != nil, t.attributes != nil, t.isJSON():
		return ""
	}
	return cmp.Or(sqlTypes[t.oid], "STRING")
}

func init() {
	for spout, emitsGenerated := range map[string]bool{"postgres": true, "postgres_changes": false} {
		dbtable.Register(spout, tablescan.NewReader([]catalog.Option{urlOption}, func(ctx context.Context, v catalog.Values, table string) (dbtable.Table, error) {
			return readTypes(ctx, v.Text("url"), table, emitsGenerated)
		}))
	}
}

// readTypes returns the columns and the primary key of a table or view.
func readTypes(ctx context.Context, url, name string, withGenerated bool) (table dbtable.Table, err error) {
	conn, err := connect(ctx, url)
	if err != nil {
		return table, err
	}
	defer disconnect(conn)
	rows, err := query(ctx, conn, `SELECT attname, atttypid, coalesce(to_jsonb(a)->>'attgenerated', '') <> '', attnum = ANY (conkey)
		FROM pg_attribute a LEFT JOIN pg_constraint ON conrelid = attrelid AND contype = 'p'
		WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`, quote(name))
	types := dataTypes{}
	for _, row := range rows {
		if isTrue(row[3]) {
			table.Key = append(table.Key, string(row[0]))
		}
		if isTrue(row[2]) && !withGenerated {
			continue
		}
		t, err := types.of(ctx, conn, number(row[1]))
		if err != nil {
			return table, err
		}
		table.Add(string(row[0]), t.sqlType())
	}
	return table, err
}

// The server pads a char(n) with spaces, and ignores them in comparisons. The spouts drop them, so that a query compares as the server does.
// State of 0.4 and earlier may have padded keys, which would never meet the new ones. So its offset lacks a flag, and it keeps the padding.

// dropPadding removes the padding from the char(n) values of a row. r may be nil.
func (r *record) dropPadding() {
	if r == nil {
		return
	}
	for i, c := range r.columns {
		if c.oid == pgtype.BPCharOID && len(r.values[i]) > 0 {
			r.values[i] = r.values[i][:len(bytes.TrimRight(r.values[i], " "))] // TrimRight may return nil, which is null
		}
	}
}

// dropsPadding reports whether the spout's state has char(n) without padding.
func (c *changes) dropsPadding() bool {
	if c.replay != nil {
		return c.replay.cut.source != nil && c.replay.cut.source.Unpadded
	}
	return c.source.Unpadded
}

// paddedColumns returns the names of a table's columns whose type is char(n) or a domain over it, as strings of JSON.
func paddedColumns(ctx context.Context, conn *pgconn.PgConn, table string) (names []string, _ error) {
	rows, err := query(ctx, conn, `SELECT to_json(attname) FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
		WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND typoutput = 'bpcharout'::regproc`, table)
	for _, row := range rows {
		names = append(names, string(row[0]))
	}
	return names, err
}

// withoutPadding returns a result of row_to_json without the padding of some columns. names are strings of JSON.
func withoutPadding(object []byte, names []string) []byte {
	text, trimmed := string(object), append(make([]byte, 0, len(object)), '{')
	for from := len("{"); from < len(text); {
		end := jsontext.ElementEnd(text, from)
		member := text[from:end]
		isOfColumn := func(name string) bool { return strings.HasPrefix(member, name) }
		if content, isPadded := strings.CutSuffix(member, ` "`); isPadded && slices.ContainsFunc(names, isOfColumn) {
			member = strings.TrimRight(content, " ") + `"`
		}
		trimmed, from = append(append(trimmed, member...), text[end]), end+1
	}
	return trimmed
}

// unpaddedOffset is the offset of a spout postgres that drops padding. Other offsets are only the key.
type unpaddedOffset struct {
	Format int    `json:"format"` // 2
	Key    string `json:"key"`
}
