package timerange

import (
	"testing"
	"time"
)

func TestARangeHasEachPeriodThatItOverlaps(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		column      Column
		since, want string
	}{
		{Column{}, "2026-03-19 08:00:00", "2026-03-19T08:00:00Z"},
		{Column{Zone: "Europe/Berlin"}, "2026-03-19", "2026-03-18T23:00:00Z"},
		{Column{IsDate: true}, "2026-03-19T00:00:00+09:00", "2026-03-19"},
		{Column{IsDate: true}, "2026-03-19 08:00:00", "2026-03-19"},
		{Column{Short: Day}, "2026-03-19 08:00:00", "2026-03-19T00:00:00Z"},
		{Column{Short: Day, Zone: "Europe/Berlin"}, "2026-03-19T00:00:00Z", "2026-03-18T23:00:00Z"},
		{Column{Short: Day, Zone: "Europe/Berlin"}, "2026-10-25 12:00:00", "2026-10-24T22:00:00Z"},
		{Column{Short: Period{Length: day, Offset: 6 * time.Hour}}, "2026-03-19", "2026-03-19T00:00:00Z"},
		{Column{Short: Period{Length: time.Hour, Step: 20 * time.Minute}}, "2026-03-19 08:05:00", "2026-03-19T07:20:00Z"},
		{Column{IsEnd: true}, "2026-03-19", "2026-03-19T00:00:01Z"},
		{Column{Period: Period{Calendar: "week"}}, "2026-03-22", "2026-03-16T00:00:00Z"},
		{Column{Period: Period{Calendar: "month"}, Zone: "Europe/Berlin", HasOffset: true}, "2026-03-31", "2026-03-01T00:00:00+01:00"},
		{Column{Period: Period{Calendar: "quarter"}, IsDate: true}, "2026-06-30", "2026-04-01"},
		{Column{Period: Period{Calendar: "month", Offset: 6 * time.Hour}}, "2026-03-01", "2026-02-01T06:00:00Z"},
		{Column{Period: Period{Length: 7 * day}}, "2026-03-19", "2026-03-19T00:00:00Z"},
		{Column{Period: Period{Length: 7 * day}}, "2026-03-25", "2026-03-19T00:00:00Z"},
		{Column{Period: Period{Length: 7 * day, Step: day}}, "2026-03-19", "2026-03-13T00:00:00Z"},
	} {
		r, err := c.column.Since(c.since)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Bound(r.From).Value; got != c.want {
			t.Errorf("%+v since %s begins at %s, want %s", c.column, c.since, got, c.want)
		}
	}
}

func TestRowsOfFirstDaysAreThoseOfWeeksOrMonths(t *testing.T) {
	since, _ := TimeOf("2026-03-19")
	for _, c := range []struct {
		rows []string
		want string
	}{
		{nil, "2026-03-19"},
		{[]string{"2026-03-01"}, "2026-03-01"},
		{[]string{"2026-04-01", "2026-02-01"}, "2026-03-01"},
		{[]string{"2026-03-02", "2026-03-23"}, "2026-03-16"},
		{[]string{"2026-03-06", "2026-03-13"}, "2026-03-13"},
		{[]string{"2026-03-02"}, "2026-03-19"},
		{[]string{"2026-03-01", "2026-03-02"}, "2026-03-19"},
		{[]string{"2026-03-01T08:00:00Z"}, "2026-03-19"},
	} {
		var s Spacing
		for _, row := range c.rows {
			at, _ := TimeOf(row)
			s.Add(at)
		}
		if got := (Column{IsDate: true}).Bound(s.Begun(since)).Value; got != c.want {
			t.Errorf("rows of %v: the period has begun at %s, not at %s", c.rows, got, c.want)
		}
	}
}

func TestASuggestedSinceIsAfterTheGapInEachZone(t *testing.T) {
	gone := time.Date(2025, 12, 31, 23, 15, 0, 0, time.UTC).UnixMilli()
	days, times := Column{Field: "day", IsDate: true}, Column{Field: "at", Zone: "Europe/Berlin"}
	for want, columns := range map[string][]Column{"2026-01-01": {days}, "2026-01-02": {days, times}} {
		if got := FirstSince(columns, gone); got != want {
			t.Errorf("%v: got %s, want %s", columns, got, want)
		}
	}
}
