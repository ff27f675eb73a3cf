package child

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/cgrouptest"
)

// hog is a command that keeps 96 MB until its input ends.
const hog = `ruby --disable-gems -e 'kept = "x" * (96 << 20); STDIN.read'`

func limited(t *testing.T, body string, r Resources) Spec {
	s := shell(body)
	r.Enforce, r.Unenforced = true, func(err error) { t.Error(err) }
	s.Resources = r
	return s
}

// cgroupsWith returns the cgroups of this host that have a process.
func cgroupsWith(pid int) []string {
	return slices.DeleteFunc(cgrouptest.Of(os.Getpid()), func(dir string) bool {
		procs, _ := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
		return !slices.Contains(strings.Fields(string(procs)), strconv.Itoa(pid))
	})
}

func TestAChildAboveItsMemoryLimitIsKilledAlone(t *testing.T) {
	cgrouptest.Need(t)
	for name, body := range map[string]string{
		"itself":                      "ready; exec " + hog,
		"a child that it waits for":   "ready; " + hog + "; exit 3",
		"a child that it outlives":    "ready; " + hog + "; until_eof",
		"a daemon":                    "ready; exec 5<&0; (setsid env -i PATH=\"$PATH\" " + hog + " <&5 &); sleep 600",
		"two children, only together": "ready; exec 5<&0; for i in 1 2; do " + strings.Replace(hog, "96", "40", 1) + " <&5 & done; sleep 600",
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestLauncher(t, LauncherOptions{})
			neighbour := mustStart(t, l, limited(t, "ready; until_eof", Resources{Memory: 64}))
			_, d := receiveAll(t, mustStart(t, l, limited(t, body, Resources{Memory: 64})))
			if !d.OOM || d.MemoryLimit != 64 || !strings.Contains(d.Error(), "exceeded its memory limit of 64 MB (raise "+memoryKey) {
				t.Error(d.Report())
			}
			if left := cgrouptest.Of(os.Getpid()); !running(neighbour.PID()) || !slices.Equal(left, cgroupsWith(neighbour.PID())) {
				t.Errorf("the neighbour has ended with %v, or more than its cgroup remains: %v", neighbour.Death(), left)
			}
		})
	}
	if left := cgrouptest.Of(os.Getpid()); len(left) > 0 {
		t.Errorf("%v remain after Close", left)
	}
}

func TestOtherDeathsOfALimitedChildAreNotBlamedOnTheLimit(t *testing.T) {
	cgrouptest.Need(t)
	_, d := receiveAll(t, mustStart(t, newTestLauncher(t, LauncherOptions{}), limited(t, "ready; kill -9 $$", Resources{Memory: 64})))
	if d.MemoryLimit != 0 || d.Signal != "SIGKILL" {
		t.Error(d.Report())
	}
}

func TestTheCPULimitCoversProcessesStartedBeforeTheHandshake(t *testing.T) {
	cgrouptest.Need(t)
	printed := make(chan string, 1)
	l := newTestLauncher(t, LauncherOptions{Print: func(_ string, _ int, line string) { printed <- line }})
	p := mustStart(t, l, limited(t, `sleep 600 & echo "$!" >&3; ready; until_eof`, Resources{CPU: 50}))
	early, _ := strconv.Atoi(within(t, "the pid", printed))
	dirs := cgroupsWith(p.PID())
	if len(dirs) != 1 || !slices.Equal(dirs, cgroupsWith(early)) {
		t.Fatalf("the child is in %v, its own child in %v", dirs, cgroupsWith(early))
	}
	v1, _ := os.ReadFile(filepath.Join(dirs[0], "cpu.cfs_quota_us"))
	v2, _ := os.ReadFile(filepath.Join(dirs[0], "cpu.max"))
	if got := string(v1) + string(v2); got != "50000\n" && got != "50000 100000\n" {
		t.Errorf("the quota is %q", got)
	}
}

func TestExtremeLimitsAreAccepted(t *testing.T) {
	cgrouptest.Need(t)
	l := newTestLauncher(t, LauncherOptions{})
	for _, r := range []Resources{{Memory: 1e30, CPU: 1e30}, {CPU: 1e-9}} {
		mustStart(t, l, limited(t, "ready; until_eof", r))
	}
}

func TestWithoutEnforcementAChildAboveItsMemoryIsReportedAndRunsOn(t *testing.T) {
	s, reports := shell("ready; "+hog), make(chan float64, 1)
	s.Resources = Resources{Memory: 64, Exceeded: func(_ int, used float64) { reports <- used }}
	p := mustStart(t, newTestLauncher(t, LauncherOptions{}), s)
	if used := within(t, "the report", reports); used <= 64 || !running(p.PID()) || len(cgroupsWith(p.PID())) > 0 {
		t.Errorf("it uses %v MB, is in %v, and has ended with %v", used, cgroupsWith(p.PID()), p.Death())
	}
}

func TestPagesThatForkedProcessesShareCountOnce(t *testing.T) {
	const forks = `ready; exec ruby --disable-gems -e 'kept = "x" * (96 << 20); 3.times { fork { sleep } }; IO.new(3).syswrite("forked\n"); STDIN.read'`
	printed := make(chan string, 1)
	p := mustStart(t, newTestLauncher(t, LauncherOptions{Print: func(_ string, _ int, line string) { printed <- line }}), shell(forks))
	within(t, "the forks", printed)
	if used, above := memoryAbove(p.PID(), 200*megabyte, false); above || used < 96*megabyte {
		t.Errorf("it uses %d MB", used/megabyte)
	}
}

func TestAChildStartsWhereLimitsCannotBeEnforced(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can start a host as a user who has no cgroup")
	}
	const nobody = 65534
	cmd := exec.Command("/proc/self/exe") // the directory of the test binary is private
	cmd.Dir, cmd.Env = "/", []string{roleEnv + "=unprivileged", "PATH=/usr/bin:/bin", quickExit}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	out, err := cmd.CombinedOutput()
	if cmd.Process == nil {
		t.Skipf("the test binary can't be started as another user: %v", err)
	}
	if text := string(out); err != nil || strings.Count(text, "unenforced: ") != 1 || !strings.Contains(text, "started\n") {
		t.Errorf("%v\n%s", err, out)
	}
}
