package randomjobs

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/gstorm/gstorm"
)

// branch is a part of a job with one state and its own sink. Many have the same labels and keys, and so differ only in code.
type branch struct {
	ID      int
	Op      string // count, total, window, sessions, join, pattern or once
	Form    string // flow, sql or builtin
	Source  int
	Keys    []string
	Skip    int64    // a filter drops the rows whose id is a multiple of it; 0: there is none
	Before  bool     // a step that changes nothing comes before the state
	After   bool     // and after it
	Named   bool     // the step of a flow has a name
	Label   string   // the name of a count or total, without Suffix
	Suffix  string   // of the names of its results
	Length  int64    // of windows, in seconds
	Columns []string // the keys of aggregates, or for a join the fields of its first side
	Sink    string
}

// aggregates are those of windows, as the built-in bolt and SQL write them. They include both ways to store one, and a formula.
var aggregates = map[string][2]string{
	"n": {"count()", "count(*)"}, "ids": {"sum(id)", "sum(id)"}, "vs": {"sum(v)", "sum(v)"}, "low": {"min(id)", "min(id)"}, "high": {"max(id)", "max(id)"},
	"kinds": {"distinct(v)", "count(distinct v)"}, "times": {"distinct(at)", "count(distinct at)"}, "best": {"top(v, 2)", "top(v, 2)"},
	"spread": {"max(at) - min(at)", "max(at) - min(at)"},
}

var aggregateNames = []string{"n", "ids", "vs", "low", "high", "kinds", "times", "best", "spread"}

func newBranch(r *rand.Rand, id int) *branch {
	b := &branch{
		ID: id, Op: pick(r, "count", "count", "total", "total", "window", "window", "sessions", "join", "pattern", "once"), Form: "flow", Source: pick(r, 0, 0, 1),
		Keys: pick(r, []string{"k"}, []string{"k"}, []string{"v"}, []string{"k", "v"}), Label: pick(r, "n", "n", "m"), Length: pick[int64](r, 10, 60), Sink: fmt.Sprint("out", id),
	}
	switch b.Op {
	case "count":
		b.Form = pick(r, "flow", "flow", "builtin")
	case "window":
		b.Form = pick(r, "flow", "sql", "builtin")
	case "sessions", "pattern", "once": // their results depend on the order of a key's rows
		b.Form, b.Keys = "sql", []string{"k"}
	case "join":
		b.Form, b.Keys, b.Columns = "sql", []string{"k"}, []string{"id", "k", "v"}
	}
	if b.windows() {
		for _, i := range r.Perm(len(aggregateNames))[:1+r.IntN(4)] {
			b.Columns = append(b.Columns, aggregateNames[i])
		}
	}
	if b.Form == "flow" {
		b.Skip, b.Named = pick[int64](r, 0, 2, 3, 5), r.IntN(5) == 0
	}
	return b
}

func (b *branch) windows() bool { return b.Op == "window" || b.Op == "sessions" }

func (b *branch) clone() *branch {
	c := *b
	c.Keys, c.Columns = slices.Clone(b.Keys), slices.Clone(b.Columns)
	return &c
}

func (b *branch) name() string { return fmt.Sprint("s", b.ID) }

// version is a job at one time.
type version struct {
	Spouts   [2]string
	Branches []*branch
	Edits    []any // the setting gstorm.StateEdits
}

func (v *version) topology(c *conditions, r *rand.Rand, sources [][][]row, lag int64, out *outputs) *gstorm.Topology {
	b, tasks := gstorm.NewBuilder("job"), func() int { return 1 + r.IntN(c.MostTasks) }
	var spouts []*gstorm.Declarer
	for i, parts := range sources {
		seed := r.Uint64()
		spouts = append(spouts, b.Spout(v.Spouts[i], func() gstorm.Spout {
			return &source{feed: &c.feed, parts: parts, random: rand.New(rand.NewPCG(seed, 0))}
		}).Parallelism(tasks()).Output("default", fields...).EventTime("at", duration(lag)).Set(gstorm.Positions, true))
	}
	for _, br := range v.Branches {
		sink := b.WriterFunc(br.Sink, out.writer(br.ID))
		switch br.Form {
		case "flow":
			br.flow(spouts[br.Source].Flow(), tasks()).To(sink)
			continue
		case "sql":
			br.query(b, v.Spouts[br.Source], v.Spouts[1-br.Source])
		default:
			br.builtin(b).Parallelism(tasks()).From(v.Spouts[br.Source], "", gstorm.FieldsGrouping, br.Keys...)
		}
		sink.From(br.name(), "", gstorm.Shuffle)
	}
	t := b.Topology()
	if v.Edits != nil {
		t.Config = gstorm.Config{gstorm.StateEdits: v.Edits}
	}
	return t
}

func (b *branch) flow(f *gstorm.Flow, tasks int) *gstorm.Flow {
	all := func(*gstorm.Tuple) (bool, error) { return true, nil }
	if b.Skip > 0 {
		f = f.Filter(func(t *gstorm.Tuple) (bool, error) {
			id, err := t.Int("id")
			return id%b.Skip != 0, err
		})
	}
	if b.Before {
		f = f.Filter(all)
	}
	switch f = f.GroupBy(b.Keys...); b.Op {
	case "count":
		f = f.Count(b.Label + b.Suffix)
	case "total":
		f = gstorm.PersistentAggregate(f, b.Label+b.Suffix, func(sum int64, _ *gstorm.Tuple) (int64, error) { return sum + b.weight(), nil })
	default:
		var pairs []string
		for _, name := range b.Columns {
			pairs = append(pairs, name+b.Suffix, aggregates[name][0])
		}
		f = f.TumblingWindow(duration(1000 * b.Length)).Aggregate(pairs...)
	}
	if f = f.Parallelism(tasks); b.Named {
		f = f.Name(b.name())
	}
	if b.After {
		f = f.Filter(all)
	}
	return f
}

// weight is what a count or total grows by.
func (b *branch) weight() int64 {
	if b.Op == "total" {
		return int64(1000 + b.ID)
	}
	return 1
}

func (b *branch) builtin(builder *gstorm.Builder) *gstorm.Declarer {
	if b.Op == "count" {
		return builder.BuiltinBolt(b.name(), "count", options{"by": b.Keys, "count_as": b.Label + b.Suffix})
	}
	var columns []any
	for _, name := range b.Columns {
		columns = append(columns, options{name + b.Suffix: aggregates[name][0]})
	}
	return builder.BuiltinBolt(b.name(), "window", options{"by": b.Keys, "length": b.Length, "slide": b.Length / 2, "fields": columns})
}

func (b *branch) query(builder *gstorm.Builder, from, other string) {
	where, keys, query := "", strings.Join(b.Keys, ", "), ""
	if b.Before {
		where = "WHERE id > 0"
	}
	switch b.Op {
	case "join":
		builder.Query(fmt.Sprintf("SELECT %s FROM %s INTO %s_left", strings.Join(b.Columns, ", "), from, b.name()))
		query = fmt.Sprintf("SELECT x.id AS x_id, y.id AS y_id FROM %s_left x JOIN %s y USING (k) WITHIN 20s", b.name(), other)
	case "pattern":
		query = fmt.Sprintf("SELECT h.id AS high, l.id AS low FROM %s h (v > 5) -> %[1]s l (v < 3) WITHIN 30s BY k", from)
	case "once":
		query = fmt.Sprintf("SELECT id, k FROM %s %s ONCE PER k AND 20s", from, where)
	default:
		columns := []string{keys, "window_start", "window_end"}
		for _, name := range b.Columns {
			columns = append(columns, aggregates[name][1]+" AS "+name+b.Suffix)
		}
		if b.After { // another bolt follows the window, which changes its id
			slices.Reverse(columns)
		}
		query = fmt.Sprintf("SELECT %s FROM %s %s GROUP BY %s WINDOW %s%ds", strings.Join(columns, ", "), from, where, keys, map[string]string{"sessions": "GAP "}[b.Op], b.Length)
	}
	builder.Query(query + " INTO " + b.name())
}

// outputs are the rows that the idempotent sinks of all branches have written.
type outputs struct {
	mu      sync.Mutex
	written map[gstorm.Commit]bool
	rows    map[int][]map[string]any // by branch; the names are without branch.Suffix
}

func newOutputs() *outputs {
	return &outputs{written: map[gstorm.Commit]bool{}, rows: map[int][]map[string]any{}}
}

func (o *outputs) writer(id int) func(context.Context, gstorm.Commit, []*gstorm.Tuple) error {
	return func(_ context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.written[c] {
			return nil
		}
		o.written[c] = true
		for _, t := range tuples {
			values, err := t.Decode()
			if err != nil {
				return err
			}
			named := map[string]any{}
			for i, name := range t.Source.Fields {
				named[strings.TrimSuffix(name, "_x")] = values[i]
			}
			o.rows[id] = append(o.rows[id], named)
		}
		return nil
	}
}

// of returns the rows of a branch without some columns.
func (o *outputs) of(id int, without ...string) (rows []string) {
	for _, row := range o.rows[id] {
		rest := map[string]any{}
		for name, value := range row {
			if !slices.Contains(without, name) {
				rest[name] = value
			}
		}
		rows = append(rows, text(rest))
	}
	return rows
}
