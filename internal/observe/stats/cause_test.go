package stats_test

import (
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

func TestErrorsOfOneCause(t *testing.T) {
	e := func(file string, line int, reason string) *stats.ComponentError {
		return &stats.ComponentError{Component: "price", File: file, Line: line, Reason: reason}
	}
	lost := func(e *stats.ComponentError) *stats.ComponentError { e.Lost = 1; return e }
	for name, c := range map[string]struct {
		a, b *stats.ComponentError
		same bool
	}{
		"one line of code":                   {e("a.py", 9, "KeyError: 'u1'"), e("a.py", 9, "KeyError: 'u2'"), true},
		"two lines of code":                  {e("a.py", 9, "KeyError: 'u1'"), e("a.py", 10, "KeyError: 'u1'"), false},
		"texts that differ by a number":      {e("", 0, "timeout after 1.5 s"), e("", 0, "timeout after 20 s"), true},
		"texts that differ by a name":        {e("", 0, "no user 'ann'"), e("", 0, `no user 'bob'`), true},
		"other texts":                        {e("", 0, "no space left on device"), e("", 0, "connection refused"), false},
		"an apostrophe":                      {e("", 0, "can't find 'ann'"), e("", 0, "can't find 'bob'"), true},
		"a quote that does not end":          {e("", 0, "it's 'so 1"), e("", 0, "it's 'so 2"), true},
		"texts that differ by an id":         {e("", 0, "no order 3f2a-77c"), e("", 0, "no order a0b1-c2"), true},
		"texts that differ behind a quote":   {e("", 0, "'a' is full"), e("", 0, "'a' is gone"), false},
		"lines of data":                      {lost(e("a.json", 9, "not JSON")), lost(e("a.json", 10, "not JSON")), true},
		"an exception, and a death by it":    {e("", 0, "boom"), &stats.ComponentError{Component: "price", Reason: "boom", Ended: "exited with code 1"}, false},
		"the same text of another component": {e("", 0, "boom"), &stats.ComponentError{Component: "store", Reason: "boom"}, false},
	} {
		if got := c.a.CauseID() == c.b.CauseID(); got != c.same {
			t.Errorf("%s: one cause: %t", name, got)
		}
	}
}

func TestGroupsOfCauses(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	var groups []stats.CauseGroup
	for _, g := range []stats.CauseGroup{
		{ID: "a", Tuples: 1, First: at(5), Last: at(9), Cause: stats.FailureCause{Task: 1}}, {ID: "b", Tuples: 1},
		{ID: "a", Tuples: 2, First: at(3), Last: at(7), Cause: stats.FailureCause{Task: 2}},
	} {
		groups = stats.AddCause(groups, g)
	}
	if want := (stats.CauseGroup{ID: "a", Tuples: 3, First: at(3), Last: at(9), Cause: stats.FailureCause{Task: 1}}); len(groups) != 2 || groups[0] != want {
		t.Errorf("%+v", groups)
	}
}
