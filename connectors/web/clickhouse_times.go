package web

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// period is the range of a type of dates or times. end is the first time after it.
type period struct{ first, end time.Time }

func years(first, last int) period {
	return period{time.Date(first, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(last+1, 1, 1, 0, 0, 0, 0, time.UTC)}
}

// rangeProbes has the types whose range depends on the server's version. A server has the wide one if the condition is true.
var rangeProbes = map[string]struct {
	narrow, wide period
	condition    string
}{
	"Date":       {years(1970, 2105), period{time.Unix(0, 0), time.Unix(1<<16*24*60*60, 0)}, "toString(toDate('2149-06-06')) = '2149-06-06'"},
	"Date32":     {years(1900, 2299), years(1, 9999), "toString(toDate32OrNull('0001-01-01')) = '0001-01-01'"},
	"DateTime":   {years(1970, 2105), period{time.Unix(0, 0), time.Unix(1<<32, 0)}, "toString(toDateTime(4294967295, 'UTC')) = '2106-02-07 06:28:15'"},
	"DateTime64": {years(1900, 2299), years(1, 9999), "toString(toDateTime64OrNull('0001-01-01 00:00:00', 0, 'UTC')) = '0001-01-01 00:00:00'"},
}

func (all clickTypes) rangeOf(name string) period {
	if all.wide[name] {
		return rangeProbes[name].wide
	}
	return rangeProbes[name].narrow
}

func (p period) check(t time.Time) error {
	if t.Before(p.first) || !t.Before(p.end) {
		return fmt.Errorf("the range is %s to %s", p.first.UTC().Format(time.DateOnly), p.end.Add(-1).UTC().Format(time.DateOnly))
	}
	return nil
}

// dayDigits is the most digits of a number that counts days since 1970, as the server reads it in a column of dates.
const dayDigits = 7

func (all clickTypes) toDate(name string) conversion {
	valid := all.rangeOf(name)
	return func(v any) (any, error) {
		t, err := dayOf(v)
		if err != nil {
			return nil, err
		}
		return t.Format(time.DateOnly), valid.check(t)
	}
}

// dayOf returns a time on the day, in UTC, that a value stands for.
func dayOf(v any) (time.Time, error) {
	number, _ := convert.NumberText(v)
	if days, err := strconv.Atoi(number); err == nil && len(number) <= dayDigits {
		return time.Unix(0, 0).UTC().AddDate(0, 0, days), nil
	}
	if err := convert.CheckDate(v); err != nil {
		return time.Time{}, err
	}
	if t, ok := convert.Day(v); ok {
		return t, nil
	}
	return wallClock(v)
}

// wallClock reads a date or a time without an offset, as if it were in UTC.
func wallClock(v any) (t time.Time, err error) {
	text, is := v.(string)
	if !is {
		text, _ = convert.NumberText(v)
	}
	if at, ok := value.ISOTime(text); ok {
		return at.Time(), nil
	}
	for _, layout := range []string{"20060102", "2006-1-2", "2006/1/2", "2006.1.2"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	return t, errors.New("it is no date or time, such as 2026-03-02 or 2026-03-02T10:00:00Z")
}

func (all clickTypes) toDateTime(name string, arguments []string) conversion {
	valid, zone := all.rangeOf(name), all.zone
	for _, argument := range arguments {
		if argument == "9" { // it counts nanoseconds in 64 bits
			valid = period{maxTime(valid.first, time.Unix(0, math.MinInt64)), time.Unix(0, math.MaxInt64)}
		}
		if own, err := time.LoadLocation(strings.Trim(argument, "'")); err == nil {
			zone = own
		}
	}
	return func(v any) (any, error) {
		if t, ok := convert.Instant(v); ok {
			return t.Format(time.RFC3339Nano), valid.check(t)
		}
		text, isText := v.(string)
		t, err := wallClock(v)
		switch {
		case err != nil && isText && !value.LooksLikeTime(text): // the server knows more spellings
			return v, nil
		case err != nil:
			return nil, err
		case !isText:
			text = t.Format(time.DateOnly)
		}
		return text, valid.check(time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, zone))
	}
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
