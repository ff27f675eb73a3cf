//go:build unix

// Package procgroup starts and reaps processes that lead their own process group. So Ctrl-C in a terminal reaches only gstorm,
// and a process ends together with everything that it has started.
package procgroup

import (
	"os"
	"syscall"
)

// Reap waits until the leader of a group has ended, kills the other processes of the group, and returns how the leader ended. If
// the system can report the end before the process is reaped, the group is killed while its number can't yet have been given to
// another process.
func Reap(leader *os.Process) (*os.ProcessState, error) {
	if AwaitExit(leader.Pid) {
		kill(leader.Pid)
		return leader.Wait()
	}
	state, err := leader.Wait()
	kill(leader.Pid)
	return state, err
}

// Detached returns the attributes for a process that leads its own session, and so its own group. It continues when the process
// that started it ends.
func Detached() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// TryReap is like Reap but doesn't wait: ended is false while the process runs. It returns an error if the process is not a
// child, or if it has already been reaped.
func TryReap(leader int) (status syscall.WaitStatus, ended bool, err error) {
	exited, known := hasExited(leader)
	if known && !exited {
		return 0, false, nil
	}
	if exited {
		kill(leader)
	}
	reaped, err := syscall.Wait4(leader, &status, syscall.WNOHANG, nil)
	if err != nil || reaped == 0 {
		return 0, false, err
	}
	if !exited {
		kill(leader)
	}
	return status, true, nil
}

// Kill kills a running process, with its whole group if it leads one. It need not be a child.
func Kill(leader *os.Process) {
	if group, err := syscall.Getpgid(leader.Pid); err == nil && group == leader.Pid {
		kill(group)
	}
	_ = leader.Kill() // fails if it has ended
}

// KillLeft kills the rest of a group after its leader, which was not a child, has ended. The caller must have called
// os.FindProcess while the leader ran, because this shows whether another process has got its number since. Such a process is not
// killed. The system doesn't reuse the number while the group has members.
func KillLeft(leader *os.Process) {
	if !keepsNumber(leader) && syscall.Kill(leader.Pid, 0) != syscall.ESRCH {
		return
	}
	kill(leader.Pid)
}

// kill fails only if the group has no processes left.
func kill(group int) { _ = syscall.Kill(-group, syscall.SIGKILL) }
