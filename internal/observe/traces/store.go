package traces

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// The kinds of traces that can be listed.
const (
	Recent  = "recent"
	Slowest = "slowest"
	Failed  = "failed"
)

// Kinds has all kinds.
var Kinds = []string{Recent, Slowest, Failed}

// How many traces are kept, and how many tuples of them.
const (
	mostRecent  = 200
	mostFailed  = 100
	mostSlowest = 50
	mostOpen    = 2_000 // traces whose beginning or end is missing
	mostEnded   = 2_000 // traces that are waiting for Finished
	mostOfTrace = 1_000
	mostSpans   = 50_000 // of all traces together; recent traces are dropped first, the others only if that is not enough
	// slowestOf is how long a trace can be one of the slowest.
	slowestOf = time.Hour
)

// Place says where something was recorded. Without a cluster both fields are empty.
type Place struct {
	Node   string
	Worker int
}

// Store has the traces of one topology. It may be used by any goroutine.
type Store struct {
	mu      sync.Mutex // guards all below
	traces  map[string]*entry
	open    []*entry // sorted by their first event, oldest first
	recent  []*entry // ended traces, oldest first
	failed  []*entry // ended traces that have failed, oldest first
	slowest []*entry // fastest first
	spans   int
	sampled int
	ended   []*entry // waiting for Finished
	watched bool     // Watch was called
}

// entry has everything that is known about one tree.
type entry struct {
	root    string
	lists   int // number of lists that it is in
	heard   time.Time
	begun   *stats.TraceBegun
	began   int64
	node    string // node of the spout
	ended   *stats.TraceEnded
	settled time.Time // when beginning and end were both known here
	spans   map[string]*span
	over    int           // number of tuples for which this store had no space
	dropped map[Place]int // number of tuples that were not recorded, by place
}

// span is a tuple with what was recorded at both ends.
type span struct {
	id      string
	emitted *stats.TraceEmitted
	sent    int64 // when it was emitted
	from    Place
	handed  *stats.TraceHanded
	got     int64 // when it was delivered
	to      Place
	answer  *stats.TraceAnswered
	done    int64 // when it was answered
}

// NewStore returns an empty store.
func NewStore() *Store { return &Store{traces: map[string]*entry{}} }

// Add adds events that were recorded at a place. Adding an event twice is harmless.
func (s *Store) Add(from Place, events []stats.TraceEvent, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range events {
		s.add(from, &events[i], now)
	}
	s.forget(now)
}

func (s *Store) add(from Place, e *stats.TraceEvent, now time.Time) {
	t := s.traces[e.Root]
	if t == nil {
		t = &entry{root: e.Root, heard: now, spans: map[string]*span{}, dropped: map[Place]int{}}
		s.traces[e.Root] = t
		s.open = s.keep(s.open, t)
		if len(s.open) > mostOpen {
			s.open = s.drop(s.open)
		}
	}
	switch {
	case e.Begun != nil && t.begun == nil:
		t.begun, t.began, t.node = e.Begun, e.At, from.Node
		s.sampled++
		s.settle(t, now)
	case e.Ended != nil && t.ended == nil:
		t.ended = e.Ended
		s.settle(t, now)
	case e.Emitted != nil:
		if sp := s.span(t, e.Emitted.ID); sp != nil {
			sp.emitted, sp.sent, sp.from = e.Emitted, e.At, from
		}
	case e.Handed != nil:
		if sp := s.span(t, e.Handed.ID); sp != nil {
			sp.handed, sp.got, sp.to = e.Handed, e.At, from
		}
	case e.Answered != nil:
		if sp := t.spans[e.Answered.ID]; sp != nil { // otherwise there was no space for it
			sp.answer, sp.done = e.Answered, e.At
			if sp.handed == nil {
				sp.to = from
			}
		}
	case e.Dropped > 0:
		t.dropped[from] = e.Dropped
	}
}

// span returns the entry for a tuple, or nil if there is no space for it.
func (s *Store) span(t *entry, id string) *span {
	sp := t.spans[id]
	if sp != nil {
		return sp
	}
	if len(t.spans) >= mostOfTrace {
		t.over++
		return nil
	}
	sp = &span{id: id}
	t.spans[id] = sp
	s.spans++
	return sp
}

// settle moves a trace to its lists when beginning and end are known.
func (s *Store) settle(t *entry, now time.Time) {
	if t.begun == nil || t.ended == nil {
		return
	}
	t.settled = now
	s.recent = s.keep(s.recent, t)
	if t.ended.Outcome != stats.TraceAcked {
		s.failed = s.keep(s.failed, t)
	}
	at, _ := slices.BinarySearchFunc(s.slowest, t, func(a, b *entry) int { return cmp.Compare(a.ended.Micros, b.ended.Micros) })
	s.slowest = slices.Insert(s.slowest, at, t)
	t.lists++
	if i := slices.Index(s.open, t); i >= 0 {
		s.open = slices.Delete(s.open, i, i+1)
		t.lists--
	}
	if s.watched {
		s.ended = append(s.ended, t)
		t.lists++
	}
	s.forget(now)
}

// forget drops traces that are too many or too old.
func (s *Store) forget(now time.Time) {
	for len(s.recent) > mostRecent {
		s.recent = s.drop(s.recent)
	}
	for len(s.failed) > mostFailed {
		s.failed = s.drop(s.failed)
	}
	for len(s.ended) > mostEnded {
		s.ended = s.drop(s.ended)
	}
	for i := 0; i < len(s.slowest); {
		if t := s.slowest[i]; now.Sub(t.heard) > slowestOf {
			s.slowest = slices.Delete(s.slowest, i, i+1)
			s.release(t)
		} else {
			i++
		}
	}
	for len(s.slowest) > mostSlowest {
		s.slowest = s.drop(s.slowest)
	}
	for s.spans > mostSpans {
		switch {
		case len(s.recent) > 1:
			s.recent = s.drop(s.recent)
		case len(s.open) > 1:
			s.open = s.drop(s.open)
		case len(s.ended) > 0:
			s.ended = s.drop(s.ended)
		case len(s.slowest) > 1:
			s.slowest = s.drop(s.slowest)
		case len(s.failed) > 1:
			s.failed = s.drop(s.failed)
		default:
			return // can't happen, because the few traces that are left have fewer tuples
		}
	}
}

func (s *Store) keep(list []*entry, t *entry) []*entry {
	t.lists++
	return append(list, t)
}

// drop removes the first trace of a list.
func (s *Store) drop(list []*entry) []*entry {
	t := list[0]
	list = slices.Delete(list, 0, 1)
	s.release(t)
	return list
}

// release removes a trace when it is in no list any more.
func (s *Store) release(t *entry) {
	if t.lists--; t.lists == 0 {
		s.spans -= len(t.spans)
		delete(s.traces, t.root)
	}
}

// List returns the last traces of a kind: the slowest first, or the newest first.
func (s *Store) List(kind string, last int, now time.Time) []Listed {
	s.mu.Lock()
	defer s.mu.Unlock()
	var entries []*entry
	switch kind {
	case Slowest:
		entries = slices.Clone(s.slowest)
		slices.Reverse(entries)
	case Failed:
		entries = slices.Clone(s.failed)
	default:
		entries = slices.Clone(s.recent)
		for _, t := range s.open {
			if t.begun != nil {
				entries = append(entries, t)
			}
		}
	}
	if kind != Slowest {
		slices.SortStableFunc(entries, func(a, b *entry) int { return cmp.Compare(b.began, a.began) })
	}
	list := make([]Listed, 0, min(last, len(entries)))
	for _, t := range entries[:min(last, len(entries))] {
		trace := t.assemble(now)
		list = append(list, Listed{trace.Summary, len(trace.Spans)})
	}
	return list
}

// Get returns the trace with a root, or nil if there is none.
func (s *Store) Get(root string, now time.Time) *Trace {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.traces[root]
	if t == nil || t.begun == nil {
		return nil
	}
	return t.assemble(now)
}

// Roots returns the roots of all traces.
func (s *Store) Roots() (roots []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for root, t := range s.traces {
		if t.begun != nil {
			roots = append(roots, root)
		}
	}
	slices.Sort(roots)
	return roots
}

// Sampled returns how many trees were traced.
func (s *Store) Sampled() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sampled
}

// Watch makes Finished return the traces that end from now on.
func (s *Store) Watch() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched = true
}

// Finished returns the traces whose end became known after Watch and before a given time. The delay gives events from other nodes
// time to arrive. Each trace is returned once.
func (s *Store) Finished(before, now time.Time) (list []*Trace) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.ended) > 0 && s.ended[0].settled.Before(before) {
		list = append(list, s.ended[0].assemble(now))
		s.ended = s.drop(s.ended)
	}
	return list
}
