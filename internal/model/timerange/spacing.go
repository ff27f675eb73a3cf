package timerange

import "time"

// Spacing notices whether the times of some rows are all first days of months, or of weeks, in UTC. The zero value has no rows.
type Spacing struct {
	first                        time.Time
	hasSeveralDays               bool
	hasOtherDay, hasOtherWeekday bool
}

// Add takes the time of a row.
func (s *Spacing) Add(at int64) {
	if s.hasOtherDay && s.hasOtherWeekday {
		return
	}
	day := dayOf(at)
	if s.first.IsZero() {
		s.first = day
	}
	s.hasSeveralDays = s.hasSeveralDays || !day.Equal(s.first)
	hasTimeOfDay := at != day.UnixMilli()
	s.hasOtherDay = s.hasOtherDay || hasTimeOfDay || day.Day() != 1
	s.hasOtherWeekday = s.hasOtherWeekday || hasTimeOfDay || day.Weekday() != s.first.Weekday()
}

// Begun returns the first day of the month or week that has a time. It returns that time if the rows are those of neither.
func (s *Spacing) Begun(at int64) int64 {
	day := dayOf(at)
	switch {
	case s.first.IsZero():
		return at
	case !s.hasOtherDay:
		return day.AddDate(0, 0, 1-day.Day()).UnixMilli()
	case s.hasSeveralDays && !s.hasOtherWeekday:
		return day.AddDate(0, 0, -(int(day.Weekday()-s.first.Weekday())+7)%7).UnixMilli()
	}
	return at
}

func dayOf(at int64) time.Time { return time.UnixMilli(at).UTC().Truncate(24 * time.Hour) }
