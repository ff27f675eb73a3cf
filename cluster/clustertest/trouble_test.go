package clustertest

import (
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// trouble causes faults, again and again.
func (w *world) trouble() {
	if w.healing {
		return
	}
	m := pick(w, w.machines)
	switch w.IntN(15) {
	case 0, 1:
		w.partition()
	case 2, 3:
		m.killAgent()
		w.after(w.between(200*time.Millisecond, 6*time.Second), m.startAgent)
	case 4:
		if m.agent != nil {
			d := w.between(200*time.Millisecond, 9*time.Second)
			w.tell("%s: the agent is frozen for %s", m.id, d)
			m.agent.freeze(d)
		}
	case 5:
		m.freeze(w.between(200*time.Millisecond, 9*time.Second))
	case 6:
		if !m.down {
			m.crash()
			w.after(w.between(500*time.Millisecond, 12*time.Second), m.boot)
		}
	case 7:
		if w.storage == nil { // otherwise the operator decides which disks are lost
			m.lose()
		}
	case 9:
		if w.storage == nil {
			m.fill()
		}
	case 8: // the leader has faults more often
		for _, m := range w.machines {
			if m.agent != nil && m.agent.leaderLoop != nil {
				m.agent.freeze(w.between(200*time.Millisecond, 5*time.Second))
			}
		}
	default:
		w.hurt(m)
	}
	w.after(w.between(0, 2*w.unrest), w.trouble)
}

// hurt causes a fault in one of the machine's workers.
func (w *world) hurt(m *machine) {
	if len(m.workers) == 0 {
		return
	}
	p := m.workers[pick(w, sortedKeys(m.workers))]
	switch w.IntN(3) {
	case 0:
		p.freeze(w.between(100*time.Millisecond, 9*time.Second))
	default:
		p.die("it is killed")
	}
}

// boot starts a machine that has crashed.
func (m *machine) boot() {
	if m.down && !m.lost {
		m.w.tell("%s is there again", m.id)
		m.down = false
		m.startAgent()
	}
}

// lose destroys a machine if the cluster can survive that. Another machine takes its place.
func (m *machine) lose() {
	w := m.w
	if !m.dispensable() {
		return
	}
	m.destroy()
	w.after(w.between(0, 5*time.Second), func() { w.addMachine().startAgent() })
}

// destroy takes a machine and its disk away.
func (m *machine) destroy() {
	w := m.w
	w.tell("%s is lost with its disk", m.id)
	if !m.down {
		m.crash()
	}
	m.lost = true
	for i, o := range w.machines {
		if o == m {
			w.machines = append(w.machines[:i:i], w.machines[i+1:]...)
		}
	}
}

// dispensable reports whether a majority of the voters can write without this machine, whichever member's view of the voters is
// right.
func (m *machine) dispensable() bool {
	for _, o := range m.w.machines {
		left, voters := 0, 0
		for _, member := range o.disk.members {
			if member.Voter {
				voters++
				if other := m.w.machine(member.ID); member.ID != m.id && other != nil && !other.disk.full {
					left++
				}
			}
		}
		if voters > 0 && 2*left <= voters {
			return false
		}
	}
	return true
}

// fill fills the machine's disk if the cluster can survive that. The disk stays full when the other faults end, because the
// cluster must continue without help. Only one disk is full at a time.
func (m *machine) fill() {
	for _, o := range m.w.machines {
		if o.disk.full {
			if m.w.one(2) {
				m.w.tell("%s: there is room on the disk again", o.id)
				o.disk.full = false
			}
			return
		}
	}
	if m.dispensable() {
		m.w.tell("%s: the disk is full", m.id)
		m.disk.full = true
	}
}

// heal ends all faults.
func (w *world) heal() {
	w.tell("all heals")
	w.healing = true
	clear(w.cut)
	for _, m := range w.machines {
		m.boot()
		m.startAgent()
	}
	w.undrain()
}

// undrain makes sure that there is enough space: all machines except one accept workers.
func (w *world) undrain() {
	w.after(5*time.Second, func() {
		kept := false
		for _, m := range w.machines {
			if n := w.truth.state.Nodes[m.id]; n != nil && n.Draining {
				if kept {
					w.request(&fsm.DrainNode{ID: m.id})
					w.undrain()
					return
				}
				kept = true
			}
		}
	})
}
