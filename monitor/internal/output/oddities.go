package output

import (
	"fmt"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor/internal/cause"
)

// This file notes what is odd about a job that does have output.

// A lookup misses nearly all rows if it has had leastLookedUp, and fewer than one in rareMatch has found a partner.
const leastLookedUp, rareMatch = 200, 20

// rareMatches returns a finding for a lookup that some rows pass, but hardly any.
func (s site) rareMatches() (f Finding, found bool) {
	j := s.Join
	if s.Kind != stats.LookupOperator || j == nil || j.Anti || j.Matched == 0 {
		return f, false
	}
	rows := j.In[0] - min(j.Waiting, j.In[0])
	if rows < leastLookedUp || j.Matched*rareMatch >= rows {
		return f, false
	}
	return Finding{
		Component: s.component.ID, Message: "nearly no row finds a partner in the lookup of " + s.component.ID,
		Detail: fmt.Sprintf("%s: %s of %s matched", s.About, cause.Grouped(j.Matched), rowCount(rows)),
		Advice: "unless the table only has rare keys, check that it is complete, and that the type, case, spaces and leading zeros of both keys agree",
	}, true
}

// timesIn1970 returns a finding for each spout whose watermark is in that year, as with days or counters that are read as Unix times.
func (e *Exam) timesIn1970() (all []Finding) {
	if e.Ended {
		return nil
	}
	named := map[string]bool{}
	for i := range e.Snapshot.Tasks {
		t := &e.Snapshot.Tasks[i]
		if t.Kind != string(gstorm.SpoutKind) || t.Time == nil || t.Time.Reached.UTC().Year() != 1970 || named[t.Component] {
			continue
		}
		named[t.Component] = true
		all = append(all, Finding{
			Component: t.Component, Message: "the event times of " + t.Component + " are in 1970",
			Detail: "its watermark is " + t.Time.Reached.UTC().Format(time.RFC3339),
			Advice: "a number is read as a Unix time: if the field has days, dates without dashes or another unit, set " + gstorm.TimeFormat,
		})
	}
	return all
}
