package randomjobs

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
)

type options = map[string]any

// operator is the main step of a job.
type operator struct {
	name    string
	inputs  int
	ordered bool // its results depend on the order of a key's rows
	prompt  bool // it emits rows that are late, instead of dropping them
	timed   bool // the model knows the event times of its results
	make    func(j *job, r *rand.Rand)
}

var operators = []operator{
	{name: "window", inputs: 1, timed: true, make: (*job).window},
	{name: "days", inputs: 1, timed: true, make: (*job).days},
	{name: "sessions", inputs: 1, ordered: true, timed: true, make: (*job).sessions},
	{name: "join", inputs: 2, timed: true, make: (*job).join},
	{name: "lookup", inputs: 2, ordered: true, timed: true, make: (*job).lookup},
	{name: "pattern", inputs: 1, ordered: true, timed: true, make: (*job).pattern},
	{name: "count", inputs: 1, make: (*job).count},
	{name: "dedupe", inputs: 1, make: (*job).dedupe},
	{name: "once", inputs: 1, ordered: true, prompt: true, timed: true, make: (*job).once},
	{name: "timers", inputs: 1, ordered: true, prompt: true, timed: true, make: (*job).timers},
}

// balance is an operator of the jobs with delays.
var balance = operator{name: "balance", inputs: 1, ordered: true, prompt: true, timed: true, make: (*job).balance}

// job is a topology with its data, and what the model expects of it.
type job struct {
	Operator string
	Options  any    // of the operator, for the report of a failure
	Form     string // builtin, sql or flow
	Before   string // the step before the operator: "", "pass" or "flaky"
	Delay    string // a step before and after the operator: "", "slow", "async", "holding", "stuck" or "backlog"
	Total    int64  // length of the windows that count the operator's results; 0: none
	shape

	sources [][][]row // by source and partition
	good    [][]row   // by source: without the bad rows
	bad     []int     // their ids
	want    outcome
	columns []string // of the results that the model has
	outer   bool     // it is a left join
	hasLate bool     // the operator has a stream of late rows that is subscribed to

	// declare adds the operator, and returns the id of the component with its results.
	declare func(b *gstorm.Builder, inputs []*gstorm.Declarer, tasks int) string
}

var inputs = []string{"a_in", "b_in"}

// newJob returns a random job. With delays, checkpoints find tuples in flight.
func newJob(r *rand.Rand, checkpoints, delays bool) *job {
	op, delay := pick(r, operators...), ""
	if delays {
		op, delay = pick(r, op, op, op, balance), pick(r, "slow", "async", "holding", "stuck")
	}
	j := &job{Operator: op.name, Form: "builtin", Before: pick(r, "", "pass", "flaky"), Delay: delay}
	j.Step, j.Bad, j.ByKey = 1000, r.IntN(3) == 0, op.ordered || r.IntN(2) == 0
	if op.name == "days" {
		j.Step = 1800_000
	}
	j.Lag = j.Step * pick[int64](r, 0, 0, 3, 10)
	j.Disorder = pick(r, j.Lag, 30*j.Step)
	if j.Before == "flaky" && op.ordered && !checkpoints { // a row that its spout emits again is overtaken by later rows of its key
		j.Before = "pass"
	}
	if j.Before == "flaky" && !checkpoints { // what a spout emits again is never late by its own watermark
		j.Disorder = j.Lag
	}
	for i := range op.inputs {
		j.sources, j.good = append(j.sources, j.partitions(r, 1000*i)), append(j.good, nil)
		for _, row := range slices.Concat(j.sources[i]...) {
			if row.v == badValue {
				j.bad = append(j.bad, row.id)
			} else {
				j.good[i] = append(j.good[i], row)
			}
		}
	}
	op.make(j, r)
	if op.timed && r.IntN(3) == 0 && (!op.prompt || j.Disorder == j.Lag) {
		j.Total = j.Step * pick[int64](r, 1, 20)
		j.want.results = perPeriod(j.want.results, j.Total)
	}
	return j
}

func (j *job) steps(r *rand.Rand, of ...int64) int64 { return j.Step * pick(r, of...) }

func seconds(ms int64) int64 { return ms / 1000 }

func duration(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// builtin makes the job of a built-in bolt.
func (j *job) builtin(name string, o options, hasLate bool, columns ...string) {
	j.Options, j.hasLate, j.columns = o, hasLate, columns
	j.declare = func(b *gstorm.Builder, from []*gstorm.Declarer, tasks int) string {
		d := b.BuiltinBolt("op", name, o).Parallelism(tasks)
		for i := range from {
			d.From(inputs[i], "", gstorm.FieldsGrouping, "k")
		}
		return "op"
	}
}

// orSQL lets the job be a query instead, at times.
func (j *job) orSQL(r *rand.Rand, format string, args ...any) {
	if r.IntN(3) > 0 {
		return
	}
	query := fmt.Sprintf(format, args...) + " INTO op"
	j.Form, j.Options, j.hasLate = "sql", query, false
	j.declare = func(b *gstorm.Builder, _ []*gstorm.Declarer, _ int) string {
		b.Query(query)
		return "op"
	}
}

// orFlow lets the job be a flow instead, at times.
func (j *job) orFlow(r *rand.Rand, steps func(from []*gstorm.Declarer) *gstorm.Flow) {
	if r.IntN(4) > 0 {
		return
	}
	j.Form, j.hasLate = "flow", false
	j.declare = func(b *gstorm.Builder, from []*gstorm.Declarer, tasks int) string {
		steps(from).Parallelism(tasks).To(b.BoltFunc("op", pass).Output("default", j.columns...))
		return "op"
	}
}

func (j *job) windowOf(r *rand.Rand, o options, clause string) {
	o["by"], o["fields"] = "k", []any{options{"n": "count()"}, options{"ids": "sum(id)"}}
	j.builtin("window", o, true, "k", "window_start", "window_end", "n", "ids")
	j.orSQL(r, "SELECT k, window_start, window_end, count(*) AS n, sum(id) AS ids FROM a_in GROUP BY k WINDOW %s", clause)
}

func (j *job) window(r *rand.Rand) {
	slide, offset := j.steps(r, 1, 4, 10), j.steps(r, 0, 0, 3)
	length := slide + j.steps(r, 0, 0, 1, 10, 40)
	j.want = windows(j.good[0], sliding(length, slide, offset), time.UTC)
	o, clause := options{"length": seconds(length), "slide": seconds(slide)}, fmt.Sprintf("%ds SLIDE %ds", seconds(length), seconds(slide))
	if offset > 0 {
		o["offset"] = seconds(offset)
		j.windowOf(r, o, fmt.Sprintf("%s OFFSET %ds", clause, seconds(offset)))
		return
	}
	j.windowOf(r, o, clause)
	j.orFlow(r, func(from []*gstorm.Declarer) *gstorm.Flow {
		return from[0].Flow().GroupBy("k").SlidingWindow(duration(length), duration(slide)).Aggregate("n", "count()", "ids", "sum(id)")
	})
}

func (j *job) days(r *rand.Rand) {
	name := pick(r, "Europe/Berlin", "America/New_York", "Australia/Lord_Howe")
	zone, err := time.LoadLocation(name)
	if err != nil {
		panic(err)
	}
	j.want = windows(j.good[0], days(zone), zone)
	j.windowOf(r, options{"length": 86400, "zone": name}, "1d ZONE '"+name+"'")
}

func (j *job) sessions(r *rand.Rand) {
	gap := j.steps(r, 1, 4, 20)
	j.want = sessions(j.good[0], gap)
	j.windowOf(r, options{"gap": seconds(gap)}, fmt.Sprintf("GAP %ds", seconds(gap)))
}

func (j *job) joinOf(r *rand.Rand, o options, left bool, clause string) {
	o["on"], o["kind"], o["sides"] = "k", map[bool]string{false: "inner", true: "left"}[left], []any{"a", "b"}
	j.outer = left
	j.builtin("join", o, true, "k", "a_id", "b_id")
	j.orSQL(r, "SELECT a.k, a.id AS a_id, b.id AS b_id FROM a_in a %s JOIN %s", map[bool]string{true: "LEFT"}[left], clause)
}

func (j *job) join(r *rand.Rand) {
	within, left := j.steps(r, 1, 5, 30), r.IntN(2) == 0
	j.want = join(j.good[0], j.good[1], within, left)
	j.joinOf(r, options{"within": seconds(within)}, left, fmt.Sprintf("b_in b USING (k) WITHIN %ds", seconds(within)))
}

func (j *job) lookup(r *rand.Rand) {
	left := r.IntN(2) == 0
	j.want = lookup(j.good[0], j.good[1], left)
	j.joinOf(r, options{"table": "b"}, left, "TABLE b_in b USING (k)")
}

func (j *job) pattern(r *rand.Rand) {
	within := j.steps(r, 2, 10, 60)
	j.want = highThenLow(j.good[0], within)
	j.builtin("match", options{
		"by": "k", "within": seconds(within), "fields": []any{options{"k": "h.k"}, options{"high": "h.id"}, options{"low": "l.id"}},
		"steps": []any{options{"name": "h", "when": "v != nil and v > 5"}, options{"name": "l", "when": "v != nil and v < 3"}},
	}, true, "k", "high", "low")
	j.orSQL(r, "SELECT h.k, h.id AS high, l.id AS low FROM a_in h (v > 5) -> a_in l (v < 3) WITHIN %ds BY k", seconds(within))
}

func (j *job) count(r *rand.Rand) {
	j.want = counts(j.good[0])
	j.builtin("count", options{"by": "k"}, false, "k", "count")
	j.orFlow(r, func(from []*gstorm.Declarer) *gstorm.Flow { return from[0].Flow().GroupBy("k").Count("count") })
}

func (j *job) dedupe(*rand.Rand) {
	j.want = distinct(j.good[0])
	j.builtin("dedupe", options{"by": []any{"k", "v"}}, false, "k", "v")
}

func (j *job) once(r *rand.Rand) {
	within := j.steps(r, 1, 5, 40)
	j.want = once(j.good[0], within)
	j.builtin("once", options{"by": "k", "within": seconds(within)}, false, fields...)
	j.orSQL(r, "SELECT * FROM a_in ONCE PER k AND %ds", seconds(within))
}

func (j *job) timers(r *rand.Rand) {
	after := j.steps(r, 1, 5, 40)
	flaky := r.IntN(2) == 0
	j.Options, j.want, j.columns = options{"after": after, "flaky": flaky}, carts(j.good[0], after), []string{"k", "timer", "ids"}
	j.declare = func(b *gstorm.Builder, _ []*gstorm.Declarer, tasks int) string {
		b.Bolt("op", func() gstorm.Bolt {
			return &flakyCart{cart: cart(duration(after)), flaky: flaky, slow: j.Delay == "slow"}
		}).Parallelism(tasks).From("a_in", "", gstorm.FieldsGrouping, "k").
			State(cartIDs).Timers().Output("default", j.columns...)
		return "op"
	}
}

// balance emits each row with a sum that depends on all earlier rows of its key, and on their order.
func (j *job) balance(r *rand.Rand) {
	flaky, concurrency := r.IntN(2) == 0, pick(r, 1, 8)
	j.Options, j.want, j.columns = options{"flaky": flaky, "concurrency": concurrency}, balances(j.good[0]), []string{"id", "balance"}
	j.declare = func(b *gstorm.Builder, _ []*gstorm.Declarer, tasks int) string {
		var calls atomic.Int64
		d := b.BoltFunc("op", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
			id, err := t.Int("id")
			cartIDs.Set(out, (3*cartIDs.Get(out)+id)%1_000_003)
			out.Emit(id, cartIDs.Get(out))
			if wait(id); flaky && calls.Add(1)%23 == 0 {
				return errors.New("not now")
			}
			return err
		}).Parallelism(tasks).From("a_in", "", gstorm.FieldsGrouping, "k").State(cartIDs).Output("default", j.columns...)
		if concurrency > 1 {
			d.Concurrency(concurrency)
		}
		return "op"
	}
}

// cart sums the ids of a key until it has been silent for a time, and later reminds it once. The value 0 cancels that.
type cart time.Duration

var (
	cartIDs             = gstorm.State[int64]{Name: "ids"}
	abandoned, reminder = gstorm.Timer{Name: "abandoned"}, gstorm.Timer{Name: "reminder"}
)

func (c cart) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	id, err := t.Int("id")
	cartIDs.Set(out, cartIDs.Get(out)+id)
	reminder.Delete(out)
	if v, err := t.Int("v"); err == nil && v == 0 {
		abandoned.Delete(out)
	} else {
		abandoned.Set(out, time.Duration(c))
	}
	return err
}

func (c cart) ExecuteTimer(_ context.Context, name string, key gstorm.Values, out *gstorm.Collector) error {
	out.Emit(key[0], name, cartIDs.Get(out))
	if name == abandoned.Name {
		cartIDs.Delete(out)
		reminder.Set(out, time.Duration(c)+time.Millisecond)
	}
	return nil
}

// flakyCart is a cart that, with flaky set, fails some rows and timers after it has handled them.
type flakyCart struct {
	cart
	flaky, slow bool
	calls       int
}

func (c *flakyCart) fail() error {
	if c.slow {
		wait(int64(c.calls))
	}
	if c.calls++; c.flaky && c.calls%23 == 0 {
		return errors.New("not now")
	}
	return nil
}

func (c *flakyCart) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	return errors.Join(c.cart.Execute(ctx, t, out), c.fail())
}

func (c *flakyCart) ExecuteTimer(ctx context.Context, name string, key gstorm.Values, out *gstorm.Collector) error {
	return errors.Join(c.cart.ExecuteTimer(ctx, name, key, out), c.fail())
}

func pass(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	values, err := t.Decode()
	out.Emit(values...)
	return err
}

// flaky returns a bolt that fails some rows twice before it passes them.
func flaky() gstorm.BoltFunc {
	var mu sync.Mutex
	failures := map[int64]int{}
	return func(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		id, err := t.Int("id")
		mu.Lock()
		failures[id]++
		fails := id%37 == 0 && failures[id] <= 2
		mu.Unlock()
		if fails || err != nil {
			return errors.Join(err, errors.New("not now"))
		}
		return pass(ctx, t, out)
	}
}

// topology returns the job's topology. tasks chooses the parallelism of each component.
func (j *job) topology(c *conditions, r *rand.Rand, results, late *sink) *gstorm.Topology {
	b, tasks := gstorm.NewBuilder("job"), func() int { return 1 + r.IntN(c.MostTasks) }
	var from []*gstorm.Declarer
	for i, parts := range j.sources {
		id, seed := []string{"a", "b"}[i], r.Uint64()
		b.Spout(id, func() gstorm.Spout {
			return &source{feed: &c.feed, parts: parts, random: rand.New(rand.NewPCG(seed, 0))}
		}).
			Parallelism(tasks()).Output("default", fields...).EventTime("at", duration(j.Lag)).Set(gstorm.Positions, true)
		step := func(d *gstorm.Declarer, name string) *gstorm.Declarer {
			if d.Parallelism(tasks()); j.ByKey {
				d.From(id, "", gstorm.FieldsGrouping, "k")
			} else {
				d.From(id, "", gstorm.Shuffle)
			}
			id = name
			return d
		}
		if j.Before != "" {
			step(b.BoltFunc(id+"_before", map[string]gstorm.BoltFunc{"pass": pass, "flaky": flaky()}[j.Before]).Output("default", fields...), id+"_before")
		}
		if j.Delay != "" {
			step(delaying(b, id+"_delay", j.Delay, j.ByKey).Output("default", fields...), id+"_delay")
		}
		from = append(from, step(b.BuiltinBolt(inputs[i], "filter", options{"when": "v == nil or v >= 0"}), inputs[i]))
	}
	last := j.declare(b, from, tasks())
	if j.hasLate {
		b.WriterFunc("late", late.write).From(last, "late", gstorm.Shuffle)
	}
	results.columns = j.columns
	if j.Delay != "" {
		delaying(b, "after", j.Delay, false, j.columns...).Parallelism(tasks()).Output("default", j.columns...).From(last, "", gstorm.Shuffle)
		last = "after"
	}
	if j.Total > 0 {
		b.BuiltinBolt("total", "window", options{"length": seconds(j.Total), "fields": []any{options{"n": "count()"}}}).From(last, "", gstorm.Global)
		last, results.columns = "total", []string{"window_start", "n"}
	}
	b.WriterFunc("results", results.write).From(last, "", gstorm.Shuffle)
	return b.Topology()
}
