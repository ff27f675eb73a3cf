//go:build unix && !linux

package child

import "os"

// CPUTime is unknown on this system.
func (p *Process) CPUTime() (CPUTime, bool) { return CPUTime{}, false }

// Usage is unknown on this system.
func (p *Process) Usage() Usage { return Usage{} }

// computes returns known = false, because the state of a process is unknown on this system.
func computes(int) (busy, known bool) { return false, false }

// memoryAbove returns false, because the memory of a process is unknown on this system.
func memoryAbove(int, int64, bool) (used int64, above bool) { return 0, false }

// anonymousMemory returns 0, because the memory of a process is unknown on this system.
func anonymousMemory(int) int64 { return 0 }

// runnableThreads returns known = false, because the number is unknown on this system.
func runnableThreads() (threads int, known bool) { return 0, false }

// killMarked does nothing, because this system does not show the environment of other processes. Components that have
// become daemons keep running.
func killMarked(string) (n int, first string) { return 0, "" }

// widen does nothing, because only Linux can enlarge a pipe.
func widen(*os.File) {}

// Transferred returns 0, because the reads and writes of a process are unknown on this system.
func (p *Process) Transferred() int64 { return 0 }
