package monitor

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/alerts"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// shop is a model of a queue, a spout and a keyed bolt with windows, in virtual time.
type shop struct {
	arriving func(second int) float64 // messages
	window   int                      // seconds after which the state is emptied; 0: never
	declared bool                     // the plan has the length of the window
	hot      float64                  // share of the most frequent key
	perTuple float64                  // bytes of state
	change   func(second int, s *stats.Snapshot)
	config   gstorm.Config // of the bolt
	leaders  []int         // seconds at which another leader begins
}

// handles is how many tuples a second the bolt of a shop handles.
const handles = 1000

// run returns the notices of so many seconds, and the last record.
func (m shop) run(t *testing.T, seconds int) (told []string, r *record) {
	t.Helper()
	fields := map[string]gstorm.Stream{"default": {Fields: gstorm.Fields{"user"}}}
	count := gstorm.Component{
		ID: "count", Kind: gstorm.BoltKind, Parallelism: 1, Config: gstorm.Config{gstorm.ToldTime: true}, Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation},
		Inputs: []gstorm.Input{{From: "queue", Grouping: gstorm.FieldsGrouping, Fields: gstorm.Fields{"user"}}},
	}
	maps.Copy(count.Config, m.config)
	if m.declared {
		count.Implementation.Options = map[string]any{"length": m.window}
	}
	p, err := plan.Build(&gstorm.Topology{Version: gstorm.DescriptionVersion, Name: "shop", Components: []gstorm.Component{{ID: "queue", Kind: gstorm.SpoutKind, Parallelism: 1, Outputs: fields}, count}}, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	source, counter := p.Component("queue").TaskIDs[0], p.Component("count").TaskIDs[0]
	var (
		tracker         alerts.Tracker
		ledger          alerts.Ledger
		lag, done, kept float64
		moved           = begin
	)
	for second := 1; second <= seconds; second++ {
		now := begin.Add(time.Duration(second) * time.Second)
		lag += m.arriving(second)
		handled, empty := min(lag, handles), time.Time{}
		if lag, done, kept = lag-handled, done+handled, kept+handled*m.perTuple; m.window > 0 && second%m.window == 0 {
			kept = 0
		}
		if handled > 0 {
			moved = now
		} else {
			empty = moved
		}
		for _, at := range append(m.leaders, 1) {
			if at == second {
				tracker, r = alerts.Tracker{}, newRecord()
				r.look(&Topology{Name: "shop", Status: Active, Plan: p})
			}
		}
		if second%2 == 1 {
			continue
		}
		s := stats.Snapshot{
			State: stats.Running, Started: begin, Seconds: float64(second),
			Components: []stats.Component{{ID: "queue", Kind: spout}, {ID: "count", Kind: bolt}},
			Tasks: []stats.Task{
				{ID: source, Component: "queue", Kind: spout, Emitted: uint64(done), Time: &stats.TaskTime{Reached: moved.Add(time.Millisecond), Empty: empty}},
				{ID: counter, Component: "count", Kind: bolt, Executed: uint64(done), Busy: done / handles, Time: &stats.TaskTime{Reached: moved, Moved: moved, WaitsFor: source}},
			},
			Metrics: []stats.Metric{{Component: "queue", Task: source, Name: "lag", Value: fmt.Append(nil, int(lag))}},
			Vitals: []stats.Vitals{{
				Memory: 100 << 20, MemoryLimit: 4 << 30, StateBudget: 800 << 20, DiskFree: 50 << 30,
				Tasks: []stats.TaskVitals{{ID: source}, {ID: counter, Resident: uint64(kept), Key: `["ann"]`, Hits: int(500 * m.hot), Samples: 500}},
			}},
		}
		if m.change != nil {
			m.change(second, &s)
		}
		r.take(now, s, nil)
		r.topology.Alerts = ledger.Firing
		var notices []alerts.Notice
		ledger, notices = ledger.With(&alerts.Change{Notices: tracker.Step(now, &ledger, []alerts.Report{report(r, ClusterKind, now)})})
		for _, n := range notices {
			told = append(told, fmt.Sprint(second, " ", n.String()))
		}
	}
	return told, r
}

func steady(rate float64) func(int) float64 { return func(int) float64 { return rate } }

// Bursts of up to 10 s and 8 s of work, pauses of up to two minutes, noise, and windows that fill and empty raise nothing in ten minutes.
func TestAHealthyTopologyHasNoAlerts(t *testing.T) {
	for seed := range seed.Range(cases.Of(uint64(30))) {
		random := rand.New(rand.NewPCG(seed, 0))
		var load []float64
		for len(load) <= 600 {
			burst, rest, level := 1+random.IntN(10), 20+random.IntN(100), []float64{0, 1, 300}[random.IntN(3)]
			for range burst {
				load = append(load, 8*handles/float64(burst)*(0.5+random.Float64()/2))
			}
			for range rest {
				load = append(load, math.Round(level*2*random.Float64()))
			}
		}
		m := shop{arriving: func(s int) float64 { return load[s] }, window: 60, declared: seed%2 == 0, hot: random.Float64(), perTuple: 500, leaders: []int{random.IntN(600) | 1}}
		if told, _ := m.run(t, 600); len(told) > 0 {
			t.Errorf("seed %d: %s", seed, strings.Join(told, "\n"))
		}
	}
}

func TestAlertsOverTime(t *testing.T) {
	cases.Heavy(t)
	until := func(end int, rate, then float64) func(int) float64 {
		return func(s int) float64 { return map[bool]float64{true: rate, false: then}[s < end] }
	}
	late := func(n func(second int) int, disorder time.Duration) func(int, *stats.Snapshot) {
		return func(second int, s *stats.Snapshot) {
			s.Tasks[1].Lost = uint64(n(second))
			s.Metrics = append(s.Metrics, stats.Metric{Component: "count", Name: "late", Value: fmt.Append(nil, n(second))})
			if disorder > 0 {
				s.Vitals[0].Tasks[0].Disorder, s.Vitals[0].Tasks[0].Disordered = disorder, begin.Add(time.Duration(n(second))*time.Second)
			}
		}
	}
	retains := func(limit int) func(int, *stats.Snapshot) { // 10 MiB more each second, until the second 300
		return func(second int, s *stats.Snapshot) {
			s.Metrics = append(s.Metrics, stats.Metric{Component: "queue", Name: "retained_bytes", Value: fmt.Append(nil, second%300*10<<20)},
				stats.Metric{Component: "queue", Name: "retained_bytes_limit", Value: fmt.Append(nil, limit)})
		}
	}
	for name, c := range map[string]struct {
		shop
		seconds int
		want    []string // the beginning of each notice, and after … a part of the rest
	}{
		"lag grows, and is worked off": {shop{arriving: until(100, 1500, 0), leaders: []int{51}}, 400, []string{
			"24 source-lag: the lag of queue keeps growing: 12,000 messages, and 500 more…set count to", "…bottleneck: count is too slow", "…source-lag, after", "…bottleneck, after"}},
		"a fast leak":                   {shop{arriving: steady(500), perTuple: 2048, leaders: []int{101, 201}}, 600, []string{"24 state-growth: …spills to disk in 13 min"}},
		"a slow leak, and a new leader": {shop{arriving: steady(100), perTuple: 300, leaders: []int{1001}}, 2000, []string{"…spills to disk in 7 h"}},
		"a leak ends":                   {shop{arriving: until(100, 500, 0), perTuple: 2048}, 400, []string{"24 state-growth: ", "…state-growth, after"}},
		"a long window that fits":       {shop{arriving: steady(500), perTuple: 2048, window: 600, declared: true, leaders: []int{701}}, 2000, nil},
		"one that does not":             {shop{arriving: steady(500), perTuple: 2048, window: 3600, declared: true}, 100, []string{"24 state-growth: …keep it for a shorter time"}},
		"a hot key":                     {shop{arriving: until(100, 900, 100), hot: 0.8, leaders: []int{51}}, 200, []string{"…hot-key: a hot key has 80 % of the tuples of count", "…hot-key, after"}},
		"late tuples, for a while": {shop{arriving: steady(100), change: late(func(s int) int { return min(s, 50) }, 69500*time.Millisecond), leaders: []int{301}}, 400, []string{
			"4 late-tuples: count has lost 4 late tuples…a lag of 70 s would have been enough", "…late-tuples, after"}},
		"late tuples after a pause": {shop{arriving: steady(100), change: late(func(s int) int { return s }, 0)}, 20, []string{"4 late-tuples: …raise gstorm.time.idle.secs"}},
		"a wrong timestamp":         {shop{arriving: steady(100), change: late(func(s int) int { return s }, 400*24*time.Hour)}, 20, []string{"4 late-tuples: …check the timestamps of queue"}},
		"a worker's memory hovers at the threshold": {shop{arriving: steady(100), perTuple: 1, change: func(second int, s *stats.Snapshot) {
			s.Vitals[0].Memory = uint64((0.85 + 0.03*math.Sin(float64(second)/20)) * (4 << 30))
		}}, 600, []string{"12 memory: a worker is near the memory of its machine or container…the largest component is count"}},
		"a heap near its limit": {shop{arriving: steady(100), change: func(_ int, s *stats.Snapshot) { s.Vitals[0].Heap, s.Vitals[0].HeapLimit = 90<<20, 100<<20 }}, 20, []string{
			"12 memory: a worker is near the heap size at which it ends: it uses 90.0 MiB of 100 MiB"}},
		"a process leaks": {shop{arriving: steady(100), change: func(second int, s *stats.Snapshot) { s.Tasks[1].Memory = uint64(second) << 20 }}, 300, []string{
			"…memory: the memory of count keeps growing: at this rate its machine or container runs out of memory in 1 h"}},
		"a server retains its log": {shop{arriving: steady(100), change: retains(-1)}, 400, []string{"266 source-retention: …its disk can fill up", "…source-retention, after"}},
		"up to a limit":            {shop{arriving: steady(100), change: retains(1 << 30)}, 200, []string{"112 source-retention: …it may have removed unread changes"}},
		"timestamps of whole minutes": {shop{arriving: steady(100), change: func(second int, s *stats.Snapshot) {
			minute := begin.Add(time.Duration(second) * time.Second).Truncate(time.Minute)
			s.Tasks[0].Time.Reached, s.Tasks[1].Time.Reached, s.Tasks[1].Time.Moved = minute, minute, minute
		}}, 300, nil},
	} {
		told, _ := c.run(t, c.seconds)
		same := len(told) == len(c.want)
		for i := 0; same && i < len(told); i++ {
			first, rest, _ := strings.Cut(c.want[i], "…")
			same = strings.HasPrefix(told[i], first) && strings.Contains(told[i], rest) && !strings.Contains(told[i], `"ann"`)
		}
		if !same {
			t.Errorf("%s:\n%s\nwant\n%s", name, strings.Join(told, "\n"), strings.Join(c.want, "\n"))
		}
	}
}

func TestAPageIsNotGreenWhileAStateOfUnknownSizeHasAnAlert(t *testing.T) {
	told, r := shop{arriving: steady(500), perTuple: 2048, change: func(second int, s *stats.Snapshot) {
		if second > 100 {
			s.Vitals[0].Spilled, s.Vitals[0].Tasks[1].Resident = true, 100<<20
		}
	}}.run(t, 600)
	if got := written(viewTopology(r, RunKind, r.now().at, Read).Advice); len(told) != 1 || !strings.HasPrefix(got, "warn count: the alert state-growth has not ended") {
		t.Errorf("%v\n%s", told, got)
	}
}

func TestOnlyThoseWhoMaySeeTuplesGetKeys(t *testing.T) {
	_, r := shop{arriving: steady(900), hot: 0.8, change: func(_ int, s *stats.Snapshot) {
		s.Stuck = []stats.Stuck{{Component: "count", Tuples: 1, Waiting: 1, Key: `["bob"]`, Since: begin}}
	}}.run(t, 20)
	now := r.now().at
	for _, role := range []string{Read, Operate} {
		detail, err := viewDetail(r, ClusterKind, "count", now, role)
		if err != nil {
			t.Fatal(err)
		}
		overview := viewOverview(&Cluster{Topologies: []Topology{r.topology}}, map[string]*record{"": r}, now, role)
		for _, document := range []any{viewTopology(r, ClusterKind, now, role), detail, overview} {
			for _, key := range []string{`[\"ann\"]`, `[\"bob\"]`} {
				if text := string(encode("", document).JSON); strings.Contains(text, key) != (role == Operate) {
					t.Errorf("the role %s and the key %s: %s", role, key, text)
				}
			}
		}
	}
	if text := string(encode("", r.snapshot).JSON); strings.Contains(text, `\"ann\"`) {
		t.Errorf("the counts have the hot key: %s", text)
	}
}

// The figures of a page are the last points of its charts.
func TestFiguresAndChartsAgree(t *testing.T) {
	_, r := shop{arriving: steady(100), change: func(_ int, s *stats.Snapshot) {
		s.Components[1].Tasks, s.Components[1].Queue, s.Components[1].InFlight, s.Tasks[1].Emitted = 1, 7, 200, s.Tasks[1].Executed
	}}.run(t, 60)
	now := r.now().at
	v := viewTopology(r, RunKind, now, Read)
	if chart := r.history.series("count", now, time.Minute, 60).Series["queue"][59]; v.Components[1].Queue != 206 || *chart != 206 {
		t.Errorf("the queue is %d, and %v in the chart", v.Components[1].Queue, *chart)
	}
	if chart := r.spoutEmitted(now, time.Minute, 60)[59]; v.Rates.SpoutEmitted != 100 || *chart != 100 {
		t.Errorf("the input is %v, and %v in the chart", v.Rates.SpoutEmitted, *chart)
	}
}
