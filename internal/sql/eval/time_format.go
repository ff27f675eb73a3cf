package eval

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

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
	f := timeFormat{pattern: pattern, parts: asMeant(splitFormat(pattern)), unit: value.Day}
	if letters := unsupported(f.parts, pattern); letters != "" {
		if java := javaSpelling(pattern); java != "" {
			value.Fail("%s in the format %s is not supported: formats are Java's, so write %s", letters, value.Show(pattern), value.Show(java))
		}
		value.Fail("%s in the format %s is not supported: formats are Java's, such as '%s'", letters, value.Show(pattern), usualFormat)
	}
	for _, part := range f.parts {
		if part.letters != "" && units[part.letters[0]] > 0 {
			f.unit = min(f.unit, units[part.letters[0]])
		}
	}
	return f
}

func splitFormat(pattern string) (parts []formatPart) {
	for rest := pattern; rest != ""; {
		var part formatPart
		switch c := rest[0]; {
		case c == '\'':
			if part.text, rest, _ = strings.Cut(rest[1:], "'"); part.text == "" {
				part.text = "'"
			}
		case c|0x20 >= 'a' && c|0x20 <= 'z' || c == '%':
			after := strings.TrimLeft(rest, rest[:1])
			part.letters, rest = rest[:len(rest)-len(after)], after
		default:
			part.text, rest = rest[:1], rest[1:]
		}
		parts = append(parts, part)
	}
	return parts
}

// unsupported returns the first letters that stand for nothing; "": there are none.
func unsupported(parts []formatPart, pattern string) string {
	for _, part := range parts {
		if part.letters != "" && layouts[part.letters] == "" && !isWeek(part.letters, pattern) {
			return part.letters
		}
	}
	return ""
}

// asMeant corrects the letters that Java would misread in a pattern of PostgreSQL, in which case does not matter: the month in dd.mm.yyyy, and
// the minutes and seconds in HH:MM:SS. It also drops the number in HH24.
func asMeant(given []formatPart) (parts []formatPart) {
	var fields []int // the positions of the parts with letters
	for i := 0; i < len(given); i++ {
		part := given[i]
		if strings.EqualFold(part.letters, "HH") && i+2 < len(given) {
			if hours := postgresLetters["HH"+given[i+1].text+given[i+2].text]; hours != "" {
				part.letters = hours
				i += 2
			}
		}
		if part.letters != "" {
			fields = append(fields, len(parts))
		}
		parts = append(parts, part)
	}
	is := func(field int, letters string) bool {
		return field >= 0 && field < len(fields) && strings.Contains(letters, parts[fields[field]].letters[:1])
	}
	has := func(letter byte) bool {
		return slices.ContainsFunc(parts, func(part formatPart) bool { return part.letters != "" && part.letters[0] == letter })
	}
	for i, at := range fields {
		switch letters := &parts[at].letters; {
		case is(i, "m") && (is(i-1, "yd") || is(i+1, "yd")) && !is(i-1, "Hh") && !is(i+1, "s") && (!has('M') || is(i-1, "yd") && is(i+1, "yd")):
			*letters = strings.ToUpper(*letters)
		case *letters == "MM" && is(i-1, "Hh") && (parts[at-1].text == ":" || is(i+1, "sS")):
			*letters = "mm"
		case *letters == "SS" && is(i-1, "m") && !has('s'):
			*letters = "ss"
		}
	}
	return parts
}

// postgresLetters has Java's letters for those of PostgreSQL's patterns, in upper case. XXX is Java's pattern for a UTC offset.
var postgresLetters = map[string]string{
	"YYYY": "yyyy", "YY": "yy", "MONTH": "MMMM", "MON": "MMM", "DD": "dd", "DAY": "EEEE", "DY": "EEE", "HH24": "HH", "HH12": "hh", "MI": "mm",
	"MS": "SSS", "FF3": "SSS", "US": "SSSSSS", "FF6": "SSSSSS", "AM": "a", "PM": "a", "TZH:TZM": "XXX", "OF": "XXX", `"T"`: "'T'",
}

var postgresWord = regexp.MustCompile(`(?i)YYYY|YY|MONTH|MON|MM|DD|DAY|DY|HH24|HH12|MI|MS|FF[36]|US|[AP]M|TZH:TZM|OF|"T"`)

// javaSpelling returns the pattern that means what one of PostgreSQL does; "": there is none.
func javaSpelling(pattern string) string {
	java := postgresWord.ReplaceAllStringFunc(pattern, func(word string) string { return cmp.Or(postgresLetters[strings.ToUpper(word)], word) })
	parts := asMeant(splitFormat(java))
	if unsupported(parts, java) != "" {
		return ""
	}
	var text strings.Builder
	for _, part := range parts {
		if strings.ContainsFunc(part.text, unicode.IsLetter) {
			part.text = "'" + part.text + "'"
		}
		text.WriteString(part.letters + part.text)
	}
	return text.String()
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
	var layout, unpadded strings.Builder
	for _, part := range f.parts {
		if isWeek(part.letters, f.pattern) {
			value.Fail("reading a time with the week in the format %s is not supported", value.Show(f.pattern))
		}
		layout.WriteString(layouts[part.letters] + part.text)
	}
	t, err := time.Parse(layout.String(), text)
	if err != nil { // between separators, a field needs no leading zero
		for i, part := range f.parts {
			separate := (i == 0 || f.parts[i-1].letters == "") && (i+1 == len(f.parts) || f.parts[i+1].letters == "")
			if separate && slices.Contains([]string{"MM", "dd", "hh", "mm", "ss"}, part.letters) {
				part.letters = part.letters[:1]
			}
			unpadded.WriteString(layouts[part.letters] + part.text)
		}
		t, err = time.Parse(unpadded.String(), text)
	}
	if err != nil {
		value.Fail("%s is no time of the format %s", value.Show(text), value.Show(f.pattern))
	}
	return value.Of(t)
}
