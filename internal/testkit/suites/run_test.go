package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestAFailureHidesNoOther(t *testing.T) {
	shell := func(script string) []string { return []string{"sh", "-c", script} }
	var out strings.Builder
	c := console{out: &out}
	passed := c.run([]phase{
		{"first", []stage{
			{"one", [][]string{shell("exit 3"), shell("printf 'after the failure'")}, 1},
			{"two", [][]string{shell("echo '--- FAIL: TestTwo'; exit 1")}, 2},
		}},
		{"second", []stage{{"three", [][]string{shell("true")}, 1}, {"four", [][]string{{"no-such-program"}}, 1}}},
	}, 2)
	if passed {
		t.Error("the run has passed")
	}
	_, report, _ := strings.Cut(out.String(), "after the failure\n")
	for _, want := range []string{"FAILED: one\n    sh -c exit 3: exit status 3\n", "FAILED: two\n    --- FAIL: TestTwo\n", "FAILED: four\n", "1 passed, 3 failed\n"} {
		if !strings.Contains(report, want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
}

func TestAResumedRunRepeatsOnlyWhatHasNotPassed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "journal")
	c := console{out: t.Output(), journal: &journal{Seed: "7", Passed: map[string][]string{}, file: file}}
	failsAfterA := [][]string{{"sh", "-c", "printf 'ok  \t" + module + "/a\t1s\n'; exit 1"}}
	c.run([]phase{{"tests", []stage{{"passes", [][]string{{"true"}}, 1}, {"fails", failsAfterA, 1}, {"leaks", failsAfterA, 1}}}}, 1)
	last, err := readJournal(file)
	if err != nil {
		t.Fatal(err)
	}
	of := func(name string, dirs ...string) job { return job{suite: suite{name: name}, dirs: dirs} }
	got := last.remaining([]job{of("passes", "a"), of("fails", "a", "b"), of("leaks", "a"), of("unstarted")})
	if want := []job{of("fails", "b"), of("leaks", "a"), of("unstarted")}; !reflect.DeepEqual(got, want) || last.Seed != "7" {
		t.Errorf("it resumes with the seed %s and %#v", last.Seed, got)
	}
}

func TestCIGoesOnAfterAFailureAndFails(t *testing.T) {
	for failing, passes := range map[string]bool{"nothing": true, "run": false, "test": false} {
		dir := t.TempDir()
		script := "#!/bin/sh\necho \"called: $*\"\n[ \"$1\" != " + failing + " ]\n"
		if err := os.WriteFile(filepath.Join(dir, "make"), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command("bash", "../../../.ci/run")
		cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if (err == nil) != passes || !strings.Contains(string(out), "called: run\ncalled: test SUITES=gate\n") {
			t.Errorf("when %s fails, CI ends with %v:\n%s", failing, err, out)
		}
	}
}
