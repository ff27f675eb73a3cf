package mysql

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// hexPrefix begins the text of bytes in a tuple, as it does for PostgreSQL.
const hexPrefix = `\x`

// utc ends the text of a TIMESTAMP in a tuple.
const utc = "+00:00"

// quote returns names for SQL, with commas between them.
func quote(names ...string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = "`" + strings.ReplaceAll(name, "`", "``") + "`"
	}
	return strings.Join(quoted, ", ")
}

// escapes suffice for a connection with the character set and the sql_mode of session.
var escapes = strings.NewReplacer(`\`, `\\`, `'`, `''`, "\x00", `\0`)

func quoteText(text string) string { return "'" + escapes.Replace(text) + "'" }

func quoteBytes(data string) string { return "x'" + hex.EncodeToString([]byte(data)) + "'" }

// isNumber reports whether a text is a number in SQL.
func isNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil && strings.Trim(text, "0123456789+-.eE") == "" && !strings.Contains(text, "_")
}

// literal returns the SQL for a value of a tuple in the column.
func (c *column) literal(value any) (string, error) {
	numeric := c.kind == asNumber || c.kind == asFloat || c.kind == asDouble
	if document, tagged := convert.Document(value); tagged && c.kind == asJSON {
		return quoteText(document), nil
	}
	value = convert.Untagged(value)
	if data, binary := convert.Bytes(value); binary && c.kind != asJSON {
		value = data
	}
	switch v := value.(type) {
	case nil:
		return "NULL", nil
	case bool:
		if numeric && v {
			return "1", nil
		} else if numeric {
			return "0", nil
		}
	case []byte:
		if c.kind == asBytes {
			return quoteBytes(string(v)), nil
		}
	}
	text, err := broker.ValueText(value)
	switch {
	case err != nil:
		return "", err
	case !utf8.ValidString(text):
		return "", errors.New("it is not UTF-8, and the column is not binary")
	case numeric && isNumber(text): // in quotes it would be compared as a double
		return c.number(text)
	case numeric: // as a key it would match 0
		return "", fmt.Errorf("%.40q is no number", text)
	case c.kind == asBytes:
		if digits, is := strings.CutPrefix(text, hexPrefix); is {
			if data, err := hex.DecodeString(digits); err == nil {
				text = string(data)
			}
		}
		return quoteBytes(text), nil
	case c.kind == asJSON && !json.Valid([]byte(text)):
		encoded, _ := json.Marshal(text) // a string has no error
		text = string(encoded)
	case c.kind == asDate || c.kind == asDatetime || c.kind == asTimestamp:
		text, err = c.timeText(text)
	case c.dataType == "time":
		text = duration(text)
	}
	return quoteText(text), err
}

// number returns the SQL for a number.
func (c *column) number(text string) (string, error) {
	if c.kind != asNumber || !strings.ContainsAny(text, "eE-") {
		return text, nil
	}
	d, ok := convert.Decimal(text)
	switch {
	case !ok:
		return "", errors.New("it is out of range")
	case d.Sign() < 0 && c.dataType == "bit": // the server would take its two's complement
		return "", errors.New("it is negative")
	}
	return d.Text('f'), nil // with an exponent it would be a double
}

// duration returns an interval without months as the text of a TIME, and other texts as they are.
func duration(text string) string {
	var length value.Interval
	if strings.Contains(text, ":") || value.Catch(func() { length = value.Cast(text, &value.Type{Kind: value.IntervalKind}).(value.Interval) }) != nil || length.Months != 0 {
		return text
	}
	sign, micros := "", length.Micros
	if micros < 0 {
		sign, micros = "-", -micros
	}
	return fmt.Sprintf("%s%02d:%s", sign, micros/value.Hour, time.UnixMicro(micros).UTC().Format("04:05.999999"))
}

// timeText returns a time without an offset, which MariaDB does not read.
func (c *column) timeText(text string) (string, error) {
	var given any = text
	if isNumber(text) {
		given = json.Number(text)
	}
	at, ok := convert.Instant(given)
	switch {
	case !ok:
		return strings.TrimSuffix(text, utc), nil // of a zero date
	case c.kind == asDate:
		day, _ := convert.Day(given)
		return day.Format(time.DateOnly), convert.CheckDate(given)
	}
	return at.Format("2006-01-02 15:04:05.999999"), nil
}

// sortable returns SQL for the text of a key that compares as the column's index is sorted, also with another one.
func (c *column) sortable(text string) string {
	sql, _ := c.literal(text) // the text is from the column
	switch {
	case c.dataType == "enum": // by its position in the list
		return "FIELD(BINARY " + sql + ", " + strings.TrimPrefix(c.declared, "enum(")
	case c.collation != "":
		return "CONVERT(" + sql + " USING " + c.charset + ") COLLATE " + c.collation
	case c.kind == asNumber || c.kind == asBytes:
		return sql
	case c.kind == asDatetime || c.kind == asTimestamp:
		return "CAST(" + sql + " AS DATETIME(6))"
	case c.dataType == "time":
		return "CAST(" + sql + " AS TIME(6))"
	}
	return "CAST(" + sql + " AS " + c.dataType + ")"
}
