package window

import (
	"math"
	"testing"
	"time"
)

func TestWindowsByTheCalendar(t *testing.T) {
	for _, test := range []struct {
		bounds               Bounds
		zone, at, start, end string
	}{
		{Bounds{Length: day}, "America/Santiago", "2026-09-06T15:00:00Z", "2026-09-06T01:00:00-03:00", "2026-09-07T00:00:00-03:00"}, // no midnight
		{Bounds{Length: day}, "America/Santiago", "2026-09-05T23:30:00-04:00", "2026-09-05T00:00:00-04:00", "2026-09-06T01:00:00-03:00"},
		{Bounds{Length: day}, "America/Havana", "2026-11-01T00:30:00-04:00", "2026-11-01T00:00:00-04:00", "2026-11-02T00:00:00-05:00"}, // two
		{Bounds{Length: day, Offset: 6 * time.Hour}, "Europe/Berlin", "2026-03-29T05:59:59+02:00", "2026-03-28T06:00:00+01:00", "2026-03-29T06:00:00+02:00"},
		{Bounds{Length: day, Offset: 6 * time.Hour}, "Europe/Berlin", "2026-03-29T06:00:00+02:00", "2026-03-29T06:00:00+02:00", "2026-03-30T06:00:00+02:00"},
		{Bounds{Length: time.Hour, Offset: 15 * time.Minute}, "", "2026-03-02T10:14:59Z", "2026-03-02T09:15:00Z", "2026-03-02T10:15:00Z"},
		{Bounds{Calendar: "week"}, "", "2026-03-01T23:59:59Z", "2026-02-23T00:00:00Z", "2026-03-02T00:00:00Z"},
		{Bounds{Calendar: "week"}, "", "1969-12-31T00:00:00Z", "1969-12-29T00:00:00Z", "1970-01-05T00:00:00Z"},
		{Bounds{Calendar: "month"}, "Europe/Berlin", "2028-02-29T23:30:00Z", "2028-03-01T00:00:00+01:00", "2028-04-01T00:00:00+02:00"},
		{Bounds{Calendar: "quarter"}, "", "2026-12-31T12:00:00Z", "2026-10-01T00:00:00Z", "2027-01-01T00:00:00Z"},
		{Bounds{Calendar: "year"}, "", "1965-07-01T00:00:00Z", "1965-01-01T00:00:00Z", "1966-01-01T00:00:00Z"},
	} {
		zone, err := time.LoadLocation(test.zone)
		if err != nil {
			t.Fatal(err)
		}
		if test.zone != "" {
			test.bounds.Zone = zone
		}
		at, err := time.Parse(time.RFC3339, test.at)
		if err != nil {
			t.Fatal(err)
		}
		s, err := NewSliding(test.bounds, []Aggregate{{Kind: Count}})
		if err != nil {
			t.Fatal(err)
		}
		if inTime, err := s.Add("", at.UnixMilli(), []any{nil}); !inTime || err != nil {
			t.Fatal(inTime, err)
		}
		end, _ := s.Next()
		s.Advance(end-1, func(*Closed) { t.Errorf("%v: the window closes early", test) })
		got := ""
		s.Advance(math.MaxInt64, func(c *Closed) {
			got += time.UnixMilli(c.Start).In(zone).Format(time.RFC3339) + " " + time.UnixMilli(c.End).In(zone).Format(time.RFC3339)
		})
		if got != test.start+" "+test.end {
			t.Errorf("%v: the window is %s", test, got)
		}
	}
}
