// Package tracing keeps the trace events of this node's workers. In the leader it assembles the traces from the events of all nodes.
package tracing

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/observe/traces"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

// tracesEvery is how often the leader fetches trace events. It does so without requests too, so that slow and failed trees are
// kept.
const tracesEvery = 5 * time.Second

// tracesSettle is how long after the end of a trace all its events are known. Workers report every second, and the leader fetches
// the events at intervals of tracesEvery.
const tracesSettle = 6 * time.Second

// Traces assembles the traces of all topologies, in the agent that leads.
type Traces struct {
	// Log has the events of this node.
	Log traceLog

	member *member.Member
	traced func(topology string, t *traces.Trace)

	mu  sync.Mutex // guards all
	all map[string]*topologyTraces
}

// New returns the traces of a member. traced is agent.Options.Traced, and may be nil.
func New(me *member.Member, traced func(topology string, t *traces.Trace)) *Traces {
	return &Traces{member: me, traced: traced}
}

// Routes returns the routes of this package, by pattern.
func (c *Traces) Routes() map[string]web.Route {
	return map[string]web.Route{
		"GET /v1/internal/traces/{id}": {Role: web.Internal, Handle: c.getNodeTraces},
	}
}

// topologyTraces are the traces of one topology.
type topologyTraces struct {
	store *traces.Store

	fetching sync.Mutex      // held while events are fetched; guards marks
	marks    map[string]mark // by node
}

// mark is the position up to which the events of a node were fetched.
type mark struct {
	life string
	next uint64
}

// Run fetches trace events while this agent leads.
func (c *Traces) Run(ctx context.Context) error {
	every := time.NewTicker(pace.Of(tracesEvery))
	defer every.Stop()
	var since time.Time // when this agent became the leader; zero if it does not lead
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-every.C:
		}
		_, leads := c.member.LeaderAddress()
		if !leads {
			since = time.Time{}
		} else if since.IsZero() {
			since = time.Now()
		}
		state, _ := c.member.Consensus.State()
		c.forget(func(id string) bool {
			_, err := state.ByID(id)
			return !leads || err != nil
		})
		if !leads {
			continue
		}
		for _, t := range state.Sorted() {
			c.export(t.Name, c.Fetch(ctx, state, t.ID), since)
		}
	}
}

// export passes finished traces to Options.Traced. Those that ended before this agent became the leader are left out, because the
// leader before has exported them.
func (c *Traces) export(topology string, store *traces.Store, leads time.Time) {
	if c.traced == nil {
		return
	}
	now := time.Now()
	for _, t := range store.Finished(now.Add(-tracesSettle), now) {
		if end := t.Began.Add(time.Duration(t.MS * float64(time.Millisecond))); end.After(leads.Add(-tracesSettle)) {
			c.traced(topology, t)
		}
	}
}

// forget drops the traces of the topologies for which a function returns true.
func (c *Traces) forget(which func(id string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id := range c.all {
		if which(id) {
			delete(c.all, id)
		}
	}
}

// of returns the traces of a topology.
func (c *Traces) of(id string) *topologyTraces {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil {
		c.all = map[string]*topologyTraces{}
	}
	t := c.all[id]
	if t == nil {
		t = &topologyTraces{store: traces.NewStore(), marks: map[string]mark{}}
		if c.traced != nil {
			t.store.Watch()
		}
		c.all[id] = t
	}
	return t
}

// Fetch adds the events that all nodes have recorded since the last call, and returns the traces.
func (c *Traces) Fetch(ctx context.Context, state *fsm.State, id string) *traces.Store {
	t := c.of(id)
	t.fetching.Lock()
	defer t.fetching.Unlock()
	ctx, cancel := context.WithTimeout(ctx, member.AskNodes)
	defer cancel()
	before := maps.Clone(t.marks)
	var mu sync.Mutex // guards marks
	var asking sync.WaitGroup
	for _, node := range state.Nodes { // includes nodes where the topology ran earlier
		from := before[node.ID]
		asking.Go(func() {
			to := c.fetchNode(ctx, node, id, from, t.store)
			mu.Lock()
			defer mu.Unlock()
			t.marks[node.ID] = to
		})
	}
	asking.Wait()
	return t.store
}

// fetchNode adds the events that a node has recorded since a mark, and returns the new mark.
func (c *Traces) fetchNode(ctx context.Context, node *fsm.Node, id string, from mark, store *traces.Store) mark {
	for {
		n, err := c.nodeTraces(ctx, node, id, from)
		if err != nil {
			if ctx.Err() == nil || errors.Is(ctx.Err(), context.DeadlineExceeded) {
				c.member.Log.Debug("a node's traces can't be fetched", slog.String("node", node.Name), "error", err)
			}
			return from
		}
		byWorker := map[int][]stats.TraceEvent{}
		for i := range n.Events {
			byWorker[n.Events[i].Worker] = append(byWorker[n.Events[i].Worker], n.Events[i].TraceEvent)
		}
		for worker, events := range byWorker {
			store.Add(traces.Place{Node: node.Name, Worker: worker}, events, time.Now())
		}
		if from = (mark{n.Life, n.Next}); !n.More {
			return from
		}
	}
}

func (c *Traces) nodeTraces(ctx context.Context, node *fsm.Node, id string, from mark) (api.NodeTraces, error) {
	if node.ID == c.member.ID {
		return c.Log.since(id, from.life, from.next), nil
	}
	return c.member.At(node.Address).NodeTraces(ctx, id, from.life, from.next)
}
