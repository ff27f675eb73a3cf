package value

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Castable reports whether some values of one kind can be cast to another.
func Castable(from, to Kind) bool {
	switch {
	case from == to, from <= Null, to == Any, from == Text, to == Text:
		return true
	case to.Numeric(), to == Boolean:
		return from.Numeric() || from == Boolean
	case to.Temporal():
		return from.Temporal() || to == TimestampKind && from.Numeric()
	case to == ClockKind:
		return from == TimestampKind
	}
	return from >= Map && to >= Map
}

// Cast converts a value to a type, or fails. Numbers are rounded half away from zero, times are truncated, and strings are parsed.
func Cast(v any, to *Type) any {
	if v == nil {
		return nil
	}
	switch to.Kind {
	case Any, Null:
		if to.Binary {
			return Bytes(v)
		}
		return v
	case Boolean:
		return toBoolean(v)
	case Integer, Exact, Double:
		return toNumber(v, to)
	case Text:
		if _, is := v.(string); is {
			return v
		}
		return String(v)
	case DateKind:
		if t, is := v.(Timestamp); is {
			return boxedDate(Date(Floor(int64(t), Day) / Day))
		}
		return toDate(v)
	case TimestampKind:
		if t, is := v.(Timestamp); is && int64(t)%int64(max(to.Precision, 1)) == 0 {
			return v
		}
		return Timestamp(Floor(int64(ToTimestamp(v)), int64(max(to.Precision, 1))))
	case ClockKind:
		return toClock(v)
	case IntervalKind:
		return toInterval(v)
	}
	return toComposite(v, to)
}

func mismatch(v any, to any) { Fail("%s is not a valid %s", Show(v), to) }

func toBoolean(v any) bool {
	switch v := v.(type) {
	case bool:
		return v
	case string:
		switch strings.ToLower(strings.TrimSpace(v)) {
		case "true", "t", "yes", "y", "1":
			return true
		case "false", "f", "no", "n", "0":
			return false
		}
	case int64, *Decimal, float64:
		return ToFloat(v) != 0
	}
	mismatch(v, Boolean)
	return false
}

func toNumber(v any, to *Type) any {
	if b, is := v.(bool); is {
		if v = int64(0); b {
			v = int64(1)
		}
	}
	if text, is := v.(string); is && to.Kind != Double {
		v = exactNumber(text)
	}
	v = Number(v)
	switch to.Kind {
	case Double:
		return ToFloat(v)
	case Exact:
		if d, is := v.(*Decimal); is && to.Precision > 0 && int(-d.Exponent) == to.Scale && !d.IsZero() && d.NumDigits() <= int64(to.Precision) {
			return v
		}
		if to.Precision == 0 {
			return checked(new(Decimal).Set(ToDecimal(v)))
		}
		d := Round(ToDecimal(v), int64(to.Scale), apd.RoundHalfUp)
		if d.NumDigits() > int64(to.Precision) {
			Fail("%s is too large for %s", Show(v), to)
		}
		return d
	}
	n, is := v.(int64)
	var err error
	if !is {
		n, err = Round(ToDecimal(v), 0, apd.RoundHalfUp).Int64()
	}
	if err != nil || !FitsBits(n, to.Precision) {
		Fail("%s is too large for %s", Show(v), to)
	}
	if is {
		return v
	}
	return n
}

// FitsBits reports whether n is in the range of an integer type with a precision of 1 to 64 bits. 0 stands for 64.
func FitsBits(n int64, precision int) bool {
	unused := -precision & 63
	return n<<unused>>unused == n
}

// exactNumber is Number for a string, but also keeps the digits of one with an exponent, as Python writes small decimals.
func exactNumber(text string) any {
	n := Number(text)
	if _, rounded := n.(float64); !rounded {
		return n
	}
	d, _, err := apd.NewFromString(strings.TrimSpace(text))
	if err != nil || d.Exponent < -mostPlaces {
		Fail("%s has too many digits for a DECIMAL", Show(text))
	}
	return d
}

// usualDates has the days of the years 2000 to 2044. Their values need no allocation, and equal ones share their memory.
var usualDates = func() (days [1 << 14]Date) {
	for i := range days {
		days[i] = firstUsualDate + Date(i)
	}
	return days
}()

const firstUsualDate Date = 10957

// boxedDate returns any(d).
func boxedDate(d Date) any {
	if i := uint64(d - firstUsualDate); i < uint64(len(usualDates)) {
		return box.Int(&usualDates[i])
	}
	return d
}

// toDate converts a time, a string or a number. A string has the date that it shows, whatever its offset is. Eight digits are year, month and day, as in ISO 8601. Fewer are neither that nor a time since
// 1970 that anybody means, and fourteen are more likely a date with a time than milliseconds after the year 2286.
func toDate(v any) Date {
	if text, isText := v.(string); isText && LooksLikeTime(text) {
		ToTimestamp(text) // it fails unless the whole text is a time
		v = text[:len(time.DateOnly)]
	}
	if kind := KindOf(v); kind.Numeric() || kind == Text {
		digits := strings.TrimSpace(String(v))
		if n, isNumber := ParseNumber(digits); isNumber && (math.Abs(ToFloat(n)) < 1e8 || len(digits) == len(compactTime)) {
			t, err := time.Parse("20060102", digits)
			if err != nil {
				Fail("%s is not a valid DATE, such as '2026-03-02' or 20260302; TO_DATE reads other formats", Show(v))
			}
			v = Of(t)
		}
	}
	return Date(Floor(int64(ToTimestamp(v)), Day) / Day)
}

// ToTimestamp converts a time, a date, a string or a number since 1970, as spouts read event times.
func ToTimestamp(v any) Timestamp {
	var spelled any
	switch v := v.(type) {
	case Timestamp:
		return v
	case Date:
		return Timestamp(v * Day)
	case int64, *Decimal, float64:
		spelled = json.Number(String(v))
	case string:
		if t, ok := parseISO(v); ok {
			return Of(t)
		}
		if rest, is := strings.CutPrefix(v, "10000-01-01"); is { // the end of 9999, in a zone east of UTC
			if t, ok := parseISO("9999-12-31" + rest); ok {
				return Of(t.AddDate(0, 0, 1))
			}
		}
		spelled = v
	default:
		mismatch(v, TimestampKind)
	}
	if digits := fmt.Sprint(spelled); len(digits) == len(compactTime) && digits < "21" && digits >= "19" { // as milliseconds it would be after 2572
		if t, err := time.Parse(compactTime, digits); err == nil {
			return Of(t)
		}
	}
	millis, err := new(eventtime.Format).Parse(spelled)
	if err != nil {
		for _, unpadded := range []string{"2006-1-2", "2006-1-2 15:4", "2006-1-2 15:4:5"} {
			if t, err := time.Parse(unpadded, fmt.Sprint(spelled)); err == nil {
				return Of(t)
			}
		}
		Fail("%s is not a valid TIMESTAMP, such as '2026-01-31 12:00:00'; TO_TIMESTAMP reads other formats", Show(v))
	}
	t := At(min(max(millis, -1<<52), 1<<52) * Millisecond)
	return t + belowMillisecond(fmt.Sprint(spelled), t)
}

// DateOrEpoch returns a number such as 20260302 as a string, which is that date and not seconds in 1970. Other values stay as they are.
func DateOrEpoch(v any) any {
	if n, isInteger := v.(int64); isInteger && n >= 19000101 && n <= 99991231 {
		return String(n)
	}
	return v
}

// compactTime is the layout of a date and a time without separators.
const compactTime = "20060102150405"

// microsDigits matches the fourth to sixth digit of a fraction of a second.
var microsDigits = regexp.MustCompile(`:\d\d[.,]\d{3}(\d{1,3})`)

// belowMillisecond returns the microseconds of a time's text that package eventtime has dropped from t.
func belowMillisecond(text string, t Timestamp) Timestamp {
	n, isNumber := ParseNumber(text)
	if !isNumber {
		match := microsDigits.FindStringSubmatch(text)
		if match == nil {
			return 0
		}
		micros, _ := strconv.Atoi((match[1] + "00")[:3]) // they are digits
		return Timestamp(micros)
	}
	unit := eventtime.UnitOf(ToFloat(n))
	if _, whole := n.(int64); whole && unit >= time.Millisecond {
		return 0
	}
	micros, err := Round(Times(n, apd.New(int64(unit), -3)), 0, apd.RoundFloor).Int64()
	if rest := Timestamp(micros) - t; err == nil && rest > 0 && rest < Millisecond {
		return rest
	}
	return 0
}

// parseISO reads the usual spellings with their microseconds, which package eventtime drops.
func parseISO(text string) (_ time.Time, ok bool) {
	const date, dateAndTime = len(time.DateOnly), len(time.DateTime)
	if t, _, ok := eventtime.ISO(text); ok {
		return t, true
	}
	layout := time.DateOnly
	switch {
	case len(text) == date:
	case len(text) < dateAndTime:
		return time.Time{}, false
	case text[date] == ' ':
		layout = time.DateTime
	case strings.ContainsAny(text[dateAndTime:], "Z+-"):
		layout = time.RFC3339
	default:
		layout = "2006-01-02T15:04:05"
	}
	t, err := time.Parse(layout, text)
	return t, err == nil
}

func toClock(v any) Clock {
	switch v := v.(type) {
	case Clock:
		return v
	case Timestamp:
		return Clock(int64(v) - Floor(int64(v), Day))
	case string:
		for _, layout := range []string{time.TimeOnly, "15:04"} {
			if t, err := time.Parse(layout, strings.TrimSpace(v)); err == nil {
				return toClock(Timestamp(t.UnixMicro()))
			}
		}
	}
	mismatch(v, ClockKind)
	return 0
}

var units = map[string]Interval{
	"MICROSECOND": {0, 1}, "MILLISECOND": {0, Millisecond}, "SECOND": {0, Second}, "MINUTE": {0, Minute}, "HOUR": {0, Hour}, "DAY": {0, Day},
	"WEEK": {0, 7 * Day}, "MONTH": {1, 0}, "MON": {1, 0}, "QUARTER": {3, 0}, "YEAR": {12, 0},
	"M": {0, Millisecond}, "SEC": {0, Second}, "": {0, Second}, "MIN": {0, Minute}, "H": {0, Hour}, "D": {0, Day},
}

// Unit returns the length of a unit of time, such as HOUR, days or ms.
func Unit(name string) (_ Interval, ok bool) {
	name = strings.ToUpper(name)
	i, ok := units[strings.TrimSuffix(name, "S")]
	return i, ok && name != "" && name != "M"
}

// Times multiplies an interval by a number. It fails at a fraction of a month.
func (i Interval) Times(number any) Interval {
	whole := Integer.Type()
	months := Times(i.Months, number)
	if Compare(Cast(months, &whole), months) != 0 {
		Fail("an interval has a fraction of a month")
	}
	return Span(Cast(months, &whole).(int64), Cast(Times(i.Micros, number), &whole).(int64))
}

// isoInterval matches a duration of ISO 8601. Its groups are the sign, and the numbers of isoUnits.
var isoInterval = regexp.MustCompile(strings.ReplaceAll(`^(-?)P(?:#Y)?(?:#M)?(?:#W)?(?:#D)?(?:T(?:#H)?(?:#M)?(?:#S)?)?$`, "#", `(-?\d+(?:\.\d+)?)`))

var isoUnits = []string{"YEAR", "MONTH", "WEEK", "DAY", "HOUR", "MINUTE", "SECOND"}

// isoWords returns the numbers and units of a duration of ISO 8601, or nil.
func isoWords(text string) (words []string) {
	match := isoInterval.FindStringSubmatch(text)
	if match == nil {
		return nil
	}
	for i, number := range match[2:] {
		if number != "" {
			words = append(words, strings.TrimPrefix(match[1]+number, "--"), isoUnits[i])
		}
	}
	return words
}

// clockInterval matches hours, minutes and seconds with their sign, as databases write the end of an interval.
var clockInterval = regexp.MustCompile(`^\+?(-?)(\d+):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))?$`)

// clockWords returns pairs of numbers and units for words whose last one is such as 01:30:00, or such as 1h30m as expressions write it.
func clockWords(words []string) []string {
	if len(words) == 0 {
		return nil
	}
	before, last := words[:len(words)-1], words[len(words)-1]
	if m := clockInterval.FindStringSubmatch(last); m != nil {
		return append(before, m[1]+m[2], "HOUR", m[1]+m[3], "MINUTE", m[1]+cmp.Or(m[4], "0"), "SECOND")
	}
	if length, err := time.ParseDuration(last); err == nil && last != "0" {
		return append(before, strconv.FormatInt(length.Microseconds(), 10), "MICROSECOND")
	}
	return words
}

// ISO returns the interval as a duration of ISO 8601, in months and seconds.
func (i Interval) ISO() string {
	switch {
	case i.Months == 0:
		return "PT" + i.seconds() + "S"
	case i.Micros == 0:
		return fmt.Sprintf("P%dM", i.Months)
	}
	return fmt.Sprintf("P%dMT%sS", i.Months, i.seconds())
}

func (i Interval) seconds() string {
	reduced, _ := new(Decimal).Reduce(apd.New(i.Micros, -6))
	return reduced.Text('f')
}

// toInterval reads pairs of a number and a unit, such as '1 hour 30 minutes', or '1 day 01:30:00', or a duration of ISO 8601, such as 'PT1H30M'.
func toInterval(v any) (sum Interval) {
	if i, is := v.(Interval); is {
		return i
	}
	text, _ := v.(string)
	if text == "0" {
		return sum
	}
	if len(text) > longestInterval {
		mismatch(v, IntervalKind)
	}
	words := strings.Fields(text)
	if len(words) == 1 {
		words = isoWords(words[0])
	}
	if len(words)%2 != 0 || words == nil {
		words = clockWords(strings.Fields(text))
	}
	if !hasUnits(words) {
		if others := postgresWords(text); others != nil {
			words = others
		}
	}
	if len(words) == 0 || len(words)%2 != 0 {
		Fail("%s is not a valid INTERVAL, such as '10 minutes'", Show(v))
	}
	for ; len(words) > 0; words = words[2:] {
		unit, ok := Unit(words[1])
		if !ok {
			Fail("%s is no unit of time", Show(words[1]))
		}
		part := unit.Times(Number(words[0]))
		sum = Span(sum.Months+part.Months, sum.Micros+part.Micros)
	}
	return sum
}

func toComposite(v any, to *Type) any {
	if text, is := v.(string); is {
		v, _ = ParseJSON(text)
		if v == nil {
			mismatch(text, to)
		}
	}
	list, isList := v.([]any)
	members, isMap := v.(map[string]any)
	inner := to.Inner()
	switch {
	case to.Kind == Array && isList:
		cast := make([]any, len(list))
		for i, element := range list {
			cast[i] = Cast(element, &inner)
		}
		return cast
	case to.Kind == Map && isMap:
		cast := make(map[string]any, len(members))
		for name, member := range members {
			cast[name] = Cast(member, &inner)
		}
		return cast
	case to.Kind != Struct || !isMap:
		mismatch(v, to)
	}
	cast := make(map[string]any, len(to.Fields))
	for i := range to.Fields {
		cast[to.Fields[i].Name] = Cast(members[to.Fields[i].Name], &to.Fields[i].Type)
	}
	return cast
}
