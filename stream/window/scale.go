package window

import (
	"cmp"
	"time"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// calendar numbers the days, weeks or months since 1970.
type calendar struct {
	months, days int // the length of a unit; one of them is 0
	first        int // the day of January 1970 on which unit 0 starts
}

// calendars are the values of Bounds.Calendar. Weeks start on Monday, as in ISO 8601.
var calendars = map[string]*calendar{"week": {days: 7, first: 5}, "month": {months: 1, first: 1}, "quarter": {months: 3, first: 1}, "year": {months: 12, first: 1}}

// scale converts between times and the units in which windows are measured: milliseconds, or units of a calendar.
type scale struct {
	calendar *calendar // nil: milliseconds
	zone     *time.Location
	offset   time.Duration
}

func scaleOf(b Bounds) scale {
	s := scale{calendar: calendars[b.Calendar], zone: cmp.Or(b.Zone, time.UTC), offset: b.Offset}
	if s.calendar == nil && b.Zone != nil {
		s.calendar = &calendar{days: 1, first: 1}
	}
	return s
}

// unit returns the unit that a time is in. The times before and after all others stay as they are.
func (s scale) unit(at int64) int64 {
	if !isTime(at) {
		return at
	}
	c := s.calendar
	if c == nil {
		return at - s.offset.Milliseconds()
	}
	y, m, d := time.UnixMilli(at).In(s.zone).Add(-s.offset).Date()
	n, length := int64((y-1970)*12+int(m)-1), int64(c.months)
	if c.months == 0 {
		n, length = time.Date(y, m, d-c.first+1, 0, 0, 0, 0, time.UTC).Unix()/int64(day/time.Second), int64(c.days)
	}
	unit := floor(n, length) / length
	// A change of the zone's offset can move the bounds.
	if at < s.moment(unit) {
		return unit - 1
	} else if at >= s.moment(unit+1) {
		return unit + 1
	}
	return unit
}

// moment returns the time at which a unit starts.
func (s scale) moment(unit int64) int64 {
	c := s.calendar
	if c == nil {
		return unit + s.offset.Milliseconds()
	}
	wall := time.Date(1970, time.Month(1+int(unit)*c.months), c.first+int(unit)*c.days, 0, 0, 0, 0, time.UTC)
	return eventtime.InZone(wall.Add(s.offset), s.zone).UnixMilli()
}
