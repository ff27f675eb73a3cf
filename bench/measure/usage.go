package measure

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Usage is the resource usage of a process so far.
type Usage struct {
	CPU time.Duration
	RSS float64 // MiB
}

// Self returns the usage of this process.
func Self() Usage {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r) // it fails for no process's own
	return Usage{CPU: time.Duration(r.Utime.Nano() + r.Stime.Nano()), RSS: residentSet(os.Getpid())}
}

// Children returns the total usage of all living descendants of this process. Without /proc it is zero.
func Children() Usage { return total(descendants(os.Getpid())) }

// Tree returns the total usage of a process and its living descendants. Without /proc it is zero.
func Tree(pid int) Usage { return total(append(descendants(pid), pid)) }

// Of returns the usage of one process. It is zero if that has ended, or without /proc.
func Of(pid int) Usage { return total([]int{pid}) }

func total(pids []int) (sum Usage) {
	for _, pid := range pids {
		fields := statFields(pid)
		if len(fields) <= sysTime {
			continue // it has ended
		}
		for _, field := range fields[userTime : sysTime+1] {
			ticks, _ := strconv.ParseInt(field, 10, 64)
			sum.CPU += time.Duration(ticks) * time.Second / ticksPerSecond
		}
		sum.RSS += residentSet(pid)
	}
	return sum
}

// Positions in /proc/PID/stat after the name of the program, and its unit of time, which is the same on every Linux.
const (
	parent         = 1
	userTime       = 11
	sysTime        = 12
	ticksPerSecond = 100
)

func statFields(pid int) []string {
	content, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	text := string(content)
	return strings.Fields(text[strings.LastIndexByte(text, ')')+1:]) // the name may hold anything
}

func residentSet(pid int) float64 {
	content, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "statm"))
	fields := strings.Fields(string(content))
	if len(fields) < 2 {
		return 0
	}
	pages, _ := strconv.ParseFloat(fields[1], 64)
	return pages * float64(os.Getpagesize()) / (1 << 20)
}

func descendants(ancestor int) []int {
	children := map[int][]int{}
	files, _ := filepath.Glob("/proc/[0-9]*")
	for _, file := range files {
		pid, _ := strconv.Atoi(filepath.Base(file))
		if fields := statFields(pid); len(fields) > parent {
			of, _ := strconv.Atoi(fields[parent])
			children[of] = append(children[of], pid)
		}
	}
	found := slices.Clone(children[ancestor])
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i]]...)
	}
	return found
}

// Busy returns how long the machine's processors have been working since it started, and how long its hypervisor gave
// them to others ("steal").
func Busy() (work, steal time.Duration) {
	content, _ := os.ReadFile("/proc/stat")
	line, _, _ := strings.Cut(string(content), "\n")
	fields := strings.Fields(line)
	const user, nice, system, irq, softIRQ, stolen = 1, 2, 3, 6, 7, 8
	if len(fields) <= stolen {
		return 0, 0
	}
	ticks := func(i int) time.Duration {
		n, _ := strconv.ParseInt(fields[i], 10, 64)
		return time.Duration(n) * time.Second / ticksPerSecond
	}
	return ticks(user) + ticks(nice) + ticks(system) + ticks(irq) + ticks(softIRQ), ticks(stolen)
}
