package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
)

// machine is a machine with its clock, its disk and its processes.
type machine struct {
	w       *world
	id      string
	clock   clock
	disk    *disk
	node    fsm.Node
	agent   *agent           // nil: not running
	workers map[key]*process // each holds the lock of its folder
	pids    int
	down    bool
	lost    bool // with its disk: it never comes back
}

// key identifies a worker.
type key struct {
	topology string
	worker   int
}

func (w *world) addMachine() *machine {
	w.made++
	m := &machine{w: w, id: fmt.Sprintf("n%d", w.made), clock: newClock(w), disk: &disk{}, workers: map[key]*process{}}
	m.node = fsm.Node{ID: m.id, Name: m.id, Slots: 10, Version: "1", Protocol: fsm.Protocol(&fsm.Commit{Only: true})}
	w.machines = append(w.machines, m)
	return m
}

// machine returns the machine with this name, or nil if it no longer exists.
func (w *world) machine(id string) *machine {
	for _, m := range w.machines {
		if m.id == id {
			return m
		}
	}
	return nil
}

// startAgent starts the agent, which adopts the workers of an earlier agent.
func (m *machine) startAgent() {
	if m.agent != nil || m.down || m.lost {
		return
	}
	m.w.tell("%s: the agent starts", m.id)
	a := &agent{actor: actor{w: m.w, m: m}, restarts: map[key]*restart{}, pids: map[key]int{}}
	m.agent = a
	a.log = newMember(a, m.disk)
	a.after(m.w.between(0, message.ReportEvery), a.reportAgain)
}

// killAgent ends the agent. The workers continue.
func (m *machine) killAgent() {
	if m.agent == nil {
		return
	}
	m.w.tell("%s: the agent is dead", m.id)
	if m.w.one(2) && !m.disk.full {
		m.agent.log.save()
	}
	m.agent.dead = true
	m.agent = nil
}

// crash ends all processes of the machine.
func (m *machine) crash() {
	m.w.tell("%s: crash", m.id)
	m.killAgent()
	for _, k := range sortedKeys(m.workers) {
		m.workers[k].die("the machine has crashed")
	}
	m.down = true
}

// freeze stops all processes of the machine for a while.
func (m *machine) freeze(d time.Duration) {
	m.w.tell("%s: frozen for %s", m.id, d)
	if m.agent != nil {
		m.agent.freeze(d)
	}
	for _, k := range sortedKeys(m.workers) {
		m.workers[k].freeze(d)
	}
}

func sortedKeys[T any](of map[key]T) []key {
	keys := make([]key, 0, len(of))
	for k := range of {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b key) int {
		if a.topology != b.topology {
			return strings.Compare(a.topology, b.topology)
		}
		return a.worker - b.worker
	})
	return keys
}
