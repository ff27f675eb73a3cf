package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/procgroup"
)

// running is a process that has not been seen to end.
type running interface {
	pid() int // 0 if it is not known yet
	started() time.Time
	// ended reports whether the process has ended, and how. If it has, other processes of its group are killed.
	ended() (exit string, ended bool)
	// terminate tells the process to end. It returns false if that is not possible yet.
	terminate() bool
	// kill kills the process and its group.
	kill()
}

// child is a process that this agent has started.
type child struct {
	process *os.Process
	id      int // the process id, because os.Process forgets it
	since   time.Time
}

// startChild starts a process whose output is appended to a file.
func startChild(argv, env []string, output *os.File) (*child, error) {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, output, output
	cmd.SysProcAttr = procgroup.Detached()
	if err := withLowPriority(cmd.Start); err != nil {
		return nil, err
	}
	return &child{cmd.Process, cmd.Process.Pid, time.Now()}, nil
}

func (c *child) pid() int           { return c.id }
func (c *child) started() time.Time { return c.since }

func (c *child) ended() (string, bool) {
	status, ended, err := procgroup.TryReap(c.id)
	switch {
	case err != nil:
		return fmt.Sprintf("it has ended, but the exit status can't be read: %v", err), true
	case !ended:
		return "", false
	}
	_ = c.process.Release() // the process has been reaped already
	if status.Signaled() {
		return fmt.Sprintf("killed by signal %d (%s)", status.Signal(), unix.SignalName(status.Signal())), true
	}
	return fmt.Sprintf("exit status %d", status.ExitStatus()), true
}

func (c *child) terminate() bool {
	_ = c.process.Signal(syscall.SIGTERM) // fails if the process has ended, which ended notices
	return true
}

func (c *child) kill() { procgroup.Kill(c.process) }

// adopted is a process that an earlier agent process has started. It holds the lock of its folder.
type adopted struct {
	folder string
	since  time.Time
	leader *os.Process // nil if the process has the lock but has not written its process id yet
}

// adopt returns the process that uses a folder, or nil if there is none.
func adopt(folder string) (*adopted, error) {
	pid, held, err := look(folder)
	if err != nil || !held {
		return nil, err
	}
	a := &adopted{folder: folder, since: time.Now()}
	if info, err := os.Stat(filepath.Join(folder, lockName)); err == nil {
		a.since = info.ModTime() // the process wrote its id at its start
	}
	a.identify(pid)
	return a, nil
}

// identify notes which process it is. A process id can't be reused while its process holds the lock. So the lock is checked again
// after the process was found.
func (a *adopted) identify(pid int) {
	if a.leader != nil {
		_ = a.leader.Release() // only a reference, which does not affect the process
		a.leader = nil
	}
	if pid == 0 {
		return
	}
	leader, err := os.FindProcess(pid)
	if err != nil {
		return
	}
	if now, held, _ := look(a.folder); !held || now != pid {
		_ = leader.Release()
		return
	}
	a.leader = leader
}

func (a *adopted) pid() int {
	if a.leader == nil {
		return 0
	}
	return a.leader.Pid
}

func (a *adopted) started() time.Time { return a.since }

// ended treats a process as running if its lock can't be checked.
func (a *adopted) ended() (string, bool) {
	pid, held, err := look(a.folder)
	switch {
	case err != nil:
		return "", false
	case held:
		if pid != a.pid() {
			a.identify(pid)
		}
		return "", false
	}
	if a.leader != nil {
		procgroup.KillLeft(a.leader)
		_ = a.leader.Release()
	}
	return "it has ended; the exit status is not known, because an earlier agent process had started it", true
}

func (a *adopted) terminate() bool {
	return a.leader != nil && !errors.Is(a.leader.Signal(syscall.SIGTERM), os.ErrProcessDone)
}

func (a *adopted) kill() {
	if a.leader != nil {
		procgroup.Kill(a.leader)
	}
}
