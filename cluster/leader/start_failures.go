package leader

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/lease"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

const (
	// maxFailedStarts is how often in a row a worker may fail to start on a node before the topology avoids the node.
	maxFailedStarts = 3
	// avoidFor is how long a topology avoids a node the first time. The time doubles each further time, up to avoidLongest.
	avoidFor     = 5 * time.Minute
	avoidLongest = time.Hour
	// maxWhy is the maximum length in bytes of a stored reason.
	maxWhy = 300
)

// startFailures has the failed starts of workers, as agents report them, and the nodes that topologies avoid because of them. It
// is not replicated: a new leader counts from its first reports on.
type startFailures struct {
	workers map[lease.Worker]*startCount
	avoided map[avoidance]*avoided
}

// startCount counts the failed starts of a worker on its node.
type startCount struct {
	node  string
	ended int // number of failed starts, as the agent counts them
	from  int // how many of these no longer count
}

// avoidance identifies a node that a topology avoids. It is for one shape of the topology, because another shape may be another
// program, which is tried again everywhere.
type avoidance struct {
	topology string
	shape    uint64
	node     string
}

type avoided struct {
	times int
	until time.Duration
	last  int // value of startCount.ended of the worker that caused the avoidance
	why   string
}

func newStartFailures() *startFailures {
	return &startFailures{workers: map[lease.Worker]*startCount{}, avoided: map[avoidance]*avoided{}}
}

// report takes an agent's report about a worker of a topology.
func (f *startFailures) report(now time.Duration, node string, of *fsm.Topology, r *message.WorkerReport) {
	if !slices.ContainsFunc(of.Placement.Workers, func(w fsm.Worker) bool { return w.ID == r.Worker && w.Node == node }) {
		return // the worker is no longer placed on this node
	}
	failing := !r.Running && r.Problem != ""
	ended := r.Restarts
	if failing {
		ended++
	}
	id := lease.Worker{Topology: of.ID, ID: r.Worker}
	is := f.workers[id]
	switch {
	case is == nil:
		is = &startCount{node: node, from: ended}
		if failing {
			is.from--
		}
		f.workers[id] = is
	case ended < is.ended: // the agent counts from 0 again, because it was restarted or has prepared the worker successfully
		is.from = 0
	}
	is.ended = ended
	if !failing || is.ended-is.from < maxFailedStarts {
		return
	}
	key := avoidance{of.ID, of.Placement.Shape, node}
	a := f.avoided[key]
	if a == nil {
		a = &avoided{}
		f.avoided[key] = a
	}
	if now < a.until || a.times > 0 && a.last == ended {
		return
	}
	a.times++
	a.until = now + backoff.Policy{First: avoidFor, Max: avoidLongest}.Delay(a.times)
	a.last, a.why = ended, why(r)
}

// why returns a worker's problem in one line: how it ended, and the last line of its output.
func why(r *message.WorkerReport) string {
	lines := strings.Split(strings.TrimSpace(r.Problem), "\n")
	text := strings.TrimSpace(lines[0])
	if last := strings.TrimSpace(lines[len(lines)-1]); len(lines) > 1 {
		text += ": " + last
	}
	return strings.ToValidUTF8(text[:min(len(text), maxWhy)], "")
}

// ready notes that a worker has started. If it ends after that, this is not a failed start.
func (f *startFailures) ready(id lease.Worker) {
	if is := f.workers[id]; is != nil {
		is.from = is.ended + 1
	}
}

// changed makes all topologies try a node again, because something about the node has changed.
func (f *startFailures) changed(node string) {
	for _, is := range f.workers {
		if is.node == node {
			is.from = is.ended
		}
	}
	maps.DeleteFunc(f.avoided, func(a avoidance, _ *avoided) bool { return a.node == node })
}

// moved makes the next shape of a moving topology avoid the same nodes, because it is the same program.
func (f *startFailures) moved(t *fsm.Topology) {
	for key, a := range f.avoided {
		if key.topology == t.ID && key.shape == t.Placement.Shape {
			f.avoided[avoidance{t.ID, t.Shape, key.node}] = a
		}
	}
}

// startProblems returns the nodes where a topology's workers could not start, and the workers that are still placed on one of them and
// fail there.
func (f *startFailures) startProblems(now time.Duration, of *fsm.Topology) (found control.StartProblems) {
	for key, a := range f.avoided {
		if key.topology == of.ID && key.shape == of.Placement.Shape && now < a.until {
			found.Avoid = append(found.Avoid, key.node)
		}
	}
	if len(found.Avoid) == 0 {
		return found
	}
	for _, w := range of.Placement.Workers {
		is := f.workers[lease.Worker{Topology: of.ID, ID: w.ID}]
		if is != nil && is.ended-is.from >= maxFailedStarts && slices.Contains(found.Avoid, w.Node) {
			found.Failing = append(found.Failing, w.ID)
		}
	}
	return found
}

// startProblems is like startFailures.startProblems, but adds the nodes whose disk is full, so that topologies avoid them too.
func (l *Leader) startProblems(now time.Duration, t *fsm.Topology) control.StartProblems {
	found := l.failures.startProblems(now, t)
	for id, n := range l.nodes {
		if n.Disk.Full() && !slices.Contains(found.Avoid, id) {
			found.Avoid = append(found.Avoid, id)
		}
	}
	slices.Sort(found.Avoid)
	return found
}

// forget drops the entries of topologies, shapes and workers that no longer exist.
func (f *startFailures) forget(s *fsm.State) {
	maps.DeleteFunc(f.workers, func(id lease.Worker, _ *startCount) bool {
		of, err := s.ByID(id.Topology)
		return err != nil || !slices.ContainsFunc(of.Placement.Workers, func(w fsm.Worker) bool { return w.ID == id.ID })
	})
	maps.DeleteFunc(f.avoided, func(a avoidance, _ *avoided) bool {
		of, err := s.ByID(a.topology)
		return err != nil || of.Shape != a.shape && of.Placement.Shape != a.shape
	})
}

// Avoided is a node that a topology avoids because its workers could not be started there.
type Avoided struct {
	Node string        // id of the node
	For  time.Duration // remaining time
	Why  string        // how the last start failed
	// Stays is a worker that is still tried there, because no other node can take it. 0: there is none.
	Stays int
}

// Last reports whether a worker that can't start has no other node to go to.
func (l *Leader) Last(now time.Duration, s *fsm.State, t *fsm.Topology, worker int) bool {
	if slices.Contains(l.failures.startProblems(now, t).Failing, worker) {
		return true // otherwise it would have been moved
	}
	open := 0
	for id, n := range s.Nodes {
		if n.Slots > 0 && !n.Draining && l.Alive(now, id) {
			open++
		}
	}
	return open < 2
}

// Avoided returns the nodes that a topology avoids, sorted by id.
func (l *Leader) Avoided(now time.Duration, t *fsm.Topology) (list []Avoided) {
	failing := l.failures.startProblems(now, t).Failing
	for key, a := range l.failures.avoided {
		if key.topology != t.ID || key.shape != t.Placement.Shape || now >= a.until {
			continue
		}
		entry := Avoided{Node: key.node, For: a.until - now, Why: a.why}
		for _, w := range t.Placement.Workers {
			if w.Node == key.node && slices.Contains(failing, w.ID) {
				entry.Stays = w.ID
			}
		}
		list = append(list, entry)
	}
	slices.SortFunc(list, func(a, b Avoided) int { return cmp.Compare(a.Node, b.Node) })
	return list
}
