package eventtime

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

func utc(at int64) string { return time.UnixMilli(at).UTC().Format("2006-01-02 15:04:05.999") }

func TestSpellings(t *testing.T) {
	for want, values := range map[string][]any{
		"2026-03-02 10:00:00": {
			"2026-03-02T10:00:00Z", "2026-03-02T11:00:00+0100", "2026-03-02 11:00:00+01", "2026-03-02 11:00:00 +0100", "2026-03-02 15:30:00+05:30",
			"2026-03-02 10:00:00 UTC", "2026-03-02T10:00Z", "2026-03-02t10:00:00z", "20260302T100000Z", "20260302T1100+0100", "2026/03/02 10:00:00",
			"2026-03-02 02:00:00 America/Los_Angeles", "2026-03-02T11:00+01:00[Europe/Paris]", "Mon, 02 Mar 2026 10:00:00 GMT",
			"Mon, 2 Mar 2026 05:00:00 -0500 (EST)", "2 Mar 2026 02:00 PST", "Mon Mar 02 10:00:00 2026", "[Mon Mar  2 10:00:00 2026]",
			"02/Mar/2026:11:00:00 +0100", "1772445600", json.Number("1772445600000"), 1772445600, 1772445600.0, json.Number("1.7724456e9"),
		},
		"2026-03-02 10:00:00.123": {
			"2026-03-02 10:00:00.123456+00", "2026-03-02 10:00:00,123", "2026-03-02 10:00:00.123456 UTC", "Mon Mar 02 10:00:00.123456 2026",
			json.Number("1772445600.123"), 1772445600.123, int64(1772445600123456), uint64(1772445600123456789),
		},
		"2026-03-02 00:00:00": {"2026-03-02"},
	} {
		for _, value := range values {
			if at, err := new(Format).Parse(value); err != nil || utc(at) != want {
				t.Errorf("%#v is %s, want %s (%v)", value, utc(at), want, err)
			}
		}
	}
	for _, value := range []any{nil, "", "soon", "2026-02-30", "2026-03-02 10:00:00 IST", "2026-03-02 10:00:00+25", "03/02/2026", "NaN", 1e300, true} {
		if at, err := new(Format).Parse(value); err == nil {
			t.Errorf("%#v is %s", value, utc(at))
		}
	}
}

type row map[string]any

func (r row) Value(field string) (any, error) { return r[field], nil }

func TestFieldsFormatsAndZones(t *testing.T) {
	for _, test := range []struct {
		field, format, zone string
		row                 row
		want                string
	}{
		{"at", "", "Europe/Berlin", row{"at": "2026-07-01 12:00"}, "2026-07-01 10:00:00"},
		{"at", "", "Europe/Berlin", row{"at": "2026-07-01T12:00Z"}, "2026-07-01 12:00:00"},
		{"at", "", "Europe/Berlin", row{"at": "2026-10-25 02:30"}, "2026-10-25 00:30:00"},    // the first of two
		{"at", "", "America/New_York", row{"at": "2026-03-08 02:30"}, "2026-03-08 07:30:00"}, // skipped
		{"meta.at", "", "", row{"meta": map[string]any{"at": "2026-07-01"}}, "2026-07-01 00:00:00"},
		{"meta.at", "", "", row{"meta.at": "2026-07-01"}, "2026-07-01 00:00:00"},
		{"date, time", "", "", row{"date": "2026-07-01", "time": "12:30:05"}, "2026-07-01 12:30:05"},
		{"date, time", "%y%m%d %H%M%S", "", row{"date": "081109", "time": "203615"}, "2008-11-09 20:36:15"}, // HDFS
		{"at", "%y/%m/%d %H:%M:%S", "", row{"at": "17/06/09 20:10:40"}, "2017-06-09 20:10:40"},              // Spark
		{"at", "%d.%m.%Y %I:%M %p", "", row{"at": "2.3.2026 1:05 PM"}, "2026-03-02 13:05:00"},
		{"at", "%FT%T.%f%z", "Asia/Tokyo", row{"at": "2026-03-02T11:00:00.5+01:00"}, "2026-03-02 10:00:00.5"},
		{"at", "%Y%m%d", "", row{"at": json.Number("20260302")}, "2026-03-02 00:00:00"},
		{"at", "milliseconds", "", row{"at": 1500}, "1970-01-01 00:00:01.5"},
		{"meta.at", "", "", row{"meta": nil}, `field "meta.at" has the time of the tuple: it has no value`},
		{"at", "%Y-%m-%d", "", row{"at": "2.3.2026"}, `does not have the time format "%Y-%m-%d"`},
		{"at", "yyyy-MM-dd", "", nil, "write directives"},
		{"at", "%Y-%Q", "", nil, "unknown directive %Q"},
		{"at", "%H:%M", "", nil, "has no date"},
		{"at", "", "Berlin", nil, `there is no time zone "Berlin"`},
	} {
		var fields []string
		for name := range test.row {
			fields = append(fields, name)
		}
		var at int64
		r, err := NewReader(test.field, test.format, test.zone)
		if err == nil {
			if !r.In(fields) || r.In([]string{"other"}) {
				t.Errorf("%v: the field is not found where it is", test)
			}
			at, err = r.Read(fields, test.row)
		}
		if err == nil && utc(at) != test.want || err != nil && !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%v: %s, %v", test, utc(at), err)
		}
	}
}

func TestATimeWithoutAYearIsRecent(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 5, 0, time.UTC)
	for text, want := range map[string]int{"Dec 31 23:59:59": 2026, "Jan  1 09:00:00": 2027, "Feb 29 12:00:00": 2024} {
		if parsed, err := time.Parse(time.Stamp, text); err != nil || inRecentYear(parsed, now).Year() != want {
			t.Errorf("%s is in %d, want %d (%v)", text, inRecentYear(parsed, now).Year(), want, err)
		}
	}
	if at, err := new(Format).Parse("Mar  2 10:00:00"); err != nil || !strings.HasSuffix(utc(at), "-03-02 10:00:00") {
		t.Errorf("syslog's time is %s (%v)", utc(at), err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("2026-03-02 11:00:00+01", "")
	f.Add("081109 203615", "%y%m%d %H%M%S")
	f.Add("[          ]", "")
	f.Fuzz(func(t *testing.T, text, format string) {
		if f, err := NewFormat(format, ""); err == nil {
			if at, err := f.Parse(text); err == nil && (at >= latest || at <= -latest) {
				t.Errorf("%q is %d", text, at)
			}
		}
	})
}

// FuzzISO compares the fast reader with package time.
func FuzzISO(f *testing.F) {
	for _, text := range []string{
		"2026-01-31T12:00:00", "2024-02-29 23:59:59.123456789Z", "2026-02-29T00:00:00Z", "0000-01-01T00:00:00.5-23:59", "2026-01-31T12:00:00.1234567891Z",
		"2026-01-31T24:00:00Z", "2026-04-31T12:00:60Z", "2026-01-31T12:00:00.", "2026-01-31T12:00:00+01:60", "20x6-01-31T12:00:00Z", "2026-01-31T12:00:00+01:00",
		"1969-12-31T23:59:58.9999995", "2026-01-31T12:00x00",
	} {
		f.Add(text)
	}
	if _, _, ok := ISO("2026-01-31 12:00:00.004"); !ok {
		f.Error("the usual spelling is left to package time")
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, zoned, ok := ISO(text)
		for _, before := range []string{":07", ":59.5Z", ":00+01:00", ":61"} {
			var recent Recent
			recent.Micros(text[:min(len(text), 16)] + before)
			if micros, hasZone, is := recent.Micros(text); is != ok || ok && (micros != got.UnixMicro() || hasZone != zoned) {
				t.Errorf("%s after %s in its minute is %d, %t, %t, want %v", text, before, micros, hasZone, is, got)
			}
		}
		if !ok {
			return
		}
		if text = text[:10] + "T" + text[11:]; !zoned {
			text += "Z"
		}
		if want, err := time.Parse(time.RFC3339, text); err != nil || !got.Equal(want) {
			t.Errorf("%s is %v, want %v, %v", text, got, want, err)
		}
	})
}
