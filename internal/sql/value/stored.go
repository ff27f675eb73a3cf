package value

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/cockroachdb/apd/v3"
)

// Append appends a value in the form in which checkpoints store it: its Kind as a byte, then its content. The numbers of the kinds
// must therefore not change.
func Append(dst []byte, v any) []byte {
	if list, is := v.([]any); is {
		return AppendRow(dst, list)
	}
	dst = append(dst, byte(KindOf(v)))
	switch v := v.(type) {
	case bool:
		if v {
			return append(dst, 2)
		}
		return append(dst, 0)
	case int64:
		return binary.AppendVarint(dst, v)
	case *Decimal:
		return appendText(dst, v.String())
	case float64:
		return binary.AppendVarint(dst, int64(math.Float64bits(v)))
	case string:
		return appendText(dst, v)
	case Date:
		return binary.AppendVarint(dst, int64(v))
	case Timestamp:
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

// AppendRow is Append for a row or an array.
func AppendRow(dst []byte, row Row) []byte {
	dst = binary.AppendVarint(append(dst, byte(Array)), int64(len(row)))
	for _, element := range row {
		dst = Append(dst, element)
	}
	return dst
}

func appendText(dst []byte, text string) []byte {
	return append(binary.AppendVarint(dst, int64(len(text))), text...)
}

// ReadRow reads a row that Append has written.
func ReadRow(stored []byte) (row Row, _ error) {
	r := reader{stored}
	if Catch(func() { row, _ = r.value().([]any) }) != nil || row == nil || len(r.rest) > 0 {
		return nil, errors.New("a stored row is damaged")
	}
	return row, nil
}

type reader struct{ rest []byte }

func (r *reader) check(ok bool) {
	if !ok {
		Fail("damaged")
	}
}

func (r *reader) int() int64 {
	n, size := binary.Varint(r.rest)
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
	text := string(r.rest[:n])
	r.rest = r.rest[n:]
	return text
}

func (r *reader) value() any {
	r.check(len(r.rest) > 0)
	kind := Kind(r.rest[0])
	r.rest = r.rest[1:]
	switch kind {
	case Boolean:
		return r.int() != 0
	case Integer:
		return r.int()
	case Exact:
		d, _, err := apd.NewFromString(r.text())
		r.check(err == nil && d.Form == apd.Finite)
		return d
	case Double:
		return Finite(math.Float64frombits(uint64(r.int())))
	case Text:
		return r.text()
	case DateKind:
		return Date(r.int())
	case TimestampKind:
		return Timestamp(r.int())
	case ClockKind:
		return Clock(r.int())
	case IntervalKind:
		return Interval{r.int(), r.int()}
	case Array:
		list := make([]any, r.length())
		for i := range list {
			list[i] = r.value()
		}
		return list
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
