package callrow

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// The text of a row is valid UTF-8, because dead letters and processes take it as JSON. It has one of two formats; see spec/sql.md.
//
// Format 1 is base64 of what value.AppendRow writes. With it, passing the row took a third of the time that a simple function added to a query.
//
// Format 2 needs one pass, and no branch on the size of a number. After format2, each value begins with the digit of its value.Kind.
const format2 = '~'

// other is the kind of the values that format 2 stores as a row of format 1.
const other = value.Any

// A digit is the character 0 plus a number below 64.
const (
	zeros   = 0x3030303030303030
	lowBits = 0x3f3f3f3f3f3f3f3f
	topBits = 0x0303030303030303
)

// numberSize is the size of a value with a number: its kind, a digit with the six low bits of each of its bytes, and four digits with the others.
const numberSize = 13

// longText is the digit that stands for a length of that many bytes or more. A number with the length follows it.
const longText = 63

// errDamaged is the error of a text that is in neither format.
var errDamaged = errors.New("the row of a call is damaged")

// Append appends the text of a row in format 2.
func Append(dst []byte, row value.Row) []byte {
	dst = append(dst, format2)
	for _, v := range row {
		switch v := v.(type) {
		case nil:
			dst = append(dst, '0'+byte(value.Null))
		case int64:
			dst = appendNumber(dst, value.Integer, uint64(v))
		case value.Timestamp:
			dst = appendNumber(dst, value.TimestampKind, uint64(v))
		case string:
			if isShortASCII(v) || utf8.ValidString(v) {
				dst = appendText(dst, value.Text, v)
			} else {
				dst = appendOther(dst, v)
			}
		default:
			dst = appendRare(dst, v)
		}
	}
	return dst
}

// isShortASCII has no loop. utf8.ValidString checks such a text byte by byte.
func isShortASCII(text string) bool {
	b := box.Bytes(text)
	switch n := len(b); {
	case n > 16:
		return false
	case n > 8:
		return (binary.LittleEndian.Uint64(b)|binary.LittleEndian.Uint64(b[n-8:]))&0x8080808080808080 == 0
	case n >= 4:
		return (binary.LittleEndian.Uint32(b)|binary.LittleEndian.Uint32(b[n-4:]))&0x80808080 == 0
	}
	return false
}

func appendRare(dst []byte, v any) []byte {
	switch v := v.(type) {
	case float64:
		return appendNumber(dst, value.Double, math.Float64bits(v))
	case value.Date:
		return appendNumber(dst, value.DateKind, uint64(v))
	case bool:
		if v {
			return appendNumber(dst, value.Boolean, 1)
		}
		return appendNumber(dst, value.Boolean, 0)
	case *value.Decimal:
		return appendText(dst, value.Exact, v.String())
	}
	return appendOther(dst, v)
}

func appendOther(dst []byte, v any) []byte { return appendText(dst, other, Format1(value.Row{v})) }

// Format1 returns the text of a row in format 1.
func Format1(row value.Row) string {
	return base64.StdEncoding.EncodeToString(value.AppendRow(nil, row))
}

func appendText(dst []byte, kind value.Kind, text string) []byte {
	dst = append(dst, '0'+byte(kind), '0'+byte(min(len(text), longText)))
	if len(text) >= longText {
		dst = appendNumber(dst, value.Integer, uint64(len(text)))
	}
	return append(dst, text...)
}

func appendNumber(dst []byte, kind value.Kind, n uint64) []byte {
	top := n >> 6 & topBits
	dst = binary.LittleEndian.AppendUint64(append(dst, '0'+byte(kind)), n&lowBits+zeros)
	return binary.LittleEndian.AppendUint32(dst, uint32(top|top>>30|zeros))
}

// Fill reads the text of a row into two slices, and reports whether it is valid and has as many values as these. Strings may be parts of the text, and
// values live as long as those of the Scratch.
func Fill(first, second value.Row, text string, s *box.Scratch) (ok bool) {
	if text == "" || text[0] != format2 {
		row, err := Read(text)
		copy(second, row[copy(first, row):])
		return err == nil && len(row) == len(first)+len(second)
	}
	rest, ok := fill(first, text[1:], s)
	if ok && len(second) > 0 {
		rest, ok = fill(second, rest, s)
	}
	return ok && rest == ""
}

// fill reads as many values of format 2 as a row has places.
func fill(row value.Row, text string, s *box.Scratch) (rest string, ok bool) {
	ints := s.Ints(len(row))
	for i := range row {
		if text == "" {
			return "", false
		}
		switch kind := value.Kind(text[0] - '0'); {
		case kind == value.Null:
			row[i], text = nil, text[1:]
		case kind == value.TimestampKind && len(text) >= numberSize:
			ints[i] = int64(numberAt(text))
			row[i], text = box.Int((*value.Timestamp)(&ints[i])), text[numberSize:]
		case kind == value.Integer && len(text) >= numberSize:
			ints[i] = int64(numberAt(text))
			row[i], text = box.Int(&ints[i]), text[numberSize:]
		case kind == value.Text:
			var content string
			if content, text, ok = cutText(text); !ok {
				return "", false
			}
			row[i] = s.Text(content)
		default:
			if row[i], text, ok = cutRare(kind, text); !ok {
				return "", false
			}
		}
	}
	return text, true
}

// cutRare returns the first value of a text, which appendRare has written.
func cutRare(kind value.Kind, text string) (v any, rest string, ok bool) {
	if kind == value.Exact || kind == other {
		content, rest, ok := cutText(text)
		if !ok {
			return nil, "", false
		}
		v, ok = parseRare(kind, content)
		return v, rest, ok
	}
	if len(text) < numberSize {
		return nil, "", false
	}
	switch n, rest := numberAt(text), text[numberSize:]; kind {
	case value.Double:
		if f := math.Float64frombits(n); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return value.Finite(f), rest, true
		}
	case value.DateKind:
		return value.Date(n), rest, true
	case value.Boolean:
		return n != 0, rest, true
	}
	return nil, "", false
}

func parseRare(kind value.Kind, content string) (v any, ok bool) {
	if kind == value.Exact {
		d, _, err := apd.NewFromString(content)
		return d, err == nil && d.Form == apd.Finite
	}
	row, err := readFormat1(content)
	if err != nil || len(row) != 1 {
		return nil, false
	}
	return row[0], true
}

// cutText returns the content of the first value of a text, which appendText has written.
func cutText(text string) (content, rest string, ok bool) {
	if len(text) < 2 {
		return "", "", false
	}
	length, text := uint64(text[1]-'0'), text[2:]
	if length == longText && len(text) >= numberSize {
		length, text = numberAt(text), text[numberSize:]
	}
	if length > uint64(len(text)) {
		return "", "", false
	}
	return text[:length], text[length:], true
}

// numberAt returns the number of the first value of a text.
func numberAt(text string) uint64 {
	b := box.Bytes(text)[:numberSize]
	top := uint64(binary.LittleEndian.Uint32(b[9:]))
	return (binary.LittleEndian.Uint64(b[1:])-zeros)&lowBits | (top|top<<30&^math.MaxUint32)&topBits<<6
}

// Read returns the row of a text in any format, with or without SnapshotMark.
func Read(text string) (value.Row, error) {
	text, isFormat2 := strings.CutPrefix(strings.TrimPrefix(text, SnapshotMark), string(format2))
	if !isFormat2 {
		return readFormat1(text)
	}
	row := value.Row{}
	var s box.Scratch
	for text != "" {
		row = append(row, nil)
		rest, ok := fill(row[len(row)-1:], text, &s)
		if !ok {
			return nil, errDamaged
		}
		text = rest
	}
	return row, nil
}

func readFormat1(text string) (value.Row, error) {
	stored, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(stored) == 0 {
		return nil, errDamaged
	}
	return value.ReadRow(stored)
}
