package reaper

import (
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// scene is the variable that makes the test binary play one of the scenes instead of running tests.
const scene = "GSTORM_TEST_SCENE"

var scenes = map[string]func() int{
	// An orphan ends. Unless somebody waits for it, it remains as a zombie.
	"orphan": func() int {
		out, err := exec.Command("sh", "-c", "(sh -c 'echo $$; exec >&-; sleep 0.05' &)").Output()
		if err != nil {
			return 1
		}
		pid, err := strconv.Atoi(strings.TrimSpace(string(out)))
		if err != nil {
			return 1
		}
		for limit, look := time.After(10*time.Second), time.Tick(5*time.Millisecond); ; {
			if errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
				return 7
			}
			select {
			case <-limit:
				return 8
			case <-look:
			}
		}
	},
	"killed": func() int {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	},
}

func TestMain(m *testing.M) {
	play := scenes[os.Getenv(scene)]
	if play == nil {
		m.Run()
		return
	}
	code, ran := Run()
	if !ran {
		code = play()
	}
	os.Exit(code)
}

// asFirst runs a scene as process 1 of a PID namespace, and returns its exit code.
func asFirst(t *testing.T, name string) int {
	t.Helper()
	c := exec.Command("/proc/self/exe")
	c.Env = append(os.Environ(), scene+"="+name)
	c.Stderr = os.Stderr
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	if os.Geteuid() != 0 {
		c.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
	}
	err := c.Run()
	if errors.Is(err, syscall.EPERM) {
		t.Skip("this system lets nobody but root make PID namespaces")
	}
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		t.Fatal(err)
	}
	return c.ProcessState.ExitCode()
}

func TestTheFirstProcessWaitsForOrphans(t *testing.T) {
	if code := asFirst(t, "orphan"); code != 7 {
		t.Errorf("exit code %d, want 7: that of the command, when the orphan is gone", code)
	}
}

func TestTheFirstProcessTellsOfASignal(t *testing.T) {
	if code := asFirst(t, "killed"); code != 128+int(syscall.SIGKILL) {
		t.Errorf("exit code %d", code)
	}
}
