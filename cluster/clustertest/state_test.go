package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/internal/replicas"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// TestNoStateIsLost simulates clusters whose operator drains, stops and forgets nodes and then destroys their disks, while topologies are paused
// and resumed, and agents, machines and the network fail. It fails if the last checkpoint of a topology or a savepoint is on no machine, or if a
// state does not have two replicas in the end. It takes the flags of TestHistories.
func TestNoStateIsLost(t *testing.T) {
	t.Parallel()
	destroyed, moves := 0, 0
	for seed := *first; seed < *first+(*seeds+9)/10; seed++ {
		o, err := operate(seed, "", nil)
		if err != nil {
			var lines lines
			_, _ = operate(seed, "", &lines)
			t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(lines[max(0, len(lines)-*trace):], "\n"))
		}
		destroyed, moves = destroyed+o.destroyed, moves+o.moves
	}
	t.Logf("%d histories, %d machines destroyed, %d moves of replicas", (*seeds+9)/10, destroyed, moves)
	if destroyed == 0 || moves == 0 {
		t.Error("the histories have not put any state at risk")
	}
}

// TestStateIsLostWithoutASafeguard shows that TestNoStateIsLost depends on each safeguard.
func TestStateIsLostWithoutASafeguard(t *testing.T) {
	cases.Slow(t, "hundreds of histories")
	for _, omitted := range []safeguard{drainWaits, stopWaits, repairPaused, keepLast} {
		t.Run(string(omitted), func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(100) {
				if _, err := operate(seed, omitted, nil); err != nil && strings.Contains(err.Error(), "is lost: it was on") {
					t.Logf("seed %d: %v", seed, err)
					return
				}
			}
			t.Error("no history loses state")
		})
	}
}

// operator removes machines as the manual says. It relies on the cluster's answers, and looks at the disks only to choose the riskiest machine.
type operator struct {
	*storage
	destroyed int
}

// operate simulates the history of a seed.
func operate(seed uint64, omitted safeguard, out *lines) (o *operator, err error) {
	defer catch(&err)
	w := newWorld(seed, out)
	w.storage = &storage{w: w, omitted: omitted, copies: map[*machine]map[string]*stateCopy{}}
	o = &operator{storage: w.storage}
	w.found(5+w.IntN(3), 5)
	o.tick()
	o.calm()
	for _, name := range []string{"t", "u", "v"} {
		w.request(&fsm.Submit{Name: name, Source: sources[2*w.IntN(len(sources)/2)], At: base, Status: fsm.Active})
	}
	o.await(func() bool { return len(o.ids()) == 3 })
	for range 4 {
		o.episode()
	}
	o.calm()
	for _, id := range o.ids() {
		if holders := o.holders(id); len(holders) != replicas.Wanted {
			w.wrong("%s has %d replicas in the end: %v", id, len(holders), w.truth.state.Commits[id].Nodes)
		}
	}
	return o, nil
}

// episode pauses and resumes topologies, and then removes both holders of a state in one way.
func (o *operator) episode() {
	w := o.w
	for _, t := range w.truth.state.Sorted() {
		w.request(&fsm.SetStatus{Name: t.Name, Status: pick(w, []fsm.Status{fsm.Active, fsm.Inactive})})
	}
	if w.one(3) {
		o.savepoint()
	}
	w.run(w.now + time.Second)
	id, way := pick(w, o.ids()), w.IntN(5)
	if way < 3 && w.healing {
		w.healing = false
		w.trouble()
	}
	switch way {
	case 0:
		o.inTurn(id, o.drain)
	case 1:
		o.inTurn(id, o.stop)
	case 2:
		o.drain(o.holders(id)...)
	case 3:
		o.inTurn(id, func(holder ...*machine) { // the cluster gets time between two failures
			o.calm()
			o.destroy(holder[0])
		})
	case 4:
		o.calm()
		o.outage(o.holders(id))
	}
	for len(w.machines) < 5 || len(w.machines) < 8 && w.one(3) {
		w.addMachine().startAgent()
	}
}

// inTurn calls remove for each holder that a state has now.
func (o *operator) inTurn(id string, remove func(...*machine)) {
	for _, m := range o.holders(id) {
		remove(m)
	}
}

// savepoint takes a savepoint that is on one node at first.
func (o *operator) savepoint() {
	o.number++
	id, m := fmt.Sprint("saved-", o.number), o.holders(pick(o.w, o.ids()))[0]
	o.w.request(&fsm.BeginSavepoint{Savepoint: fsm.Savepoint{ID: id, Topology: "t", Reason: fsm.Requested}})
	o.write(m, id, o.number)
	o.w.request(&fsm.CompleteSavepoint{ID: id, Number: o.number, Nodes: []string{m.id}})
}

// calm ends the faults, and gives the cluster time to restore the replicas.
func (o *operator) calm() {
	w := o.w
	w.healing = true
	clear(w.cut)
	for _, m := range w.machines {
		m.boot()
		m.startAgent()
	}
	w.run(w.now + aftermath)
	for _, m := range w.machines {
		w.request(&fsm.DrainNode{ID: m.id})
	}
	w.run(w.now + replicas.Grace + 15*time.Second)
}

// await lets time pass until a condition holds. It returns false if that takes more than a minute.
func (o *operator) await(so func() bool) bool {
	for limit := o.w.now + time.Minute; !so(); o.w.run(o.w.now + 200*time.Millisecond) {
		if o.w.now > limit {
			return false
		}
	}
	return true
}

// leading returns the loop of the leader whose state is up to date, as the agent makes sure before it answers; nil: there is none.
func (o *operator) leading() *leaderLoop {
	for _, m := range o.w.machines {
		if a := m.agent; a != nil && a.leaderLoop != nil && a.log.state.Revision == o.w.truth.state.Revision && a.frozen <= o.w.now {
			return a.leaderLoop
		}
	}
	return nil
}

// vacated reports whether the leader says that a node may leave, and whether every state then has two replicas.
func (o *operator) vacated(m *machine, wait safeguard) (done, safe bool) {
	d := o.leading()
	if d == nil || d.leader.WorkersByNode()[m.id] > 0 {
		return false, false
	}
	if health := d.replicas().Nodes[m.id].Health; health != replicas.Draining && health != replicas.Leaving {
		return false, false
	}
	duties := d.mover.Duties(d.replicas(), m.id)
	if o.omitted == wait {
		duties = nil
	}
	return !slices.ContainsFunc(duties, func(d replicas.Duty) bool { return d.Moving }), len(duties) == 0
}

// leave destroys each of some machines as soon as the leader says that this is safe.
func (o *operator) leave(machines []*machine, wait safeguard) {
	left := slices.Clone(machines)
	o.await(func() bool {
		left = slices.DeleteFunc(left, func(m *machine) bool {
			done, safe := o.vacated(m, wait)
			if done && safe {
				o.destroy(m)
			}
			return done
		})
		return len(left) == 0
	})
}

func (o *operator) drain(machines ...*machine) {
	for _, m := range machines {
		o.w.request(&fsm.DrainNode{ID: m.id, Draining: true})
	}
	o.leave(machines, drainWaits)
}

// stop scales the cluster down, as a platform does with containers.
func (o *operator) stop(machines ...*machine) {
	for _, m := range machines {
		if m.agent != nil {
			m.agent.stop = message.HandsOver
		}
	}
	o.leave(machines, stopWaits)
	for _, m := range machines {
		m.killAgent()
		m.startAgent()
	}
}

// outage turns machines off. Those that the cluster then forgets, on request or by itself, are destroyed; the others come back.
func (o *operator) outage(machines []*machine) {
	w := o.w
	for _, m := range machines {
		m.crash()
	}
	if w.run(w.now + 2*message.SilenceOf); w.one(2) {
		for _, m := range machines {
			if d := o.leading(); d != nil && !d.leader.Alive(d.a.clock(), m.id) && (o.omitted == keepLast || len(d.replicas().LastHeld(m.id)) == 0) {
				w.request(&fsm.RemoveNode{ID: m.id})
			}
		}
	}
	w.run(w.now + 2*reapAfter)
	for _, m := range machines {
		if w.truth.state.Nodes[m.id] == nil {
			o.destroy(m)
		}
		m.boot()
	}
}

// destroy takes a machine and its disk away, unless the log would lose its quorum.
func (o *operator) destroy(m *machine) {
	if m.dispensable() {
		m.destroy()
		o.destroyed++
		o.check()
	}
}
