package states

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/internal/replicas"
	"github.com/gstorm/gstorm/cluster/keeper"
)

// stateNodes are the leader and the other nodes, for a keeper.Keeper.
type stateNodes struct {
	member *member.Member

	mu      sync.Mutex // guards shunned
	shunned []string   // as the leader said last
}

// Kept implements keeper.Cluster.
func (n *stateNodes) Kept(ctx context.Context, topology string) (*fsm.Kept, error) {
	s, err := n.member.Leader.StateOf(ctx, topology)
	if err == nil && !s.Ended {
		n.mu.Lock()
		n.shunned = s.Shunned
		n.mu.Unlock()
	}
	if err == nil && s.Ended {
		err = &fsm.NotFoundError{Kind: "topology", Name: topology}
	}
	return s.Kept, err
}

// Decide implements keeper.Cluster.
func (n *stateNodes) Decide(ctx context.Context, c *fsm.Commit) error {
	err := n.member.Leader.Decide(ctx, c)
	if e, ok := errors.AsType[*api.Error](err); ok && (e.Kind == api.Conflict || e.Kind == api.NotFound) {
		return &fsm.BehindError{Topology: c.Topology}
	}
	return err
}

// Others implements keeper.Cluster. Nodes that are being vacated come last.
func (n *stateNodes) Others(topology string) []string {
	var others []string
	members, _ := n.member.Gossip.Members()
	for _, m := range members {
		if m.ID == n.member.ID || m.Status != gossip.Alive || m.Meta.Protocol < fsm.Protocol(&fsm.Commit{}) ||
			n.member.State != "" && m.Meta.Protocol < fsm.Protocol(&fsm.SetBucket{}) {
			continue
		}
		others = append(others, m.ID)
	}
	replicas.Rank(topology, others)
	n.mu.Lock()
	defer n.mu.Unlock()
	slices.SortStableFunc(others, func(a, b string) int { return cmp.Compare(slices.Index(n.shunned, a), slices.Index(n.shunned, b)) })
	return others
}

// isShunned implements keeper.Options.Shunned.
func (n *stateNodes) isShunned(node string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Contains(n.shunned, node)
}

// Name implements keeper.Cluster.
func (n *stateNodes) Name(node string) string { return cmp.Or(n.member.AgentInfo(node).Name, node) }

// Commit implements keeper.Cluster.
func (n *stateNodes) Commit(ctx context.Context, node string, r *keeper.Record) error {
	return n.put(ctx, node, api.ThisNode, r)
}

// Append implements keeper.Cluster.
func (n *stateNodes) Append(ctx context.Context, node string, r *keeper.Record) error {
	return n.put(ctx, node, api.SecondNode, r)
}

func (n *stateNodes) put(ctx context.Context, node, at string, r *keeper.Record) error {
	commit := api.Commit(*r)
	err := n.member.Ask(ctx, node, func(ctx context.Context, client *api.Client) error { return client.PutCommit(ctx, at, &commit) })
	if at == api.ThisNode {
		r.Stored = commit.Stored
	}
	return asStateError(r.Topology, err)
}

// Copy implements keeper.Cluster.
func (n *stateNodes) Copy(ctx context.Context, node, topology string, of keeper.Selection, found func(uint64), to io.Writer) error {
	return n.member.Ask(ctx, node, func(ctx context.Context, client *api.Client) error {
		from, number, err := client.State(ctx, api.ThisNode, topology, of.Text)
		if err != nil {
			return asStateError(topology, err)
		}
		found(number)
		_, err = io.Copy(to, from)
		return errors.Join(err, from.Close())
	})
}

// Last implements keeper.Cluster.
func (n *stateNodes) Last(ctx context.Context, node, topology string) (number uint64, err error) {
	err = n.member.Ask(ctx, node, func(ctx context.Context, client *api.Client) (err error) {
		number, err = client.LastCommit(ctx, topology)
		return err
	})
	return number, err
}

// Replace implements keeper.Cluster.
func (n *stateNodes) Replace(ctx context.Context, node, topology string, from io.Reader) error {
	return n.member.Ask(ctx, node, func(ctx context.Context, client *api.Client) error { return client.ReplaceState(ctx, topology, from) })
}

// tables implements keeper.Options.Tables.
func (n *stateNodes) tables(ctx context.Context, node, topology string) (digests map[string]string, err error) {
	err = n.member.Ask(ctx, node, func(ctx context.Context, client *api.Client) (err error) {
		digests, err = client.StateTables(ctx, topology)
		return err
	})
	return digests, err
}

// salvage implements keeper.Options.Salvage.
func (n *stateNodes) salvage(ctx context.Context, node, topology string) error {
	return n.member.Ask(ctx, node, func(ctx context.Context, client *api.Client) error { return client.Salvage(ctx, topology) })
}
