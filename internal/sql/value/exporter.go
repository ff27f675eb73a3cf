package value

import (
	"slices"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Exporter is Export for the rows of a result, with few allocations. The zero value is ready. One goroutine at a time uses it.
type Exporter struct {
	// Reuse has each call of Append overwrite the values of the last one.
	Reuse bool

	texts box.Texts
	day   int64  // when the day of date begins
	date  []byte // such as 2026-01-31T; nil: there is none yet
}

// Append appends what Export makes of each value of a row.
func (e *Exporter) Append(dst []any, row Row) []any {
	var memory [40]byte
	if e.Reuse {
		e.texts.Reuse()
	}
	for _, v := range row {
		switch given := v.(type) {
		case nil, int64, string, bool:
		case Timestamp:
			v = box.Text(e.texts.Copy(e.appendTimestamp(memory[:0], given)))
		case *Decimal:
			v = box.Number(e.texts.Copy(appendDecimal(memory[:0], given)))
		default:
			v = Export(v)
		}
		dst = append(dst, v)
	}
	return dst
}

// appendDecimal appends a number without an exponent.
func appendDecimal(dst []byte, d *Decimal) []byte {
	n, ok := small(d)
	if !ok || n.scale == 0 || n.digits < powers[n.scale] {
		return printable(d).Append(dst, 'f')
	}
	dst = jsontext.AppendInt(dst, n.digits)
	return slices.Insert(dst, len(dst)-n.scale, '.')
}

// appendTimestamp appends a time as time.RFC3339Nano has it. Most times are of the same day as the one before.
func (e *Exporter) appendTimestamp(dst []byte, t Timestamp) []byte {
	if e.date == nil || int64(t) < e.day || int64(t)-e.day >= Day {
		e.day, e.date = Floor(int64(t), Day), t.Time().AppendFormat(e.date[:0], "2006-01-02T")
	}
	clock := uint64(int64(t) - e.day)
	h, m, s, micros := byte(clock/Hour), byte(clock/Minute%60), byte(clock/Second%60), uint32(clock%Second)
	dst = append(append(dst, e.date...), '0'+h/10, '0'+h%10, ':', '0'+m/10, '0'+m%10, ':', '0'+s/10, '0'+s%10)
	if micros > 0 {
		millis, rest := micros/1000, micros%1000
		if dst = append(dst, '.', '0'+byte(millis/100), '0'+byte(millis/10%10), '0'+byte(millis%10)); rest > 0 {
			dst = append(dst, '0'+byte(rest/100), '0'+byte(rest/10%10), '0'+byte(rest%10))
		}
		for dst[len(dst)-1] == '0' {
			dst = dst[:len(dst)-1]
		}
	}
	return append(dst, 'Z')
}
