package convert

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// digitsDate is the layout of a date as a number.
const digitsDate = "20060102"

// zonedLayouts are the spellings with an offset that eventtime.ISO does not read, such as those of PostgreSQL and Ruby.
var zonedLayouts = func() (all []string) {
	for _, clock := range []string{time.TimeOnly, "15:04"} {
		for _, zone := range []string{"Z07:00", "Z07", "Z0700", "Z07:00:00"} {
			all = append(all, time.DateOnly+"T"+clock+zone)
		}
	}
	return all
}()

// Instant returns the time in UTC of a string with an offset, or of a number since 1970 in seconds to nanoseconds. ok is false for all else,
// also for a time without an offset and for a date such as 20260302, which the target reads itself.
func Instant(v any) (t time.Time, ok bool) {
	if text, is := v.(string); is {
		return zoned(text)
	}
	number, ok := NumberText(v)
	if !ok {
		return t, false
	}
	if n, err := strconv.ParseInt(number, 10, 64); err == nil && eventtime.UnitOf(float64(n)) == time.Nanosecond {
		return time.Unix(0, n).UTC(), true
	}
	return zoned(eventtime.FromEpoch(number))
}

func zoned(text string) (time.Time, bool) {
	const date = len(time.DateOnly)
	if t, hasZone, ok := eventtime.ISO(text); ok || len(text) <= date+1 || text[date] != ' ' && text[date] != 'T' {
		return t, hasZone && ok
	}
	text = text[:date] + "T" + strings.Replace(text[date+1:], " ", "", 1)
	for _, layout := range zonedLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC(), true
		}
	}
	return time.Time{}, false
}

// CheckDate returns an error for a number that is no date such as 20260302, and has too few digits to be a time since 1970. A column of dates would
// get a day near 1970 for it. 0 stands for that day.
func CheckDate(v any) error {
	number, ok := NumberText(v)
	whole, _, _ := strings.Cut(strings.TrimPrefix(number, "-"), ".")
	if !ok || number == "0" || len(whole) > len(digitsDate) || strings.ContainsAny(number, "eE") {
		return nil
	}
	if _, err := time.Parse(digitsDate, number); err != nil {
		return errors.New("it is no date, such as 20260302 or 2026-03-02")
	}
	return nil
}

// Day is Instant for a column of dates. A string has the day that it shows: the midnight of a local day is not on the day before.
func Day(v any) (t time.Time, ok bool) {
	t, ok = Instant(v)
	if text, isText := v.(string); ok && isText {
		t, _ = time.Parse(time.DateOnly, text[:len(time.DateOnly)]) // Instant has read it
	}
	return t, ok
}
