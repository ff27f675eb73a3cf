package gossip

import (
	"encoding/json"
	"errors"
	"log/slog"

	"github.com/hashicorp/memberlist"
)

// delegate implements memberlist.Delegate: it provides the agent's own description, and exchanges departures. Nothing else goes
// through gossip.
type delegate struct{ *Gossip }

// NodeMeta returns the agent's description. encode has checked its size.
func (d delegate) NodeMeta(int) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.meta
}

// NotifyMsg receives a departure.
func (d delegate) NotifyMsg(text []byte) { d.receive(text) }

// GetBroadcasts returns the departures to send.
func (d delegate) GetBroadcasts(overhead, limit int) [][]byte {
	return d.queue.GetBroadcasts(overhead, limit)
}

// LocalState returns the departures that this agent knows.
func (d delegate) LocalState(bool) []byte { return d.state() }

// MergeRemoteState receives the departures that another agent knows.
func (d delegate) MergeRemoteState(text []byte, _ bool) { d.receive(text) }

// events receives changes of members from memberlist.
type events struct{ *Gossip }

// NotifyJoin is called for an agent that is alive, including this one.
func (e events) NotifyJoin(n *memberlist.Node) { e.note(n, Alive) }

// NotifyUpdate is called for an agent whose description has changed.
func (e events) NotifyUpdate(n *memberlist.Node) { e.note(n, Alive) }

// NotifyLeave is called for an agent that has failed, or has left in order.
func (e events) NotifyLeave(n *memberlist.Node) { e.note(n, Failed) }

// alive checks agents that want to be members. The handshake is not enough: an agent that was a member a moment ago, and comes
// back with another description, hears of the members by packets, before it has made a handshake with any of them.
type alive struct{ *Gossip }

// NotifyAlive is called for every message that an agent is alive. An error means that the message is ignored.
func (a alive) NotifyAlive(n *memberlist.Node) error {
	var c announcement
	if n.Name == a.options.ID || json.Unmarshal(n.Meta, &c) != nil { // note logs that
		return nil
	}
	a.mu.Lock()
	r := checkMeta(a.announcement.Meta, c.Meta, a.options.Cluster)
	a.mu.Unlock()
	if r == nil {
		return nil
	}
	if a.logLimit.Allow("alive " + n.Name + " " + r.Kind) {
		a.log.Warn("an agent is not accepted as a member", slog.String("name", c.Name), slog.String("address", n.Address()),
			slog.String("because", r.Reason))
	}
	return errors.New(r.Reason)
}

// conflicts handles two agents with one id.
type conflicts struct{ *Gossip }

// NotifyConflict is called when another agent has the id of a running member.
func (c conflicts) NotifyConflict(existing, other *memberlist.Node) {
	if !c.logLimit.Allow("conflict " + existing.Name + " " + other.Address()) {
		return
	}
	c.log.Error("two agents have the same id: the second is ignored. Was a data directory copied? Each agent needs one of its own",
		slog.String("id", existing.Name), slog.String("first", existing.Address()), slog.String("second", other.Address()))
}
