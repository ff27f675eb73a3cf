package tracing

import (
	"crypto/rand"
	"net/http"
	"sort"
	"strconv"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
)

const (
	// keptEvents is how many events of one topology's traced trees an agent keeps.
	keptEvents = 20_000
	// keepTraces is how long it keeps them after the last one.
	keepTraces = time.Hour
	// eventsAtOnce is the maximum number of events in one answer.
	eventsAtOnce = 5_000
)

// traceLog keeps the newest events that the workers of a node have recorded for traced trees. The leader fetches them. They are
// kept after that, because a later leader fetches them too.
type traceLog struct {
	mu         sync.Mutex // guards all below
	life       string
	topologies map[string]*traceRing
}

// traceRing has the events of one topology.
type traceRing struct {
	events []api.WorkerTrace
	next   uint64 // the mark after the last event
	at     time.Time
}

// Add takes the trace events out of a worker's report.
func (l *traceLog) Add(s *api.WorkerStats, now time.Time) {
	events := s.Traces
	s.Traces = nil
	if len(events) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.topologies == nil {
		l.life, l.topologies = rand.Text(), map[string]*traceRing{}
	}
	for id, r := range l.topologies {
		if now.Sub(r.at) > keepTraces {
			delete(l.topologies, id)
		}
	}
	r := l.topologies[s.Topology]
	if r == nil {
		r = &traceRing{}
		l.topologies[s.Topology] = r
	}
	r.at = now
	for _, e := range events {
		r.events = append(r.events, api.WorkerTrace{Worker: s.Worker, TraceEvent: e})
	}
	r.next += uint64(len(events))
	if n := len(r.events) - keptEvents; n > keptEvents/4 { // copying is done only when many events can be dropped
		r.events = append(r.events[:0:0], r.events[n:]...)
	}
}

// since returns the events of a topology after a mark. The mark is valid for one life of the agent process only; with another
// life all events are returned.
func (l *traceLog) since(topology, life string, mark uint64) api.NodeTraces {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := api.NodeTraces{Life: l.life, Events: []api.WorkerTrace{}}
	r := l.topologies[topology]
	if r == nil {
		return n
	}
	if n.Next = r.next; life != l.life || mark > r.next {
		mark = 0
	}
	first := r.next - uint64(len(r.events))
	from := sort.Search(len(r.events), func(i int) bool { return first+uint64(i) >= mark })
	events := r.events[from:]
	if len(events) > eventsAtOnce {
		events, n.More = events[:eventsAtOnce], true
		n.Next = first + uint64(from+eventsAtOnce)
	}
	n.Events = append(n.Events, events...)
	return n
}

// getNodeTraces answers with the events that this node's workers have recorded for a topology's traced trees.
func (c *Traces) getNodeTraces(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	mark, err := strconv.ParseUint(q.Get("since"), 10, 64)
	if err != nil {
		return &api.Error{Kind: api.Invalid, Message: "since is not a number: " + err.Error()}
	}
	return web.Answer(w, c.Log.since(r.PathValue("id"), q.Get("life"), mark))
}
