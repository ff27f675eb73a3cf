package randomjobs

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// The ways in which a run over a part of the input ends.
const (
	endOfInput = "end"
	caughtUp   = "catch-up"
	longPause  = "pause"
)

// newRuns returns a runner with checkpoints.
func newRuns(t *testing.T, r *rand.Rand, folder string) *runner {
	c := newConditions(r)
	c.Checkpoints, c.Carrying, c.Spills, c.Interruptions = true, true, r.IntN(3) == 0, nil
	t.Logf("conditions %s", text(c))
	return &runner{T: t, conditions: c, random: r, folder: folder, store: &hosttest.Commits{}}
}

// runTo runs a job until an ending, and at times interrupts it before.
func (r *runner) runTo(ending string, topology func() *gstorm.Topology) {
	defer func(workers int) { r.Workers = workers }(r.Workers)
	if r.catchesUp, r.pauses = ending == caughtUp, ending == longPause; r.catchesUp {
		r.Workers = 1
	}
	r.endless.Store(r.pauses || r.catchesUp && r.random.IntN(2) == 0)
	interruptions := pick(r.random, nil, nil, []string{"kill"}, []string{"stop"}, []string{"kill", "stop"})
	r.Logf("a run to %s, after %q", ending, interruptions)
	for _, interruption := range append(interruptions, "") {
		r.life(topology(), interruption)
	}
}

// before returns the rows of a source with lower ids than one.
func before(parts [][]row, id int) (earlier [][]row) {
	for _, rows := range parts {
		earlier = append(earlier, slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.id >= id }))
	}
	return earlier
}

// asOf returns what a source has had until its first row after a time.
func asOf(parts [][]row, at int64) [][]row {
	first := 1 << 30
	for _, r := range slices.Concat(parts...) {
		if r.at > at {
			first = min(first, r.id)
		}
	}
	return before(parts, first)
}

// someTimes returns the times of up to three rows, in order.
func someTimes(r *rand.Rand, parts [][]row) (times []int64) {
	rows := append(slices.Concat(parts...), row{at: start})
	for range 1 + r.IntN(3) {
		times = append(times, pick(r, rows...).at)
	}
	return slices.Sorted(slices.Values(times))
}

// survivesEnds reports whether the end of the input changes no result of the job, even for a sink that appends.
func (j *job) survivesEnds() bool {
	return j.Total == 0 && (j.Operator == "join" && !j.outer || j.Operator == "once")
}

// TestSeveralRunsEqualOne: runs that catch up give a sink that appends the results of a single run, for every operator.
// For inner joins and once, so do runs to the end of their input.
func TestSeveralRunsEqualOne(t *testing.T) {
	for seed := range seed.Range(cases.Of(*jobs), 437) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				r, ending := rand.New(rand.NewPCG(uint64(seed), 6)), []string{caughtUp, caughtUp, endOfInput}[seed%3]
				j := newJob(r, true, false)
				for j.Disorder > j.Lag || ending == endOfInput && !j.survivesEnds() {
					j = newJob(r, true, false)
				}
				t.Logf("job %s", text(j))
				run, whole := newRuns(t, r, folder), slices.Clone(j.sources)
				results, late := &sink{written: map[gstorm.Commit]bool{}}, &sink{written: map[gstorm.Commit]bool{}}
				topology := func() *gstorm.Topology { return j.topology(run.conditions, r, results, late) }
				for _, at := range someTimes(r, whole[0]) {
					for i := range whole {
						j.sources[i] = asOf(whole[i], at)
					}
					run.runTo(ending, topology)
				}
				j.sources = whole
				run.runTo(endOfInput, topology)
				same(t, "results", j.want.texts(), results.rows)
				same(t, "late rows", nil, late.rows)
			})
		})
	}
}
