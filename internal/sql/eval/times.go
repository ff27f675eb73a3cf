package eval

import (
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

const usualFormat = "yyyy-MM-dd HH:mm:ss"

func times() map[string]compiler {
	all := map[string]compiler{
		"DATE_PART":  wholePart,
		"OVERLAPS":   overlaps,
		"DATE_TRUNC": withUnit("st", value.TimestampKind, func(unit value.Interval, a []any) any { return truncated(a[1].(value.Timestamp), unit) }),
		"TIMESTAMPADD": withUnit("sit", value.TimestampKind, func(unit value.Interval, a []any) any {
			return a[2].(value.Timestamp).Plus(unit.Times(a[1]))
		}),
		"TIMESTAMPDIFF": withUnit("stt", value.Integer, func(unit value.Interval, a []any) any {
			return difference(unit, a[1].(value.Timestamp), a[2].(value.Timestamp))
		}),
		"DATE_FORMAT":    formatting("ts", func(v any) value.Timestamp { return v.(value.Timestamp) }),
		"FROM_UNIXTIME":  formatting("n|s", func(v any) value.Timestamp { return sinceEpoch(v, 0) }),
		"TO_TIMESTAMP":   parsing(value.TimestampKind, func(t value.Timestamp) any { return t }),
		"TO_DATE":        parsing(value.DateKind, func(t value.Timestamp) any { return castTo(value.DateKind)(t) }),
		"UNIX_TIMESTAMP": parsing(value.Integer, func(t value.Timestamp) any { return t.Time().Unix() }),
		"TO_TIMESTAMP_LTZ": function("n|i", value.TimestampKind, func(a []any) any {
			return sinceEpoch(a[0], or(a, 1, int64(3)))
		}),
		"CONVERT_TZ": func(args []Expr) Expr {
			args = Arguments(args, "tss")
			from, to := prepared(args[1], zone), prepared(args[2], zone)
			return strict(value.TimestampKind.Type(), args, func(a []any) any {
				moment := eventtime.InZone(timeOf(a[0]), from(a[1]))
				_, offset := moment.In(to(a[2])).Zone()
				return value.Of(moment.Add(time.Duration(offset) * time.Second))
			})
		},
	}
	all["DATE_TRUNC"] = overloaded(3, truncatedInZone, all["DATE_TRUNC"])
	for name := range strings.FieldsSeq("YEAR QUARTER MONTH WEEK DAY DAYOFMONTH DAYOFYEAR DAYOFWEEK HOUR MINUTE SECOND") {
		read := field(name)
		all[name] = function("t", value.Integer, func(a []any) any { return int64(read(timeOf(a[0]))) })
	}
	return all
}

func timeOf(v any) time.Time { return v.(value.Timestamp).Time() }

func zone(name string) *time.Location {
	if strings.EqualFold(name, "UTC") {
		return time.UTC
	}
	z, err := time.LoadLocation(name)
	if err != nil || name == "Local" {
		value.Fail("there is no time zone %s; they have names such as 'Europe/Berlin'", value.Show(name))
	}
	return z
}

func isoYear(t time.Time) int {
	year, _ := t.ISOWeek()
	return year
}

func field(name string) func(time.Time) int {
	switch partName(name) {
	case "CENTURY":
		return func(t time.Time) int { return (t.Year() + 99) / 100 }
	case "DECADE":
		return func(t time.Time) int { return t.Year() / 10 }
	case "ISOYEAR":
		return isoYear
	case "YEAR":
		return time.Time.Year
	case "QUARTER":
		return func(t time.Time) int { return (int(t.Month()) + 2) / 3 }
	case "MONTH":
		return func(t time.Time) int { return int(t.Month()) }
	case "WEEK":
		return func(t time.Time) int { _, week := t.ISOWeek(); return week }
	case "DAY", "DAYOFMONTH":
		return time.Time.Day
	case "DOY", "DAYOFYEAR":
		return time.Time.YearDay
	case "DOW":
		return func(t time.Time) int { return int(t.Weekday()) }
	case "DAYOFWEEK":
		return func(t time.Time) int { return int(t.Weekday()) + 1 }
	case "ISODOW":
		return func(t time.Time) int { return (int(t.Weekday())+6)%7 + 1 }
	case "HOUR":
		return time.Time.Hour
	case "MINUTE":
		return time.Time.Minute
	case "SECOND":
		return time.Time.Second
	case "MILLISECOND":
		return func(t time.Time) int { return t.Second()*1e3 + t.Nanosecond()/1e6 }
	case "MICROSECOND":
		return func(t time.Time) int { return t.Second()*1e6 + t.Nanosecond()/1e3 }
	case "EPOCH":
		return func(t time.Time) int { return int(t.Unix()) }
	}
	value.Fail("a time has no part %s, but YEAR, QUARTER, MONTH, WEEK, DAY, DOY, DOW, ISODOW, HOUR, MINUTE, SECOND and EPOCH", name)
	return nil
}

func withUnit(signature string, result value.Kind, compute func(unit value.Interval, a []any) any) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, signature)
		unit := prepared(args[0], unitOf)
		return strict(result.Type(), args, func(a []any) any { return compute(unit(a[0]), a) })
	}
}

func truncated(t value.Timestamp, unit value.Interval) value.Timestamp {
	if unit.Months == 0 {
		const monday = 4 * value.Day // so that weeks begin on one
		return value.At(value.Floor(int64(t)-monday, unit.Micros) + monday)
	}
	month := value.Floor(int64(t.Time().Month()-1), unit.Months) + 1
	return value.Of(time.Date(t.Time().Year(), time.Month(month), 1, 0, 0, 0, 0, time.UTC))
}

// difference returns how many whole units are between two times.
func difference(unit value.Interval, from, to value.Timestamp) int64 {
	if unit.Months == 0 {
		return int64(to-from) / unit.Micros
	}
	if to < from {
		return -difference(unit, to, from)
	}
	months := int64((to.Time().Year()-from.Time().Year())*12 + int(to.Time().Month()-from.Time().Month()))
	if from.Plus(value.Interval{Months: months}) > to {
		months--
	}
	return months / unit.Months
}

// sinceEpoch reads a number of seconds, or with decimals of their thousandths or millionths.
func sinceEpoch(number any, decimals int64) value.Timestamp {
	unit, known := map[int64]int64{0: value.Second, 3: value.Millisecond, 6: 1}[decimals]
	if !known {
		value.Fail("the precision is 0 for seconds, 3 for milliseconds or 6 for microseconds")
	}
	return value.At(value.Interval{Micros: unit}.Times(number).Micros)
}

func formatting(signature string, at func(any) value.Timestamp) compiler {
	return func(args []Expr) Expr {
		if args = Arguments(args, signature); len(args) == 1 {
			args = append(args, Constant(usualFormat))
		}
		format := prepared(args[1], newTimeFormat)
		var pattern, text any // of the last row, which often has the same day or minute
		var from, to value.Timestamp
		return strict(value.Text.Type(), args, func(a []any) any {
			if t := at(a[0]); t < from || t >= to || a[1] != pattern {
				f := format(a[1])
				from = value.Timestamp(value.Floor(int64(t), f.unit))
				to, pattern, text = from+value.Timestamp(f.unit), value.Own(a[1]), f.format(t.Time())
			}
			return text
		})
	}
}

func parsing(result value.Kind, convert func(value.Timestamp) any) compiler {
	return func(args []Expr) Expr {
		if len(args) == 1 {
			return strict(result.Type(), args, func(a []any) any { return convert(value.ToTimestamp(a[0])) })
		}
		args = Arguments(args, "s|s")
		parser := prepared(args[1], timeParser)
		return strict(result.Type(), args, func(a []any) any { return convert(parser(a[1])(a[0].(string))) })
	}
}

// timeArithmetic compiles an operator of which an operand is a time or an interval; ok is false for others.
func timeArithmetic(sign byte, args []Expr) (_ Expr, ok bool) {
	a, b := args[0].Type.Kind, args[1].Type.Kind
	factor := map[byte]int64{'+': 1, '-': -1}[sign]
	switch interval := value.IntervalKind; {
	case sign == '+' && a == interval && isIntervalText(args[1]):
		return timeArithmetic(sign, []Expr{args[0], Argument(args[1], 'v')})
	case (sign == '+' || sign == '*') && (a == interval && b != interval && sign == '+' || b == interval && a != interval && sign == '*' || a == value.Integer && b == value.DateKind):
		return timeArithmetic(sign, []Expr{args[1], args[0]})
	case sign == '+' && a == value.DateKind && b == value.ClockKind:
		return clockArithmetic(factor, []Expr{args[1], args[0]}), true
	case a == value.ClockKind && factor != 0:
		return clockArithmetic(factor, args), true
	case a == interval && (sign == '*' || sign == '/'):
		return function("vn", interval, func(a []any) any { return scaled(sign, a[0].(value.Interval), a[1]) })(args), true
	case a == interval && factor != 0:
		return function("vv", interval, func(a []any) any {
			x, y := a[0].(value.Interval), a[1].(value.Interval)
			return value.Span(x.Months+factor*y.Months, x.Micros+factor*y.Micros)
		})(args), true
	case factor != 0 && (b == interval || a.Temporal() && isIntervalText(args[1])):
		return function("tv", value.TimestampKind, func(a []any) any {
			i := a[1].(value.Interval)
			return a[0].(value.Timestamp).Plus(value.Interval{Months: factor * i.Months, Micros: factor * i.Micros})
		})(args), true
	case a == value.DateKind && (b == value.Integer && factor != 0 || b == value.Any && factor > 0):
		return function("ti", value.DateKind, func(a []any) any {
			return castTo(value.DateKind)(a[0].(value.Timestamp).Plus(value.Interval{Micros: factor * value.Day}.Times(a[1])))
		})(args), true
	case a == value.DateKind && b == value.DateKind && sign == '-':
		return strict(value.Integer.Type(), args, func(a []any) any { return int64(a[0].(value.Date) - a[1].(value.Date)) }), true
	case a == value.DateKind && b == value.Any && sign == '-':
		return timeArithmetic(sign, []Expr{args[0], Argument(notDays(args[1]), 't')})
	case (a.Temporal() || b.Temporal()) && sign == '-' && !b.Numeric():
		return function("tt", interval, func(a []any) any {
			return value.Interval{Micros: int64(a[0].(value.Timestamp) - a[1].(value.Timestamp))}
		})(args), true
	case a.Temporal() || b.Temporal():
		value.Fail("a time is moved by an interval, such as INTERVAL '1' HOUR")
	}
	return Expr{}, false
}

// overlaps compiles OVERLAPS of two periods, each with its start and its end or length. A period includes its start, and not its end.
func overlaps(args []Expr) Expr {
	args = Arguments(args, "xxxx")
	letter := byte('t')
	if slices.ContainsFunc(args, func(e Expr) bool { return e.Type.Kind == value.ClockKind }) {
		letter = 'x'
	}
	for i := range args {
		if i%2 == 1 && args[i].Type.Kind == value.IntervalKind {
			args[i], _ = timeArithmetic('+', args[i-1:i+1])
		}
		args[i] = Argument(args[i], letter)
	}
	bounds, _ := Unified(args)
	return Expr{Type: boolean, Eval: func(row value.Row) any {
		at := All(bounds, row)
		for p := range slices.Chunk(at, 2) {
			if p[0] == nil || p[1] != nil && value.Compare(p[0], p[1]) > 0 {
				p[0], p[1] = p[1], p[0]
			}
		}
		first, second := at[:2], at[2:]
		if first[0] == nil || second[0] == nil {
			return nil
		}
		order := value.Compare(first[0], second[0])
		if order > 0 {
			first, second = second, first
		}
		switch {
		case order != 0 && first[1] != nil && value.Compare(second[0], first[1]) < 0:
			return true
		case first[1] == nil || second[1] == nil:
			return nil
		}
		return order == 0
	}}
}
