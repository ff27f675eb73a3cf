package alerts

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var (
	begin  = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	erring = Finding{Subject: Subject{Diagnosis: Errors, Topology: "shop", Component: "price"}, Summary: "erring"}
)

// story steps each second for half an hour, and returns the notices as "second firing" or "second resolved". A new leader begins at each of leaders.
func story(at func(second int) []Report, leaders ...int) string {
	var (
		t    Tracker
		l    Ledger
		told []string
	)
	for second := range 1800 {
		if slices.Contains(leaders, second) {
			t = Tracker{}
			text, _ := json.Marshal(l)
			l = Ledger{}
			_ = json.Unmarshal(text, &l)
		}
		var accepted []Notice
		l, accepted = l.With(&Change{Notices: t.Step(begin.Add(time.Duration(second)*time.Second), &l, at(second))})
		for _, n := range accepted {
			told = append(told, fmt.Sprint(second, map[bool]string{false: " firing", true: " resolved"}[n.Resolved()]))
		}
	}
	return strings.Join(told, ", ")
}

func while(found func(second int) bool, otherwise Report) func(int) []Report {
	return func(second int) []Report {
		if found(second) {
			return []Report{{Topology: "shop", Findings: []Finding{erring, erring}}}
		}
		return []Report{otherwise}
	}
}

func TestWhenAlertsBeginAndEnd(t *testing.T) {
	well, weak := Report{Topology: "shop"}, erring
	weak.Weak = true
	first := func(s int) bool { return s < 100 }
	for name, c := range map[string]struct{ got, want string }{
		"a problem that lasts":        {story(while(first, well)), "10 firing, 130 resolved"},
		"short ones":                  {story(while(func(s int) bool { return s%10 > 0 }, well)), ""},
		"one with short breaks":       {story(while(func(s int) bool { return s%40 < 15 }, well)), "10 firing"},
		"one that comes and goes":     {story(while(func(s int) bool { return s%120 < 20 && s < 900 }, well)), "10 firing, 50 resolved, 130 firing, 1460 resolved"},
		"new leaders know it late":    {story(while(func(s int) bool { return s < 50 || s > 75 }, well), 50, 300), "10 firing"},
		"it ends under a new leader":  {story(while(first, well), 110), "10 firing, 140 resolved"},
		"counts are missing":          {story(while(first, Report{Topology: "shop", Incomplete: true})), "10 firing"},
		"it is slighter":              {story(while(first, Report{Topology: "shop", Findings: []Finding{weak}})), "10 firing"},
		"it was never more than that": {story(while(func(int) bool { return false }, Report{Topology: "shop", Findings: []Finding{weak}})), ""},
		"the topology exists no more": {story(while(first, Report{})), "10 firing, 100 resolved"},
	} {
		if c.got != c.want {
			t.Errorf("%s: %s, want %s", name, c.got, c.want)
		}
	}
}

// However webhooks lag and changes are repeated, each webhook gets each notice in order, and nothing is kept afterwards.
func TestEachWebhookGetsEachNotice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		hooks, got := []string{"a", "b"}, map[string][]Notice{}
		var l Ledger
		var all []Notice
		deliver := func(id string) bool {
			n := l.After(l.Delivered[id])
			if n != nil {
				got[id] = append(got[id], *n)
				l, _ = l.With(&Change{Webhooks: hooks, Delivered: map[string]uint64{id: n.Number}})
			}
			return n != nil
		}
		for range rapid.IntRange(0, 60).Draw(t, "steps") {
			if rapid.Bool().Draw(t, "delivers") {
				deliver(rapid.SampledFrom(hooks).Draw(t, "hook"))
				continue
			}
			n := Notice{Alert: Alert{Finding: erring}}
			if n.Component = rapid.SampledFrom([]string{"x", "y"}).Draw(t, "component"); rapid.Bool().Draw(t, "ends") {
				n.Ended = begin
			}
			before, earlier := fmt.Sprint(l.Firing, len(l.Pending)), l
			var accepted []Notice
			l, accepted = l.With(&Change{Webhooks: hooks, Notices: []Notice{n, n}})
			if all = append(all, accepted...); len(accepted) > 1 || before != fmt.Sprint(earlier.Firing, len(earlier.Pending)) {
				t.Fatalf("accepted %v, or changed the earlier ledger", accepted)
			}
		}
		for _, id := range hooks {
			for deliver(id) {
			}
			if !slices.Equal(got[id], all) {
				t.Fatalf("%s got %v, want %v", id, got[id], all)
			}
		}
		if len(l.Pending) > 0 {
			t.Fatalf("%d are still pending", len(l.Pending))
		}
	})
}

func TestLine(t *testing.T) {
	if got := Line("a\r\n\x1b[31m\u202eb\xff  <c>"); got != "a [31m b\uFFFD <c>" {
		t.Errorf("%q", got)
	}
	if got := Line(strings.Repeat("é", 10_000)); got != strings.Repeat("é", longestText)+"…" {
		t.Errorf("%d bytes", len(got))
	}
}
