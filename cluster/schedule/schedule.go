package schedule

import (
	"cmp"
	"slices"
)

// Node is a machine that can run workers.
type Node struct {
	ID     string
	Slots  int      // the maximum number of workers
	CPU    float64  // in percent of one core, as in Storm; 0: unlimited
	Memory float64  // in MB; 0: unlimited
	Tags   []string // tags that components can ask for
	// Draining: it takes nothing new, and its workers are moved away.
	Draining bool
	// Closed: it takes nothing new but keeps its workers. An example is a node that does not report but may be running.
	Closed bool
}

// Topology is what a topology needs, and its previous placement.
type Topology struct {
	Name       string
	Priority   int  // the lower, the more important
	Workers    int  // at least 1
	Apart      int  // the maximum number of its workers on one node; 0: no limit
	Whole      bool // all of its tasks are placed, or none
	Components []Component
	Placement  []Worker // the previous placement; empty if the topology is new, or everything may be decided anew
	NextWorker int      // the id of the next new worker: ids are never used again
	// Avoid are nodes that get new tasks only if not all tasks have a place elsewhere, because workers can't start there or the
	// disk is full. Failing are workers of Placement that can't start where they are, and should leave such a node.
	Avoid   []string
	Failing []int
}

// Component is a component and what its tasks need.
type Component struct {
	ID     string
	Tasks  []int    // task ids
	CPU    float64  // of one task, in percent of one core (topology.component.cpu.pcore.percent)
	Memory float64  // of one task, in MB (topology.component.resources.onheap.memory.mb)
	Tags   []string // tags that its node must have
}

// Worker is a process of a topology with some of its tasks.
type Worker struct {
	ID    int
	Node  string
	Tasks []int // sorted, never empty
}

// Result is the decision for a topology.
type Result struct {
	Topology   string
	Workers    []Worker // sorted by id
	NextWorker int
	Unplaced   []int    // tasks without a place, sorted
	Problems   []string // why tasks have no place, and other differences from what the topology asks for
	Lack       *Lack    // nil: the nodes have room for all of its tasks and workers
}

// Lack is the capacity that a topology waits for.
type Lack struct {
	Workers int    `json:"workers"` // how many more it asks for than it can have
	Tasks   []Need `json:"tasks,omitempty"`
}

// Need describes the tasks of one component that have no place. CPU, Memory and Tags are those of Component.
type Need struct {
	Count  int      `json:"count"`
	CPU    float64  `json:"cpu,omitempty"`
	Memory float64  `json:"memory,omitempty"`
	Tags   []string `json:"tags,omitempty"`
}

// Place decides where the workers of all topologies run. The results are in the order of the topologies. It does not modify or
// keep its arguments.
func Place(nodes []Node, topologies []Topology) []Result {
	order := make([]int, len(topologies))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		ta, tb := &topologies[a], &topologies[b]
		return cmp.Or(cmp.Compare(ta.Priority, tb.Priority), cmp.Compare(ta.Name, tb.Name))
	})
	c := newCluster(nodes)
	placements := make([]*placement, len(topologies))
	// Running tasks are counted first, so that no other topology takes their resources, however important it is.
	for _, i := range order {
		placements[i] = newPlacement(c, &topologies[i])
		placements[i].keep()
	}
	results := make([]Result, len(topologies))
	for _, i := range order {
		results[i] = placements[i].decide()
	}
	return results
}
