package eval

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// timeTemplate is a format of PostgreSQL, such as YYYY-MM-DD HH24:MI.
type timeTemplate []templatePart

// templatePart is a field, or text.
type templatePart struct {
	field   string // in upper case; "": it is text
	text    string // of a field: its spelling, which gives names their case
	compact bool   // FM
	ordinal string // TH or th
}

// numberField is a field with digits.
type numberField struct {
	width int
	read  func(time.Time) int
}

var numberFields = func() map[string]numberField {
	hour := numberField{2, func(t time.Time) int { return (t.Hour()+11)%12 + 1 }}
	seconds := numberField{1, func(t time.Time) int { return t.Hour()*3600 + t.Minute()*60 + t.Second() }}
	all := map[string]numberField{
		"MM": {2, field("MONTH")}, "DD": {2, field("DAY")}, "DDD": {3, field("DOY")}, "D": {1, field("DAYOFWEEK")}, "ID": {1, field("ISODOW")},
		"IW": {2, field("WEEK")}, "Q": {1, field("QUARTER")}, "CC": {2, field("CENTURY")},
		"HH24": {2, field("HOUR")}, "HH12": hour, "HH": hour, "MI": {2, field("MINUTE")}, "SS": {2, field("SECOND")}, "SSSS": seconds, "SSSSS": seconds,
		"WW": {2, func(t time.Time) int { return (t.YearDay() + 6) / 7 }},
		"W":  {1, func(t time.Time) int { return (t.Day() + 6) / 7 }},
		"J":  {1, func(t time.Time) int { return int((t.Unix() + 2440588*86400) / 86400) }},
	}
	for width := 1; width <= 4; width++ {
		all["YYYY"[:width]] = numberField{width, func(t time.Time) int { return t.Year() % int(math.Pow10(width)) }}
		all["IYYY"[:width]] = numberField{width, func(t time.Time) int { return isoYear(t) % int(math.Pow10(width)) }}
	}
	for width := 1; width <= 6; width++ {
		all[fmt.Sprint("FF", width)] = numberField{width, func(t time.Time) int { return t.Nanosecond() / int(math.Pow10(9-width)) }}
	}
	return all
}()

// nameFields has Go's layouts of the other fields.
var nameFields = map[string]string{"MONTH": "January", "MON": "Jan", "DAY": "Monday", "DY": "Mon", "AM": "PM", "TZ": "MST", "TZH": "-07", "OF": "-07", "TZM": "00"}

var fieldSynonyms = map[string]string{"MS": "FF3", "US": "FF6", "PM": "AM"}

// templateFields also has those that are not supported, which must not pass for text.
const templateFields = `MONTH|MON|DAY|DY|HH24|HH12|HH|MI|MM|MS|US|FF[1-6]|S{4,5}|SS|Y,YYY|Y{1,4}|IDDD|ID|IW|IY{0,3}|D{1,3}|WW|W|Q|CC|J|[AP]M|[AP]\.M\.|TZH|TZM|TZ|OF|RM|AD|BC|FX`

var templateToken = regexp.MustCompile(`(?s)^(?:(FM|fm|TM|tm)?(Month|Mon|Day|Dy|` + templateFields + "|" + strings.ToLower(templateFields) + `)(TH|th)?|"([^"]*)"?|\\(")|(.))`)

func newTimeTemplate(format string) (parts timeTemplate) {
	for rest := format; rest != ""; {
		m := templateToken.FindStringSubmatch(rest)
		name := strings.ToUpper(m[2])
		name = cmp.Or(fieldSynonyms[name], name)
		if name != "" && numberFields[name].read == nil && nameFields[name] == "" {
			value.Fail("%s in the format %s is not supported: put text in double quotes", m[2], value.Show(format))
		}
		compact := strings.EqualFold(m[1], "FM") || m[1] != "" && nameFields[name] != ""
		parts = append(parts, templatePart{name, m[2] + m[4] + m[5] + m[6], compact, m[3]})
		rest = rest[len(m[0]):]
	}
	return parts
}

func toChar(args []Expr) Expr {
	args = Arguments(args, "xs")
	kind := args[0].Type.Kind
	format, _ := constantText(args[1])
	if kind.Numeric() || (kind <= value.Null || kind == value.Text) && isNumberTemplate(format) {
		template := prepared(args[1], newNumberTemplate)
		return function("ns", value.Text, func(a []any) any { return template(a[1]).format(value.ToDecimal(a[0])) })(args)
	}
	template := prepared(args[1], newTimeTemplate)
	if kind == value.IntervalKind || kind == value.ClockKind {
		return strict(value.Text.Type(), args, func(a []any) any { return template(a[1]).formatLength(lengthOf(a[0])) })
	}
	return function("ts", value.Text, func(a []any) any {
		var text strings.Builder
		for _, part := range template(a[1]) {
			text.WriteString(part.format(timeOf(a[0])))
		}
		return text.String()
	})(args)
}

func (p templatePart) format(t time.Time) string {
	if p.field == "" {
		return p.text
	}
	if number, is := numberFields[p.field]; is {
		return p.digits(number.read(t))
	}
	name := t.Format(nameFields[p.field])
	if !p.compact && (p.field == "MONTH" || p.field == "DAY") {
		name = fmt.Sprintf("%-9s", name)
	}
	return casedLike(p.text, name)
}

func casedLike(model, text string) string {
	switch model {
	case strings.ToUpper(model):
		return strings.ToUpper(text)
	case strings.ToLower(model):
		return strings.ToLower(text)
	}
	return text
}

func (p templatePart) digits(n int) string {
	width := numberFields[p.field].width
	if p.compact && p.field[0] != 'F' {
		width = 1
	}
	text := fmt.Sprintf("%.*d", width, n)
	switch last := n % 10; {
	case p.ordinal == "":
		return text
	case last >= 1 && last <= 3 && n%100/10 != 1:
		return text + casedLike(p.ordinal, []string{"st", "nd", "rd"}[last-1])
	}
	return text + p.ordinal
}

// formatLength writes an interval. Its hours include its days, unless the format has those.
func (f timeTemplate) formatLength(i value.Interval) string {
	hasDays := slices.ContainsFunc(f, func(p templatePart) bool { return p.field == "DD" })
	var text strings.Builder
	for _, p := range f {
		switch p.field {
		case "YYYY", "YY", "MM", "DD", "MI", "HH24":
			n := intervalParts[lengthFields[p.field]](i)
			if p.field == "HH24" && !hasDays {
				n = i.Micros / value.Hour
			}
			text.WriteString(p.digits(int(n)))
		case "SS":
			text.WriteString(p.digits(int(i.Micros % value.Minute / value.Second)))
		case "", "HH", "HH12", "AM", "FF3", "FF6":
			text.WriteString(p.format(value.Timestamp(max(i.Micros, -i.Micros)).Time()))
		default:
			value.Fail("%s is not supported in the format of an interval or a time of day", p.text)
		}
	}
	return text.String()
}

var lengthFields = map[string]string{"YYYY": "YEAR", "YY": "YEAR", "MM": "MONTH", "DD": "DAY", "HH24": "HOUR", "MI": "MINUTE"}

// readFields are the fields that parse takes.
var readFields = strings.Fields("YYYY YY MM MONTH MON DD DAY DY HH24 HH12 HH MI SS FF1 FF2 FF3 FF4 FF5 FF6 AM TZH TZM")

// timeParser returns the function that reads a format of Java, or else of PostgreSQL.
func timeParser(format string) func(string) value.Timestamp {
	if unsupported(asMeant(splitFormat(format)), format) == "" || javaSpelling(quotedText.ReplaceAllString(format, "")) == "" || strings.Contains(format, "'") || strings.Contains(format, ":mm") {
		return newTimeFormat(format).parse
	}
	template := newTimeTemplate(format)
	if slices.ContainsFunc(template, func(p templatePart) bool { return p.field != "" && !slices.Contains(readFields, p.field) }) {
		return newTimeFormat(format).parse // it fails with Java's spelling
	}
	return func(text string) value.Timestamp {
		t, ok := template.parse(text)
		if !ok {
			value.Fail("%s is no time of the format %s", value.Show(text), value.Show(format))
		}
		return t
	}
}

// quotedText matches what a format of PostgreSQL has besides fields and separators.
var quotedText = regexp.MustCompile(`"[^"]*"|FM`)

// parse reads a time. As in PostgreSQL any separator stands for another, the text may end early, and what follows the format is ignored.
func (f timeTemplate) parse(text string) (_ value.Timestamp, ok bool) {
	found := map[string]int64{"YYYY": 1, "MM": 1, "DD": 1}
	for i, p := range f {
		text = strings.TrimLeft(text, " ")
		switch {
		case text == "":
		case p.field != "":
			text, ok = p.scan(text, i+1 < len(f) && f[i+1].field != "", found)
			if !ok {
				return 0, false
			}
		case strings.HasPrefix(text, p.text):
			text = text[len(p.text):]
		case strings.ContainsAny(text[:1], "-/.,:_") && (i+1 == len(f) || f[i+1].field != "TZH"):
			text = text[1:]
		}
	}
	date := makeDate([]any{found["YYYY"], found["MM"], found["DD"]})
	hour := found["HH24"]
	if half, has := found["AM"]; has && hour <= 12 {
		hour = hour%12 + half
	}
	offset := found["sign"] * (found["TZH"]*value.Hour + found["TZM"]*value.Minute)
	return value.At(date + makeTime([]any{hour, found["MI"], found["SS"]}) + found["FF6"] - offset), ok
}

// scan reads a field into found, and returns the rest. fixed says that another field follows without a separator.
func (p templatePart) scan(text string, fixed bool, found map[string]int64) (rest string, ok bool) {
	width := numberFields[p.field].width
	switch p.field {
	case "TZH":
		found["sign"] = 1
		if text[0] == '-' {
			found["sign"] = -1
		}
		text, width = strings.TrimLeft(text, "+-"), 2
	case "TZM":
		width = 2
	case "MONTH", "MON", "DAY", "DY", "AM":
		return p.scanName(text, found)
	}
	length := len(text) - len(strings.TrimLeft(text, "0123456789"))
	if fixed {
		length = min(length, width)
	}
	n, err := strconv.ParseInt(text[:length], 10, 32)
	switch {
	case p.field == "YY" && length <= 2:
		found["YYYY"] = 1970 + (n+30)%100
	case p.field == "YY":
		found["YYYY"] = n
	case p.field == "HH" || p.field == "HH12":
		found["HH24"] = n % 12
		return text[length:], n >= 1 && n <= 12
	case p.field[0] == 'F':
		found["FF6"] = n * value.Second / int64(math.Pow10(min(length, 18)))
	default:
		found[p.field] = n
	}
	return text[length:], err == nil
}

func (p templatePart) scanName(text string, found map[string]int64) (rest string, ok bool) {
	for i := range 12 { // these times have all months, days of the week and halves of a day
		t := time.Date(2001, time.Month(i+1), 1, i%2*12, 0, 0, 0, time.UTC)
		name := t.Format(nameFields[p.field])
		if len(text) < len(name) || !strings.EqualFold(text[:len(name)], name) {
			continue
		}
		switch p.field {
		case "MONTH", "MON":
			found["MM"] = int64(t.Month())
		case "AM":
			found["AM"] = int64(t.Hour())
		}
		return text[len(name):], true
	}
	return "", false
}
