package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/bench/internal/figures"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// report has the results of all rounds.
type report struct {
	Events     int     `json:"events"`
	Seed       uint64  `json:"seed"`
	MiniBatch  bool    `json:"mini_batch"`
	Processors int     `json:"processors"`
	Rounds     []round `json:"rounds"`

	queries []query
	peers   []string
	layouts []layout
	title   string
	favours string // what a ratio above 1 is in favour of
}

// round has one run of each query on each engine.
type round struct {
	Costs map[string]map[string]cost `json:"costs"`       // by query and engine
	Steal float64                    `json:"steal_cores"` // taken by the machine's host
}

func newReport(o options) *report {
	r := &report{Events: o.events, Seed: o.seed, MiniBatch: o.miniBatch, Processors: runtime.NumCPU(), queries: o.queries, peers: []string{duckdb}}
	if o.parallelisms != nil {
		r.peers = []string{flink, duckdb}
	}
	r.layouts, r.title, r.favours = o.layouts, "Nexmark", gstorm
	if o.miniBatch {
		r.title += " with net changes and mini-batch"
	}
	if o.kafka {
		r.title += " from Kafka to Kafka"
		r.peers = r.peers[:len(r.peers)-1] // DuckDB reads files
	}
	if o.layouts != nil {
		r.title += " by WORKERS:TASKS, with a quarter of a core for each worker"
		r.favours = o.layouts[len(o.layouts)-1].String()
	}
	return r
}

func (r *report) write(file string) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(text, '\n'), 0o666)
}

// figure is a part of a cost.
type figure struct {
	name, unit string
	of         func(cost) float64
}

var (
	cpuTime    = figure{"CPU time", "s", func(c cost) float64 { return c.CPU }}
	wallTime   = figure{"wall time", "s", func(c cost) float64 { return c.Wall }}
	peakMemory = figure{"memory", "MiB", func(c cost) float64 { return c.Peak }}
)

// best returns the lowest figure of an engine's settings, or NaN if it has no result.
func (r *round) best(query, engine string, f figure) float64 {
	best := math.NaN()
	for name, c := range r.Costs[query] {
		if strings.HasPrefix(name, engine) && (math.IsNaN(best) || f.of(c) < best) {
			best = f.of(c)
		}
	}
	return best
}

// median returns the median over the rounds, or NaN if one has no result.
func (r *report) median(of func(*round) float64) float64 {
	var values []float64
	for i := range r.Rounds {
		values = append(values, of(&r.Rounds[i]))
	}
	return figures.Median(values)
}

// column is one of the table.
type column struct {
	title      string
	of         func(r *round, query string) float64
	isHeadline bool // a line below the table has its rounds
}

func (r *report) columns() (columns []column) {
	if r.layouts != nil {
		return workerColumns(r.layouts)
	}
	for _, f := range []figure{cpuTime, peakMemory} {
		columns = append(columns, column{title: fmt.Sprintf("gstorm's %s, %s", f.name, f.unit), of: func(r *round, query string) float64 { return r.best(query, gstorm, f) }})
	}
	for _, peer := range r.peers {
		compared := []figure{cpuTime, wallTime, peakMemory}
		if peer == duckdb { // it has one thread and no state
			compared = compared[:1]
		}
		for _, f := range compared {
			ratio := func(r *round, query string) float64 { return r.best(query, peer, f) / r.best(query, gstorm, f) }
			columns = append(columns, column{fmt.Sprintf("%s / gstorm, %s", peer, f.name), ratio, f.name == cpuTime.name})
		}
	}
	return columns
}

// geometricMean returns that of a column over the queries of a round.
func (r *report) geometricMean(c column, of *round) float64 {
	var sum float64
	for _, q := range r.queries {
		sum += math.Log(c.of(of, q.name))
	}
	return math.Exp(sum / float64(len(r.queries)))
}

func cell(x float64) string {
	if math.IsNaN(x) {
		return "failed"
	}
	return figures.Number(x)
}

// table returns the medians of the rounds as Markdown, and a summary of the headline ratios.
func (r *report) table() string {
	var b strings.Builder
	columns := r.columns()
	row := func(first string, text func(column) string) {
		b.WriteString("| " + first + " |")
		for _, c := range columns {
			b.WriteString(" " + text(c) + " |")
		}
		b.WriteString("\n")
	}
	fmt.Fprintf(&b, "%s: %s events on %d processors, the median of %s. A ratio above 1 is in favour of %s.\n\n",
		r.title, figures.Number(float64(r.Events)), r.Processors, stats.Quantity(len(r.Rounds), "round"), r.favours)
	row("query", func(c column) string { return c.title })
	row("---", func(column) string { return "---:" })
	ofQuery := func(c column, q query) float64 { return r.median(func(of *round) float64 { return c.of(of, q.name) }) }
	for _, q := range r.queries {
		row(q.name+", "+q.about, func(c column) string { return cell(ofQuery(c, q)) })
	}
	row("geometric mean", func(c column) string {
		return "**" + cell(r.median(func(of *round) float64 { return r.geometricMean(c, of) })) + "**"
	})
	b.WriteString("\n")
	for _, c := range columns {
		if !c.isHeadline {
			continue
		}
		var means []string
		for i := range r.Rounds {
			means = append(means, cell(r.geometricMean(c, &r.Rounds[i])))
		}
		slowest := slices.MinFunc(r.queries, func(a, b query) int { return cmp.Compare(ofQuery(c, a), ofQuery(c, b)) })
		fmt.Fprintf(&b, "- %s: the geometric mean of each round is %s. The weakest query is %s with %s.\n", c.title, strings.Join(means, ", "), slowest.name, cell(ofQuery(c, slowest)))
	}
	return b.String()
}
