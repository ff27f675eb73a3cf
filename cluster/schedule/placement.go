package schedule

import (
	"cmp"
	"container/heap"
	"fmt"
	"maps"
	"slices"
)

// placement is the state of the scheduler for one topology.
type placement struct {
	*Topology
	cluster    *cluster
	components map[int]*Component // by task id
	workers    []*worker          // sorted by id
	next       int
	onNode     map[*host]int // number of the topology's workers
	unplaced   map[*Component][]int
	covered    map[*Component]bool // a worker is on a node with the component's tags, or there is no free node with them
	avoiding   bool                // the nodes in Avoid get no new tasks
}

// worker is a Worker whose tasks are being chosen.
type worker struct {
	id    int
	host  *host
	tasks map[*Component][]int
	total int
	fresh bool // newly opened: nothing of it runs yet
}

func newPlacement(c *cluster, t *Topology) *placement {
	p := &placement{
		Topology: t, cluster: c, components: map[int]*Component{}, next: t.NextWorker,
		onNode: map[*host]int{}, unplaced: map[*Component][]int{}, covered: map[*Component]bool{},
	}
	for i := range t.Components {
		for _, task := range t.Components[i].Tasks {
			p.components[task] = &t.Components[i]
		}
	}
	return p
}

// keep takes over the previous placement as far as it can stay. The other tasks remain to be placed.
func (p *placement) keep() {
	placed := map[int]bool{}
	for _, before := range p.Placement {
		p.next = max(p.next, before.ID+1)
		h := p.cluster.byID[before.Node]
		if h == nil || h.Draining || h.workers >= h.Slots || p.Apart > 0 && p.onNode[h] >= p.Apart {
			continue
		}
		w := &worker{id: before.ID, host: h, tasks: map[*Component][]int{}}
		for _, task := range before.Tasks {
			c := p.components[task]
			if c == nil || placed[task] || !h.has(c.Tags) || !h.roomFor(c) {
				continue
			}
			placed[task] = true
			p.give(w, c, task)
		}
		if w.total > 0 {
			p.open(w)
		}
	}
	slices.SortFunc(p.workers, func(a, b *worker) int { return cmp.Compare(a.id, b.id) })
	for i := range p.Components {
		c := &p.Components[i]
		for _, task := range c.Tasks {
			if !placed[task] {
				p.unplaced[c] = append(p.unplaced[c], task)
			}
		}
	}
}

func (p *placement) open(w *worker) {
	p.workers = append(p.workers, w)
	p.onNode[w.host]++
	w.host.workers++
}

func (p *placement) give(w *worker, c *Component, task int) {
	w.tasks[c] = append(w.tasks[c], task)
	w.total++
	w.host.add(c, 1)
}

// take removes the last task of a component from a worker.
func (p *placement) take(w *worker, c *Component) int {
	list := w.tasks[c]
	task := list[len(list)-1]
	w.tasks[c] = list[:len(list)-1]
	w.total--
	w.host.add(c, -1)
	return task
}

// decide places the tasks that keep has left. It first tries to do without the nodes in Avoid. If not all tasks have a place
// then, it ignores Avoid and Failing.
func (p *placement) decide() Result {
	if len(p.Avoid) == 0 {
		return p.complete()
	}
	p.giveUp()
	t := *p.Topology
	t.Placement = slices.DeleteFunc(slices.Clone(t.Placement), func(w Worker) bool {
		return slices.Contains(t.Failing, w.ID) && slices.Contains(t.Avoid, w.Node)
	})
	without := newPlacement(p.cluster, &t)
	without.avoiding = true
	without.keep()
	if r := without.complete(); len(r.Unplaced) == 0 {
		return r
	}
	without.giveUp()
	again := newPlacement(p.cluster, p.Topology)
	again.keep()
	return again.complete()
}

// shut reports whether a node takes no new tasks of the topology.
func (p *placement) shut(h *host) bool {
	return h.Closed || p.avoiding && slices.Contains(p.Avoid, h.ID)
}

// complete places the tasks that keep has left.
func (p *placement) complete() Result {
	p.closeSurplus()
	grown := p.openMissing()
	if grown {
		p.placeTasks(func(w *worker) bool { return w.fresh })
	}
	p.placeTasks(func(*worker) bool { return true })
	if grown && len(p.workers) > len(p.Placement) {
		p.share()
	}
	p.closeEmpty()
	return p.result()
}

// wanted returns how many workers the topology should have.
func (p *placement) wanted() int { return min(max(p.Workers, 1), len(p.components)) }

// closeSurplus closes workers if there are more than wanted: first those with the fewest tasks, among equals the youngest.
func (p *placement) closeSurplus() {
	surplus := len(p.workers) - p.wanted()
	if surplus <= 0 {
		return
	}
	byTasks := slices.Clone(p.workers)
	slices.SortFunc(byTasks, func(a, b *worker) int { return cmp.Or(cmp.Compare(a.total, b.total), cmp.Compare(b.id, a.id)) })
	for _, w := range byTasks[:surplus] {
		for i := range p.Components {
			c := &p.Components[i]
			for len(w.tasks[c]) > 0 {
				p.unplaced[c] = append(p.unplaced[c], p.take(w, c))
			}
		}
	}
	p.closeEmpty()
}

// closeEmpty closes workers without tasks.
func (p *placement) closeEmpty() {
	p.workers = slices.DeleteFunc(p.workers, func(w *worker) bool {
		if w.total > 0 {
			return false
		}
		p.onNode[w.host]--
		w.host.workers--
		return true
	})
}

// openMissing opens workers until there are as many as wanted, or no more room. It reports whether it has opened any.
func (p *placement) openMissing() (grown bool) {
	if len(p.workers) >= p.wanted() {
		return false
	}
	free := p.candidates()
	for len(p.workers) < p.wanted() && len(free) > 0 {
		at := p.covering(free)
		c := free[at]
		p.open(&worker{id: p.next, host: c.host, fresh: true, tasks: map[*Component][]int{}})
		p.next++
		grown = true
		if c.workers++; p.full(c.host) {
			heap.Remove(&free, at)
		} else {
			heap.Fix(&free, at)
		}
	}
	return grown
}

// full reports whether a node can't have another worker of the topology.
func (p *placement) full(h *host) bool {
	return h.Draining || p.shut(h) || h.workers >= h.Slots || p.Apart > 0 && p.onNode[h] >= p.Apart
}

// candidates returns the nodes that can have another worker, and have the tags and resources for at least one component.
func (p *placement) candidates() (free candidates) {
	for _, h := range p.cluster.nodes {
		if p.full(h) {
			continue
		}
		c := &candidate{host: h, workers: p.onNode[h]}
		for i := range p.Components {
			if of := &p.Components[i]; h.has(of.Tags) && h.roomFor(of) {
				c.usable++
			}
		}
		if c.usable > 0 {
			free = append(free, c)
		}
	}
	heap.Init(&free)
	return free
}

// covering returns the index of the candidate that gets the next worker. This is the node with the tags of most of the components
// that no worker can take so far. If no node has such tags, it is the top of the heap.
func (p *placement) covering(free candidates) (at int) {
	if !p.lacking() {
		return 0
	}
	most := 0
	for k, candidate := range free {
		n := p.covers(candidate.host)
		if n > most || n == most && n > 0 && free.Less(k, at) {
			most, at = n, k
		}
	}
	if most == 0 { // no node has the tags, so there is no need to look again
		for i := range p.Components {
			p.covered[&p.Components[i]] = true
		}
	}
	return at
}

// lacking reports whether there are components that no worker can take because of missing tags.
func (p *placement) lacking() (lacking bool) {
	for i := range p.Components {
		c := &p.Components[i]
		if len(c.Tags) == 0 || len(p.unplaced[c]) == 0 || p.covered[c] {
			continue
		}
		p.covered[c] = slices.ContainsFunc(p.workers, func(w *worker) bool { return w.host.has(c.Tags) })
		lacking = lacking || !p.covered[c]
	}
	return lacking
}

// covers returns how many of these components a node could take.
func (p *placement) covers(h *host) (n int) {
	for i := range p.Components {
		if c := &p.Components[i]; len(c.Tags) > 0 && len(p.unplaced[c]) > 0 && !p.covered[c] && h.has(c.Tags) {
			n++
		}
	}
	return n
}

// placeTasks gives tasks without a worker to the workers for which may returns true: to the one with the fewest tasks of the
// component, among equals the one with the fewest tasks in total. The caller chooses new workers first, because a running worker
// has to be restarted to get another task.
func (p *placement) placeTasks(may func(*worker) bool) {
	for i := range p.Components {
		c := &p.Components[i]
		tasks := p.unplaced[c]
		if len(tasks) == 0 {
			continue
		}
		slices.Sort(tasks)
		able := &workerHeap{of: c}
		for _, w := range p.workers {
			if may(w) && w.host.has(c.Tags) && !p.shut(w.host) {
				able.workers = append(able.workers, w)
			}
		}
		heap.Init(able)
		for len(tasks) > 0 && len(able.workers) > 0 {
			w := able.workers[0]
			if !w.host.roomFor(c) {
				heap.Pop(able)
				continue
			}
			p.give(w, c, tasks[0])
			tasks = tasks[1:]
			heap.Fix(able, 0)
		}
		p.unplaced[c] = tasks
	}
}

// share moves tasks from the workers with the most tasks to those that have less than an equal share.
func (p *placement) share() {
	total := 0
	for _, w := range p.workers {
		total += w.total
	}
	part := total / len(p.workers)
	donors := &workerHeap{fullest: true}
	for _, w := range p.workers {
		if w.total > part {
			donors.workers = append(donors.workers, w)
		}
	}
	heap.Init(donors)
	for _, to := range p.workers {
		var useless []*worker // workers that have nothing for this one
		for to.total < part && len(donors.workers) > 0 {
			from := donors.workers[0]
			c := p.movable(from, to)
			if c == nil {
				useless = append(useless, heap.Pop(donors).(*worker))
				continue
			}
			p.give(to, c, p.take(from, c))
			if heap.Fix(donors, 0); from.total <= part {
				heap.Pop(donors)
			}
		}
		for _, w := range useless {
			heap.Push(donors, w)
		}
	}
}

// movable returns the component of which a task should move from one worker to the other, or nil if none can.
func (p *placement) movable(from, to *worker) (best *Component) {
	gap := 0
	for i := range p.Components {
		c := &p.Components[i]
		n := len(from.tasks[c])
		if n == 0 || p.shut(to.host) || !to.host.has(c.Tags) || from.host != to.host && !to.host.roomFor(c) {
			continue
		}
		if d := n - len(to.tasks[c]); best == nil || d > gap {
			best, gap = c, d
		}
	}
	return best
}

// giveUp releases all resources that the topology has taken.
func (p *placement) giveUp() {
	for _, w := range p.workers {
		for c := range w.tasks {
			for len(w.tasks[c]) > 0 {
				p.take(w, c)
			}
		}
	}
	p.closeEmpty()
}

// result returns the decision in the form of a Result.
func (p *placement) result() Result {
	r := Result{Topology: p.Name, NextWorker: p.next}
	for _, w := range p.workers {
		tasks := slices.Concat(slices.Collect(maps.Values(w.tasks))...)
		slices.Sort(tasks)
		r.Workers = append(r.Workers, Worker{ID: w.id, Node: w.host.ID, Tasks: tasks})
	}
	lack := Lack{Workers: max(0, p.wanted()-len(r.Workers))}
	for i := range p.Components {
		c := &p.Components[i]
		if left := p.unplaced[c]; len(left) > 0 {
			lack.Tasks = append(lack.Tasks, Need{Count: len(left), CPU: c.CPU, Memory: c.Memory, Tags: slices.Clone(c.Tags)})
			r.Unplaced = append(r.Unplaced, left...)
			r.Problems = append(r.Problems, p.explain(c))
		}
	}
	if lack.Workers > 0 || lack.Tasks != nil {
		r.Lack = &lack
	}
	slices.Sort(r.Unplaced)
	if p.Whole && len(r.Unplaced) > 0 {
		p.giveUp()
		r.Workers = nil
		return r
	}
	if n := len(r.Workers); n > 0 && n < p.wanted() {
		r.Problems = append(r.Problems, fmt.Sprintf("%d of %d workers: %s", n, p.wanted(), p.noRoom()))
	}
	return r
}
