package queries_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/internal/sys/gcfloor"
	"github.com/gstorm/gstorm/stream/queries"
)

// sources are the streams of the tests.
var sources = []gstorm.Source{
	{Component: "logins", Stream: "default", Fields: gstorm.Fields{"user", "ip", "ok"}},
	{Component: "logins", Stream: "admin", Fields: gstorm.Fields{"user"}},
	{Component: "payments", Stream: "default", Fields: gstorm.Fields{"user", "ip", "amount"}},
	{Component: "orders", Stream: "default", Fields: gstorm.Fields{"id", "at", "user", "amount"}},
	{Component: "refunds", Stream: "default", Fields: gstorm.Fields{"id", "at", "user", "amount"}},
}

// topology has the streams with an event time in a field.
var topology = gstorm.Topology{Config: gstorm.Config{gstorm.TimeField: "at"}, Components: []gstorm.Component{
	{ID: "orders", Kind: gstorm.SpoutKind}, {ID: "refunds", Kind: gstorm.SpoutKind},
}}

// host is the host of a bolt queries, with the state that it stores.
type host struct {
	gstorm.BoltSink
	t        *testing.T
	sources  []gstorm.Source
	registry *standing.Registry
	bolt     gstorm.Bolt
	out      *gstorm.Collector
	commits  bool
	stored   map[string]string
	number   uint64
	at       int64
	got      []string
}

func (h *host) EventTime() int64 { return h.at }

func (h *host) EmitAt(at int64, stream string, values gstorm.Values) {
	text, err := json.Marshal(values)
	if err != nil {
		h.t.Fatal(err)
	}
	h.got = append(h.got, fmt.Sprintf("%d %s %s", at/1000, stream, text))
}

func newHost(t *testing.T) *host {
	return &host{t: t, sources: slices.Clone(sources), registry: &standing.Registry{}, stored: map[string]string{}}
}

// start starts the bolt, again with what it has saved.
func (h *host) start(options map[string]any) {
	h.t.Helper()
	d := queries.Definition()
	made, err := d.Build(options, nil)
	if err != nil {
		h.t.Fatal(err)
	}
	h.bolt, h.out = made.NewBolt(), gstorm.NewCollector(h)
	h.bolt.(standing.Runner).Serve(h.registry)
	h.bolt.(standing.Described).Describe(topology)
	task := &gstorm.TaskContext{Topology: "t", Component: "queries", Tasks: 1, Sources: h.sources, Commits: h.commits, Logger: slog.New(slog.DiscardHandler)}
	if err := h.bolt.(gstorm.Opener).Open(h.t.Context(), task); err != nil {
		h.t.Fatal(err)
	}
	for _, key := range slices.Sorted(maps.Keys(h.stored)) {
		if err := h.bolt.(gstorm.Keeper).RestoreState(key, json.RawMessage(h.stored[key])); err != nil {
			h.t.Fatal(err)
		}
	}
}

func (h *host) change(c standing.Change) {
	list, _ := h.registry.List()
	for i := range c.Add {
		h.number++
		c.Add[i].Number = h.number
	}
	h.registry.Set(c.Apply(list))
}

func (h *host) commit() {
	h.t.Helper()
	if err := h.bolt.(gstorm.Keeper).SaveState(func(key string, value json.RawMessage) {
		if h.stored[key] = string(value); value == nil {
			delete(h.stored, key)
		}
	}); err != nil {
		h.t.Fatal(err)
	}
}

// give gives the bolt a tuple.
func (h *host) give(source int, at int64, values gstorm.Values) {
	h.t.Helper()
	h.at = at * 1000
	if err := h.bolt.Execute(h.t.Context(), &gstorm.Tuple{Source: &h.sources[source], Values: values}, h.out); err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) advance(to time.Time) {
	h.t.Helper()
	if err := h.bolt.(gstorm.TimeBolt).Advance(h.t.Context(), to, h.out); err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) tick() {
	h.t.Helper()
	if err := h.bolt.(gstorm.Ticker).Tick(h.t.Context(), h.out); err != nil {
		h.t.Fatal(err)
	}
}

// taken returns what was emitted since the last call.
func (h *host) taken() string {
	defer func() { h.got = nil }()
	return strings.Join(append(h.got, ""), "\n")
}

// TestScripts has these commands:
//
//	start [commits] [alerts]  starts the bolt, with what it has stored; with a stream alerts for answers
//	upgrade                   logins have another field from the next start on
//	add NAME                  adds a query
//	plan                      prints how the queries of a text would run, or the error
//	drop NAME                 drops one
//	give [times=N]            gives it tuples, each a line: seconds, the stream, the values as JSON; or seconds alone: time is as far
//	commit                    stores what it remembers
//	list                      prints what the queries have done
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		h := newHost(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "start":
				options := map[string]any{}
				if d.HasArg("alerts") {
					options["streams"] = []any{map[string]any{"alerts": []any{"ip", "user"}}}
				}
				h.commits = d.HasArg("commits")
				h.start(options)
			case "upgrade":
				h.sources[0].Fields = append(slices.Clone(h.sources[0].Fields), "agent")
			case "add":
				h.change(standing.Change{Add: []standing.Query{{Name: d.CmdArgs[0].Key, Text: d.Input}}})
				h.tick()
			case "plan":
				return h.plan(d.Input)
			case "drop":
				h.change(standing.Change{Drop: []string{d.CmdArgs[0].Key}})
				h.tick()
			case "commit":
				h.commit()
				return fmt.Sprintln(len(h.stored), "values are stored")
			case "give":
				times := 1
				d.MaybeScanArgs(t, "times", &times)
				for line := range strings.Lines(strings.Repeat(d.Input+"\n", times)) {
					h.line(strings.TrimSpace(line))
				}
			case "list":
				var out strings.Builder
				for _, s := range h.registry.Statuses() {
					fmt.Fprintf(&out, "%s %s: %d tuples, %d answers, %d failures, %d keys %s%s\n", s.Name, s.State, s.Tuples, s.Answers, s.Failures, s.Keys, s.Reason, s.Failure)
					if s.Detail != "" {
						fmt.Fprintln(&out, "  detail:", s.Detail)
					}
				}
				return out.String()
			}
			return h.taken()
		})
	})
}

func (h *host) plan(text string) string {
	streams := queries.Streams{Sources: h.sources, Topology: topology, Into: map[string]gstorm.Fields{"blocked": {"ip", "user"}}}
	list, err := queries.Split(text)
	if err != nil {
		return "error: " + err.Error()
	}
	var out strings.Builder
	for _, query := range list {
		p, err := streams.Plan("query", query)
		if err != nil {
			fmt.Fprintln(&out, "error:", err)
			continue
		}
		fmt.Fprintf(&out, "%s (%s) into %q reads %v\n", p.Label, p.Fields, p.Into, p.Reads())
		for _, warning := range p.Warnings {
			fmt.Fprintln(&out, "  warning:", warning)
		}
	}
	return out.String()
}

func (h *host) line(line string) {
	h.t.Helper()
	seconds, rest, gives := strings.Cut(line, " ")
	at, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		h.t.Fatal(err)
	}
	if !gives {
		h.advance(time.Unix(at, 0))
		return
	}
	name, text, _ := strings.Cut(rest, " ")
	source := slices.IndexFunc(sources, func(s gstorm.Source) bool { return s.Component == name || s.Component+"."+s.Stream == name })
	var values []any
	if err := json.Unmarshal([]byte(text), &values); err != nil {
		h.t.Fatal(err)
	}
	h.give(source, at, values)
}

// BenchmarkQueries has single queries, which bench/README.md compares with Esper, and ten thousand with different constants.
func BenchmarkQueries(b *testing.B) {
	const (
		filters         = "SELECT user, amount FROM payments WHERE user = 'u%d' AND amount > 500"
		windows         = "SELECT user, count(*) AS n, sum(amount) AS s FROM payments WHERE user = 'u%d' GROUP BY user WINDOW 10s"
		standardWindows = "INSERT INTO q SELECT user, count(*) AS n, sum(amount) AS s FROM TUMBLE(orders, at, INTERVAL '10' SECOND) %s GROUP BY user, window_start, window_end"
	)
	for _, q := range []struct {
		name, text string
		n          int
	}{
		{"filter", "SELECT user, amount FROM payments WHERE amount > 500", 1},
		{"window", "SELECT user, count(*) AS n, sum(amount) AS s FROM payments GROUP BY user WINDOW 10s", 1},
		{"pattern", "SELECT p.user, q.amount FROM payments p (amount > 900) -> payments q (amount < 10) WITHIN 10s BY user", 1},
		{"a thousand filters", filters, 1000},
		{"ten thousand filters", filters, 10_000},
		{"a thousand windows", windows, 1000},
		{"ten thousand windows", windows, 10_000},
		{"standard filter", "INSERT INTO q SELECT user, amount FROM payments WHERE amount > 500", 1},
		{"standard window", fmt.Sprintf(standardWindows, ""), 1},
		{"a thousand standard filters", "INSERT INTO q " + filters, 1000},
		{"ten thousand standard filters", "INSERT INTO q " + filters, 10_000},
		{"a thousand standard windows", fmt.Sprintf(standardWindows, "WHERE user = 'u%d'"), 1000},
		{"ten thousand standard windows", fmt.Sprintf(standardWindows, "WHERE user = 'u%d'"), 10_000},
	} {
		b.Run(q.name, func(b *testing.B) {
			h := newHost(nil)
			var c standing.Change
			for i := range q.n {
				text := q.text
				if q.n > 1 {
					text = fmt.Sprintf(text, i)
				}
				c.Add = append(c.Add, standing.Query{Name: fmt.Sprint("q", i), Text: text, Number: uint64(i + 1)})
			}
			h.registry.Set(c.Apply(nil))
			benchmark(b, h, strings.Contains(q.text, "orders"))
		})
	}
}

// benchmark gives the bolt payments, or orders, which have their time as a field.
func benchmark(b *testing.B, h *host, orders bool) {
	d := queries.Definition()
	made, err := d.Build(nil, nil)
	if err != nil {
		b.Fatal(err)
	}
	bolt := made.NewBolt()
	bolt.(standing.Described).Describe(topology)
	bolt.(standing.Runner).Serve(h.registry)
	if err := bolt.(gstorm.Opener).Open(b.Context(), &gstorm.TaskContext{Tasks: 1, Sources: sources, Logger: slog.New(slog.DiscardHandler)}); err != nil {
		b.Fatal(err)
	}
	quiet := &silent{}
	out := gstorm.NewCollector(quiet)
	users := make([]any, 10_000)
	for i := range users {
		users[i] = fmt.Sprint("u", i)
	}
	gcfloor.Set(gcfloor.Host)
	runtime.GC()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	b.ReportAllocs()
	began := spent(b)
	var t gstorm.Tuple // as the host uses one again
	read := byte(0)
	for i := 0; b.Loop(); i++ {
		quiet.at = 1_700_000_000_000 + int64(i/100)
		user := users[i*7919%len(users)]
		read += user.(string)[1] // in the host, the values have just been decoded
		if orders {
			t = gstorm.Tuple{Source: &sources[3], Values: gstorm.Values{1, quiet.at, user, i * 31 % 1000}}
		} else {
			t = gstorm.Tuple{Source: &sources[2], Values: gstorm.Values{user, "10.0.0.1", i * 31 % 1000}}
		}
		if err := bolt.Execute(b.Context(), &t, out); err != nil {
			b.Fatal(err)
		}
		if i%10_000 == 0 { // 100 ms of events, as the host tells them
			if err := bolt.(gstorm.TimeBolt).Advance(b.Context(), time.UnixMilli(quiet.at), out); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.ReportMetric(float64(spent(b)-began)/float64(b.N), "cpu-ns/op")
	b.ReportMetric(float64(memory.HeapAlloc)/1e6, "MB")
}

// spent returns the processor time of the process, which says more than the clock on a busy machine.
func spent(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// silent drops what is emitted.
type silent struct {
	gstorm.BoltSink
	at int64
}

func (s *silent) EventTime() int64                    { return s.at }
func (s *silent) EmitAt(int64, string, gstorm.Values) {}
