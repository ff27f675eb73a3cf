// Package processes tells what processes of this machine have open, and what they are connected to. Linux only: elsewhere Look returns
// an error.
package processes

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// Process is a process at one moment.
type Process struct {
	PID     int    `json:"pid"`
	Command string `json:"command"` // the file name of its program
	// State is running, sleeping, disk (it waits for a disk, and can't be interrupted), stopped or zombie.
	State   string `json:"state"`
	Threads int    `json:"threads"`
	Memory  uint64 `json:"memory_bytes"` // resident
	Swap    uint64 `json:"swap_bytes"`
	// Files is how many file descriptors it has open, FileLimit how many it may have.
	Files     int    `json:"files"`
	FileLimit uint64 `json:"file_limit"`
	// Connections are its TCP connections, by the remote address; nil: nobody asked for them.
	Connections []Connection `json:"connections,omitzero"`
}

// Connection is a TCP connection.
type Connection struct {
	To    string `json:"to"` // the remote address, HOST:PORT
	State string `json:"state"`
	// Unsent are bytes that the other side has not confirmed, Unread those that the process has not read.
	Unsent uint64 `json:"unsent_bytes"`
	Unread uint64 `json:"unread_bytes"`
}

// processStates are those of /proc/PID/stat.
var processStates = map[string]string{
	"R": "running", "S": "sleeping", "D": "disk", "T": "stopped", "t": "stopped", "Z": "zombie", "I": "sleeping",
}

// tcpStates are those of /proc/net/tcp, by the numbers of the kernel's tcp_states.h.
var tcpStates = map[uint64]string{
	1: "established", 2: "connecting", 3: "accepting", 4: "closing", 5: "closing", 6: "closed", 7: "closed", 8: "closed by the other side", 9: "closing", 11: "closing",
}

// listening is the state of a socket that has no other side.
const listening = 10

// Look returns what a process is doing now, and its connections if withConnections is set: on a machine with many, they take much longer
// to read than the rest. It returns an error if the process has ended or belongs to another user.
func Look(pid int, withConnections bool) (*Process, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return nil, fmt.Errorf("process %d: %w", pid, err)
	}
	stat, err := p.Stat()
	status, statusErr := p.NewStatus()
	limits, limitsErr := p.Limits()
	targets, targetsErr := p.FileDescriptorTargets()
	if err := errors.Join(err, statusErr, limitsErr, targetsErr); err != nil {
		return nil, fmt.Errorf("process %d: %w", pid, err)
	}
	found := &Process{
		PID: pid, Command: stat.Comm, State: cmp.Or(processStates[stat.State], stat.State), Threads: stat.NumThreads,
		Memory: status.VmRSS, Swap: status.VmSwap, Files: len(targets), FileLimit: limits.OpenFiles,
	}
	if withConnections {
		found.Connections, err = connections(pid, targets)
	}
	return found, err
}

// connections returns the TCP connections among a process's files. The process may have a network namespace of its own.
func connections(pid int, targets []string) ([]Connection, error) {
	sockets := map[uint64]bool{}
	for _, target := range targets {
		if text, ok := strings.CutPrefix(target, "socket:["); ok {
			if inode, err := strconv.ParseUint(strings.TrimSuffix(text, "]"), 10, 64); err == nil {
				sockets[inode] = true
			}
		}
	}
	list := []Connection{}
	if len(sockets) == 0 {
		return list, nil
	}
	fs, err := procfs.NewFS(filepath.Join(procfs.DefaultMountPoint, strconv.Itoa(pid)))
	if err != nil {
		return nil, err
	}
	// The replacement of NetTCP sees only the network namespace of this process.
	all, err := fs.NetTCP() //nolint:staticcheck
	if err != nil {
		return nil, fmt.Errorf("the connections of process %d: %w", pid, err)
	}
	if six, err := fs.NetTCP6(); err == nil { //nolint:staticcheck // a machine may have no IPv6
		all = append(all, six...)
	}
	for _, line := range all {
		if sockets[line.Inode] && line.St != listening {
			list = append(list, Connection{
				To: net.JoinHostPort(line.RemAddr.String(), strconv.FormatUint(line.RemPort, 10)), State: cmp.Or(tcpStates[line.St], fmt.Sprint("state ", line.St)),
				Unsent: line.TxQueue, Unread: line.RxQueue,
			})
		}
	}
	slices.SortFunc(list, func(a, b Connection) int { return cmp.Compare(a.To, b.To) })
	return list, nil
}
