package monitor

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/timeseries"
)

// The pace at which counts are collected.
const (
	often   = time.Second
	attends = 15 * time.Second       // after one request, somebody is assumed to look for this long
	stale   = 900 * time.Millisecond // counts that are older are collected anew for a request
)

// forget removes all records.
func (m *Monitor) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.records, m.looked = map[string]*record{}, map[string]time.Time{}
}

// Run collects counts until ctx ends. It begins with the past that the nodes have kept (Options.Past). In a cluster only the leader calls
// it. It may be called again.
func (m *Monitor) Run(ctx context.Context) {
	m.forget()
	defer m.dismiss()
	tick := time.NewTicker(often)
	defer tick.Stop()
	var all time.Time
	for {
		now := time.Now()
		due := now.Sub(all) >= m.options.Every-often/2
		if due {
			all = now
		}
		m.round(ctx, now, due)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// round collects the counts of all topologies, or only of those that somebody looks at, and publishes the documents.
func (m *Monitor) round(ctx context.Context, now time.Time, all bool) {
	m.collecting <- struct{}{}
	defer func() { <-m.collecting }()
	c := m.options.Source.Look()
	m.collect(ctx, c, func(t *Topology) bool { return all || m.watched(t, now) })
	m.publish(c)
}

// watched reports whether somebody looks at a topology.
func (m *Monitor) watched(t *Topology, now time.Time) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range []string{"", t.Name, t.ID} {
		if at, looked := m.looked[name]; looked && now.Sub(at) < attends {
			return true
		}
	}
	for topic := range m.subscribers {
		if topic.Topology == "" || topic.Topology == t.Name || topic.Topology == t.ID {
			return true
		}
	}
	return false
}

// fresh returns what the Source shows. Before that it collects the counts of a topology, by its name or id, or of all (""), if they are
// stale.
func (m *Monitor) fresh(ctx context.Context, name string) *Cluster { return m.refresh(ctx, name, true) }

// refresh is fresh. looks says that a client asks, and not the diagnosis.
func (m *Monitor) refresh(ctx context.Context, name string, looks bool) *Cluster {
	select {
	case m.collecting <- struct{}{}:
		defer func() { <-m.collecting }()
	case <-ctx.Done(): // the client is gone
		return m.options.Source.Look()
	}
	now := time.Now()
	c := m.options.Source.Look()
	m.mu.Lock()
	if _, err := c.Find(name); looks && (err == nil || name == "") {
		m.looked[name] = now
	}
	for name, at := range m.looked {
		if now.Sub(at) > attends {
			delete(m.looked, name)
		}
	}
	m.mu.Unlock()
	m.collect(ctx, c, func(t *Topology) bool {
		if name != "" && t.Name != name && t.ID != name {
			return false
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		r := m.records[t.ID]
		return r == nil || len(r.recent) == 0 || now.Sub(r.now().at) >= stale
	})
	return c
}

// askPastAgain is after how long a node is asked for its past again if it did not answer.
const askPastAgain = 10 * time.Second

// told is the answer of a node that was asked for the past of a topology.
type told struct {
	node  string
	at    time.Time // half way between question and answer
	curve *timeseries.History
}

// pasts asks nodes for the past of a topology if it was not read from them yet, and returns the answers.
func (m *Monitor) pasts(ctx context.Context, c *Cluster, t *Topology) (list []told) {
	if m.options.Past == nil {
		return nil
	}
	now := time.Now()
	var ask []string
	m.mu.Lock()
	r := m.kept(t)
	for i := range c.Nodes {
		id := c.Nodes[i].ID
		if h := r.nodes[id]; c.Nodes[i].Status == "alive" && (h == nil || !h.read) && now.Sub(r.asked[id]) >= askPastAgain {
			ask, r.asked[id] = append(ask, id), now
		}
	}
	m.mu.Unlock()
	answers := make([]told, len(ask))
	var group sync.WaitGroup
	for i, id := range ask {
		group.Go(func() {
			asked := time.Now()
			curve, err := m.options.Past(ctx, t, id)
			if err != nil {
				m.options.Logger.Debug("the history of a node can't be read", slog.String("topology", t.Name), slog.String("node", id), "error", err)
				return
			}
			answers[i] = told{id, asked.Add(time.Since(asked) / 2), curve}
		})
	}
	group.Wait()
	return slices.DeleteFunc(answers, func(a told) bool { return a.curve == nil })
}

// kept returns the record of a topology, a new one if there is none. The caller holds mu.
func (m *Monitor) kept(t *Topology) *record {
	r := m.records[t.ID]
	if r == nil {
		r = newRecord()
		m.records[t.ID] = r
	}
	return r
}

// together is the number of topologies whose counts are collected at the same time.
const together = 8

// collect collects the counts of the topologies for which wanted returns true, and removes the records of those that have ended. The
// caller has put an element into collecting.
func (m *Monitor) collect(ctx context.Context, c *Cluster, wanted func(t *Topology) bool) {
	var group sync.WaitGroup
	free := make(chan struct{}, together)
	for i := range c.Topologies {
		t := &c.Topologies[i]
		if !wanted(t) {
			continue
		}
		free <- struct{}{}
		group.Go(func() {
			defer func() { <-free }()
			counts, nodes, missing := m.options.Source.Counts(ctx, t)
			pasts := m.pasts(ctx, c, t)
			if ctx.Err() != nil {
				return // the counts may be incomplete
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			now, r := time.Now(), m.kept(t)
			r.look(t)
			r.hear(now, nodes)
			for i := range pasts {
				r.hear(now, []NodeSums{{pasts[i].node, pasts[i].curve.Sums}})
			}
			r.take(now, counts, missing)
			for i := range pasts {
				r.recall(pasts[i].node, pasts[i].at, pasts[i].curve)
			}
		})
	}
	group.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	for id := range m.records {
		if _, err := c.Find(id); err != nil {
			delete(m.records, id)
		}
	}
}
