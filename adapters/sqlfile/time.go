package sqlfile

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/stream/sql"
)

// timeNames are the usual names of the field with the event time.
var timeNames = []string{"at", "time", "timestamp", "ts", "@timestamp", "event_time", "datetime", "date"}

// timeColumn is a field, or a date with a time of day, that may have the event time of a file's records.
type timeColumn struct {
	field  string // as the setting gstorm.time.field takes it
	sample any    // its first value
	at     int64
	err    error // why sample is not a plausible time
}

// timeColumns returns the candidates among some fields. samples has their first values that are not null.
func timeColumns(fields []string, samples map[string]any) (columns []timeColumn) {
	var date, clock string
	for _, name := range timeNames {
		i := slices.IndexFunc(fields, func(field string) bool { return strings.EqualFold(field, name) })
		if i < 0 || samples[fields[i]] == nil {
			continue
		}
		c := newTimeColumn(fields[i], samples[fields[i]])
		columns = append(columns, c)
		if name == "date" && c.isDate() {
			date = c.field
		} else if name == "time" && c.err != nil {
			clock = c.field
		}
	}
	if both := newTimeColumn(date+", "+clock, fmt.Sprint(samples[date], " ", samples[clock])); date != "" && clock != "" && both.err == nil {
		columns = append(columns, both)
	}
	return columns
}

func newTimeColumn(field string, sample any) timeColumn {
	c := timeColumn{field: field, sample: sample}
	c.at, c.err = new(eventtime.Format).Parse(sample)
	// Small numbers are usually durations or dates such as 20260302. In a field named at, they are made-up times.
	if year := time.UnixMilli(c.at).UTC().Year(); c.err == nil && (year > 2200 || year == 1970 && !strings.EqualFold(field, "at")) {
		c.err = fmt.Errorf("%v would be in the year %d", sample, year)
	}
	return c
}

// isDate reports whether the column has dates without a time of day.
func (c timeColumn) isDate() bool {
	text, _ := c.sample.(string)
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}

// isLocal reports whether the column has times without an offset.
func (c timeColumn) isLocal(zone string) bool {
	f, err := eventtime.NewFormat("", zone)
	if err != nil {
		return false // the window reports it
	}
	at, err := f.Parse(c.sample)
	return err == nil && at != c.at
}

// guessTime chooses the column with the event time; nil: there is no candidate. With an error it returns the first
// candidate, for the message.
func guessTime(columns []timeColumn) (*timeColumn, error) {
	good := slices.DeleteFunc(slices.Clone(columns), func(c timeColumn) bool { return c.err != nil })
	if precise := slices.DeleteFunc(slices.Clone(good), timeColumn.isDate); len(precise) > 0 {
		good = precise
	}
	switch {
	case len(columns) == 0:
		return nil, nil
	case len(good) == 0:
		return &columns[0], fmt.Errorf("the field %s can't be the event time: %w", columns[0].field, columns[0].err)
	case len(good) > 1:
		return &good[0], fmt.Errorf("both %s and %s can be the event time", good[0].field, good[1].field)
	}
	return &good[0], nil
}

// timedStreams returns the streams on whose event time results depend, also through other queries. Each has the zones of the
// windows that it leads to.
func timedStreams(script *sql.Script) map[string][]string {
	var queries []*sql.Query
	for i, q := range script.Queries {
		if parsed, err := sql.ParseInto(q.Text, fmt.Sprintf("query_%d", i+1)); err == nil {
			queries = append(queries, parsed)
		}
	}
	timed := map[string][]string{}
	for range queries { // queries are in any order, and no chain is longer than all of them
		for _, q := range queries {
			sources := q.TimedSources()
			after, feeds := timed[q.Into]
			if feeds && len(sources) == 0 {
				sources = q.Sources()[:1]
			}
			for _, source := range sources {
				zones := slices.Concat(timed[source], after, []string{q.Zone()})
				slices.Sort(zones)
				timed[source] = slices.DeleteFunc(slices.Compact(zones), func(zone string) bool { return zone == "" })
			}
		}
	}
	return timed
}

// chooseTime sets the event time of a file for which TIME is not given. If results depend on it, the choice is logged, and a
// doubt is an error.
func (b *builder) chooseTime(s *sql.Stream, columns []timeColumn) error {
	c, err := guessTime(columns)
	zones, timed := b.timed[s.Name]
	declare := fmt.Sprintf("STREAM %s FROM '%s' TIME", s.Name, s.From.File)
	switch {
	case s.Format != "":
		return fmt.Errorf("FORMAT needs the field that it is for: %s field FORMAT '%s'", declare, s.Format)
	case timed && err != nil:
		return fmt.Errorf("%s: %w. Name the field, and its format if needed: %s %s FORMAT '...'", s.From.File, err, declare, c.field)
	case timed && c == nil:
		b.log.Warn(fmt.Sprintf("%s has no field that looks like an event time, so each record gets the time at which it is read. To name one: %s field", s.From.File, declare))
	case timed:
		b.log.Info(fmt.Sprintf("%s: the event time is in %s", s.From.File, c.field))
	}
	if c == nil || c.at == 0 && c.err != nil {
		return nil
	}
	s.Time = c.field
	if i := slices.IndexFunc(zones, c.isLocal); i >= 0 && s.Zone == "" {
		if len(zones) == 1 && c.isDate() { // a date means the same day in the window's calendar
			s.Zone = zones[0]
		} else {
			b.log.Warn(fmt.Sprintf("%s: the times in %s have no offset and are read as UTC. If they are local: %s %[2]s ZONE '%[4]s'", s.From.File, c.field, declare, zones[i]))
		}
	}
	return nil
}
