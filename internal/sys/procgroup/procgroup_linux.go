package procgroup

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Attributes returns the attributes for a process that leads its own group. The kernel kills the process when the thread that
// started it ends. So the caller must start it on a thread that is locked (runtime.LockOSThread) until the process has been
// reaped. Otherwise the end of an unrelated goroutine that has locked this thread kills the process too.
func Attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// AwaitExit waits until a child process has ended, but doesn't reap it, so that no other process can get its number yet. It
// returns false without waiting if the system can't do this.
func AwaitExit(pid int) bool {
	for {
		err := unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if err != unix.EINTR {
			return err == nil
		}
	}
}

// hasExited is like AwaitExit but doesn't wait. known is false if the system can't tell.
func hasExited(pid int) (exited, known bool) {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOWAIT|unix.WNOHANG, nil)
	return err == nil && info.Signo != 0, err == nil
}

// keepsNumber reports whether a process still has its number: it runs, or it has ended and was not reaped. This needs the process
// descriptor that os.Process has on Linux 5.4 and later.
func keepsNumber(p *os.Process) bool { return p.Signal(syscall.Signal(0)) == nil }
