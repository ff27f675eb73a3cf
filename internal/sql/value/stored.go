package value

import (
	"encoding/binary"
	"errors"
	"math"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm/internal/value/box"
)

// Append appends a value in the form in which checkpoints store it: its Kind as a byte, then its content. The numbers of the kinds
// must therefore not change.
func Append(dst []byte, v any) []byte {
	switch v := v.(type) { // the usual kinds
	case nil:
		return append(dst, byte(Null))
	case int64:
		return AppendInteger(dst, v)
	case string:
		return appendText(append(dst, byte(Text)), v)
	case Timestamp:
		return appendVarint(append(dst, byte(TimestampKind)), int64(v))
	case []any:
		return AppendRow(dst, v)
	case *Tally:
		return v.append(dst)
	}
	dst = append(dst, byte(KindOf(v)))
	switch v := v.(type) {
	case bool:
		if v {
			return append(dst, 2)
		}
		return append(dst, 0)
	case *Decimal:
		return appendText(dst, v.String())
	case float64:
		return binary.AppendVarint(dst, int64(math.Float64bits(v)))
	case Date:
		return binary.AppendVarint(dst, int64(v))
	case Clock:
		return binary.AppendVarint(dst, int64(v))
	case Interval:
		return binary.AppendVarint(binary.AppendVarint(dst, v.Months), v.Micros)
	case map[string]any:
		dst = binary.AppendVarint(dst, int64(len(v)))
		for name, member := range v {
			dst = Append(appendText(dst, name), member)
		}
	}
	return dst
}

// AppendInteger is Append for an integer.
func AppendInteger(dst []byte, n int64) []byte {
	return binary.AppendVarint(append(dst, byte(Integer)), n)
}

// AppendRow is Append for a row or an array.
func AppendRow(dst []byte, row Row) []byte {
	dst = BeginRow(dst, len(row))
	for _, element := range row {
		switch v := element.(type) { // the usual kinds need no call
		case nil:
			dst = append(dst, byte(Null))
		case int64:
			dst = AppendInteger(dst, v)
		case string:
			dst = appendText(append(dst, byte(Text)), v)
		case Timestamp:
			dst = appendVarint(append(dst, byte(TimestampKind)), int64(v))
		default:
			dst = Append(dst, element)
		}
	}
	return dst
}

// BeginRow appends the beginning of a row. So many values have to follow.
func BeginRow(dst []byte, values int) []byte {
	return binary.AppendVarint(append(dst, byte(Array)), int64(values))
}

func appendText(dst []byte, text string) []byte {
	return append(binary.AppendVarint(dst, int64(len(text))), text...)
}

// ReadRow reads a row that Append has written.
func ReadRow(stored []byte) (Row, error) { return RowOf(string(stored)) }

// RowOf is ReadRow for a string. The values of a short row share its memory.
func RowOf(stored string) (row Row, _ error) {
	r := reader{rest: stored, long: len(stored) > box.ShortRow}
	if Catch(func() { r.check(r.kind() == Array); row = r.list() }) != nil || len(r.rest) > 0 {
		return nil, errors.New("a stored row is damaged")
	}
	return row, nil
}

// IsRow reports whether RowOf would succeed. It makes no values of the usual kinds.
func IsRow(stored string) bool {
	r := reader{rest: stored}
	isList := stored != "" && Kind(stored[0]) == Array
	return isList && Catch(r.skip) == nil && r.rest == ""
}

// skip is value without its result.
func (r *reader) skip() {
	whole := r.rest
	switch r.kind() {
	case Null:
	case Integer, TimestampKind:
		r.int()
	case Text:
		r.text()
	case Array:
		for range r.length() {
			r.skip()
		}
	default:
		r.rest = whole
		r.value()
	}
}

type reader struct {
	rest   string
	long   bool // a value must not keep the whole text alive
	ints   box.Ints
	places []string // free ones, for the strings of a short row
}

func (r *reader) check(ok bool) {
	if !ok {
		Fail("damaged")
	}
}

func (r *reader) int() int64 {
	if len(r.rest) > 0 && r.rest[0] < 0x80 { // as most lengths are
		n := int64(r.rest[0])
		r.rest = r.rest[1:]
		return n>>1 ^ -(n & 1)
	}
	n, size := varint(box.Bytes(r.rest))
	r.check(size > 0)
	r.rest = r.rest[size:]
	return n
}

func (r *reader) length() int {
	n := r.int()
	r.check(n >= 0 && n <= int64(len(r.rest)))
	return int(n)
}

func (r *reader) text() string {
	n := r.length()
	text := r.rest[:n]
	if r.rest = r.rest[n:]; r.long {
		return strings.Clone(text)
	}
	return text
}

func (r *reader) boxedText() any {
	if r.long {
		return r.text()
	}
	if len(r.places) == 0 {
		r.places = make([]string, 4)
	}
	place := &r.places[0]
	*place, r.places = r.text(), r.places[1:]
	return box.Text(place)
}

func (r *reader) kind() Kind {
	r.check(len(r.rest) > 0)
	kind := Kind(r.rest[0])
	r.rest = r.rest[1:]
	return kind
}

func (r *reader) list() []any {
	list := make([]any, r.length())
	for i := range list {
		list[i] = r.value()
	}
	return list
}

func (r *reader) value() any {
	kind := r.kind()
	switch kind {
	case Boolean:
		return r.int() != 0
	case Integer:
		return box.Boxed(&r.ints, r.int())
	case Exact:
		d, _, err := apd.NewFromString(r.text())
		r.check(err == nil && d.Form == apd.Finite)
		return d
	case Double:
		return Finite(math.Float64frombits(uint64(r.int())))
	case Text:
		return r.boxedText()
	case DateKind:
		return Date(r.int())
	case TimestampKind:
		return box.Boxed(&r.ints, Timestamp(r.int()))
	case ClockKind:
		return Clock(r.int())
	case IntervalKind:
		return Interval{r.int(), r.int()}
	case Array:
		return r.list()
	case Map:
		members := map[string]any{}
		for range r.length() {
			name := r.text()
			members[name] = r.value()
		}
		return members
	}
	r.check(kind == Null)
	return nil
}
