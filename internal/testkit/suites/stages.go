package main

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// stage is a line of the report. Its commands run one after the other, also after a failure.
type stage struct {
	name     string
	commands [][]string
	slots    int // how many of the machine's slots it takes
}

// phase is a set of stages that run in parallel, as far as there are slots. They start in order.
type phase struct {
	name   string
	stages []stage
}

// machine has what the commands of jobs depend on.
type machine struct {
	cpus     int
	self     string // the path of this program
	programs string // the directory to which this run builds gstorm; "": it builds none
}

// slots returns how many packages run at a time. Most tests wait for processes, so there are more than CPUs. With yet more, servers take minutes to start.
func (m machine) slots() int { return 2 * m.cpus }

// phases returns all that has to run for jobs. things are the arguments of scripts/setup.
func (m machine) phases(jobs []job, things []string) []phase {
	// Package managers must not run concurrently. They may start services, so their processes are not watched.
	setup := stage{name: "set-up", slots: 1}
	for _, thing := range things {
		setup.commands = append(setup.commands, []string{"scripts/setup", thing})
	}
	quickJobs := slices.DeleteFunc(slices.Clone(jobs), job.isSlow)
	slowJobs := slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return !j.isSlow() })
	first, second := phase{"quick suites", m.stages(quickJobs, nil)}, phase{"slow suites", m.stages(slowJobs, nil)}
	build := stage{name: "compile", slots: 1, commands: append([][]string{{"make", "--no-print-directory", "build"}}, compile(jobs, false)...)}
	// The race detector needs the C compiler of the set-up.
	race := stage{name: "compile -race", slots: 1, commands: compile(jobs, true)}
	phases := []phase{{"preparation", []stage{setup, build}}}
	if len(race.commands) > 0 {
		phases = append(phases, phase{"preparation of the race detector", []stage{race}})
	}
	return slices.DeleteFunc(append(phases, first, second), func(p phase) bool { return len(p.stages) == 0 })
}

// compile returns the command that compiles the packages of the jobs with or without the race detector, if there are any. Jobs that run
// in parallel would each compile what they have in common.
func compile(jobs []job, race bool) [][]string {
	var packages []string
	for _, j := range jobs {
		if j.race == race {
			packages = append(packages, j.relative()...)
		}
	}
	if len(packages) == 0 {
		return nil
	}
	command := []string{"scripts/go", "list", "-export", "-deps", "-test", "-f", "{{if false}}{{end}}"}
	if race {
		command = append(command, "-race")
	}
	return [][]string{append(command, packages...)}
}

func (j job) relative() []string {
	var paths []string
	for _, dir := range j.dirs {
		paths = append(paths, strings.TrimSuffix("./"+dir, "/."))
	}
	return paths
}

// stages returns the stages of jobs that run in one phase. flags are added to those of go test.
func (m machine) stages(jobs []job, flags []string) []stage {
	var stages []stage
	for _, j := range jobs {
		width := m.cpus
		if j.isSlow() {
			// A slow suite often ends with one long package, and would keep its other slots idle. So among many suites each gets few.
			width = min(width, max(3*m.slots()/len(jobs), 1))
		}
		stages = append(stages, m.stage(j, width, flags))
	}
	return stages
}

// stage returns the stage of a job that takes at most width slots.
func (m machine) stage(j job, width int, flags []string) stage {
	s := stage{name: j.String(), slots: min(max(len(j.dirs), 1), width)}
	if j.alone {
		s.slots = m.slots()
	}
	limit, parallel := cmp.Or(j.limit, gateLimit), s.slots+1 // most of these packages are small, and mostly wait
	if j.cached {
		limit = cachedLimit
	}
	if j.isSlow() {
		limit, parallel = cmp.Or(j.limit, slowLimit), s.slots
	}
	if j.targets != "" {
		command := []string{"make", "--no-print-directory", "--keep-going"}
		s.commands = [][]string{slices.Concat([]string{m.self, "watch", m.self, "target", limit.String()}, strings.Fields(j.prefix), command, strings.Fields(j.targets))}
		return s
	}
	// What go vet finds, make lint finds too.
	command := []string{"scripts/test-env", "scripts/go", "test", "-vet=off", "-p", strconv.Itoa(parallel)}
	if m.programs != "" && !j.isSlow() { // during the hours of the slow suites, bin may be rebuilt or cleaned
		command = append([]string{"env", programtest.Variable + "=" + m.programs}, command...)
	}
	if j.race {
		command = append(command, "-race")
	}
	const static = "env CGO_ENABLED=0" // for the programs that tests build, also under the race detector
	switch {
	case j.cached: // -exec would turn the cache off
		command = append(command, "-timeout", limit.String())
	case len(flags) > 0: // they may ask for the output of tests that pass
		command = append(command, "-timeout", limit.String(), "-count=1", "-exec", static)
	default:
		command = append(command, "-timeout=0", "-count=1", "-exec", fmt.Sprintf(`%s "%s" test-binary %v`, static, m.self, limit))
	}
	s.commands = [][]string{slices.Concat([]string{m.self, "watch"}, strings.Fields(j.prefix), command, strings.Fields(j.flags), j.relative(), flags)}
	return s
}
