// Package timerange decides which rows of a table a rebuild writes and deletes, by a time in each row. It is pure.
//
// A history with gaps has usually lost its beginning. Unless its source knows how much, the rows with the earliest time that it gives may be
// computed from a part of their input, and rows before that time can't be computed at all.
package timerange

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Times are in milliseconds since 1970. A date has that of its beginning in UTC.
const (
	// Beginning is before all times.
	Beginning = math.MinInt64
	// None is the earliest time of a result without rows.
	None = math.MaxInt64
)

// Column is the field that has the time of a row.
type Column struct {
	Field  string `json:"field"`
	IsDate bool   `json:"date,omitempty"`
	// IsEnd says that it has the end of a window.
	IsEnd bool `json:"end,omitempty"`
	// Zone is that of the windows; "": UTC. HasOffset says that the target gets its times in that zone.
	Zone      string `json:"zone,omitempty"`
	HasOffset bool   `json:"offset,omitempty"`
	// IsZoneSure says that its dates and periods begin in Zone. Otherwise the user's code or query may have converted the time to another one.
	IsZoneSure bool `json:"-"`
	// Period is what a row covers. Only Since needs it.
	Period Period `json:"-"`
	// Short is what a row covers if Period is zero; zero: a moment, or the day of a date.
	Short Period `json:"-"`
}

// Monthly returns the column for rows that cover months.
func (c Column) Monthly() Column {
	c.Period = Period{Calendar: "month"}
	return c
}

// Period is the time that a row covers. The zero value stands for a day or less.
type Period struct {
	Calendar string // day, week, month, quarter or year
	Offset   time.Duration
	// Length and Step are those of other windows.
	Length, Step time.Duration
}

// Longer returns the period that covers more.
func (p Period) Longer(other Period) Period {
	const day = 24 * time.Hour
	days := map[string]time.Duration{"week": 7, "month": 31, "quarter": 92, "year": 366}
	if max(days[other.Calendar]*day, other.Length) > max(days[p.Calendar]*day, p.Length, day) {
		return other
	}
	return p
}

// Day is the period of a date. Its length is that without a change of the clocks.
var Day = Period{Calendar: "day", Length: 24 * time.Hour}

// HasWholeDays reports whether the periods are known to begin and end at midnight.
func (p Period) HasWholeDays() bool {
	isMultiple := p.Length > 0 && p.Length%Day.Length == 0 && p.Step%Day.Length == 0
	return p.Offset == 0 && (p.Calendar != "" || isMultiple)
}

// LongerShort returns the period that covers more, of those that cover a day or less.
func (p Period) LongerShort(other Period) Period {
	tumblesDaily := other.Length == Day.Length && cmp.Or(other.Step, other.Length) == other.Length
	if other.Calendar == Day.Calendar || tumblesDaily {
		other.Calendar, other.Length = Day.Calendar, Day.Length
	}
	if other.Length > p.Length && other.Length <= Day.Length {
		return other
	}
	return p
}

// begin returns the beginning of the first period that has a time.
func (p Period) begin(at time.Time) time.Time {
	shifted := at.Add(-p.Offset)
	year, month, day := shifted.Date()
	switch p.Calendar {
	case "week":
		day -= (int(shifted.Weekday()) + 6) % 7
	case "month":
		day = 1
	case "quarter":
		month, day = month-(month-1)%3, 1
	case "year":
		month, day = time.January, 1
	case "":
		if p.Length == 0 {
			return at
		}
		_, east := at.Zone()
		step := cmp.Or(p.Step, p.Length).Milliseconds()
		sinceStep := (shifted.UnixMilli() + int64(east)*1000 - p.Length.Milliseconds()) % step
		return at.Add(time.Duration(step-sinceStep)*time.Millisecond - p.Length)
	}
	return time.Date(year, month, day, 0, 0, 0, 0, at.Location()).Add(p.Offset)
}

// Range is the rows that a rebuild concerns. Checkpoints store it.
type Range struct {
	Column
	// From is the time of the first rows that are written.
	From int64 `json:"from"`
	// Asked is the time of --since, and Begun the beginning of the first period that has it. Checkpoints lack them.
	Asked, Begun int64 `json:"-"`
	// HasGaps says that only rows after the earliest time are deleted, and none up to GoneUntil.
	HasGaps   bool  `json:"gaps,omitempty"`
	GoneUntil int64 `json:"gone_until,omitempty"`
	// IsNearGap says that the first rows may have input that is gone, whatever earlier rows the history has. These then do not count as the earliest.
	IsNearGap bool `json:"near_gap,omitempty"`
	// SkipsEarliest says that the rows with the earliest time are not written.
	SkipsEarliest bool `json:"skips_earliest,omitempty"`
	// FirstWritten is the value of the field in the sink's FirstWritten. Rows that are before it, and before all results, are not deleted.
	FirstWritten string `json:"first_written,omitempty"`
}

var beginsWithDate = regexp.MustCompile(`^\d{4}-\d\d-\d\d`)

// Since returns the range of the flag --since. A time without an offset is in the column's zone. The range has all of a period that it overlaps,
// except that a date leaves out the short periods that have begun on the day before.
func (c Column) Since(text string) (*Range, error) {
	zone, given := c.Zone, text
	if c.IsDate { // its days are those of the user's clock
		zone, text = "", text[:min(len(text), len(time.DateTime))]
	}
	format, err := eventtime.NewFormat("", zone)
	if err != nil {
		return nil, err
	}
	r := &Range{Column: c}
	at, err := format.Time(text)
	if err != nil || !beginsWithDate.MatchString(text) {
		return nil, fmt.Errorf("--since %s: expected a date or a time, such as 2026-03-02 or 2026-03-02T08:00:00+01:00", given)
	}
	if hasTimeOfDay := len(text) > len(time.DateOnly); hasTimeOfDay && !c.IsEnd {
		at = c.beginShort(at.In(c.location()))
	}
	r.Asked, r.Begun = at.UnixMilli(), c.Period.begin(at).UnixMilli()
	if r.From = r.Begun; c.IsEnd {
		r.From = r.Asked + 1
	}
	return r, nil
}

// beginShort returns the time of the first row that has a moment, if rows cover a day or less. Otherwise it returns that moment.
func (c Column) beginShort(at time.Time) time.Time {
	switch {
	case c.Period != Period{}:
		return at
	case c.IsDate:
		return Day.begin(c.Short.begin(at))
	}
	return c.Short.begin(at)
}

var usualFormat, _ = eventtime.NewFormat("", "") // it has no errors

// TimeOf returns the time of a value of the field; ok is false if it has none.
func TimeOf(value any) (at int64, ok bool) {
	at, err := usualFormat.Parse(value)
	return at, err == nil
}

// OfRow returns the time in a field of a result. One without a time has Beginning.
func OfRow(t *gstorm.Tuple, field string) int64 {
	value, _ := t.Value(field) // without the field it has no time
	if at, ok := TimeOf(packed.Portable(value)); ok {
		return at
	}
	return Beginning
}

// WritesFrom returns the time of the first rows that are written, given the earliest time of all results.
func (r *Range) WritesFrom(earliest int64) int64 {
	if r.SkipsEarliest && earliest != None {
		return max(r.From, earliest+1)
	}
	return r.From
}

// DeletesFrom is WritesFrom for the rows that the result lacks; None: no row is deleted.
func (r *Range) DeletesFrom(earliest int64) int64 {
	if !r.HasGaps {
		return r.From
	}
	if earliest == None {
		return None
	}
	return max(r.From, earliest+1, r.GoneUntil+1)
}

// Bound returns the lowest value of the column that is not before a time. It has whole seconds, because a target may round the others.
func (c Column) Bound(at int64) *history.Bound {
	unit, layout, zone := time.Second, time.RFC3339, time.UTC
	if c.IsDate {
		unit, layout = 24*time.Hour, time.DateOnly
	} else if own, err := time.LoadLocation(cmp.Or(c.Zone, "UTC")); c.HasOffset && err == nil {
		zone = own
	}
	first := time.UnixMilli(at).Add(unit - time.Millisecond).Truncate(unit)
	return &history.Bound{Field: c.Field, Value: first.In(zone).Format(layout)}
}

// After returns the lowest value of the column that belongs to a later period than a time of a row.
func (c Column) After(at int64) *history.Bound {
	next := time.UnixMilli(at).In(c.location())
	switch months := map[string]int{"month": 1, "quarter": 3, "year": 12}[c.Period.Calendar]; {
	case months > 0:
		next = next.AddDate(0, months, 0)
	case c.Period.Calendar == Day.Calendar:
		next = next.AddDate(0, 0, 1)
	case c.Period.Calendar == "week":
		next = next.AddDate(0, 0, 7)
	default:
		next = next.Add(max(c.Period.Length, time.Millisecond))
	}
	return c.Bound(next.UnixMilli())
}

// FirstOpen returns the lowest value of the column whose window has not ended at a watermark.
func (c Column) FirstOpen(window Period, watermark int64) *history.Bound {
	if c.IsEnd {
		return c.Bound(watermark + 1)
	}
	zone, err := time.LoadLocation(c.Zone)
	if err != nil { // validation reports it
		zone = time.UTC
	}
	start := window.begin(time.UnixMilli(watermark).In(zone))
	if c.IsDate {
		return &history.Bound{Field: c.Field, Value: start.Format(time.DateOnly)}
	}
	return c.Bound(start.UnixMilli())
}

// location returns the zone in which the periods of the column begin.
func (c Column) location() *time.Location {
	zone, err := time.LoadLocation(c.Zone)
	if err != nil || c.IsDate {
		return time.UTC
	}
	return zone
}

// Rows returns a phrase for the rows from a time on.
func (c Column) Rows(at int64) string {
	return fmt.Sprintf("the rows whose %s is %s or later", c.Field, c.Bound(at).Value)
}
