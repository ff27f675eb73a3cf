package eval

import (
	"strings"
	"time"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// calendar returns PostgreSQL's functions of times.
func calendar() map[string]compiler {
	return map[string]compiler{
		"TO_CHAR":        toChar,
		"AT TIME ZONE":   zoned(toLocal),
		"FROM TIME ZONE": zoned(fromLocal),
		"AGE":            function("tt", value.IntervalKind, func(a []any) any { return age(a[0].(value.Timestamp), a[1].(value.Timestamp)) }),
		"MAKE_DATE":      function("iii", value.DateKind, func(a []any) any { return value.Date(makeDate(a) / value.Day) }),
		"MAKE_TIME":      function("iin", value.ClockKind, func(a []any) any { return value.Clock(makeTime(a)) }),
		"MAKE_TIMESTAMP": function("iiiiin", value.TimestampKind, func(a []any) any { return value.At(makeDate(a) + makeTime(a[3:])) }),
		"DATE":           func(args []Expr) Expr { return Cast(Arguments(args, "x")[0], value.DateKind.Type(), false) },
		"MAKE_INTERVAL": function("|iiiiiin", value.IntervalKind, func(a []any) any {
			var sum value.Interval
			for i, name := range []string{"YEAR", "MONTH", "WEEK", "DAY", "HOUR", "MINUTE", "SECOND"}[:len(a)] {
				part := unitOf(name).Times(a[i])
				sum = value.Span(sum.Months+part.Months, sum.Micros+part.Micros)
			}
			return sum
		}),
		"DATE_BIN": function("vtt", value.TimestampKind, func(a []any) any {
			stride, t, origin := a[0].(value.Interval), a[1].(value.Timestamp), a[2].(value.Timestamp)
			if stride.Months != 0 || stride.Micros <= 0 {
				value.Fail("the stride is a positive interval without months: for those, use DATE_TRUNC")
			}
			return value.At(int64(origin) + value.Floor(int64(t-origin), stride.Micros))
		}),
	}
}

func unitOf(name string) value.Interval {
	length, ok := value.Unit(name)
	if !ok {
		value.Fail("%.80s is no unit of time, such as SECOND, HOUR, DAY or MONTH", name)
	}
	return length
}

func zoned(convert func(value.Timestamp, *time.Location) value.Timestamp) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, "ts")
		in := prepared(args[1], zone)
		return strict(value.TimestampKind.Type(), args, func(a []any) any { return convert(a[0].(value.Timestamp), in(a[1])) })
	}
}

func offsetAt(t value.Timestamp, z *time.Location) value.Timestamp {
	_, seconds := t.Time().In(z).Zone()
	return value.Timestamp(seconds) * value.Second
}

func toLocal(t value.Timestamp, z *time.Location) value.Timestamp {
	return value.At(int64(t + offsetAt(t, z)))
}

// fromLocal returns the moment of a local time. As in PostgreSQL, a repeated time has the later offset, and a skipped one the earlier.
func fromLocal(local value.Timestamp, z *time.Location) value.Timestamp {
	offset := offsetAt(local+value.Day, z)
	if offsetAt(local-offset, z) != offset {
		offset = offsetAt(local-value.Day, z)
	}
	return value.At(int64(local - offset))
}

func truncatedInZone(args []Expr) Expr {
	args = Arguments(args, "sts")
	length, in := prepared(args[0], unitOf), prepared(args[2], zone)
	return strict(value.TimestampKind.Type(), args, func(a []any) any {
		unit, t, z := length(a[0]), a[1].(value.Timestamp), in(a[2])
		local := truncated(toLocal(t, z), unit)
		if unit.Months == 0 && unit.Micros < value.Day { // a repeated hour keeps its offset
			return value.At(int64(local - offsetAt(t, z)))
		}
		return fromLocal(local, z)
	})
}

func sinceMidnight(micros int64) int64 { return micros - value.Floor(micros, value.Day) }

// age subtracts the parts of two times, and borrows the days of the earlier one's month.
func age(to, from value.Timestamp) value.Interval {
	if to < from {
		return age(from, to).Times(int64(-1))
	}
	a, b := to.Time(), from.Time()
	months := int64((a.Year()-b.Year())*12 + int(a.Month()-b.Month()))
	micros := int64(a.Day()-b.Day())*value.Day + sinceMidnight(int64(to)) - sinceMidnight(int64(from))
	if micros < 0 {
		months--
		micros += int64(time.Date(b.Year(), b.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day()) * value.Day
	}
	return value.Interval{Months: months, Micros: micros}
}

// makeDate returns the microseconds of a year, month and day.
func makeDate(a []any) int64 {
	year, month, day := int(a[0].(int64)), time.Month(a[1].(int64)), int(a[2].(int64))
	t := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	if t.Year() != year || t.Month() != month || t.Day() != day {
		value.Fail("there is no date %d-%02d-%02d", year, month, day)
	}
	return int64(value.Of(t))
}

// makeTime returns the microseconds of an hour, minute and second.
func makeTime(a []any) int64 {
	hour, minute, micros := a[0].(int64), a[1].(int64), value.Interval{Micros: value.Second}.Times(a[2]).Micros
	if min(hour, minute, micros) < 0 || hour > 23 || minute > 59 || micros >= value.Minute {
		value.Fail("there is no time %02d:%02d:%s", hour, minute, value.Show(a[2]))
	}
	return hour*value.Hour + minute*value.Minute + micros
}

// fractions has the parts of a time that have a fraction, with its digits.
var fractions = map[string]int32{"EPOCH": 6, "SECOND": 6, "MILLISECOND": 3}

func partName(written string) string { return strings.TrimSuffix(strings.ToUpper(written), "S") }

// partArguments returns the arguments of DATE_PART, whose second one may also be an interval or a time of day.
func partArguments(args []Expr) []Expr {
	if kind := Arguments(args, "sx")[1].Type.Kind; kind == value.IntervalKind || kind == value.ClockKind {
		return Arguments(args, "sx")
	}
	return Arguments(args, "st")
}

// lengthOf returns an interval, or the one since midnight or 1970.
func lengthOf(v any) value.Interval {
	switch v := v.(type) {
	case value.Clock:
		return value.Interval{Micros: int64(v)}
	case value.Timestamp:
		return value.Interval{Micros: int64(v)}
	}
	return v.(value.Interval)
}

var intervalParts = map[string]func(value.Interval) int64{
	"YEAR":        func(i value.Interval) int64 { return i.Months / 12 },
	"MONTH":       func(i value.Interval) int64 { return i.Months % 12 },
	"DAY":         func(i value.Interval) int64 { return i.Micros / value.Day },
	"HOUR":        func(i value.Interval) int64 { return i.Micros % value.Day / value.Hour },
	"MINUTE":      func(i value.Interval) int64 { return i.Micros % value.Hour / value.Minute },
	"MICROSECOND": func(i value.Interval) int64 { return i.Micros % value.Minute },
}

// partReader returns the function that reads a whole part of values of a kind.
func partReader(name string, of value.Kind) func(any) int64 {
	if of != value.IntervalKind && of != value.ClockKind {
		read := field(name)
		return func(v any) int64 { return int64(read(timeOf(v))) }
	}
	read := intervalParts[partName(name)]
	if read == nil {
		value.Fail("%s has no part %.80s, but YEAR, MONTH, DAY, HOUR, MINUTE, SECOND and EPOCH", of, name)
	}
	return func(v any) int64 { return read(lengthOf(v)) }
}

func wholePart(args []Expr) Expr {
	args = partArguments(args)
	read := prepared(args[0], func(name string) func(any) int64 { return partReader(name, args[1].Type.Kind) })
	return strict(value.Integer.Type(), args, func(a []any) any { return read(a[0])(a[1]) })
}

// fractionalPart is wholePart with the fraction of a second.
func fractionalPart(args []Expr) Expr {
	args = partArguments(args)
	read := prepared(args[0], func(written string) func(any) any {
		name := partName(written)
		whole, digits := epochMicros, fractions[name]
		if digits == 0 {
			whole = partReader(written, args[1].Type.Kind)
		} else if name != "EPOCH" {
			whole = partReader("MICROSECOND", args[1].Type.Kind)
		}
		return func(v any) any {
			n, scale := whole(v), digits
			for ; scale > 0 && n%10 == 0; scale-- {
				n /= 10
			}
			return apd.New(n, -scale)
		}
	})
	return strict(value.Exact.Type(), args, func(a []any) any { return read(a[0])(a[1]) })
}

// epochMicros counts a year as 365.25 days and a month as 30, as PostgreSQL does.
func epochMicros(v any) int64 {
	i := lengthOf(v)
	return i.Months/12*(365*value.Day+6*value.Hour) + i.Months%12*30*value.Day + i.Micros
}

// scaled multiplies or divides an interval. A fraction of a month becomes days, of which a month has 30.
func scaled(sign byte, i value.Interval, by any) value.Interval {
	if sign == '*' && (i.Months == 0 || value.KindOf(by) == value.Integer) {
		return i.Times(by)
	}
	apply := func(n int64) *value.Decimal {
		return value.ToDecimal(value.Compute(sign, value.ToDecimal(n), value.ToDecimal(by)))
	}
	months := value.Interval{Months: 1}.Times(value.Round(apply(i.Months), 0, apd.RoundDown)).Months
	all := value.Interval{Micros: 1}.Times(apply(i.Months*30*value.Day + i.Micros)).Micros
	return value.Span(months, all-months*30*value.Day)
}

// clockArithmetic compiles + and - after a time of day.
func clockArithmetic(factor int64, args []Expr) Expr {
	switch other := args[1].Type.Kind; {
	case other == value.DateKind && factor > 0:
		return function("xt", value.TimestampKind, func(a []any) any { return a[1].(value.Timestamp).Plus(lengthOf(a[0])) })(args)
	case (other == value.ClockKind || other == value.Text) && factor < 0:
		return strict(value.IntervalKind.Type(), []Expr{args[0], As(args[1], args[0].Type)}, func(a []any) any {
			return value.Interval{Micros: int64(a[0].(value.Clock) - a[1].(value.Clock))}
		})
	}
	return function("xv", value.ClockKind, func(a []any) any {
		return value.Clock(sinceMidnight(lengthOf(a[0]).Micros + factor*lengthOf(a[1]).Micros))
	})(args)
}

// isIntervalText reports whether an operand is a constant such as '1 day'.
func isIntervalText(e Expr) bool {
	text, known := constantText(e)
	return known && value.Catch(func() { castTo(value.IntervalKind)(text) }) == nil
}

// notDays fails for a small number that is subtracted from a date, which would pass for a time in January 1970.
func notDays(e Expr) Expr {
	return derived(e, e.Type, func(row value.Row) any {
		v := e.Eval(row)
		if n, is := v.(int64); is && max(n, -n) < 1e6 {
			value.Fail("%d has no declared type, so it could be days or a time: cast it to INT or TIMESTAMP", n)
		}
		return v
	})
}
