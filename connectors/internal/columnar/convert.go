package columnar

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

const (
	// localTime is the layout of a timestamp that is not adjusted to UTC.
	localTime = "2006-01-02T15:04:05.999999999"
	// julian1970 is the Julian day on which Unix time begins.
	julian1970 = 2440588
	daySeconds = 24 * 60 * 60
)

// converter returns what makes the value of a tuple of one of a type that is not null. The result shares no memory with it.
func converter(t parquet.Type) func(parquet.Value) any {
	var annotation format.LogicalTypeValue
	if logical := t.LogicalType(); logical != nil {
		annotation = logical.Value
	}
	switch a := annotation.(type) {
	case *format.StringType, *format.EnumType:
		return func(v parquet.Value) any {
			text := box.View(v.ByteArray())
			if !utf8.ValidString(text) {
				return strings.ToValidUTF8(text, "\uFFFD")
			}
			return box.OwnText(text)
		}
	case *format.JsonType:
		return func(v parquet.Value) any {
			if decoded, ok := jsontext.Decode(string(v.ByteArray()), line.Deepest/2); ok {
				return decoded
			}
			return strings.ToValidUTF8(string(v.ByteArray()), "\uFFFD")
		}
	case *format.DecimalType:
		return func(v parquet.Value) any { return decimal(v, int(a.Scale)) }
	case *format.DateType:
		return func(v parquet.Value) any {
			return time.Unix(int64(v.Int32())*daySeconds, 0).UTC().Format(time.DateOnly)
		}
	case *format.TimeType:
		return timeConverter(a.Unit, "15:04:05.999999999")
	case *format.TimestampType:
		if a.IsAdjustedToUTC {
			return timeConverter(a.Unit, time.RFC3339Nano)
		}
		return timeConverter(a.Unit, localTime)
	case *format.UUIDType:
		return func(v parquet.Value) any {
			b := v.ByteArray()
			return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
		}
	case *format.Float16Type:
		return func(v parquet.Value) any { return finite(half(binary.LittleEndian.Uint16(v.ByteArray()))) }
	case *format.IntType:
		if !a.IsSigned {
			return unsigned
		}
	}
	return physical
}

func physical(v parquet.Value) any {
	switch v.Kind() {
	case parquet.Boolean:
		return v.Boolean()
	case parquet.Int32, parquet.Int64:
		return integer(v)
	case parquet.Int96: // a timestamp of Impala, Hive and Spark
		n := v.Int96()
		return time.Unix((int64(int32(n[2]))-julian1970)*daySeconds, int64(n[1])<<32|int64(n[0])).UTC().Format(time.RFC3339Nano)
	case parquet.Float: // 0.1 stays 0.1
		f, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v.Float()), 'g', -1, 32), 64)
		return finite(f)
	case parquet.Double:
		return finite(v.Double())
	}
	return append([]byte{}, v.ByteArray()...)
}

func integer(v parquet.Value) int64 {
	if v.Kind() == parquet.Int32 {
		return int64(v.Int32())
	}
	return v.Int64()
}

func unsigned(v parquet.Value) any {
	switch {
	case v.Kind() == parquet.Int32:
		return int64(v.Uint32())
	case v.Int64() < 0:
		return json.Number(strconv.FormatUint(v.Uint64(), 10))
	}
	return v.Int64()
}

// finite returns a float, or a string as PostgreSQL has it for one that JSON can't hold.
func finite(f float64) any {
	switch {
	case math.IsNaN(f):
		return "NaN"
	case math.IsInf(f, 1):
		return "Infinity"
	case math.IsInf(f, -1):
		return "-Infinity"
	}
	return f
}

// half returns the number of IEEE 754's binary16.
func half(bits uint16) float64 {
	exponent, fraction := int(bits>>10&31), float64(bits&1023)
	f := math.Ldexp(1024+fraction, exponent-25)
	switch {
	case exponent == 0:
		f = math.Ldexp(fraction, -24)
	case exponent == 31 && fraction > 0:
		f = math.NaN()
	case exponent == 31:
		f = math.Inf(1)
	}
	return math.Copysign(f, float64(int16(bits)))
}

func timeConverter(unit format.TimeUnit, layout string) func(parquet.Value) any {
	perSecond := int64(1e9)
	switch unit.Value.(type) {
	case *format.MilliSeconds:
		perSecond = 1e3
	case *format.MicroSeconds:
		perSecond = 1e6
	}
	return func(v parquet.Value) any {
		if v.Kind() != parquet.Int32 && v.Kind() != parquet.Int64 {
			return physical(v)
		}
		n := integer(v)
		t := time.Unix(n/perSecond, n%perSecond*(1e9/perSecond)).UTC()
		if layout == localTime { // package time is several times faster with this layout
			return strings.TrimSuffix(t.Format(time.RFC3339Nano), "Z")
		}
		return t.Format(layout)
	}
}

// mostScale limits the zeros that a damaged schema can have a decimal padded with.
const mostScale = 1000

func decimal(v parquet.Value, scale int) json.Number {
	digits := make([]byte, 0, 48)
	if v.Kind() == parquet.Int32 || v.Kind() == parquet.Int64 {
		digits = strconv.AppendInt(digits, integer(v), 10)
	} else { // two's complement, the highest byte first
		b := v.ByteArray()
		n := new(big.Int).SetBytes(b)
		if len(b) > 0 && b[0] >= 0x80 {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
		digits = n.Append(digits, 10)
	}
	if scale <= 0 || scale > mostScale {
		if scale != 0 {
			digits = strconv.AppendInt(append(digits, 'e'), int64(-scale), 10)
		}
		return json.Number(digits)
	}
	text := make([]byte, 0, 64)
	digits, negative := bytes.CutPrefix(digits, []byte("-"))
	if negative {
		text = append(text, '-')
	}
	whole := max(len(digits)-scale, 0)
	if text = append(text, digits[:whole]...); whole == 0 {
		text = append(text, '0')
	}
	text = append(text, '.')
	for range scale - len(digits) {
		text = append(text, '0')
	}
	return json.Number(append(text, digits[whole:]...))
}
