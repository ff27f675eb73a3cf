package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

var listOnce = sync.OnceValues(testedPackages)

// repository changes to the root of the repository, and returns its packages that have tests.
func repository(t *testing.T) []tested {
	t.Helper()
	t.Chdir("../../..")
	packages, err := listOnce()
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func mustChoose(t *testing.T, words ...string) choice {
	t.Helper()
	chosen, err := choose(words)
	if err != nil {
		t.Fatal(err)
	}
	return chosen
}

// jobsOf returns the jobs that run a package, apart from those that run it again.
func jobsOf(jobs []job, pkg string) []job {
	return slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return j.level == again || !slices.Contains(j.dirs, pkg) })
}

func TestAllRunsEveryPackageOnceAndInFull(t *testing.T) {
	packages := repository(t)
	jobs := plan(mustChoose(t, "all"), packages)
	for _, p := range packages {
		runs := jobsOf(jobs, p.dir)
		if len(runs) != 1 || runs[0].flags != "" || runs[0].mode != (mode{race: !matches(pure, p.dir)}) {
			t.Errorf("make test-all runs %s in %v; want it once, without -short, and with -race unless it is pure", p.dir, runs)
		}
	}
	if first := seedFor(jobs); first == seedFor(jobs) {
		t.Error("make test-all has no fresh seeds")
	}
}

func TestAFurtherSuiteTakesNothingAwayFromMakeTest(t *testing.T) {
	packages := repository(t)
	usual := plan(mustChoose(t, "quick"), packages)
	for _, s := range table {
		jobs := plan(mustChoose(t, "quick", s.name), packages)
		for _, p := range packages {
			if runs := jobsOf(jobs, p.dir); len(runs) < len(jobsOf(usual, p.dir)) || len(runs) > 1 && p.heavy == nil {
				t.Errorf("with the suite %s, %s runs in %v", s.name, p.dir, runs)
			}
		}
	}
}

func TestTheGateRunsWhatMakeTestLeavesOut(t *testing.T) {
	packages := repository(t)
	jobs := plan(mustChoose(t, "gate"), packages)
	modes := map[string]mode{"host": {race: true}, "host/acker": {cached: true}, "host/transfer": {race: true, cached: true}, "cmd/clitest": {}, "e2e/corpus": {}}
	for _, p := range packages {
		if matches(onlySlow, p.dir) {
			continue
		}
		runs := jobsOf(jobs, p.dir)
		if p.heavy != nil && len(runs) > 0 {
			for _, name := range p.heavy {
				if runs[0].race || !strings.HasPrefix(name, "Test") || runs[0].heavy && !strings.Contains(runs[0].flags, name) {
					t.Errorf("the gate skips %s of %s; only a test itself may call cases.Heavy", name, p.dir)
				}
			}
			runs = runs[len(runs)-1:]
		}
		if len(runs) != 1 || runs[0].flags != "-short" {
			t.Errorf("the gate runs %s in %v; want all its short tests once", p.dir, runs)
		} else if want, has := modes[p.dir]; has && runs[0].mode != want {
			t.Errorf("the gate runs %s as %+v, not %+v", p.dir, runs[0].mode, want)
		}
	}
	if seed := seedFor(jobs); seed != "1" {
		t.Errorf("the gate has the seed %s", seed)
	}
}

func TestMakeTestInstallsOnlyTheLanguagesAndDuckDB(t *testing.T) {
	things := needs(plan(mustChoose(t, "quick"), repository(t)))
	if got := strings.Join(slices.Sorted(slices.Values(things)), " "); got != "duckdb minitest node npm pytest python ruby" {
		t.Errorf("it installs %s", got)
	}
}

func TestAnUnknownSuiteIsRefused(t *testing.T) {
	if _, err := choose([]string{"quick", "hots"}); err == nil || !strings.Contains(err.Error(), "host") {
		t.Errorf("got %v, want an error that lists the suites", err)
	}
}

func TestTheTableNamesWhatExists(t *testing.T) {
	packages := repository(t)
	patterns := pure + " " + large
	setup, makefile, manual := read(t, "scripts/setup"), read(t, "Makefile"), read(t, "CONTRIBUTING.md")
	names := []string{"quick", "gate", "all"}
	for _, s := range table {
		if slices.Contains(names, s.name) || (s.packages == "") == (s.targets == "") {
			t.Errorf("the suite %s needs a name of its own, and either packages or targets", s.name)
		}
		names = append(names, s.name)
		patterns += " " + s.packages + " " + s.except
		for thing := range strings.FieldsSeq(s.setup) {
			if !regexp.MustCompile(`(?m)^\t([\w-]+ \| )*` + thing + `( \| [\w-]+)*\)`).MatchString(setup) {
				t.Errorf("the suite %s needs %s, which scripts/setup does not know", s.name, thing)
			}
		}
		if target, _, _ := strings.Cut(s.targets, " "); target != "" && !strings.Contains(makefile, "\n"+target+":") {
			t.Errorf("the suite %s runs %s, which is no target of the Makefile", s.name, target)
		}
		if s.level != quick && !strings.Contains(manual, "`"+s.name+"`") {
			t.Errorf("CONTRIBUTING.md does not name the suite %s", s.name)
		}
	}
	for pattern := range strings.FieldsSeq(patterns) {
		if !slices.ContainsFunc(packages, func(p tested) bool { return matches(pattern, p.dir) }) {
			t.Errorf("the table names %s, which is no package with tests", pattern)
		}
	}
}
