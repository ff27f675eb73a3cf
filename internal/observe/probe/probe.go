// Package probe measures an operator of a query or a step of a flow at a few nanoseconds for each row. Counts and null columns are exact;
// times and values are sampled. No result may depend on a probe, so its use of the clock leaves an operator pure.
package probe

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Inspected is a bolt that reports its operators.
type Inspected interface {
	// Operators is called between the bolt's other calls, about twice a second and after its last one. It must be quick with any size of
	// state. The bolt must not change the result afterwards.
	Operators() []stats.Operator
}

// Probe collects the figures of one operator. One goroutine at a time uses it. The zero value has no columns.
type Probe struct {
	// In and Out count rows. The caller adds to In, and Result to Out.
	In, Out uint64
	Timer

	null            []int // columns that have had no value yet
	inputs, results thinning
	fields          []string
	rows            [][]string
	seen            []stats.Seen
	// Export converts a value before it is shown; nil: none has to be.
	Export func(any) any
}

// SetFields names the columns of the results, before the first. Those named "" are left out.
func (p *Probe) SetFields(fields []string) {
	p.fields = fields
	p.null = nil
	for i, name := range fields {
		if name != "" {
			p.null = append(p.null, i)
		}
	}
}

// Result counts a row of the result. It keeps nothing of the row.
func (p *Probe) Result(row []any) {
	p.Out++
	if p.Out >= p.results.next || len(p.null) > 0 {
		p.inspect(row)
	}
}

// Skip counts so many results and returns true, if Result would do nothing else with them.
func (p *Probe) Skip(rows int) bool {
	if p.Out+uint64(rows) >= p.results.next || len(p.null) > 0 {
		return false
	}
	p.Out += uint64(rows)
	return true
}

// Unsampled returns how many of the next calls are neither sampled nor timed, if each has one input row and at most one result. The caller
// may pass their results to NoteValues, and their numbers to Count.
func (p *Probe) Unsampled() int {
	return max(0, min(int(p.inputs.next-p.In)-1, int(p.results.next-p.Out)-1, p.left))
}

// Count adds calls that are Unsampled, and their results.
func (p *Probe) Count(calls, results int) {
	p.In, p.Out, p.left = p.In+uint64(calls), p.Out+uint64(results), p.left-calls
}

// NoteValues notes which columns of a result are not null.
func (p *Probe) NoteValues(row []any) {
	for i := len(p.null) - 1; i >= 0; i-- {
		if column := p.null[i]; column < len(row) && row[column] != nil {
			p.null = slices.Delete(p.null, i, i+1)
		}
	}
}

// HasNullColumns reports whether NoteValues has anything to do.
func (p *Probe) HasNullColumns() bool { return len(p.null) > 0 }

func (p *Probe) inspect(row []any) {
	p.NoteValues(row)
	if !p.results.due(p.Out) {
		return
	}
	var texts []string
	for i, name := range p.fields[:min(len(p.fields), len(row))] {
		if name != "" && len(texts) < mostFields {
			texts = append(texts, Text(row[i], p.Export))
		}
	}
	p.rows = append(p.rows[max(0, len(p.rows)+1-stats.SampledRows):], texts)
}

// mostFields is how many columns of a row are sampled.
const mostFields = 40

// Watch names the values that See gets: see stats.Sample.Seen.
func (p *Probe) Watch(names ...string) {
	p.seen = make([]stats.Seen, len(names))
	for i, name := range names {
		p.seen[i].Name = name
	}
}

// Sampling reports whether the current input row is a sample. The caller has added it to In.
func (p *Probe) Sampling() bool { return p.inputs.due(p.In) }

// Watching reports whether the caller should pass the values of the current input row to See. It has added the row to In. first is the
// place of the row's first value, so that the rare side of a join is sampled too.
func (p *Probe) Watching(first int) bool {
	return first < len(p.seen) && (p.Sampling() || len(p.seen[first].Values) == 0)
}

// See notes a value, by its place among the names of Watch.
func (p *Probe) See(place int, value any) {
	if !p.seen[place].More {
		p.seen[place].Add(Text(value, p.Export))
	}
}

// Forget drops the values of See. An operator calls it after Report if rows have passed it since the last one, so that the values are those
// of the rows since its last result.
func (p *Probe) Forget() {
	for i := range p.seen {
		p.seen[i].Values = nil
		p.seen[i].More = false
	}
}

// Report returns the figures so far.
func (p *Probe) Report(kind, about string) stats.Operator {
	p.inputs.restart(p.In)
	p.results.restart(p.Out)
	p.Timer.restart()
	fields := slices.DeleteFunc(slices.Clone(p.fields), func(name string) bool { return name == "" })
	o := stats.Operator{
		Kind: kind, About: about, In: p.In, Out: p.Out, Seconds: p.Spent.Seconds(),
		Sample: &stats.Sample{Fields: fields[:min(len(fields), mostFields)], Rows: slices.Clone(p.rows), Seen: slices.Clone(p.seen)},
	}
	if p.Out > 0 {
		for _, column := range p.null {
			o.Null = append(o.Null, p.fields[column])
		}
	}
	return o
}

// thinning chooses all of the first rows after a report, and then ever fewer. So a slow stream is seen whole, a million rows give a hundred
// samples, and the last sample of a burst is near its end.
type thinning struct{ next, from uint64 }

func (t *thinning) due(count uint64) bool {
	if count < t.next {
		return false
	}
	t.next = count + 1 + (count-t.from)/8
	return true
}

func (t *thinning) restart(count uint64) { *t = thinning{count, count} }

// Timer estimates the total duration of calls. It measures every slow call, and few of the quick ones.
type Timer struct {
	// Spent is the estimate.
	Spent time.Duration

	left, skipped int // calls until the next measurement, and between the last and the next
	calls         int // since the last report
}

const (
	// betweenMeasurements is about how long the calls between two measured ones take.
	betweenMeasurements = 50 * time.Microsecond
	mostSkipped         = 508
)

var origin = time.Now()

// Now returns a monotonic time, for Timer.Stop.
func Now() time.Duration { return time.Since(origin) }

// Due counts a call, and reports whether to measure it by Now and Stop.
func (t *Timer) Due() bool {
	t.left--
	return t.left < 0
}

// Stop ends the measurement of a call.
func (t *Timer) Stop(start time.Duration) { t.measured(max(Now()-start-clockCost, 1)) }

// clockCost is the measured duration of nothing, which is as long as a simple operator.
var clockCost = func() time.Duration {
	least := time.Microsecond
	for range 32 {
		start := Now()
		least = min(least, Now()-start)
	}
	return least
}()

func (t *Timer) measured(took time.Duration) {
	// A call that was preempted must not stand for hundreds.
	t.Spent += took + min(took*time.Duration(t.skipped), 20*betweenMeasurements)
	t.calls += 1 + t.skipped
	t.skipped = min(int(betweenMeasurements/max(took, 1)), mostSkipped, t.calls/8)
	t.left = t.skipped
}

// restart has the next calls measured, so that a slow stream has a time in each report.
func (t *Timer) restart() {
	t.skipped -= max(t.left, 0)
	t.left, t.calls = 0, 0
}
