package checkpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/state"
)

// group connects a coordinator with those of the other workers. A worker that runs the whole topology is a group of its own.
type group struct {
	self    commit.Member
	network *transfer.Network // nil: there are no other workers
	log     *slog.Logger
	todo    chan struct{} // holds an element when there may be orders
	broken  chan error    // holds why the run can't continue

	mu      sync.Mutex // guards all below
	core    *commit.Group
	started bool // begin was called
	peers   []transfer.Peer
	orders  []commit.Message
	packed  [][]byte // the changes of other workers, for the current checkpoint
	changes int      // their number
}

func newGroup(o *Options, began uint64) *group {
	g := &group{log: o.Log, network: o.Network, todo: make(chan struct{}, 1), broken: make(chan error, 1)}
	if o.Network != nil {
		g.self = memberOf(o.Self)
	}
	g.core = commit.New(g.self, began)
	if o.Network == nil {
		g.post(g.core.SetMembers([]commit.Member{g.self}, true))
	}
	return g
}

func memberOf(p transfer.Peer) commit.Member { return commit.Member{Worker: p.Worker, Life: p.Life} }

// post sends letters, and handles those to this worker. g.mu is held.
func (g *group) post(letters []commit.Letter, err error) {
	for len(letters) > 0 && err == nil {
		next := letters[0]
		letters = letters[1:]
		if next.To != g.self {
			g.send(next)
			continue
		}
		var more []commit.Letter
		more, err = g.take(g.self, next.Message)
		letters = append(letters, more...)
	}
	if err != nil {
		g.fail(err)
	}
}

// take passes a message to the core, and notes what the worker has to do. g.mu is held.
func (g *group) take(from commit.Member, m commit.Message) ([]commit.Letter, error) {
	letters, do, err := g.core.Receive(from, m)
	if do.Step != 0 {
		g.orders = append(g.orders, do)
		notify.Send(g.todo)
	}
	return letters, err
}

// failed is called when the changes can't be stored. ending says that nobody will try again.
func (g *group) failed(err error, ending bool) {
	switch {
	case errors.Is(err, commit.ErrAnew):
		g.fail(err)
	case ending:
		g.do((*commit.Group).Fail)
	}
}

// fail ends the run.
func (g *group) fail(err error) {
	select {
	case g.broken <- err:
	default:
	}
}

// do calls f with the core, and sends the resulting messages.
func (g *group) do(f func(*commit.Group) []commit.Letter) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.post(f(g.core), nil)
}

// begin says that this worker is ready, and that the others were when it was told to begin.
func (g *group) begin() {
	g.do(func(core *commit.Group) []commit.Letter {
		g.started = true
		return core.Begin()
	})
}

// beginAgain says that all workers are ready and know each other.
func (g *group) beginAgain() {
	g.do(func(core *commit.Group) []commit.Letter {
		if !g.started {
			return nil // begin comes later
		}
		return core.Begin()
	})
}

func (g *group) done(m commit.Message) {
	g.do(func(core *commit.Group) []commit.Letter { return core.Done(m) })
}

func (g *group) ask(m commit.Message) {
	g.do(func(core *commit.Group) []commit.Letter { return core.Ask(m) })
}

// next returns the next order; its Step is 0 if there is none.
func (g *group) next() (m commit.Message) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.orders) > 0 {
		m, g.orders = g.orders[0], g.orders[1:]
	}
	return m
}

// leads reports whether this worker stores the checkpoints.
func (g *group) leads() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.core.Leads()
}

// alone reports whether one worker runs the whole topology.
func (g *group) alone() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.core.Alone()
}

// setPeers tells the group who runs the topology, which has so many tasks. connect connects the worker with them. A process that can't continue
// is not connected with new ones, which must not get tuples of its run. leaving says that it only has to end.
func (g *group) setPeers(peers []transfer.Peer, tasks int, leaving bool, connect func([]transfer.Peer)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var members []commit.Member
	for _, p := range peers {
		members = append(members, memberOf(p))
		tasks -= len(p.Tasks)
	}
	letters, err := g.core.SetMembers(members, tasks == 0)
	if err != nil {
		if !leaving {
			g.fail(err)
		}
		return // the links stay, so that no tree fails because of the missing worker
	}
	if g.core.Ended() { // new processes resume from the last checkpoint, and must not get this one's tuples
		peers = slices.DeleteFunc(slices.Clone(peers), func(p transfer.Peer) bool {
			return !slices.ContainsFunc(g.peers, func(known transfer.Peer) bool { return memberOf(known) == memberOf(p) })
		})
	}
	g.peers = slices.Clone(peers)
	connect(peers)
	g.post(letters, nil)
}

// The texts that workers send each other begin with one of these, and continue with a commit.Message as JSON, or with packed changes.
const (
	messageKind = 'm'
	changesKind = 'c'
)

// textSize is how large the texts with changes are at least, except for the last one. Links reuse the memory of such frames.
const textSize = 128 << 10

func (g *group) send(l commit.Letter) {
	text, err := json.Marshal(l.Message)
	if err != nil {
		g.fail(err) // impossible
		return
	}
	g.tell(l.To, append([]byte{messageKind}, text...))
}

func (g *group) tell(to commit.Member, text []byte) {
	for _, p := range g.peers {
		if memberOf(p) == to {
			g.network.Tell(p, text)
		}
	}
}

// receive handles a text of another worker.
func (g *group) receive(from transfer.Peer, text []byte) {
	if err := g.read(from, text); err != nil {
		g.log.Error("another worker sends an invalid message about a checkpoint", slog.Int("peer", from.Worker), "error", err)
		g.fail(commit.ErrAnew)
	}
}

func (g *group) read(from transfer.Peer, text []byte) error {
	if len(text) == 0 {
		return errors.New("it is empty")
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch text[0] {
	case messageKind:
		var m commit.Message
		if err := json.Unmarshal(text[1:], &m); err != nil {
			return err
		}
		g.post(g.take(memberOf(from), m))
		return nil
	case changesKind:
		g.packed = append(g.packed, text[1:])
		return state.Unpack(text[1:], func(*state.Change, []byte) error {
			g.changes++
			return nil
		})
	}
	return fmt.Errorf("it begins with %q", text[0])
}

// giveChanges sends the changes of this worker to the leading one. It returns false if that is this worker.
func (g *group) giveChanges(changes []state.Change) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.core.Leads() {
		return false
	}
	lead := g.core.Done(commit.Message{Step: commit.Seal})[0].To
	for text := []byte{changesKind}; len(changes) > 0; {
		p := state.Packer{Text: text[:1]}
		n := 0
		for ; n < len(changes) && len(p.Text) < textSize; n++ {
			p.Add(&changes[n])
		}
		g.tell(lead, p.Text)
		text, changes = p.Text, changes[n:]
	}
	return true
}

// takeChanges appends the changes of the other workers.
func (g *group) takeChanges(own []state.Change) []state.Change {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := slices.Grow(own, g.changes)
	for _, text := range g.packed {
		_ = state.Unpack(text, func(c *state.Change, key []byte) error { // read has checked it
			all = append(all, *c)
			all[len(all)-1].Key = string(key)
			return nil
		})
	}
	g.packed, g.changes = nil, 0
	return all
}
