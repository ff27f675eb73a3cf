package monitor

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/monitor/internal/diagnose"
)

// filterOf is a filter that gets 100 rows a second, and passes some in each second up to until.
func filterOf(about, code string, passes, until int, values ...string) func(int) stats.Operator {
	return func(second int) stats.Operator {
		sample := &stats.Sample{Code: code, Seen: []stats.Seen{{Name: "status", Values: values}}}
		return stats.Operator{Kind: stats.FilterOperator, About: about, In: uint64(100 * second), Out: uint64(passes * min(second, until)), Sample: sample}
	}
}

// joinOf is a join without pairs, whose right side has 2,000 rows and gets some more each second.
func joinOf(left, right string, more int) func(int) stats.Operator {
	return func(second int) stats.Operator {
		in := [2]uint64{uint64(100 * second), uint64(2000 + more*second)}
		sample := &stats.Sample{Seen: []stats.Seen{{Name: "a", Values: strings.Split(left, ",")}, {Name: "b", Values: strings.Split(right, ",")}}}
		return stats.Operator{Kind: stats.JoinOperator, About: "Join on a = b", In: in[0] + in[1], Join: &stats.JoinFigures{In: in}, Sample: sample}
	}
}

func shopWith(operator func(second int) stats.Operator, config gstorm.Config) shop {
	return shop{arriving: steady(100), config: config, change: func(second int, s *stats.Snapshot) {
		s.Components[0].Emitted = s.Tasks[0].Emitted
		s.Vitals[0].Tasks[1].Operators = []stats.Operator{operator(second)}
	}}
}

func TestOnlyALikelyMistakeHasTheAlertNoOutput(t *testing.T) {
	cases.Heavy(t)
	const paid = "Filter status = 'paid'"
	for name, c := range map[string]struct {
		operator func(int) stats.Operator
		config   gstorm.Config
		alert    string // a part of the only one in 20 minutes; "": there is none
	}{
		"another case":              {filterOf(paid, "", 0, 0, `"NEW"`, `"PAID"`), nil, "upper and lower case"},
		"a space":                   {filterOf(paid, "", 0, 0, `"paid "`), nil, "white space"},
		"a string for a number":     {filterOf("filter", "status == 200", 0, 0, `"200"`), nil, "its type"},
		"a symbol":                  {filterOf("filter", "t.status == :paid", 0, 0, `"paid"`), nil, "its type"},
		"the producer changes case": {filterOf(paid, "", 50, 60, `"PAID"`), nil, "0 of the last"},
		"a steady flow stops":       {filterOf(paid, "", 50, 700, `"settled"`), nil, "35,000 did until 5 min ago"},
		"a rare event":              {filterOf(paid, "", 0, 0, `"NEW"`), nil, ""},
		"a burst of rare events":    {filterOf(paid, "", 90, 120, `"NEW"`), nil, ""},
		"a trickle stops":           {filterOf(paid, "", 1, 700, `"NEW"`), nil, ""},
		"a rare value of a column":  {filterOf("Filter status IS NOT NULL", "", 0, 0, "null"), nil, ""},
		"another part is rare":      {filterOf(paid+" AND n > 9", "", 0, 0, `"PAID"`, `"paid"`), nil, ""},
		"the code ignores case":     {filterOf("filter", `t.status.downcase == "paid" && t.n > 9`, 0, 0, `"PAID"`), nil, ""},
		"JavaScript converts":       {filterOf("filter (job.mjs:3)", "r.status == 2 && r.n > 9", 0, 0, `"2"`), nil, ""},
		"unless it is strict":       {filterOf("filter (job.mjs:3)", "r.status === 2", 0, 0, `"2"`), nil, "its type"},
		"a value is excluded":       {filterOf("Filter status <> 'paid' AND n > 9", "", 0, 0, `"PAID"`), nil, ""},
		"a guard excludes it":       {filterOf("filter", `next false if t.status == "paid"; t.n > 9`, 0, 0, `"PAID"`), nil, ""},
		"output is required":        {filterOf(paid, "", 1, 60, `"NEW"`), gstorm.Config{gstorm.OutputTimeout: 30}, "timeout.secs is 30"},
		"the alert is off":          {filterOf(paid, "", 0, 0, `"PAID"`), gstorm.Config{gstorm.OutputTimeout: 0}, ""},
		"padded keys":               {joinOf(`"007","008","009"`, `"1","2","3"`, 0), nil, "leading zeros"},
		"keys with a prefix":        {joinOf(`"c-7","c-8","c-9"`, `"1","2","3"`, 0), nil, "a prefix"},
		"a rare reference":          {joinOf("null", "1,2,3", 0), nil, ""},
		"a live feed of rare keys":  {joinOf("7,8,9", "1,2,3", 80), nil, ""},
		"a growing list":            {joinOf("7,8,9", "1,2,3", 10), nil, ""},
		"a list of names":           {joinOf(`"7","8","9"`, `"root","admin","test"`, 0), nil, ""},
		"a list of rare keys":       {joinOf("7,8,9", "1,2,3", 0), nil, ""},
	} {
		told, _ := shopWith(c.operator, c.config).run(t, 1200)
		all := strings.Join(told, "\n")
		if len(told) != min(len(c.alert), 1) || !strings.Contains(all, c.alert) || strings.Contains(all, `"`) {
			t.Errorf("%s: want an alert with %q and without values, got %q", name, c.alert, told)
		}
	}
}

func TestThePageNamesALookupThatMissesNearlyAllRowsAndTimesIn1970(t *testing.T) {
	for _, c := range []struct {
		matches, year int // of 100 rows
		want          []string
	}{
		{50, 2026, nil},
		{2, 2026, []string{"20 of 1,000 rows matched"}},
		{50, 1970, []string{"are in 1970"}},
	} {
		job := shopWith(func(second int) stats.Operator {
			join := &stats.JoinFigures{In: [2]uint64{uint64(100 * second), 50}, Met: 1, Matched: uint64(c.matches * second)}
			return stats.Operator{Kind: stats.LookupOperator, About: "Lookup on a = b", In: join.In[0], Out: join.Matched, Join: join}
		}, nil)
		withLookup := job.change
		job.change = func(second int, s *stats.Snapshot) {
			withLookup(second, s)
			s.Tasks[0].Time = &stats.TaskTime{Reached: time.Date(c.year, 1, 2, 0, 0, second, 0, time.UTC)}
		}
		_, r := job.run(t, 10)
		page, _ := json.Marshal(viewTopology(r, ClusterKind, begin.Add(10*time.Second), Read))
		for _, note := range []string{"20 of 1,000 rows matched", "are in 1970"} {
			if strings.Contains(string(page), note) != slices.Contains(c.want, note) {
				t.Errorf("%+v: the page is wrong about %q: %s", c, note, page)
			}
		}
	}
}

func TestOnlyThoseWhoMaySeeTuplesGetTheValuesOfOperators(t *testing.T) {
	_, r := shopWith(filterOf("Filter status = 'paid'", "", 0, 0, `"PAID"`), nil).run(t, 10)
	for role, sees := range map[string]bool{Read: false, Operate: true} {
		detail, err := viewDetail(r, ClusterKind, "count", begin.Add(10*time.Second), role)
		if err != nil {
			t.Fatal(err)
		}
		for _, document := range []any{detail, viewTopology(r, ClusterKind, begin.Add(10*time.Second), role)} {
			text, _ := json.Marshal(document)
			if strings.Contains(string(text), "PAID") != sees || !strings.Contains(string(text), `"in_rate":100,`) {
				t.Errorf("%s gets %s", role, text)
			}
		}
	}
	if kept := strings.Join(r.final(&stats.Snapshot{}).NoOutput, ""); strings.Contains(kept, "PAID") || !strings.Contains(kept, "0 of 1,000 passed") {
		t.Errorf("the record of the ended topology has %q", kept)
	}
}

func TestAdviceOnTasksFitsTheKindOfJob(t *testing.T) {
	component := func(id, file, builtin string, grouping gstorm.Grouping) *plan.Component {
		c := gstorm.Component{ID: id, Kind: gstorm.BoltKind, At: gstorm.Position{File: file}, Inputs: []gstorm.Input{{Grouping: grouping}}}
		if builtin != "" {
			c.Implementation = gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: builtin, Options: map[string]any{"sql": []any{"SELECT 1"}}}
		}
		return &plan.Component{Component: c}
	}
	query := component("o.sql", "job.sql", "sql", gstorm.Shuffle)
	p := &plan.Plan{Components: []plan.Component{*query}}
	for want, c := range map[string]*plan.Component{
		"SET 'parallelism.default' = '3'": query,
		"the order of its rows counts":    component("o.sql", "job.sql", "sql", gstorm.Global),
		"'sink.parallelism'":              component("o", "job.sql", "kafka", gstorm.Global),
		"it writes with one task":         component("o", "job.sql", "postgres", gstorm.Global),
		"standing query":                  component("queries", "job.yaml", "queries", gstorm.Shuffle),
		".parallelism(3)":                 component("orders.map_total", "job.py", "", gstorm.Shuffle),
		"par=3":                           component("total", "job.py", "", gstorm.Shuffle),
	} {
		got := diagnose.OneTask(p, c)
		if got == "" {
			got = diagnose.TasksSetting(c, c.At.File, 3)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s in %s: %q, want %q", c.ID, c.At.File, got, want)
		}
	}
}

func TestASourceThatHasStoppedIsNamed(t *testing.T) {
	m := shopWith(func(int) stats.Operator { return stats.Operator{} }, nil)
	m.arriving = func(second int) float64 { return float64(100 * min(max(4-second, 0), 1)) }
	told, r := m.run(t, 200)
	found := r.whyNoOutput(false, false)
	if len(told) > 0 || len(found) != 1 || !found[0].Blocks || found[0].Message != "queue has emitted nothing for 3 min" {
		t.Errorf("alerts %q, findings %+v", told, found)
	}
}

func TestAConcurrentBoltIsAsBusyAsItsSlots(t *testing.T) {
	for latency, alerts := range map[float64]int{10: 0, 100: 1} {
		m := shop{arriving: steady(handles), config: gstorm.Config{gstorm.Concurrency: 100}, change: func(_ int, s *stats.Snapshot) {
			s.Tasks[1].Latency = stats.Latency{Count: s.Tasks[1].Executed, Mean: latency}
		}}
		if told, _ := m.run(t, 200); len(told) != alerts {
			t.Errorf("with calls of %g ms: %q", latency, told)
		}
	}
}

func TestTimesAheadOfTheClockAreNamed(t *testing.T) {
	told, _ := shop{arriving: steady(100), change: func(second int, s *stats.Snapshot) {
		s.Tasks[1].Time.Moved = begin
		s.Vitals[0].Tasks[0].Ahead, s.Vitals[0].Tasks[0].WasAhead = time.Hour-time.Second, begin.Add(time.Duration(second)*time.Second)
	}}.run(t, 60)
	if len(told) != 1 || !strings.Contains(told[0], "1 h ahead of the clock") {
		t.Errorf("%q", told)
	}
}

func TestAJoinThatWaitsIsNotBlamed(t *testing.T) {
	for waiting, want := range map[uint64]string{200: "rows waiting", 100: "not within the bounds of time"} {
		_, r := shopWith(func(int) stats.Operator {
			figures := &stats.JoinFigures{In: [2]uint64{100, 100}, Met: 1, Bounded: true, Waiting: waiting}
			return stats.Operator{Kind: stats.JoinOperator, About: "join", In: 200, Join: figures, Windows: &stats.OpenWindows{Rows: waiting}}
		}, nil).run(t, 10)
		if found := r.whyNoOutput(false, false); len(found) != 1 || !strings.Contains(found[0].Detail, want) {
			t.Errorf("while %d of 200 rows wait: %+v", waiting, found)
		}
	}
}
