// Package value has the types and values of standard SQL, their conversions, order and encodings. It is pure.
//
// A value is nil, bool, int64, *Decimal, a finite float64, string, Date, Clock, Timestamp, Interval, []any or map[string]any. Values
// are never changed. Functions that can't compute one call Fail, and their callers use Catch once for a whole row.
package value

import (
	"fmt"
	"time"

	"github.com/cockroachdb/apd/v3"
)

// Row is the values of a row.
type Row = []any

// Decimal is an exact number.
type Decimal = apd.Decimal

// Timestamp is a moment in microseconds since 1970, in UTC.
type Timestamp int64

// Date is a number of days since 1970.
type Date int64

// Clock is a time of day in microseconds.
type Clock int64

// Interval is a length of time. Months are apart because their lengths differ.
type Interval struct{ Months, Micros int64 }

// Lengths of time in microseconds.
const (
	Millisecond = 1000
	Second      = 1000 * Millisecond
	Minute      = 60 * Second
	Hour        = 60 * Minute
	Day         = 24 * Hour
)

// The years 1 to 9999, so that sums of times and intervals do not overflow.
const earliest, latest = -62135596800 * Second, 253402300800*Second - 1

// At returns the Timestamp of a number of microseconds. It fails outside of the years 1 to 9999.
func At(micros int64) Timestamp {
	if micros < earliest || micros > latest {
		Fail("a time is outside of the years 1 to 9999")
	}
	return Timestamp(micros)
}

// Of returns the Timestamp of a time, as At does.
func Of(t time.Time) Timestamp {
	At(min(max(t.Unix(), earliest/Second-1), latest/Second+1) * Second)
	return At(t.UnixMicro())
}

// Time returns the moment in UTC.
func (t Timestamp) Time() time.Time { return time.UnixMicro(int64(t)).UTC() }

// Plus adds an interval. Months keep the day, or take the last one of a shorter month.
func (t Timestamp) Plus(i Interval) Timestamp {
	if i.Months != 0 {
		from := t.Time()
		first := time.Date(from.Year(), from.Month()+time.Month(i.Months), 1, 0, 0, 0, 0, time.UTC)
		day := min(from.Day(), first.AddDate(0, 1, -1).Day())
		t = Of(first.AddDate(0, 0, day-1)) + t - Timestamp(Floor(int64(t), Day))
	}
	return At(int64(t) + i.Micros)
}

// Span returns an Interval. It fails beyond 10,000 years.
func Span(months, micros int64) Interval {
	if max(months, -months) > 120000 || micros > latest-earliest || micros < earliest-latest {
		Fail("an interval is longer than 10,000 years")
	}
	return Interval{months, micros}
}

// Floor returns the largest multiple of step that is not above n.
func Floor(n, step int64) int64 {
	if step == Millisecond && n >= 0 { // the usual precision of a column; a constant needs no division
		return n - n%Millisecond
	}
	rest := n % step
	if rest < 0 {
		rest += step
	}
	return n - rest
}

// Error says why a value can't be computed.
type Error struct{ Message string }

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Fail panics with an *Error.
func Fail(format string, args ...any) { panic(&Error{fmt.Sprintf(format, args...)}) }

// Catch calls f, and returns the *Error with which it has failed, or nil.
func Catch(f func()) (err error) {
	defer func() {
		switch problem := recover().(type) {
		case nil:
		case *Error:
			err = problem
		default:
			panic(problem)
		}
	}()
	f()
	return nil
}
