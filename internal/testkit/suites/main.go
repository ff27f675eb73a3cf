// Suites chooses and runs the suites of tests in table.go. scripts/suites builds it, and starts it in the root of the repository.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/seed"
)

const usage = `usage: scripts/suites run SUITE...          set up and run suites
       scripts/suites plan SUITE...         say what that would run
       scripts/suites resume                run what the last run with a slow suite has not passed, with its seed
       scripts/test-go SUITE [FLAG...]      run the Go tests of one suite with flags of go test, without set-up
SUITE is a name in internal/testkit/suites/table.go. run and plan also take:
       quick    the suites of make test
       gate     those of .ci/run
       all      all suites`

// grace is how long processes may outlive the tests that have started them. The idle connections of ssh end after a minute.
const grace = 70 * time.Second

// leftBehind begins the line that names a process which has outlived its tests.
const leftBehind = "LEFT BEHIND: "

// hung begins the line that names a process of a suite which makes no progress.
const hung = "HUNG: "

// unfinished begins the line that names a test of Go which was running when its process ended.
const unfinished = "UNFINISHED: "

func main() {
	if err := command(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "suites:", err)
		os.Exit(1)
	}
}

func command(args []string) error {
	if slices.Equal(args, []string{"resume"}) {
		last, err := readJournal(journalFile)
		if err != nil {
			return err
		}
		return runSuites(last, false)
	}
	if len(args) < 2 {
		return errors.New(usage)
	}
	switch args[0] {
	case "run", "plan":
		return runSuites(&journal{Words: args[1:], Seed: os.Getenv(seedVariable), Passed: map[string][]string{}}, args[0] == "plan")
	case "go":
		return runGo(args[1], args[2:])
	case "watch":
		return watch(args[1:], grace)
	case "target", "test-binary":
		limit, err := time.ParseDuration(args[1])
		if err != nil {
			return err
		}
		if args[0] == "target" {
			return runTarget(args[2:], limit, grace)
		}
		return runTestBinary(args[2:], limit, grace)
	}
	return errors.New(usage)
}

const seedVariable = "GSTORM_SEED"

// seedFor returns the seed of a run that was given none. Only slow suites try new cases.
func seedFor(jobs []job) string {
	if slices.ContainsFunc(jobs, job.isSlow) {
		return fmt.Sprint(1 + rand.Uint32N(math.MaxInt32))
	}
	return "1"
}

func runSuites(run *journal, dry bool) error {
	chosen, err := choose(run.Words)
	if err != nil {
		return err
	}
	m, all, err := prepare(chosen)
	if err != nil {
		return err
	}
	run.Seed = cmp.Or(run.Seed, seedFor(all))
	if _, err := seed.Parse(run.Seed); err != nil {
		return err
	}
	jobs := run.remaining(all)
	fmt.Printf("%d of %d stages run, with %s=%s\nset-up: %s\n", len(jobs), len(all), seedVariable, run.Seed, strings.Join(needs(jobs), " "))
	if dry {
		for _, j := range jobs {
			fmt.Printf("\n%s: %s%s\n", j, j.targets, strings.Join(j.dirs, " "))
		}
		return nil
	}
	if slices.ContainsFunc(all, job.isSlow) {
		run.file = journalFile
	}
	if err := errors.Join(os.Setenv(seedVariable, run.Seed), run.save()); err != nil {
		return err
	}
	if m.programs, err = filepath.Abs("bin"); err != nil {
		return err
	}
	return m.run(m.phases(jobs, needs(jobs)), run)
}

func runGo(name string, flags []string) error {
	s, err := find(name)
	if err != nil {
		return err
	}
	if s.packages == "" {
		return fmt.Errorf("the suite %s has no Go packages: run it with scripts/suites run %[1]s", name)
	}
	m, jobs, err := prepare(choice{name: true})
	if err != nil {
		return err
	}
	return m.run([]phase{{"Go tests", m.stages(jobs, flags)}}, nil)
}

func prepare(chosen choice) (machine, []job, error) {
	self, err := os.Executable()
	if err != nil {
		return machine{}, nil, fmt.Errorf("find this program: %w", err)
	}
	packages, err := testedPackages()
	if err != nil {
		return machine{}, nil, err
	}
	jobs := plan(chosen, packages)
	if len(jobs) == 0 {
		return machine{}, nil, errors.New("the chosen suites have no tests")
	}
	return machine{cpus: runtime.GOMAXPROCS(0), self: self}, jobs, nil
}

func (m machine) run(phases []phase, run *journal) error {
	c := console{out: os.Stdout, journal: run}
	if !c.run(phases, m.slots()) {
		return fmt.Errorf("tests have failed with %s=%s", seedVariable, cmp.Or(os.Getenv(seedVariable), "1"))
	}
	return nil
}

// attached returns a command that writes to the output of this process.
func attached(command []string) *exec.Cmd {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd
}
