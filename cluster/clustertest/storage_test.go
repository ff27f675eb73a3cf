package clustertest

import (
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/internal/replicas"
	"github.com/gstorm/gstorm/cluster/leader"
)

// storage models what package keeper does with the disks of the machines. Where replicas go is decided by the real code.
type storage struct {
	w       *world
	omitted safeguard
	copies  map[*machine]map[string]*stateCopy // by the id of the state
	number  uint64                             // of the last checkpoint that was begun
	moves   int                                // number of moves that have succeeded
}

// stateCopy is the directory of a state on a machine.
type stateCopy struct {
	has  map[uint64]bool // the checkpoints that can be read from it
	used time.Duration
}

// safeguard is a protection of state that a history can leave out, to show that the simulation notices.
type safeguard string

const (
	drainWaits   safeguard = "a drain waits for the replicas"
	stopWaits    safeguard = "a stopping agent waits for the replicas"
	repairPaused safeguard = "replicas of paused topologies are restored"
	keepLast     safeguard = "the last holder is not forgotten"
)

const (
	staleAfter = 30 * time.Second // as in package keeper
	reapAfter  = 20 * time.Second
)

func (s *storage) has(m *machine, id string, number uint64) bool {
	c := s.copies[m][id]
	return c != nil && c.has[number]
}

func (s *storage) write(m *machine, id string, number uint64) {
	if s.copies[m] == nil {
		s.copies[m] = map[string]*stateCopy{}
	}
	if s.copies[m][id] == nil {
		s.copies[m][id] = &stateCopy{has: map[uint64]bool{}}
	}
	s.copies[m][id].has[number], s.copies[m][id].used = true, s.w.now
}

// ids returns the ids of the states with a checkpoint.
func (s *storage) ids() []string {
	state := &s.w.truth.state
	return slices.DeleteFunc(slices.Sorted(maps.Keys(state.Commits)), func(id string) bool { return !state.HasCheckpoint(id) })
}

// holders returns the machines that the log names for a state, and that really have its last checkpoint.
func (s *storage) holders(id string) (list []*machine) {
	kept := s.w.truth.state.Commits[id]
	for _, node := range kept.Nodes {
		if m := s.w.machine(node); m != nil && s.has(m, id, kept.Number) {
			list = append(list, m)
		}
	}
	return list
}

// check ends the history if a state is lost.
func (s *storage) check() {
	for _, id := range s.ids() {
		if len(s.holders(id)) == 0 {
			s.w.wrong("the state of %s is lost: it was on %v", id, s.w.truth.state.Commits[id].Nodes)
		}
	}
}

// reaches reports whether the agents of two machines can talk now.
func (w *world) reaches(a, b *machine) bool {
	awake := func(m *machine) bool { return m != nil && m.agent != nil && m.agent.frozen <= w.now }
	return awake(a) && awake(b) && !w.cut[[2]*machine{a, b}] && !w.cut[[2]*machine{b, a}]
}

// decide sends a command from a machine to the leader. done may never be called.
func (s *storage) decide(from *machine, c fsm.Command, done func(ok bool)) {
	a := from.agent
	a.toLeader(a.leaderHint(), from, func(d *leaderLoop) {
		d.a.propose(c, false, func(known bool, err error) { done(known && err == nil) })
	}, func(string) { done(false) })
}

// tick takes the checkpoints of the running topologies, and removes stale copies, again and again.
func (s *storage) tick() {
	w := s.w
	for _, t := range w.truth.state.Sorted() {
		if running := w.truth.running[t.ID]; t.Status == fsm.Active && len(running) > 0 && running[0].holds() {
			s.checkpoint(t, running[0].m)
		}
	}
	for _, id := range s.ids() {
		for _, m := range w.machines {
			c, confirming := s.copies[m][id], slices.DeleteFunc(s.holders(id), func(o *machine) bool { return !w.reaches(m, o) })
			if c != nil && w.now-c.used > staleAfter && len(confirming) >= 2 && !slices.Contains(w.truth.state.Commits[id].Nodes, m.id) {
				delete(s.copies[m], id)
			}
		}
	}
	s.check()
	w.after(w.between(500*time.Millisecond, time.Second), s.tick)
}

// checkpoint writes a checkpoint of a worker's machine to the holders that answer. Only the first one chooses a second node by itself, so that
// all later replicas are the leader's work.
func (s *storage) checkpoint(t *fsm.Topology, worker *machine) {
	w, kept := s.w, s.w.truth.state.Commits[t.ID]
	if kept == nil {
		w.request(&fsm.Commit{Topology: t.ID, Shape: t.Shape})
		return
	}
	to := slices.Compact([]*machine{worker, pick(w, w.machines)})
	if kept.Number > 0 {
		to = s.holders(t.ID)
	}
	if to = slices.DeleteFunc(to, func(m *machine) bool { return !w.reaches(m, m) || m != worker && w.cut[[2]*machine{worker, m}] }); len(to) == 0 {
		return
	}
	s.number++
	c := &fsm.Commit{Topology: t.ID, After: kept.Number, Number: s.number, ByHolder: true}
	for _, m := range to {
		if w.reaches(to[0], m) {
			s.write(m, t.ID, s.number)
			c.Nodes = append(c.Nodes, m.id)
		}
	}
	s.decide(to[0], c, func(bool) {})
}

func (d *leaderLoop) replicas() *replicas.View {
	return d.leader.Replicas(d.a.clock(), d.a.log.state, nil)
}

// lookAfter is what a leader does for the replicas: it starts moves, and forgets the nodes that have been lost for long.
func (s *storage) lookAfter(d *leaderLoop) {
	state := d.a.log.state
	if s.omitted == keepLast {
		state = state.WithoutState()
	}
	for _, c := range d.leader.Departures(d.a.clock(), d.a.m.clock.date(s.w.now), state, leader.AbsentNodes{Reap: reapAfter}) {
		d.a.propose(c, false, func(bool, error) {})
	}
	for _, move := range d.mover.Next(d.a.clock(), d.replicas()) {
		s.w.tell("%s orders %+v", d.a.m.id, move)
		ended := false
		done := func(ok bool) {
			if ended {
				return
			}
			ended = true
			problem := "it has failed"
			if ok {
				problem, s.moves = "", s.moves+1
			}
			d.mover.Done(d.a.clock(), move.ID, problem)
		}
		took := s.w.between(10*time.Millisecond, 3*time.Second)
		s.w.after(took, func() { s.move(d.a.m, move, done) })
		s.w.after(took+5*time.Second, func() { done(false) })
	}
}

// move is the end of a move, when the copies have caught up.
func (s *storage) move(ordering *machine, move replicas.Move, done func(ok bool)) {
	w := s.w
	from, kept := w.machine(move.From), w.truth.state.Commits[move.ID]
	t, err := w.truth.state.ByID(move.ID)
	paused := err != nil || t.Status != fsm.Active
	if !w.reaches(ordering, from) || !s.has(from, move.ID, kept.Number) || s.omitted == repairPaused && paused {
		done(false)
		return
	}
	for _, node := range move.To {
		if !w.reaches(from, w.machine(node)) {
			done(false)
			return
		}
		s.write(w.machine(node), move.ID, kept.Number)
	}
	s.decide(from, &fsm.Commit{Topology: move.ID, After: kept.Number, Number: kept.Number, Nodes: move.To, Only: true}, done)
}
