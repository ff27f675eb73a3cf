package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// level says when a suite runs.
type level int

const (
	quick level = iota // in make test
	gate               // in .ci/run
	slow               // in make test-all, with a fresh seed
	again              // like slow, but it repeats tests of other suites under other conditions
)

// The times without progress after which a Go package or a target counts as hung. For a cacheable package it is the whole time.
const (
	cachedLimit = 5 * time.Minute
	gateLimit   = 10 * time.Minute
	slowLimit   = 30 * time.Minute
)

// suite is a row of the table. It has either packages or targets. Its strings are lists of words.
type suite struct {
	name     string
	level    level
	packages string        // in the order in which they start
	except   string        // packages that it leaves out
	flags    string        // of go test
	targets  string        // arguments of make
	prefix   string        // a command that runs the suite's own
	alone    bool          // no other suite runs at the same time
	limit    time.Duration // 0: that of its level
	setup    string        // arguments of scripts/setup
}

// mode is how go test runs a package.
type mode struct {
	race, cached bool
	heavy        bool // only the tests that cases.Heavy skips under the race detector
}

// job is one command of a suite.
type job struct {
	suite
	mode
	dirs []string // its packages
}

func (j job) String() string {
	name := j.name
	if j.race {
		name += " -race"
	}
	if j.heavy {
		name += ", heavy"
	}
	if j.cached {
		name += ", cacheable"
	}
	return name
}

func (j job) isSlow() bool { return j.level >= slow }

func find(name string) (suite, error) {
	var names []string
	for _, s := range table {
		if s.name == name {
			return s, nil
		}
		names = append(names, s.name)
	}
	return suite{}, fmt.Errorf("unknown suite %q: the suites are %s", name, strings.Join(names, ", "))
}

// within reports whether path is dir or below it.
func within(path, dir string) bool {
	return path == dir || strings.HasPrefix(path, dir+"/")
}

// matches reports whether one of the patterns names a package.
func matches(patterns, pkg string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		dir, below := strings.CutSuffix(pattern, "/...")
		return pattern == "..." || pattern == pkg || below && within(pkg, dir)
	})
}

// owner returns the name of the suite of a level that has a package, or "".
func owner(l level, pkg string) string {
	for _, s := range table {
		if s.level == l && matches(s.packages, pkg) && !matches(s.except, pkg) {
			return s.name
		}
	}
	return ""
}

// runs reports whether a suite has a package that one of its patterns matches, and no chosen suite of a higher level has it.
func (s suite) runs(pkg string, chosen choice) bool {
	for higher := s.level + 1; higher <= slow; higher++ {
		if chosen[owner(higher, pkg)] {
			return false
		}
	}
	return s.level == again || owner(s.level, pkg) == s.name
}

// modesOf returns the modes in which the suite runs a package.
func (s suite) modesOf(p tested) []mode {
	plain, raced := mode{cached: !p.processes}, mode{race: true, cached: !p.processes}
	switch {
	case s.level == again:
		return []mode{{}}
	case s.level == slow: // also without goroutines, because the race detector turns on poisoned memory
		return []mode{{race: !matches(pure, p.dir)}}
	case s.level == quick, !p.goroutines, matches(pure+" "+large, p.dir):
		return []mode{plain}
	case p.heavy != nil:
		return []mode{{heavy: true}, raced}
	}
	return []mode{raced}
}

// plan returns the jobs of the chosen suites, in the order of the table.
func plan(chosen choice, packages []tested) []job {
	var jobs []job
	for _, s := range table {
		if !chosen[s.name] {
			continue
		}
		if s.targets != "" {
			jobs = append(jobs, job{suite: s})
			continue
		}
		var heavy []string
		dirs, seen := map[mode][]string{}, map[string]bool{}
		for pattern := range strings.FieldsSeq(s.packages) {
			for _, p := range packages {
				if seen[p.dir] || !matches(pattern, p.dir) || !s.runs(p.dir, chosen) {
					continue
				}
				seen[p.dir], heavy = true, append(heavy, p.heavy...)
				for _, m := range s.modesOf(p) {
					dirs[m] = append(dirs[m], p.dir)
				}
			}
		}
		for _, m := range []mode{{}, {heavy: true}, {race: true}, {cached: true}, {race: true, cached: true}} {
			j := job{s, m, dirs[m]}
			if m.heavy {
				j.flags += " -run ^(" + strings.Join(heavy, "|") + ")$"
			}
			if j.dirs != nil {
				jobs = append(jobs, j)
			}
		}
	}
	return jobs
}

// needs returns the arguments of scripts/setup for jobs, each once.
func needs(jobs []job) []string {
	var things []string
	for _, j := range jobs {
		wanted := j.setup
		if j.race {
			wanted += " cc"
		}
		for thing := range strings.FieldsSeq(wanted) {
			if !slices.Contains(things, thing) {
				things = append(things, thing)
			}
		}
	}
	return things
}
