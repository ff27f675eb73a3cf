package trace

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

const (
	// mostEvents limits the events that wait for Take. Later ones are dropped, except the beginnings and ends of trees.
	mostEvents = 20_000
	// mostEnds limits how many beginnings and ends may exceed mostEvents.
	mostEnds = 2_000
	// mostOfTree limits how many emitted, and how many received tuples of one tree are recorded.
	mostOfTree = 1_000
	// mostTrees limits for how many trees the number of recorded tuples is kept.
	mostTrees = 1_000
)

// Recorder records what happens to the tuples of traced trees in one worker, until Take. Its memory is bounded. Any goroutine may
// use it, and no call waits for Take. A nil Recorder records nothing.
type Recorder struct {
	mu    sync.Mutex // guards all below
	log   []stats.TraceEvent
	trees map[acker.Root]*recorded
	order []acker.Root // keys of trees, as a ring
	first int          // position of the oldest one in order
	short []acker.Root // trees with events that were dropped since the last Take
}

// recorded counts what was recorded of a tree.
type recorded struct {
	emitted, handed int
	lost            int                 // tuples that were answered without having been handed over
	waiting         map[uint64]struct{} // edges of tuples that were handed over and not answered yet
	dropped         int
	short           bool // the tree is in Recorder.short
}

// NewRecorder returns an empty recorder.
func NewRecorder() *Recorder { return &Recorder{trees: map[acker.Root]*recorded{}} }

// RootID returns a root as traces show it, such as "3-17".
func RootID(r acker.Root) string { return fmt.Sprintf("%d-%d", r.Task(), r.Seq()) }

func edgeID(id uint64) string { return fmt.Sprintf("%016x", id) }

// Begun records that a tree was opened.
func (r *Recorder) Begun(at time.Time, root acker.Root, b stats.TraceBegun) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(mostEvents+mostEnds, stats.TraceEvent{Root: RootID(root), At: at.UnixMicro(), Begun: &b})
}

// Ended records the end of a tree.
func (r *Recorder) Ended(at time.Time, root acker.Root, e stats.TraceEnded) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(mostEvents+mostEnds, stats.TraceEvent{Root: RootID(root), At: at.UnixMicro(), Ended: &e})
}

// Emitted records that a tuple is sent to a task, for each of its traced trees. parents are the edges of the tuples that it is
// anchored to, of any tree.
func (r *Recorder) Emitted(at time.Time, l *acker.Lineage, parents []acker.Edge, source *gstorm.Source, component string, task int) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for e := range l.Edges() {
		if !e.Root.Traced() || !r.emits(e.Root) {
			continue
		}
		emitted := &stats.TraceEmitted{
			ID: edgeID(e.ID), Source: source.Component, SourceTask: source.Task, Stream: source.Stream, Component: component, Task: task,
		}
		for i, p := range parents {
			if p.Root == e.Root && !slices.Contains(parents[:i], p) {
				emitted.Parents = append(emitted.Parents, edgeID(p.ID))
			}
		}
		r.add(mostEvents, stats.TraceEvent{Root: RootID(e.Root), At: at.UnixMicro(), Emitted: emitted})
	}
}

// Handed records that a tuple is handed to its bolt.
func (r *Recorder) Handed(at time.Time, l *acker.Lineage, component string, task, pid int) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for e := range l.Edges() {
		if e.Root.Traced() && r.hands(e) {
			r.add(mostEvents, stats.TraceEvent{
				Root: RootID(e.Root), At: at.UnixMicro(), Handed: &stats.TraceHanded{ID: edgeID(e.ID), Component: component, Task: task, PID: pid},
			})
		}
	}
}

// Answered records the answer to a tuple: an ack if cause is nil, otherwise a failure. before is when the task gave its previous
// answer; zero: there was none.
func (r *Recorder) Answered(at, before time.Time, l *acker.Lineage, cause *acker.Cause) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for e := range l.Edges() {
		if !e.Root.Traced() || !r.answers(e, cause != nil) {
			continue
		}
		answered := &stats.TraceAnswered{ID: edgeID(e.ID)}
		if !before.IsZero() {
			answered.Before = before.UnixMicro()
		}
		if cause != nil {
			answered.Failed, answered.Cause = true, CauseText(cause)
		}
		r.add(mostEvents, stats.TraceEvent{Root: RootID(e.Root), At: at.UnixMicro(), Answered: answered})
	}
}

// tree returns the counts of a tree.
func (r *Recorder) tree(root acker.Root) *recorded {
	t := r.trees[root]
	if t != nil {
		return t
	}
	t = &recorded{waiting: map[uint64]struct{}{}}
	r.trees[root] = t
	if len(r.order) < mostTrees {
		r.order = append(r.order, root)
	} else {
		delete(r.trees, r.order[r.first])
		r.order[r.first] = root
		r.first = (r.first + 1) % mostTrees
	}
	return t
}

// emits reports whether another emitted tuple of a tree is to be recorded.
func (r *Recorder) emits(root acker.Root) bool {
	t := r.tree(root)
	if t.emitted < mostOfTree && len(r.log) < mostEvents {
		t.emitted++
		return true
	}
	t.dropped++
	if !t.short {
		t.short = true
		r.short = append(r.short, root)
	}
	return false
}

// hands is emits for a tuple that is handed over. Dropped ones are not counted, because emits has counted them.
func (r *Recorder) hands(e acker.Edge) bool {
	t := r.tree(e.Root)
	if t.handed >= mostOfTree || len(r.log) >= mostEvents {
		return false
	}
	t.handed++
	t.waiting[e.ID] = struct{}{}
	return true
}

// answers reports whether the answer to a tuple is to be recorded. It is if the handover was recorded, or if the tuple has failed
// before it.
func (r *Recorder) answers(e acker.Edge, failed bool) bool {
	t := r.tree(e.Root)
	if _, ok := t.waiting[e.ID]; ok {
		delete(t.waiting, e.ID)
		return true
	}
	if !failed || t.handed >= mostOfTree || t.lost >= mostOfTree {
		return false
	}
	t.lost++
	return true
}

func (r *Recorder) add(most int, e stats.TraceEvent) {
	if len(r.log) < most {
		r.log = append(r.log, e)
	}
}

// Take returns the events since the last call, in the order in which they were recorded.
func (r *Recorder) Take(now time.Time) []stats.TraceEvent {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.log
	r.log = nil
	for _, root := range r.short {
		if t := r.trees[root]; t != nil {
			t.short = false
			taken = append(taken, stats.TraceEvent{Root: RootID(root), At: now.UnixMicro(), Dropped: t.dropped})
		}
	}
	r.short = r.short[:0]
	return taken
}
