package child

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/cgroup"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/sys/standby"
)

// The first byte of each line from the host to the guard.
const (
	addMark     = "+" // a process group exists
	dropMark    = "-" // a process group is gone
	removeMark  = "=" // a folder is to be removed at the end
	markMark    = "~" // the prefix of the marks in the environment of all children (see markEnv)
	cgroupsMark = "#" // which cgroups are to be removed at the end (see cgroup.Remove); empty: none
	hostMark    = "^" // the host's process
	holdMark    = "@" // until when the host and its children may run (see Hold), in nanoseconds of internal/sys/clock
)

// RunGuard is the whole work of a guard process. The host tells it through a pipe, which nobody else has open, which process
// groups exist. When the pipe ends, because the host has ended in whatever way, the guard kills the remaining groups and
// processes that have left them. If the host has a Hold and does not extend it in time, the guard kills the host and its
// children, and writes a line to words. It ignores the signals that a terminal or service manager sends to all processes.
func RunGuard(in *os.File, words io.Writer) error {
	standby.IgnoreSignals()
	return keepGuard(in, words)
}

// keepGuard is RunGuard without changing how this process handles signals.
func keepGuard(in *os.File, words io.Writer) error {
	k := &keeper{in: in, words: words, groups: map[int]struct{}{}}
	lines := bufio.NewReader(io.MultiReader(bytes.NewReader(standby.Input), in))
	for {
		if k.until != 0 && lines.Buffered() == 0 {
			// Only after everything that the host has written was read is it certain that it has not extended its time.
			if heard, err := k.listen(); err != nil {
				return k.cleanUp(err)
			} else if !heard {
				k.look()
				continue
			}
		}
		line, err := lines.ReadString('\n')
		if err != nil { // text before the end without a line break may be half a number
			return k.cleanUp(err)
		}
		k.heed(line[:1], strings.TrimSuffix(line[1:], "\n"))
	}
}

// keeper is the state of a guard process.
type keeper struct {
	in      *os.File
	words   io.Writer
	groups  map[int]struct{}
	folders []string
	escaped string
	cgroups string
	host    int
	until   time.Duration // 0: no limit
}

// heed handles a line from the host.
func (k *keeper) heed(mark, rest string) {
	number, _ := strconv.ParseInt(rest, 10, 64)
	pid := int(number)
	switch {
	case mark == removeMark:
		k.folders = append(k.folders, rest)
	case mark == markMark:
		k.escaped = rest
	case mark == cgroupsMark:
		k.cgroups = rest
	case number <= 1: // kill(2) takes -1 for all processes
	case mark == addMark:
		k.groups[pid] = struct{}{}
	case mark == dropMark:
		delete(k.groups, pid)
	case mark == hostMark:
		k.host = pid
	case mark == holdMark:
		k.until = time.Duration(number)
	}
}

// lookEvery is how often a guard with a limit checks the clock at least, because timers stand still while the machine sleeps.
const lookEvery = 250 * time.Millisecond

// listen waits until the host has written something, or it is time to check the clock.
func (k *keeper) listen() (heard bool, err error) {
	for {
		wait := min(k.until-clock.Now(), lookEvery)
		fds := []unix.PollFd{{Fd: int32(k.in.Fd()), Events: unix.POLLIN}}
		n, err := unix.Poll(fds, int((max(wait, 0)+time.Millisecond-1)/time.Millisecond))
		if err != unix.EINTR {
			return n > 0, err
		}
	}
}

// look kills the host and its children if their time has passed. Children that the host starts meanwhile are killed when the pipe
// ends.
func (k *keeper) look() {
	if clock.Now() < k.until {
		return
	}
	k.until = 0
	k.killGroups()
	_, _ = fmt.Fprintln(k.words, "killed by its guard: it did not extend its time limit, because it was stopped or got no CPU time or memory")
	if k.host > 1 && os.Getppid() == k.host { // it is alive, so its PID was not reused
		_ = syscall.Kill(k.host, syscall.SIGKILL)
	}
	k.killEscaped()
}

func (k *keeper) killGroups() {
	for pgid := range k.groups {
		_ = syscall.Kill(-pgid, syscall.SIGKILL) // fails if the group is empty
	}
}

func (k *keeper) killEscaped() {
	if k.escaped != "" {
		killMarked(k.escaped)
	}
}

// removeAll removes folders; "" is none.
func removeAll(folders ...string) error {
	var failed error
	for _, folder := range folders {
		if folder != "" {
			failed = errors.Join(failed, os.RemoveAll(folder))
		}
	}
	if failed != nil {
		return fmt.Errorf("remove temporary folders: %w", failed)
	}
	return nil
}

func (k *keeper) cleanUp(cause error) error {
	k.killGroups()
	k.killEscaped()
	err := removeAll(k.folders...)
	if k.cgroups != "" {
		err = errors.Join(err, cgroup.Remove(k.cgroups))
	}
	if err != nil {
		return err
	}
	if cause != io.EOF {
		return fmt.Errorf("read from host: %w", cause)
	}
	return nil
}
