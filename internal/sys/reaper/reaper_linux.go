package reaper

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/term"
)

// Run does nothing and returns false unless this is process 1. Otherwise it runs the same command as a child, forwards signals to
// it, and reaps orphans. When the child has ended, it returns the exit code of the child, or 128 plus the number of the signal
// that ended it.
func Run() (code int, ran bool) {
	if os.Getpid() != 1 {
		return 0, false
	}
	code, err := run()
	if err != nil {
		_, _ = fmt.Fprintf(os.Stderr, "gstorm: start as process 1: %v\n", err)
		return 1, true
	}
	return code, true
}

func run() (code int, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	signals := make(chan os.Signal, 16)
	signal.Notify(signals) // before the start, so that no signal is missed
	child := exec.Command(self, os.Args[1:]...)
	child.Stdin, child.Stdout, child.Stderr = os.Stdin, os.Stdout, os.Stderr
	// The child has its own process group, so that Ctrl-C in a terminal reaches it only once, and not also through this process.
	child.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if in := int(os.Stdin.Fd()); term.IsTerminal(in) {
		child.SysProcAttr.Foreground, child.SysProcAttr.Ctty = true, in
	}
	if err := child.Start(); err != nil {
		return 0, err
	}
	for s := range signals {
		if s == syscall.SIGURG {
			continue // the Go runtime sends it to its own process all the time
		}
		if s != syscall.SIGCHLD {
			_ = child.Process.Signal(s) // it fails only if the child has ended, which SIGCHLD reports
			continue
		}
		for {
			var status syscall.WaitStatus
			pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
			if pid <= 0 || err != nil {
				break
			}
			if pid == child.Process.Pid {
				return exitCode(status), nil
			}
		}
	}
	return 0, nil
}

func exitCode(s syscall.WaitStatus) int {
	if s.Signaled() {
		return 128 + int(s.Signal())
	}
	return s.ExitStatus()
}

// Supervised reports whether Run has started this process. Its end then ends all other processes of the container.
func Supervised() bool {
	if os.Getppid() != 1 {
		return false
	}
	command, err := os.ReadFile("/proc/1/cmdline")
	return err == nil && slices.Equal(strings.Split(strings.TrimSuffix(string(command), "\x00"), "\x00")[1:], os.Args[1:])
}
