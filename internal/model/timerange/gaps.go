package timerange

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// This file decides about a history whose source knows until when it is gone, and about the rows before a range.

// MostEast is the largest offset of a zone from UTC.
const MostEast = 14 * time.Hour

// firstSafe returns the time from which no period has input up to goneUntil. Only a window is sure to have an instant as its time: a date
// or a truncated time can be that of a zone in which the period begins earlier.
func (c Column) firstSafe(goneUntil int64) int64 {
	if isOfWindow := !c.IsDate && (c.IsEnd || c.Field == "window_start"); isOfWindow {
		return goneUntil + 1
	}
	east := MostEast
	if zone, err := time.LoadLocation(c.Zone); c.IsZoneSure && err == nil {
		_, seconds := time.UnixMilli(goneUntil).In(zone).Zone()
		east = max(time.Duration(seconds)*time.Second, 0)
	}
	return goneUntil + 1 + east.Milliseconds()
}

// IsWholeAfterWrite is IsWholeAfter for the time at which a file was written. Its rows may have the local times of any zone.
func (r *Range) IsWholeAfterWrite(written int64) bool {
	column := r.Column
	column.IsZoneSure = false
	return r.Begun >= column.firstSafe(written)
}

// IsWholeAfter reports whether no row of the range can have input up to a time.
func (r *Range) IsWholeAfter(goneUntil int64) bool { return r.Begun >= r.firstSafe(goneUntil) }

// BeginsWith reports whether the first rows of the range are the latest ones that can have input of a time.
func (r *Range) BeginsWith(at int64) bool {
	if isDay := r.Period == (Period{}) && r.IsDate; isDay {
		return at < r.Begun+(24*time.Hour).Milliseconds()
	}
	return r.Period.begin(time.UnixMilli(at).In(r.location())).UnixMilli() <= r.Begun
}

// FirstAfter returns the earliest --since whose range begins after a time.
func (c Column) FirstAfter(goneUntil int64) *history.Bound {
	if !c.IsEnd && !c.IsDate {
		c.Period = cmp.Or(c.Period, c.Short)
	}
	begun := c.Period.begin(time.UnixMilli(goneUntil).In(c.location())).UnixMilli()
	if slides := c.Period.Step > 0 && c.Period.Step < c.Period.Length; slides { // the last window that has it counts
		begun = goneUntil
	}
	return c.After(begun)
}

// FirstSince returns the earliest --since whose range begins after a time in each of some columns. Each column reads a date in its own zone.
func FirstSince(columns []Column, goneUntil int64) string {
	since := latestFirstAfter(columns, goneUntil)
	beginsTooEarly := func(c Column) bool {
		r, err := c.Since(since)
		return err == nil && r.Begun <= goneUntil
	}
	if slices.ContainsFunc(columns, beginsTooEarly) {
		return latestFirstAfter(columns, goneUntil+MostEast.Milliseconds())
	}
	return since
}

func latestFirstAfter(columns []Column, goneUntil int64) (since string) {
	latest := int64(Beginning)
	for _, c := range columns {
		first := c.FirstAfter(goneUntil).Value
		if at, _ := TimeOf(first); at > latest { // it is a time
			latest, since = at, first
		}
	}
	return since
}

// Floor protects the rows that a rebuild has left before its range. Their state was computed again too, so a late row makes another result
// than the former version would have. Descriptions of state store it.
type Floor struct {
	Column
	// From is the time before which the state lacks input, so that a result would replace a whole row with a part; Beginning: it lacks none.
	From int64 `json:"from"`
	// Since is Range.From.
	Since int64 `json:"since"`
}

// Floor returns the floor after a rebuild of the range from a complete history.
func (r *Range) Floor() *Floor { return &Floor{r.Column, Beginning, r.From} }

// FloorWithGaps returns the floor after a rebuild of the range from a history with gaps. goneUntil is 0 unless it is known for all of them.
func (r *Range) FloorWithGaps(goneUntil int64) *Floor {
	if goneUntil == 0 || r.IsEnd {
		return &Floor{r.Column, r.From, r.From}
	}
	from := r.firstSafe(goneUntil)
	if isOfDays := r.Period.Calendar != "" && r.IsDate; isOfDays { // no row has a time in between
		from, _ = TimeOf(r.FirstAfter(from - 1).Value) // it is a time
	}
	return &Floor{r.Column, min(r.From, from), r.From}
}

// Refuses reports whether the rows that have input of a time are before From.
func (f *Floor) Refuses(at int64) bool {
	if f.IsEnd {
		return at < f.From
	}
	return f.Period.begin(time.UnixMilli(at).In(f.location())).UnixMilli() < f.From
}

// IsEarlier reports whether a value of the column is before the range of the rebuild.
func (f *Floor) IsEarlier(value any) bool {
	at, hasTime := TimeOf(packed.Portable(value))
	return hasTime && at < f.Since
}

// Check returns an error if a value of the column is before From.
func (f *Floor) Check(value any) error {
	value = packed.Portable(value)
	if at, hasTime := TimeOf(value); !hasTime || at >= f.From {
		return nil
	}
	return fmt.Errorf("the result for %s %v is not written, because it may lack input that was gone at the last rebuild, and would replace a whole row. "+
		"If its files have returned from an archive after a reset of their spout, the table may have them already: add --reset-state SPOUT to a rebuild of all its results. "+
		"If the history has all input of that row, or you can restore it, rebuild again with an earlier --since. Otherwise correct the row by hand, and drop this dead letter", f.Field, value)
}
