package leading

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/leader"
	"github.com/gstorm/gstorm/internal/sys/clock"
)

// Summary returns everything that is known about a topology except its counts.
func (l *Loop) Summary(state *fsm.State, t *fsm.Topology) api.TopologyStatus {
	s := api.TopologyStatus{
		Topology: api.Topology{
			Name: t.Name, ID: t.ID, Status: t.Status, Version: t.Version, Submitted: t.Submitted, By: t.By, Workers: len(t.Placement.Workers),
		},
		Bundle: t.Source.Bundle, File: t.Source.File,
	}
	if p, err := l.member.Plans.Of(t); err == nil {
		s.Tasks, s.Components = len(p.Tasks), len(p.Components)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	s.Problems, s.Lack = slices.Clone(l.problems[t.Name]), l.lacks[t.Name]
	s.Stateful = state.HasCheckpoint(t.ID)
	if b := state.BucketOf(t.ID); b != nil {
		s.Bucket = b.URL
	} else if t.Transition != nil {
		s.Bucket = t.Transition.Bucket
	}
	for _, part := range []string{"/bucket", "/letters"} {
		if why := l.blocked[t.ID+part]; why != "" {
			s.Problems = append(s.Problems, why)
		}
	}
	if why := l.blocked[t.ID]; why != "" && t.Transition != nil {
		s.Problems = append(s.Problems, why)
	}
	if l.leader == nil {
		return s
	}
	ready, up := 0, 0 // number of workers, and of tasks
	unready := ""
	for _, w := range t.Placement.Workers {
		entry := api.Worker{ID: w.ID, Node: w.Node, Tasks: w.Tasks}
		if n := state.Nodes[w.Node]; n != nil {
			entry.NodeName = n.Name
		}
		if q, ok := l.leader.Worker(t.ID, w.ID); ok {
			entry.Running, entry.Ready, entry.PID, entry.Address = true, q.Ready, q.PID, q.Address
			s.Running++
			unready = cmp.Or(unready, q.Unready)
			if entry.Migrated = q.Migrated; q.Refusal != "" && !t.Resting() {
				entry.Refusal = q.Refusal
				s.Problems = append(s.Problems, fmt.Sprintf("worker %d at %s does not start: %s", w.ID, entry.NodeName, q.Refusal))
			}
			if q.Ready {
				ready++
				up += len(w.Tasks)
			} else {
				up += q.Up
			}
		}
		report, _ := l.leader.Node(w.Node)
		for _, r := range report.Workers {
			if r.Topology == t.ID && r.Worker == w.ID {
				entry.Restarts, entry.Doing, entry.Problem, entry.Stuck = r.Restarts, r.Doing, r.Problem, r.Stuck && l.leader.Last(clock.Now(), state, t, w.ID)
				if r.LostLines > 0 {
					s.Problems = append(s.Problems, fmt.Sprintf("worker %d at %s: %d lines of its log could not be written", w.ID, entry.NodeName, r.LostLines))
				}
				if problem := workerProblem(&entry, r.Failures); problem != "" {
					s.Problems = append(s.Problems, problem)
				}
			}
		}
		s.Nodes = append(s.Nodes, entry)
	}
	s.Problems = append(s.Problems, l.disks(state, t)...)
	s.Problems = append(s.Problems, avoided(state, l.leader.Avoided(clock.Now(), t))...)
	unusable := l.addReplicas(state, &s)
	s.State = describe(t, &s, ready, up, unready)
	if unusable && t.Status != fsm.Killed {
		s.State = "stopped, because its state is damaged"
	}
	return s
}

// workerProblem says why a worker keeps failing or does not run, or returns "". failures is that of message.WorkerReport.
func workerProblem(w *api.Worker, failures int) string {
	switch {
	case failures > 0:
		return fmt.Sprintf("worker %d at %s: it keeps failing, %d times so far: %s", w.ID, w.NodeName, failures, w.Problem)
	case w.Problem != "" && !w.Running:
		return fmt.Sprintf("worker %d at %s: %s", w.ID, w.NodeName, w.Problem)
	}
	return ""
}

// disks returns a message for each of a topology's nodes whose disk is full or nearly full. l.mu is held.
func (l *Loop) disks(state *fsm.State, t *fsm.Topology) (problems []string) {
	seen := map[string]bool{}
	for _, w := range t.Placement.Workers {
		r, known := l.leader.Node(w.Node)
		if !known || !r.Disk.Low() || seen[w.Node] || state.Nodes[w.Node] == nil {
			continue
		}
		seen[w.Node] = true
		how := "will soon be full"
		if r.Disk.Full() {
			how = "is full"
		}
		problems = append(problems, fmt.Sprintf("the disk of %s %s: %s are free", state.Nodes[w.Node].Name, how, r.Disk))
	}
	return problems
}

// avoided returns a message for each node that a topology avoids, with the reason.
func avoided(state *fsm.State, list []leader.Avoided) (problems []string) {
	for _, a := range list {
		name := a.Node
		if n := state.Nodes[a.Node]; n != nil {
			name = n.Name
		}
		if a.Stays != 0 {
			problems = append(problems, fmt.Sprintf("worker %d can't start at %s, and no other node can take it: the node tries again until it starts", a.Stays, name))
			continue
		}
		problems = append(problems, fmt.Sprintf("%s is avoided for another %s, because a worker could not start there: %s", name, roundUp(a.For), a.Why))
	}
	return problems
}

// roundUp formats a duration in full minutes, or in full seconds if it is at most a minute.
func roundUp(d time.Duration) string {
	if d > time.Minute {
		return fmt.Sprintf("%d min", (d+time.Minute-1)/time.Minute)
	}
	return fmt.Sprintf("%d s", (d+time.Second-1)/time.Second)
}

// describe returns the state of a topology in words. ready is how many of its workers are ready, up how many of its tasks. unready is
// message.Progress.Unready of one of them.
func describe(t *fsm.Topology, s *api.TopologyStatus, ready, up int, unready string) string {
	switch {
	case t.Status == fsm.Killed && s.Workers == 0:
		return "ended"
	case t.Status == fsm.Killed:
		return "ending"
	case t.Placement.Moving:
		return "finishing its tuples before it moves to other workers"
	case t.Resting():
		return "finishing its tuples before it restarts with other tasks or another program"
	case t.Transition != nil && t.Transition.From != "" && !t.Transition.IfNeeded:
		return "restoring savepoint " + t.Transition.From
	case s.Workers == 0:
		return "waiting to be placed"
	case slices.ContainsFunc(s.Nodes, func(w api.Worker) bool { return w.Refusal != "" }):
		return "not starting, because its state can't be migrated"
	case slices.ContainsFunc(s.Nodes, func(w api.Worker) bool { return w.Migrated > 0 && !w.Ready }):
		return "starting, migrating its state"
	case ready < s.Workers && up > 0:
		return fmt.Sprintf("starting, %d of %d tasks are ready", up, s.Tasks)
	case ready < s.Workers:
		return fmt.Sprintf("starting, %d of %d workers are ready", ready, s.Workers)
	case unready != "":
		return "not ready: " + unready
	case t.Status == fsm.Inactive:
		return "inactive"
	}
	return "running"
}

// Preview fills in where a topology of a supposed state would run, and which problems it would have.
func (l *Loop) Preview(supposed *fsm.State, name string, o *api.Outlook) error {
	t := supposed.Topologies[name]
	l.mu.Lock()
	if l.leader == nil {
		l.mu.Unlock()
		return web.ErrNoLeader
	}
	place, problems := l.leader.Preview(clock.Now(), time.Now(), supposed, t)
	l.mu.Unlock()
	o.Problems = problems
	if place == nil {
		return nil
	}
	for _, w := range place.Workers {
		entry := api.Worker{ID: w.ID, Node: w.Node, Tasks: w.Tasks}
		if n := supposed.Nodes[w.Node]; n != nil {
			entry.NodeName = n.Name
		}
		o.Workers = append(o.Workers, entry)
	}
	p, err := control.Plan(t)
	if err != nil {
		return err
	}
	o.Components = map[string][]int{}
	for i := range p.Components {
		o.Components[p.Components[i].ID] = p.Components[i].TaskIDs
	}
	return nil
}
