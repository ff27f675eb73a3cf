package faults

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/testkit/cgrouptest"
	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
	"github.com/gstorm/gstorm/monitor"
)

const (
	leaky    = "testdata/leaky.rb"
	enforced = "--set=" + gstorm.EnforceResources + "=true"
	atLimit  = "was killed because it exceeded its memory limit of 64 MB"
)

// leakyWith returns the flag that sets the fault of testdata/leaky.rb.
func leakyWith(environment string) string {
	return "--set=" + gstorm.TopologyEnvironment + "={" + environment + "}"
}

// onlySumWasKilled checks that the bolt sum was restarted for exceeding its limit, and no other component at all.
func onlySumWasKilled(t *testing.T, s *stats.Snapshot) {
	t.Helper()
	for _, c := range s.Components {
		if (c.Restarts > 0) != (c.ID == "sum") {
			t.Errorf("%s was restarted %d times", c.ID, c.Restarts)
		}
	}
	if len(s.Errors) != 1 || s.Errors[0].Ended != atLimit {
		t.Fatalf("errors: %+v", s.Errors)
	}
	for _, want := range []string{`component "sum", task 2`, "raise " + gstorm.TopologyTaskMemory} {
		if !strings.Contains(s.Errors[0].Message, want) {
			t.Errorf("%q is missing in:\n%s", want, s.Errors[0].Message)
		}
	}
}

func TestALeakingBoltIsRestartedAloneAndTotalsStayExact(t *testing.T) {
	cgrouptest.Need(t)
	r := harness.Begin(t, leaky, enforced, leakyWith(`"LEAK": 256`), "--", "1000")()
	onlySumWasKilled(t, &r.Summary)
	if !strings.Contains(r.Stdout, "total 500500\n") {
		t.Errorf("it printed %q", r.Stdout)
	}
}

func TestATupleThatAlwaysExceedsTheLimitBecomesADeadLetter(t *testing.T) {
	cgrouptest.Need(t)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	r := harness.BeginTo(t, 0, leaky, enforced, leakyWith(`"HUGE": 50`), "--set=gstorm.retry.max=3", "--state", t.TempDir(), "--", "100")()
	onlySumWasKilled(t, &r.Summary)
	if !strings.Contains(r.Stdout, "total 5000") || !strings.Contains(r.Stderr, "1 dead letter of leaky") {
		t.Error(r.Stdout, r.Stderr)
	}
}

func TestAKilledRunLeavesNoCgroup(t *testing.T) {
	cgrouptest.Need(t)
	program, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "run", leaky, enforced, leakyWith(`"WAIT": 1`), "--", "10")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	harness.WaitFor(t, func() bool {
		return slices.ContainsFunc(cgrouptest.Of(cmd.Process.Pid), func(dir string) bool {
			procs, _ := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
			return len(procs) > 0
		})
	})
	_ = cmd.Process.Kill()
	_ = cmd.Wait() // says that it was killed
	harness.WaitFor(t, func() bool { return len(cgrouptest.Of(cmd.Process.Pid)) == 0 })
}

func TestWithoutEnforcementTheWebUIShowsExcessMemory(t *testing.T) {
	harness.NeedsProc(t, "watch memory")
	t.Parallel()
	_, page := harness.StartRun(t, "leaky", leaky, leakyWith(`"LEAK": 256, "WAIT": 1`), "--", "400")
	var view monitor.TopologyView
	harness.WaitFor(t, func() bool {
		harness.Get(t, page+"v1/topologies/leaky/view", &view)
		return len(view.Errors) > 0
	})
	if e := view.Errors[0]; len(view.Errors) != 1 || e.Component != "sum" || e.Ended != "" || !strings.Contains(e.Message, "more than the 64 MB that it declares") {
		t.Errorf("errors: %+v", view.Errors)
	}
}

func TestAComponentInProcessIsReportedOnceAsUnlimited(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "words.yaml")
	declared := strings.Replace(harness.Endless, "TestWordCounter, parallelism: 1", "TestWordCounter, parallelism: 3, onHeapMemoryLoad: 64", 1)
	if err := os.WriteFile(file, []byte(declared), 0o666); err != nil {
		t.Fatal(err)
	}
	r := harness.Begin(t, file, enforced, "--for", "10ms")()
	const want = `not enforced for components that run in gstorm's own process, as "count" does`
	if strings.Count(r.Stderr, want) != 1 || len(r.Summary.Errors) != 1 || !strings.Contains(r.Summary.Errors[0].Message, want) {
		t.Errorf("errors: %+v\n%s", r.Summary.Errors, r.Stderr)
	}
}

func TestAnAgentEnforcesResourcesByDefault(t *testing.T) {
	cgrouptest.Need(t)
	c := harness.PrepareCluster(t, 1)
	c.Agents[0].More = append(c.Agents[0].More, "--enforce-resources")
	c.StartAll()
	dir := t.TempDir() // only this file is uploaded
	text, err := os.ReadFile(leaky)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "leaky.rb"), text, 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
	const numbers = 600
	c.Must("submit", filepath.Join(dir, "leaky.rb"), leakyWith(`"LEAK": 256, "WAIT": 1`), "--", fmt.Sprint(numbers))
	var s stats.Snapshot
	c.Until("all numbers are added", func() bool {
		s = c.Status("leaky").Stats
		return slices.ContainsFunc(s.Components, func(c stats.Component) bool { return c.ID == "total" && c.Acked == numbers })
	})
	onlySumWasKilled(t, &s)
	worker := c.Agents[0].Workers()[0]
	c.Kill(0)
	harness.WaitFor(t, func() bool { return len(cgrouptest.Of(worker)) == 0 })
}
