package function

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/transfer"
)

// The texts by which a worker that leaves waits for the calls of other workers. Those about checkpoints begin with other letters.
const (
	leavingText  = "leaving"
	answeredText = "answered"
)

// askEvery is how often a worker that leaves asks the others whether their calls are answered.
const askEvery = 5 * time.Millisecond

// Moves keeps calls of functions from failing when tasks move to another worker. A spout emits failed tuples again, but a call is never
// repeated. So a worker that leaves asks all workers with functions to take no new calls, and ends its bolts when the open ones are answered.
// They take calls again when every task has a worker that stays. Until then, agents keep the new calls waiting.
type Moves struct {
	set    *Set
	self   int         // number of this worker
	paused atomic.Bool // functions take no calls

	mu       sync.Mutex // guards all below
	peers    []transfer.Peer
	leaving  []transfer.Peer // those of peers that have said so
	answered []transfer.Peer // those that have no open calls, if this worker leaves
}

// SetPeers sets the workers of the topology.
func (m *Moves) SetPeers(peers []transfer.Peer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.peers = slices.Clone(peers)
	m.leaving = slices.DeleteFunc(m.leaving, func(p transfer.Peer) bool { return !slices.ContainsFunc(peers, p.Same) })
	placed := len(m.set.env.Own)
	for _, p := range peers {
		if p.Worker != m.self {
			placed += len(p.Tasks)
		}
	}
	if len(m.leaving) == 0 && placed >= len(m.set.env.Plan.Tasks) {
		m.paused.Store(false)
	}
}

// Receive handles a text of another worker. It returns false if the text is about something else.
func (m *Moves) Receive(from transfer.Peer, text []byte) bool {
	switch string(text) {
	case leavingText:
		if m.pause(from) && m.set.openCalls() == 0 {
			m.set.env.Network.Tell(from, []byte(answeredText))
		}
	case answeredText:
		m.mu.Lock()
		defer m.mu.Unlock()
		m.answered = append(m.answered, from)
	default:
		return false
	}
	return true
}

// pause stops new calls because of a worker that leaves. It returns false if that worker has ended already.
func (m *Moves) pause(because transfer.Peer) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.ContainsFunc(m.peers, because.Same) {
		return false
	}
	if !slices.ContainsFunc(m.leaving, because.Same) {
		m.leaving = append(m.leaving, because)
	}
	m.paused.Store(true)
	return true
}

// AwaitCalls waits until the other workers have no open calls and take no new ones, or until ctx ends.
func (m *Moves) AwaitCalls(ctx context.Context) {
	ask := time.NewTicker(askEvery)
	defer ask.Stop()
	for open := m.unanswered(); len(open) > 0; open = m.unanswered() {
		for _, p := range open {
			m.set.env.Network.Tell(p, []byte(leavingText))
		}
		select {
		case <-ask.C:
		case <-ctx.Done():
			return
		}
	}
}

// unanswered returns the other workers that may have open calls.
func (m *Moves) unanswered() (list []transfer.Peer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	plan := m.set.env.Plan
	isFunction := func(task int) bool {
		return task >= 1 && task <= len(plan.Tasks) && plan.Component(plan.Tasks[task-1].Component).Function() != ""
	}
	for _, p := range m.peers {
		if p.Worker != m.self && slices.ContainsFunc(p.Tasks, isFunction) && !slices.ContainsFunc(m.answered, p.Same) {
			list = append(list, p)
		}
	}
	return list
}

// openCalls returns how many calls of this worker's functions are not answered.
func (w *Set) openCalls() (n int) {
	for _, tasks := range w.functions {
		for _, f := range tasks {
			n += f.pending()
		}
	}
	return n
}
