// Package cause groups the errors of a component by their cause, and describes each group.
package cause

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Cause is why tuples of a component fail, or its processes die: all errors with the same CauseID.
type Cause struct {
	ID        string    `json:"id"`
	Component string    `json:"component"`
	Reason    string    `json:"reason"` // on one line; of a process that has died, its last words
	Ended     string    `json:"ended"`  // how processes have died by it, as the rest of a sentence; "": none has
	File      string    `json:"file"`
	Line      int       `json:"line"`
	Count     uint64    `json:"count"`
	First     time.Time `json:"first"`
	Last      time.Time `json:"last"`

	tuples bool // the errors are about tuples
}

// Of groups the errors of components by their cause, the latest first.
func Of(errors []stats.ComponentError) []Cause {
	var list []Cause
	for i := range errors {
		e := &errors[i]
		c := Cause{
			ID: e.CauseID(), Component: e.Component, Reason: reasonOf(e), Ended: e.Ended, File: e.File, Line: e.Line, Count: max(e.Count, 1), First: e.Time, Last: e.Latest(),
			tuples: e.Tuple != "",
		}
		at := slices.IndexFunc(list, func(o Cause) bool {
			// A process that dies by an exception reports both.
			return o.ID == c.ID || o.Component == c.Component && o.File != "" && o.File == c.File && o.Line == c.Line && (o.Ended == "") != (c.Ended == "")
		})
		if at < 0 {
			list = append(list, c)
			continue
		}
		o := &list[at]
		if o.ID == c.ID {
			o.Count += c.Count
		} else {
			o.Count = max(o.Count, c.Count)
		}
		if c.First.Before(o.First) {
			o.First = c.First
		}
		if c.Last.After(o.Last) {
			o.Last = c.Last
		}
		o.Ended, o.tuples = cmp.Or(o.Ended, c.Ended), o.tuples || c.tuples
	}
	slices.SortStableFunc(list, func(a, b Cause) int { return b.Last.Compare(a.Last) })
	return list
}

// reasonOf returns the reason of an error. Workers of older versions only tell the whole message.
func reasonOf(e *stats.ComponentError) string {
	if e.Reason != "" {
		return e.Reason
	}
	line, _, _ := strings.Cut(strings.TrimSpace(e.Message), "\n")
	return strings.TrimSpace(strings.TrimPrefix(line, fmt.Sprintf("%s:%d:", e.File, e.Line)))
}

// longestReason is how much of a reason a title has, in bytes. The errors of the component have all of it.
const longestReason = 200

// Title names component, reason and place: "price: KeyError: 'user16' at raises.py:9".
func Title(c *Cause) string {
	text := c.Component + ": "
	if c.Reason == "" {
		text += cmp.Or(c.Ended, "an error without a message")
	} else {
		text += stats.Beginning([]byte(c.Reason), longestReason)
	}
	if at := (gstorm.Position{File: c.File, Line: c.Line}).String(); at != "" {
		text += " at " + at
	}
	if c.Reason != "" && c.Ended != "" {
		text += " (" + c.Ended + ")"
	}
	return text
}

// Often says how often a cause has happened, and when.
func Often(c *Cause, now time.Time) string {
	noun := "time"
	if c.tuples && c.Ended == "" {
		noun = "tuple"
	}
	if c.Count == 1 {
		return "1 " + noun + ", " + Age(now.Sub(c.Last)) + " ago"
	}
	return fmt.Sprintf("%s %ss, first %s ago, last %s ago", Grouped(c.Count), noun, Age(now.Sub(c.First)), Age(now.Sub(c.Last)))
}

// Retried records that the errors of a cause are attempts at the same tuples, so that Often does not count them as tuples.
func Retried(c *Cause) { c.tuples = false }

// Age returns a duration in its largest unit: "3 s", "2 min", "5 h", "4 days".
func Age(d time.Duration) string {
	switch d = max(d, 0); {
	case d < time.Minute:
		return fmt.Sprintf("%d s", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	}
	return fmt.Sprintf("%d days", int(d.Hours()/24))
}

// Grouped returns a number with commas: 12,345.
func Grouped(n uint64) string {
	text := fmt.Sprint(n)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

// FailsTuples reports whether the errors of a cause are about tuples.
func FailsTuples(c *Cause) bool { return c.tuples }

// PerSecond formats a rate.
func PerSecond(rate float64) string {
	if rate < 10 {
		return fmt.Sprintf("%.1f", rate)
	}
	return Grouped(uint64(math.Round(rate)))
}
