package value

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Compare orders two values that are not null. A string is converted to the type of the other value. It fails if that is impossible,
// and for types that have no order between them.
func Compare(a, b any) int {
	switch x := a.(type) {
	case int64:
		if y, is := b.(int64); is {
			return cmp.Compare(x, y)
		}
	case string:
		if y, is := b.(string); is {
			return strings.Compare(x, y)
		}
	case Timestamp:
		if y, is := b.(Timestamp); is {
			return cmp.Compare(x, y)
		}
	case Date:
		if y, is := b.(Date); is {
			return cmp.Compare(x, y)
		}
	}
	if x, is := smallNumber(a); is {
		if y, is := smallNumber(b); is {
			if x, y, ok := aligned(x, y); ok {
				return cmp.Compare(x.digits, y.digits)
			}
		}
	}
	to, ok := Common(KindOf(a).Type(), KindOf(b).Type())
	switch {
	case !ok:
		Fail("%s can't be compared with %s", Show(a), Show(b))
	case to.Kind == Double:
		return cmp.Compare(ToFloat(Number(a)), ToFloat(Number(b)))
	case to.Kind == Exact:
		return ToDecimal(Number(a)).Cmp(ToDecimal(Number(b)))
	case to.Kind < Array:
		a, b = Cast(a, &to), Cast(b, &to)
	}
	return bytes.Compare(AppendKey(nil, a), AppendKey(nil, b))
}

// The first bytes of keys. Keys are stored, so they must not change. None is 0xff, which AppendKey writes after a zero in a string.
const (
	keyEnd = iota + 1
	keyNullFirst
	keyBoolean
	keyNegative
	keyZero
	keyPositive
	keyText
	keyTime
	keyClock
	keyInterval
	keyArray
	keyMap
	keyNull
)

// AppendKey appends bytes that are equal for equal values and sort as they do, with nulls last. Numbers are equal across their
// types. No key is the prefix of another.
func AppendKey(dst []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(dst, keyNull)
	case bool:
		if v {
			return append(dst, keyBoolean, 1)
		}
		return append(dst, keyBoolean, 0)
	case int64:
		if v > 0 {
			return appendPositive(dst, v)
		}
		size := uint64(v)
		if v < 0 {
			size = -size
		}
		return appendNumber(dst, v < 0, strconv.AppendUint(make([]byte, 0, 20), size, 10), 0)
	case *Decimal, float64:
		d := ToDecimal(v)
		return appendNumber(dst, d.Negative, d.Coeff.Append(nil, 10), int(d.Exponent))
	case string:
		if strings.IndexByte(v, 0) >= 0 {
			v = strings.ReplaceAll(v, "\x00", "\x00\xff")
		}
		return append(append(append(dst, keyText), v...), 0, 0)
	case Timestamp:
		return AppendInt(append(dst, keyTime), int64(v))
	case Date:
		return AppendInt(append(dst, keyTime), int64(v*Day))
	case Clock:
		return AppendInt(append(dst, keyClock), int64(v))
	case Interval:
		return AppendInt(append(dst, keyInterval), v.Months*30*Day+v.Micros)
	case []any:
		return AppendRowKey(dst, v)
	case map[string]any:
		dst = append(dst, keyMap)
		for _, name := range slices.Sorted(maps.Keys(v)) {
			dst = AppendKey(AppendKey(dst, name), v[name])
		}
	}
	return append(dst, keyEnd)
}

// KeyRange returns the beginning and the end of the keys of all numbers, or of all dates and timestamps, if v is one.
func KeyRange(v any) (first, end string, ok bool) {
	switch v.(type) {
	case int64, float64, *Decimal:
		return string(rune(keyNegative)), string(rune(keyPositive + 1)), true
	case Timestamp, Date:
		return string(rune(keyTime)), string(rune(keyTime + 1)), true
	}
	return "", "", false
}

// AppendRowKey is AppendKey for a row or an array.
func AppendRowKey(dst []byte, row Row) []byte {
	dst = append(dst, keyArray)
	for _, element := range row {
		dst = AppendKey(dst, element)
	}
	return append(dst, keyEnd)
}

// AppendSortKey is AppendKey for a column of ORDER BY.
func AppendSortKey(dst []byte, v any, descending, nullsFirst bool) []byte {
	switch {
	case v == nil && nullsFirst:
		return append(dst, 0)
	case v == nil:
		return append(dst, 0xfe)
	case descending:
		return invert(AppendKey(dst, v), len(dst))
	}
	return AppendKey(dst, v)
}

// AppendInt appends eight bytes that sort as the numbers do.
func AppendInt(dst []byte, n int64) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(n)^1<<63)
}

// IntAt reads what AppendInt has written at the beginning of a key.
func IntAt(key string) int64 { return int64(binary.BigEndian.Uint64([]byte(key[:8])) ^ 1<<63) }

// appendNumber writes the position of the point, then the significant digits.
func appendNumber(dst []byte, negative bool, digits []byte, exponent int) []byte {
	point := len(digits) + exponent
	for len(digits) > 0 && digits[len(digits)-1] == '0' {
		digits = digits[:len(digits)-1]
	}
	if len(digits) == 0 {
		return append(dst, keyZero)
	}
	from := len(dst)
	dst = append(append(binary.BigEndian.AppendUint16(append(dst, keyPositive), uint16(point+1<<15)), digits...), 0)
	if negative {
		dst[from] = keyNegative
		invert(dst, from+1)
	}
	return dst
}

// appendPositive is appendNumber for an integer above zero, without a copy of its digits.
func appendPositive(dst []byte, n int64) []byte {
	from := len(dst) + 3
	dst = jsontext.AppendInt(append(dst, keyPositive, 1<<7, 0), n)
	for dst[from-1] = byte(len(dst) - from); dst[len(dst)-1] == '0'; {
		dst = dst[:len(dst)-1]
	}
	return append(dst, 0)
}

func invert(key []byte, from int) []byte {
	for i := from; i < len(key); i++ {
		key[i] = ^key[i]
	}
	return key
}

// KeysLength returns the length of the first n results of AppendKey in a key, or its whole length if it has fewer.
func KeysLength(key string, n int) (at int) {
	for depth := 0; (n > 0 || depth > 0) && at < len(key); {
		if depth == 0 {
			n--
		}
		switch kind := key[at]; kind {
		case keyBoolean:
			at += 2
		case keyTime, keyClock, keyInterval:
			at += 9
		case keyPositive:
			at = behind(key, at+3, 0)
		case keyNegative:
			at = behind(key, at+3, 0xff)
		case keyText:
			for at = behind(key, at, 0); at < len(key) && key[at] != 0; {
				at = behind(key, at, 0)
			}
			at++
		case keyArray, keyMap:
			at, depth = at+1, depth+1
		case keyEnd:
			at, depth = at+1, max(depth-1, 0)
		default:
			at++
		}
	}
	return min(at, len(key))
}

// behind returns the position behind the next byte c of a key.
func behind(key string, at int, c byte) int {
	for at < len(key) && key[at] != c {
		at++
	}
	return at + 1
}
