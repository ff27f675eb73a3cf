// Package timescale measures time in the units of windows. It is pure, and times are in milliseconds since 1970.
package timescale

import (
	"cmp"
	"time"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

const secondsPerDay = 24 * 60 * 60

// calendar numbers the days, weeks or months since 1970.
type calendar struct {
	months, days int // the length of a unit; one of them is 0
	first        int // the day of January 1970 on which unit 0 starts
}

// calendars are the values of window.Bounds.Calendar. Weeks start on Monday, as in ISO 8601.
var calendars = map[string]*calendar{"week": {days: 7, first: 5}, "month": {months: 1, first: 1}, "quarter": {months: 3, first: 1}, "year": {months: 12, first: 1}}

// IsCalendar reports whether New knows a calendar.
func IsCalendar(name string) bool { return calendars[name] != nil }

// Scale converts between times and the units in which windows are measured: milliseconds, or units of a calendar.
type Scale struct {
	calendar *calendar // nil: milliseconds
	zone     *time.Location
	offset   time.Duration
}

// New returns the scale of a calendar. Without one, its units are days if zone is not nil, and else milliseconds. Units start offset later.
func New(name string, zone *time.Location, offset time.Duration) Scale {
	s := Scale{calendar: calendars[name], zone: cmp.Or(zone, time.UTC), offset: offset}
	if s.calendar == nil && zone != nil {
		s.calendar = &calendar{days: 1, first: 1}
	}
	return s
}

// Unit returns the unit that a time is in. The times before and after all others stay as they are.
func (s Scale) Unit(at int64) int64 {
	if !IsTime(at) {
		return at
	}
	c := s.calendar
	if c == nil {
		return at - s.offset.Milliseconds()
	}
	y, m, d := time.UnixMilli(at).In(s.zone).Add(-s.offset).Date()
	n, length := int64((y-1970)*12+int(m)-1), int64(c.months)
	if c.months == 0 {
		n, length = time.Date(y, m, d-c.first+1, 0, 0, 0, 0, time.UTC).Unix()/secondsPerDay, int64(c.days)
	}
	unit := Floor(n, length) / length
	// A change of the zone's offset can move the bounds.
	if at < s.Moment(unit) {
		return unit - 1
	} else if at >= s.Moment(unit+1) {
		return unit + 1
	}
	return unit
}

// Moment returns the time at which a unit starts.
func (s Scale) Moment(unit int64) int64 {
	c := s.calendar
	if c == nil {
		return unit + s.offset.Milliseconds()
	}
	wall := time.Date(1970, time.Month(1+int(unit)*c.months), c.first+int(unit)*c.days, 0, 0, 0, 0, time.UTC)
	return eventtime.InZone(wall.Add(s.offset), s.zone).UnixMilli()
}

// IsTime reports whether a number can be a time, so that computing with it does not overflow.
func IsTime(n int64) bool { return n > -1<<60 && n < 1<<60 }

// Floor returns the last multiple of step that is not after n.
func Floor(n, step int64) int64 {
	over := n % step
	if over < 0 {
		over += step
	}
	return n - over
}
