package main

import (
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm/bench/measure"
)

// callShape is a job whose bolt waits for another system.
type callShape struct {
	name          string
	rate          int
	call, outlier time.Duration
	poison        bool
}

var callShapes = []callShape{
	{name: "calls of 5 s", rate: 100, call: 5 * time.Second},
	{name: "calls of 20 ms, one in 1,000 of 20 s", rate: 100, call: 20 * time.Millisecond, outlier: 20 * time.Second},
	{name: "a poison tuple", rate: 50, call: 20 * time.Millisecond, poison: true},
}

// The durations of these sides, in which the slowest call begins and ends.
const callsWarm, callsMeasured = 8 * time.Second, 24 * time.Second

const (
	pauseSide                             = "native, state, full queues"
	withState, withoutState, flinkOfCalls = ", checkpoints", ", no checkpoints", ", Flink"
)

// lasting returns a side that is measured for its own durations.
func lasting(s side, warm, measured time.Duration) side {
	command := s.command
	s.command = func(k *kit, t times) (invocation, error) { return command(k, times{warm, measured, t.begun}) }
	s.long = true
	return s
}

// slowCallSides returns the sides of slowCallRows.
func slowCallSides() (all []side) {
	for _, s := range callShapes {
		rate, poison := strconv.Itoa(s.rate), strconv.FormatBool(s.poison)
		ours := []string{"-shape", "calls", "-rate", rate, "-call", s.call.String(), "-outlier", s.outlier.String(), "-poison=" + poison}
		theirs := flinkProgram(s.name+flinkOfCalls, "FlinkSlowCalls", "rate="+rate, "call="+seconds(s.call), "outlier="+seconds(s.outlier), "poison="+poison)
		for _, one := range []side{keeping(s.name+withState, nil, ours...), load(s.name+withoutState, nil, ours...), theirs} {
			all = append(all, lasting(one, callsWarm, callsMeasured))
		}
	}
	full := keeping(pauseSide, nil, "-pauses", "-set", "gstorm.commit.secs=0.1", "-set", "topology.max.spout.pending=1000000")
	return append(all, lasting(full, 3*time.Second, callsMeasured))
}

// slowCallRows returns the comparisons of jobs with slow and failing calls, and the pause of a checkpoint.
func slowCallRows() (all []row) {
	rate := figure{name: "tuples/s", of: func(r *measure.Result) float64 { return r.Sentences }}
	for _, s := range callShapes {
		name, without, flink := s.name+withState, []string{s.name + withoutState}, []string{s.name + flinkOfCalls}
		const versus = "Flink, async I/O, unaligned checkpoints"
		all = slices.Concat(all, []row{
			{name, "none", rate, name, without, 0.95, 0}, {name, "none", p99, name, without, 0, 0},
			{name, versus, rate, name, flink, 0.99, 0}, {name, versus, p99, name, flink, 1, 0},
		})
	}
	pause := figure{name: "ms, p99", of: func(r *measure.Result) float64 { return r.PauseP99 }, less: true}
	return append(all, row{"pause of a checkpoint, full queues", "", pause, pauseSide, nil, 0, 5})
}
