package cgroup

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/procgroup"
)

// system is what this package needs of the kernel. Names are relative to the root of the file system. Tests have a double for
// version 2.
type system interface {
	fs.FS
	write(file, text string) error // never creates the file
	writable(name string) error
	mkdir(dir string) error
	rmdir(dir string) error
	kill(pid int)
	family(pid int) []int // a process and its descendants
}

// kernel is the real system.
type kernel struct{ fs.FS }

var machine system = kernel{os.DirFS("/")}

func (kernel) write(file, text string) error {
	f, err := os.OpenFile("/"+file, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

func (kernel) writable(name string) error { return unix.Access("/"+name, unix.W_OK) }
func (kernel) mkdir(dir string) error     { return os.Mkdir("/"+dir, 0o755) }
func (kernel) rmdir(dir string) error     { return syscall.Rmdir("/" + dir) }
func (kernel) kill(pid int)               { _ = syscall.Kill(pid, syscall.SIGKILL) } // fails if it has ended
func (kernel) family(pid int) []int       { return procgroup.Family(pid) }

const procsFile = "cgroup.procs"

// members returns the processes of a cgroup. Those of another PID namespace have the number 0.
func members(s system, dir string) (pids []int) {
	for _, word := range words(s, path.Join(dir, procsFile)) {
		pid, _ := strconv.Atoi(word)
		pids = append(pids, pid)
	}
	return pids
}

// move moves a process with its threads to a cgroup. It is no error if the process has ended.
func move(s system, pid int, dir string) error {
	if err := s.write(path.Join(dir, procsFile), strconv.Itoa(pid)); !errors.Is(err, syscall.ESRCH) {
		return err
	}
	return nil
}

const (
	// patience is how long processes may take to end after SIGKILL, and pause how often that is checked.
	patience, pause = 2 * time.Second, 2 * time.Millisecond
	// rounds limits how often processes are moved, because they may fork meanwhile.
	rounds = 10
)

// eventually calls done until it returns true, at most for the time patience. It returns the last result.
func eventually(done func() bool) bool {
	for deadline := time.Now().Add(patience); !done(); time.Sleep(pause) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
