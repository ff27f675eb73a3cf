package eventtime

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// layout is a layout of package time.
type layout struct {
	text         string
	offset, year bool // it has one
}

// layoutWords matches the letters that package time does not take literally.
var layoutWords = regexp.MustCompile(`Jan|Mon|MST|PM|pm`)

func newLayout(text string) layout {
	return layout{text: text, offset: strings.Contains(text, "Z07"), year: strings.Contains(text, "06")}
}

// parse reads a time. zone applies if the layout has no offset; nil: UTC.
func (l layout) parse(text string, zone *time.Location) (time.Time, bool) {
	t, err := time.Parse(l.text, text)
	if err != nil && l.offset { // %z of strptime takes both
		t, err = time.Parse(strings.Replace(l.text, "Z0700", "Z07:00", 1), text)
	}
	if err != nil || l.offset && l.year {
		return t, err == nil
	}
	if !l.year {
		t = inRecentYear(t, time.Now())
	}
	if zone != nil && !l.offset {
		t = InZone(t, zone)
	}
	return t, true
}

// inRecentYear completes a time without a year, as syslog writes it: with the latest year in which it is at most a day after now.
func inRecentYear(t, now time.Time) time.Time {
	for year := now.Year() + 1; ; year-- {
		if in := t.AddDate(year, 0, 0); in.Day() == t.Day() && in.Before(now.AddDate(0, 0, 1)) {
			return in
		}
	}
}

// The spellings without their zones, by whether they begin with the digits of a year.
var (
	numeric = layouts("2006-01-02 15:04:05", "2006-01-02 15:04", time.DateOnly, "20060102 150405", "20060102 1504", "2006/01/02 15:04:05")
	worded  = layouts(
		"Mon, 2 Jan 2006 15:04:05", "Mon, 2 Jan 2006 15:04", "2 Jan 2006 15:04:05", "2 Jan 2006 15:04", // RFC 2822
		"02/Jan/2006:15:04:05", "Mon Jan 2 15:04:05 2006", // Apache's access and error logs
		"Jan 2 15:04:05", // syslog
	)
)

func layouts(texts ...string) (list []layout) {
	for _, text := range texts {
		list = append(list, newLayout(text))
	}
	return list
}

// recognize reads the usual spellings of ISO 8601, RFC 3339, RFC 2822, PostgreSQL, BigQuery, Apache and syslog.
func recognize(text string, zone *time.Location) (time.Time, bool) {
	if len(text) < len(time.DateOnly) || len(text) > 100 {
		return time.Time{}, false
	}
	if t, zoned, ok := ISO(text); ok && (zoned || zone == nil) {
		return t, true
	}
	if text[10%len(text)] == 'T' {
		if t, err := time.Parse(time.RFC3339, text); err == nil {
			return t, true
		}
	}
	if !strings.ContainsAny(text[1:], "-/:Tt") {
		return time.Time{}, false // a number
	}
	if text[0] == '[' {
		text = strings.Trim(text, "[]")
	}
	text, named, ok := cutZone(text)
	if !ok {
		return time.Time{}, false
	}
	if named != nil {
		zone = named
	}
	candidates := worded
	if len(text) > 8 && strings.Trim(text[:4], "0123456789") == "" {
		candidates = numeric
		if i := strings.IndexAny(text, "Tt"); i > 0 {
			text = text[:i] + " " + text[i+1:]
		}
	}
	for _, l := range candidates {
		if t, ok := l.parse(text, zone); ok {
			return t, true
		}
	}
	return time.Time{}, false
}

// zoneNames are the zones of RFC 2822, in hours. Other abbreviations, such as IST, are ambiguous.
var zoneNames = map[string]int{"Z": 0, "UT": 0, "UTC": 0, "GMT": 0, "EST": -5, "EDT": -4, "CST": -6, "CDT": -5, "MST": -7, "MDT": -6, "PST": -8, "PDT": -7}

// cutZone removes the zone from the end of a time. zone is nil if there is none; ok is false if it is unknown.
func cutZone(text string) (rest string, zone *time.Location, ok bool) {
	if i := strings.LastIndexAny(text, "(["); i > 0 { // a comment of RFC 2822, or Java's zone after the offset
		text = strings.TrimSpace(text[:i])
	}
	clock := strings.IndexByte(text, ':') // a zone follows the time of day
	if clock < 0 {
		if clock = strings.IndexAny(text, "Tt"); clock < 0 {
			return text, nil, true
		}
	}
	i := clock + 1
	for i < len(text) && strings.IndexByte("0123456789:.,", text[i]) >= 0 {
		i++
	}
	rest, name := text[:i], strings.TrimSpace(text[i:])
	switch hours, known := zoneNames[strings.ToUpper(name)]; {
	case name == "" || '0' <= name[0] && name[0] <= '9': // a year
		return text, nil, true
	case known:
		return rest, time.FixedZone("", hours*3600), true
	case name[0] == '+' || name[0] == '-':
		zone = offsetOf(name)
	case strings.Contains(name, "/"):
		zone = location(name)
	}
	return rest, zone, zone != nil
}

// offsetOf reads +01, +0100, +01:00 or +01:00:00; nil: it is none of these.
func offsetOf(text string) *time.Location {
	digits := strings.ReplaceAll(text[1:], ":", "")
	if len(digits) != 2 && len(digits) != 4 && len(digits) != 6 {
		return nil
	}
	n, err := strconv.ParseUint((digits + "0000")[:6], 10, 32)
	hours, minutes, seconds := int(n/10000), int(n/100%100), int(n%100)
	if err != nil || hours > 23 || minutes > 59 || seconds > 59 {
		return nil
	}
	seconds += hours*3600 + minutes*60
	if text[0] == '-' {
		seconds = -seconds
	}
	return time.FixedZone("", seconds)
}

// locations caches the zones that times name, because loading one reads a file.
var locations sync.Map

// location returns the zone with an IANA name, or nil.
func location(name string) *time.Location {
	if zone, ok := locations.Load(name); ok {
		return zone.(*time.Location)
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	locations.Store(strings.Clone(name), zone)
	return zone
}
