package logname

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// period matches a date, and the hour that may follow it.
var period = regexp.MustCompile(`(20\d\d)-?([01]\d)-?([0-3]\d)(?:[-_T]([0-2]\d)\b)?`)

// Hole is a time for which a log with a file for each day or hour has none.
type Hole struct{ After, Before string }

// Holes returns where files of logs may have come and gone unseen: all former files of such a log are gone, and the present ones do not
// continue their dates at their own interval.
func Holes(former, present []string) (holes []Hole) {
	before, now := byPeriod(former), byPeriod(present)
	for _, log := range slices.Sorted(maps.Keys(before)) {
		starts := slices.Sorted(maps.Keys(now[log]))
		if len(starts) < 2 {
			continue
		}
		interval := starts[1] - starts[0]
		for i := 2; i < len(starts); i++ {
			interval = min(interval, starts[i]-starts[i-1])
		}
		if last := slices.Max(slices.Collect(maps.Keys(before[log]))); starts[0]-last > interval {
			holes = append(holes, Hole{After: before[log][last], Before: now[log][starts[0]]})
		}
	}
	return holes
}

// Dated splits a name with a date into the name without it, and that date in seconds since 1970. series is "" for other names.
func Dated(name string) (series string, start int64) {
	name = Uncompressed(filepath.Clean(name))
	all := period.FindAllStringSubmatch(name, -1)
	if all == nil {
		return "", 0
	}
	const layout = "2006010215"
	parts := all[len(all)-1]
	at, err := time.Parse(layout, (parts[1] + parts[2] + parts[3] + parts[4] + "00")[:len(layout)])
	if err != nil {
		return "", 0
	}
	return period.ReplaceAllString(name, "#"), at.Unix()
}

// byPeriod returns the names of logs with dates, by the results of Dated.
func byPeriod(names []string) map[string]map[int64]string {
	logs := map[string]map[int64]string{}
	for _, name := range names {
		if !IsLog(Uncompressed(name)) && !IsLog(Unrotated(name)) {
			continue
		}
		log, start := Dated(name)
		if log == "" {
			continue
		}
		if logs[log] == nil {
			logs[log] = map[int64]string{}
		}
		logs[log][start] = name
	}
	return logs
}
