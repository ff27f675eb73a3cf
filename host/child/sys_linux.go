package child

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/procgroup"
)

// clockTicks is the kernel's USER_HZ, which is 100 on every architecture that Go runs on.
const clockTicks = 100

// CPUTime returns the processor time that the child has used so far, and the time that it has waited for a core. It belongs to
// the process that the child named in its pid message, if that is in its process group (when a shell script starts the real
// component), otherwise to the process that was started. It returns false if the time is unknown: not on Linux, or the process
// has ended.
func (p *Process) CPUTime() (CPUTime, bool) {
	p.mu.Lock()
	claimed, reaped := p.claimedPID, p.reaped
	p.mu.Unlock()
	if reaped {
		return CPUTime{}, false
	}
	stat, ok := p.stat(claimed)
	if !ok {
		return CPUTime{}, false
	}
	return CPUTime{Used: stat.used, Queued: queuedTime(stat.pid)}, true
}

// Usage returns what the same process as in CPUTime uses. For a process that has ended it is the processor time, including that
// of the processes that it has waited for.
func (p *Process) Usage() Usage {
	p.mu.Lock() // while it is held the child is not reaped, so its PID is not reused
	defer p.mu.Unlock()
	if p.reaped {
		return Usage{CPU: p.spent}
	}
	stat, _ := p.stat(p.claimedPID)
	p.spent = max(p.spent, stat.used)
	return Usage{CPU: p.spent, Memory: stat.resident, Threads: stat.threads}
}

// Transferred returns how many bytes the same process as in CPUTime has read and written; 0: unknown.
func (p *Process) Transferred() int64 {
	p.mu.Lock() // as in Usage
	defer p.mu.Unlock()
	stat, ok := p.stat(p.claimedPID)
	if p.reaped || !ok {
		return 0
	}
	var read, written int64
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", stat.pid)) // not every kernel counts them
	_, _ = fmt.Sscanf(string(text), "rchar: %d\nwchar: %d", &read, &written)
	return read + written
}

// stat returns the kernel's data about the process that CPUTime describes.
func (p *Process) stat(claimed int) (procStat, bool) {
	if claimed != 0 && claimed != p.pid {
		if stat, ok := readStat(claimed); ok && stat.group == p.pid {
			return stat, true
		}
	}
	return readStat(p.pid)
}

// procStat is the part of proc(5)'s stat file that is needed.
type procStat struct {
	pid, group int
	used       time.Duration // processor time
	resident   uint64        // bytes
	threads    int
}

// readStat reads the stat file. Its fields are counted after the command name, which is in parentheses and may contain anything.
func readStat(pid int) (procStat, bool) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return procStat{}, false
	}
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	const pgrp, utime, stime, threads, rss = 2, 11, 12, 17, 21
	if len(fields) <= rss {
		return procStat{}, false
	}
	group, gerr := strconv.Atoi(fields[pgrp])
	user, uerr := strconv.ParseInt(fields[utime], 10, 64)
	system, serr := strconv.ParseInt(fields[stime], 10, 64)
	pages, rerr := strconv.ParseUint(fields[rss], 10, 64)
	number, terr := strconv.Atoi(fields[threads])
	if gerr != nil || terr != nil || uerr != nil || serr != nil || rerr != nil {
		return procStat{}, false
	}
	return procStat{
		pid: pid, group: group, used: time.Duration(user+system) * (time.Second / clockTicks), resident: pages * uint64(os.Getpagesize()),
		threads: number,
	}, true
}

// queuedTime returns how long a process's threads were ready to run and had no core: the second field of the threads' schedstat
// files, in nanoseconds. It is 0 if the kernel does not count it.
func queuedTime(pid int) (queued time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	for _, thread := range threads {
		stat, _ := os.ReadFile(thread) // a thread that has ended in the meantime has no file
		if fields := strings.Fields(string(stat)); len(fields) > 1 {
			ns, _ := strconv.ParseInt(fields[1], 10, 64)
			queued += time.Duration(ns)
		}
	}
	return queued
}

// computes reports whether a process or a descendant is running, runnable or waiting for a disk. known is false if the process
// has ended.
func computes(pid int) (busy, known bool) {
	for _, member := range procgroup.Family(pid) {
		folder := fmt.Sprintf("/proc/%d/task/", member)
		threads, _ := os.ReadDir(folder) // it fails when the process has ended
		for _, thread := range threads {
			stat, err := os.ReadFile(folder + thread.Name() + "/stat")
			if err != nil {
				continue // the thread has ended
			}
			known = true
			if _, state, ok := strings.Cut(string(stat[strings.LastIndexByte(string(stat), ')')+1:]), " "); ok && (state[0] == 'R' || state[0] == 'D') {
				return true, true
			}
		}
	}
	return false, known
}

// memoryAbove reports whether a process and its descendants use more than limit bytes, and if so how many. It counts anonymous
// memory, because the kernel can drop the pages of files. A forked process counts its share of its preloader's pages.
func memoryAbove(pid int, limit int64, forked bool) (used int64, above bool) {
	family := procgroup.Family(pid)
	var largest int64
	for _, member := range family {
		own := procBytes(member, "status", "RssAnon:")
		used, largest = used+own, max(largest, own)
	}
	if used <= limit || used == largest && !forked {
		return used, used > limit
	}
	// Forked processes share pages. Counting each page once takes much longer.
	used = 0
	for _, member := range family {
		used += procBytes(member, "smaps_rollup", "Pss_Anon:")
	}
	if !forked || used == 0 {
		used = max(used, largest)
	}
	return used, used > limit
}

// anonymousMemory returns the resident bytes of a process that are not those of files.
func anonymousMemory(pid int) int64 { return procBytes(pid, "status", "RssAnon:") }

// procBytes returns an amount from a file of proc(5) whose lines are "key: number kB"; 0 if the process has ended or the kernel
// does not have the key.
func procBytes(pid int, file, key string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	_, rest, _ := strings.Cut(string(text), "\n"+key)
	amount, _, _ := strings.Cut(rest, "kB")
	kilobytes, _ := strconv.ParseInt(strings.TrimSpace(amount), 10, 64)
	return kilobytes << 10
}

var loadavg = sync.OnceValue(func() *os.File {
	f, err := os.Open("/proc/loadavg")
	if err != nil {
		return nil
	}
	return f
})

// runnableThreads counts the threads on the machine that run or could.
func runnableThreads() (threads int, known bool) {
	f := loadavg()
	if f == nil {
		return 0, false
	}
	var text [64]byte
	n, _ := f.ReadAt(text[:], 0) // io.EOF: it is shorter
	fields := bytes.Fields(text[:n])
	if len(fields) < 4 {
		return 0, false
	}
	running, _, _ := bytes.Cut(fields[3], []byte("/"))
	threads, err := strconv.Atoi(string(running))
	return threads, err == nil
}

// sweeps limits how often killMarked searches all processes. A repeated search finds processes that were forked
// during the previous one.
const sweeps = 10

// killMarked kills every process whose environment has markEnv with the value mark, or with that prefix if mark ends
// in a dot. It returns their number and a description of the first one. It reads the environment of every process of
// this user (about 10 µs each), so it is only called when something ends.
//
// It does not find processes that have overwritten their environment, as servers do to change their title, or
// processes that have changed their user.
func killMarked(mark string) (n int, first string) {
	killed := make(map[int]struct{})
	for range sweeps {
		before := len(killed)
		for _, pid := range processes() {
			if _, done := killed[pid]; done {
				continue
			}
			found, marked := markOf(pid, mark)
			if !marked {
				continue
			}
			name := commandName(pid)
			if !killIfMarked(pid, mark) {
				continue
			}
			if len(killed) == 0 {
				first = fmt.Sprintf("%s[%d] of task %s", name, pid, taskOf(found))
			}
			killed[pid] = struct{}{}
		}
		if len(killed) == before {
			break
		}
	}
	return len(killed), first
}

// killIfMarked kills a process if it has the mark. os.FindProcess opens a process descriptor where the kernel
// supports it (Linux 5.4). The mark is checked after that, so a process that reuses the PID is not killed.
func killIfMarked(pid int, mark string) bool {
	proc, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer func() { _ = proc.Release() }()
	_, marked := markOf(pid, mark)
	return marked && proc.Signal(syscall.SIGKILL) == nil
}

// processes returns the PIDs of all processes except this one.
func processes() (pids []int) {
	proc, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer func() { _ = proc.Close() }()
	names, _ := proc.Readdirnames(-1) // after an error the names read so far are used
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil && pid > 1 && pid != os.Getpid() {
			pids = append(pids, pid)
		}
	}
	return pids
}

// taskOf returns the task of a mark.
func taskOf(mark string) string {
	_, rest, _ := strings.Cut(mark, ".")
	task, _, _ := strings.Cut(rest, ".")
	return task
}

// commandName returns the name of the program that a process runs. The kernel cuts it to 15 bytes.
func commandName(pid int) string {
	name, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "comm")) // it may have ended
	return strings.TrimSpace(string(name))
}

// markOf returns the mark of a process if it equals mark, or begins with it if mark ends in a dot. It reads proc(5)'s
// environ, the environment at the start of the program, with a zero byte after each entry. It is empty for processes
// that have ended, and unreadable for those of other users.
func markOf(pid int, mark string) (found string, ok bool) {
	environ, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "environ"))
	if err != nil {
		return "", false
	}
	for entry := range bytes.SplitSeq(environ, []byte{0}) {
		value, found := bytes.CutPrefix(entry, []byte(markEnv+"="))
		if !found {
			continue
		}
		if string(value) == mark || mark[len(mark)-1] == '.' && bytes.HasPrefix(value, []byte(mark)) {
			return string(value), true
		}
	}
	return "", false
}

// widen enlarges a pipe that large tuples go through. With the usual 64 KiB, both sides are woken for every few tuples. Linux limits
// the sum for each user, by default to 64 MiB, so widePipe is not the maximum and only pipes that need it get it.
func widen(pipe *os.File) {
	const widePipe = 256 << 10
	conn, err := pipe.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Control(func(fd uintptr) {
		_, _ = unix.FcntlInt(fd, unix.F_SETPIPE_SZ, widePipe) // if it is refused, the pipe works as before
	})
}
