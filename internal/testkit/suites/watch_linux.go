package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// watch runs a command. It returns an error if the command fails, or if a process that it has started still runs after it and the
// grace period. It names and kills those. This process adopts all orphans of the command, so it finds them whatever their session
// or environment is, and never takes another process for one.
func watch(command []string, grace time.Duration) error {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("adopt orphans: %w", err)
	}
	cmd := attached(command)
	if err := cmd.Start(); err != nil {
		return err
	}
	status, err := reapUntil(cmd.Process.Pid)
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(grace); hasChildren() && time.Now().Before(deadline); {
		time.Sleep(20 * time.Millisecond)
	}
	left := killChildren()
	if left > 0 {
		return fmt.Errorf("processes that the tests have left behind: %d", left)
	}
	if !status.Exited() || status.ExitStatus() != 0 {
		return errors.New("the command has failed")
	}
	return nil
}

// reapUntil reaps children until pid has ended. Tests wait for orphans to disappear, so none may stay a zombie.
func reapUntil(pid int) (syscall.WaitStatus, error) {
	for {
		var status syscall.WaitStatus
		ended, err := syscall.Wait4(-1, &status, 0, nil)
		if ended == pid {
			return status, nil
		}
		if err != nil && !errors.Is(err, syscall.EINTR) {
			return status, fmt.Errorf("wait for the command: %w", err)
		}
	}
}

// hasChildren reaps the children that have ended, and reports whether any is left.
func hasChildren() bool {
	for {
		pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
		if pid <= 0 {
			return !errors.Is(err, syscall.ECHILD)
		}
	}
}

// killChildren names and kills the children, then theirs, and returns their number. A child's PID is not reused before it is reaped.
func killChildren() int {
	killed := map[int]bool{}
	for deadline := time.Now().Add(10 * time.Second); hasChildren() && time.Now().Before(deadline); {
		for _, pid := range children(os.Getpid()) {
			if killed[pid] {
				continue
			}
			killed[pid] = true
			fmt.Println(leftBehind + describe(pid))
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		time.Sleep(20 * time.Millisecond)
	}
	return len(killed)
}

// quit names a process and its descendants and sends them SIGQUIT, at which Go programs and the tests of Ruby print their stacks.
// Parents come first, so that their stacks still show what they wait for.
func quit(pid int) {
	fmt.Println(hung + describe(pid))
	below := children(pid)
	_ = syscall.Kill(pid, syscall.SIGQUIT) // it may have ended
	for _, child := range below {
		quit(child)
	}
}

func describe(pid int) string {
	arguments, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // it may have ended meanwhile
	directory, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
	return fmt.Sprintf("process %d in %s: %.300q", pid, directory, strings.ReplaceAll(string(arguments), "\x00", " "))
}

// children returns the PIDs of the children of a process. Not every kernel lists them, so it looks for the process among all parents.
func children(parent int) []int {
	var pids []int
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, file := range files {
		stat, _ := os.ReadFile(file) // it may have ended meanwhile
		// The state and the parent follow the name, which is in parentheses and can contain them.
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) < 2 || fields[1] != strconv.Itoa(parent) {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file))); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}
