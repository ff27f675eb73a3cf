package eventtime

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Format says how values are read as times. The zero value reads numbers and the usual spellings, in UTC.
type Format struct {
	text   string // as the user wrote it; "": there is none
	layout layout
	unit   time.Duration  // of a number since 1970; 0: layout applies
	zone   *time.Location // of times without an offset; nil: UTC
}

// units are the formats of numbers since 1970.
var units = map[string]time.Duration{
	"%s": time.Second, "seconds": time.Second, "milliseconds": time.Millisecond, "microseconds": time.Microsecond, "nanoseconds": time.Nanosecond,
}

// NewFormat returns a format. format has the directives of strptime, such as %Y-%m-%d, or is the unit of a number since 1970, such
// as milliseconds; "": the usual spellings are recognized. zone is the IANA name of the zone of times without an offset; "": UTC.
func NewFormat(format, zone string) (f *Format, err error) {
	f = &Format{text: format, unit: units[format]}
	if zone != "" {
		if f.zone, err = time.LoadLocation(zone); err != nil {
			return nil, fmt.Errorf("there is no time zone %q; they have names such as Europe/Berlin", zone)
		}
	}
	if format != "" && f.unit == 0 {
		if f.layout, err = layoutOf(format); err != nil {
			return nil, fmt.Errorf("the time format %q %w", format, err)
		}
	}
	return f, nil
}

// Parse returns the time that a value stands for. Without a format, the size of a number tells its unit.
func (f *Format) Parse(value any) (int64, error) {
	if f.text == "" {
		switch v := value.(type) {
		case int:
			return sinceEpoch(int64(v), 0), nil
		case int64:
			return sinceEpoch(v, 0), nil
		case json.Number:
			return f.number(string(v))
		}
	}
	text, err := textOf(value)
	if err != nil {
		return 0, err
	}
	text = strings.TrimSpace(text)
	switch {
	case f.unit != 0:
		return f.number(text)
	case f.text != "":
		if t, ok := f.layout.parse(text, f.zone); ok {
			return t.UnixMilli(), nil
		}
		return 0, fmt.Errorf("%.80q does not have the time format %q", text, f.text)
	}
	if t, ok := recognize(text, f.zone); ok {
		return t.UnixMilli(), nil
	}
	if t, err := time.ParseInLocation("20060102", text, cmp.Or(f.zone, time.UTC)); err == nil && t.Year() >= 1900 { // and not seconds in 1970
		return t.UnixMilli(), nil
	}
	if at, err := f.number(text); err == nil {
		return at, nil
	}
	return 0, fmt.Errorf("%.80q is no time: seconds or milliseconds since 1970, or a string such as 2026-01-31T12:00:00Z; other forms need the setting gstorm.time.format", text)
}

// Time is Parse for a time in the format's zone. That of a string keeps the digits below a millisecond.
func (f *Format) Time(value any) (time.Time, error) {
	millis, err := f.Parse(value)
	t := time.UnixMilli(millis)
	text, _ := value.(string)
	exact, ok := recognize(strings.TrimSpace(text), f.zone)
	if f.text != "" && f.unit == 0 {
		exact, ok = f.layout.parse(strings.TrimSpace(text), f.zone)
	}
	if ok && exact.UnixMilli() == millis {
		t = exact
	}
	return t.In(cmp.Or(f.zone, time.UTC)), err
}

// latest limits times, so that computing with them does not overflow.
const latest = 1 << 58

// number reads a number since 1970.
func (f *Format) number(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err == nil && (f.unit != time.Second && f.unit != time.Millisecond || n > -latest/1000 && n < latest/1000) {
		return sinceEpoch(n, f.unit), nil
	}
	x, err := strconv.ParseFloat(text, 64)
	unit := f.unit
	if unit == 0 {
		unit = UnitOf(x)
	}
	// Rounding to microseconds first keeps 0.001, which float64 stores as a little less, in its millisecond.
	at := math.Floor(math.Round(x*float64(unit)/1e3) / 1e3)
	if err != nil || !(math.Abs(at) < latest) {
		return 0, fmt.Errorf("%.80s is no time", text)
	}
	return int64(at), nil
}

// UnitOf guesses the unit of a number. Seconds have up to 11 digits, until the year 5138, and each smaller unit has three more.
func UnitOf(n float64) time.Duration {
	switch size := math.Abs(n); {
	case size < 1e11:
		return time.Second
	case size < 1e14:
		return time.Millisecond
	case size < 1e17:
		return time.Microsecond
	}
	return time.Nanosecond
}

// sinceEpoch converts a number of units; 0: its size tells the unit.
func sinceEpoch(n int64, unit time.Duration) int64 {
	if unit == 0 {
		unit = UnitOf(float64(n))
	}
	if unit == time.Second {
		return n * 1000
	}
	return n / int64(time.Millisecond/unit)
}

// directives maps those of strptime to Go's layouts. Go reads a fraction after the seconds by itself.
var directives = map[byte]string{
	'Y': "2006", 'y': "06", 'm': "1", 'd': "2", 'e': "_2", 'j': "002", 'b': "Jan", 'B': "January", 'a': "Mon", 'A': "Monday",
	'H': "15", 'I': "3", 'M': "4", 'S': "5", 'p': "PM", 'z': "Z0700", 'F': "2006-01-02", 'T': "15:04:05", '%': "%",
}

// layoutOf converts a format of strptime.
func layoutOf(format string) (layout, error) {
	var text strings.Builder
	rest := strings.NewReplacer("%S.%f", "%S", "%S,%f", "%S", "%T.%f", "%T", "%T,%f", "%T").Replace(format)
	for rest != "" {
		literal, after, found := strings.Cut(rest, "%")
		if strings.ContainsFunc(literal, unicode.IsDigit) || layoutWords.MatchString(literal) || !found && text.Len() == 0 {
			return layout{}, fmt.Errorf("has the literal %q: write directives, such as %%Y-%%m-%%d %%H:%%M:%%S, or a unit, such as milliseconds", literal)
		}
		text.WriteString(literal)
		if !found {
			break
		}
		if after == "" || directives[after[0]] == "" {
			return layout{}, fmt.Errorf("has the unknown directive %%%.1s: there are %%Y %%y %%m %%d %%e %%j %%b %%B %%a %%A %%H %%I %%M %%S %%S.%%f %%p %%z %%F %%T", after)
		}
		directive := directives[after[0]]
		if rest = after[1:]; len(directive) == 1 && directive != "%" && (strings.HasPrefix(rest, "%") || !strings.ContainsAny(lastByte(text.String()), " -/.:")) {
			directive = "0" + directive // without a separator, the width tells where a number ends
		}
		text.WriteString(directive)
	}
	l := newLayout(text.String())
	if !strings.Contains(l.text, "06") && !strings.ContainsAny(format, "dej") {
		return layout{}, fmt.Errorf("has no date: name its field too, as in %q", "date, time")
	}
	return l, nil
}

func lastByte(text string) string {
	if text == "" {
		return " "
	}
	return text[len(text)-1:]
}
