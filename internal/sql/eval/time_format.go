package eval

import (
	"fmt"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// layouts are the letters of Java's patterns, which Flink uses, as Go writes them.
var layouts = map[string]string{
	"yyyy": "2006", "yy": "06", "MMMM": "January", "MMM": "Jan", "MM": "01", "M": "1", "dd": "02", "d": "2", "EEEE": "Monday", "EEE": "Mon", "E": "Mon",
	"HH": "15", "H": "15", "hh": "03", "h": "3", "mm": "04", "m": "4", "ss": "05", "s": "5", "a": "PM", "XXX": "Z07:00", "Z": "-0700",
	"S": "0", "SS": "00", "SSS": "000", "SSSSSS": "000000",
}

// isWeek reports whether letters stand for the week or its year. Without a week, YYYY is the usual error for yyyy.
func isWeek(letters, pattern string) bool {
	return letters == "w" || letters == "ww" || letters == "YYYY" && strings.Contains(pattern, "w")
}

// timeFormat is a pattern such as yyyy-MM-dd. Its parts are formatted one by one, because Go would take digits in text for fields.
type timeFormat struct {
	pattern string
	parts   []formatPart
	unit    int64 // all times within one of these lengths look the same
}

// units has the letters that tell times of one day apart, with what they tell apart.
var units = map[byte]int64{'S': 1, 's': value.Second, 'm': value.Minute, 'H': value.Hour, 'h': value.Hour, 'a': value.Hour}

// formatPart has letters of a pattern, or text.
type formatPart struct{ letters, text string }

func newTimeFormat(pattern string) timeFormat {
	f := timeFormat{pattern: pattern, unit: value.Day}
	for rest := pattern; rest != ""; {
		var part formatPart
		switch c := rest[0]; {
		case c == '\'':
			if part.text, rest, _ = strings.Cut(rest[1:], "'"); part.text == "" {
				part.text = "'"
			}
		case c|0x20 >= 'a' && c|0x20 <= 'z' || c == '%':
			after := strings.TrimLeft(rest, rest[:1])
			if part.letters, rest = rest[:len(rest)-len(after)], after; layouts[part.letters] == "" && !isWeek(part.letters, pattern) {
				value.Fail("%s in the format %s is not supported: formats are Java's, such as '%s'", part.letters, value.Show(pattern), usualFormat)
			}
			if unit := units[c]; unit > 0 {
				f.unit = min(f.unit, unit)
			}
		default:
			part.text, rest = rest[:1], rest[1:]
		}
		f.parts = append(f.parts, part)
	}
	return f
}

func (f timeFormat) format(t time.Time) string {
	text := make([]byte, 0, 32)
	for _, part := range f.parts {
		switch {
		case part.letters == "":
			text = append(text, part.text...)
		case part.letters == "YYYY":
			year, _ := t.ISOWeek()
			text = fmt.Appendf(text, "%04d", year)
		case part.letters[0] == 'w':
			_, week := t.ISOWeek()
			text = fmt.Appendf(text, "%0*d", len(part.letters), week)
		case part.letters == "H":
			text = fmt.Append(text, t.Hour())
		case part.letters[0] == 'S':
			text = append(text, fmt.Sprintf("%09d", t.Nanosecond())[:len(part.letters)]...)
		default:
			text = t.AppendFormat(text, layouts[part.letters])
		}
	}
	return string(text)
}

func (f timeFormat) parse(text string) value.Timestamp {
	var layout strings.Builder
	for _, part := range f.parts {
		if isWeek(part.letters, f.pattern) {
			value.Fail("reading a time with the week in the format %s is not supported", value.Show(f.pattern))
		}
		layout.WriteString(layouts[part.letters] + part.text)
	}
	t, err := time.Parse(layout.String(), text)
	if err != nil {
		value.Fail("%s is no time of the format %s", value.Show(text), value.Show(f.pattern))
	}
	return value.Of(t)
}
