package states

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/keeper"
)

// stateNodes are the leader and the other nodes, for a keeper.Keeper.
type stateNodes struct{ member *member.Member }

// Kept implements keeper.Cluster.
func (n *stateNodes) Kept(ctx context.Context, topology string) (*fsm.Kept, error) {
	s, err := n.member.Leader.StateOf(ctx, topology)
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

// Others implements keeper.Cluster. The order is another one for each topology, so that their copies are spread over the nodes.
func (n *stateNodes) Others(topology string) []string {
	weights := map[string]uint64{}
	var others []string
	members, _ := n.member.Gossip.Members()
	for _, m := range members {
		if m.ID == n.member.ID || m.Status != gossip.Alive || m.Meta.Protocol < fsm.Protocol(&fsm.Commit{}) {
			continue
		}
		sum := fnv.New64a()
		_, _ = sum.Write([]byte(topology + " " + m.ID))
		weights[m.ID] = sum.Sum64()
		others = append(others, m.ID)
	}
	slices.SortFunc(others, func(a, b string) int { return cmp.Compare(weights[a], weights[b]) })
	return others
}

// Name implements keeper.Cluster.
func (n *stateNodes) Name(node string) string { return cmp.Or(n.member.AgentInfo(node).Name, node) }

// ask calls f with a client for the agent of a node. The request ends when the node is lost: a machine without power closes no connection, and a
// large state has no time limit.
func (n *stateNodes) ask(ctx context.Context, node string, f func(context.Context, *api.Client) error) error {
	address, changed, err := n.find(node)
	if err != nil {
		return err
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watching.Go(func() {
		var lost error
		for lost == nil {
			select {
			case <-changed:
				_, changed, lost = n.find(node)
			case <-ctx.Done():
				return
			}
		}
		cancel(lost)
	})
	return f(ctx, n.member.At(address))
}

// find returns the address of a node's agent, and a channel that is closed when that may have changed.
func (n *stateNodes) find(node string) (address string, changed <-chan struct{}, err error) {
	members, changed := n.member.Gossip.Members()
	for _, m := range members {
		if m.ID == node && m.Status == gossip.Alive {
			return m.Meta.Address, changed, nil
		}
	}
	return "", nil, fmt.Errorf("the agent of node %s is not reachable", n.member.AgentInfo(node).Name)
}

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
	err := n.ask(ctx, node, func(ctx context.Context, client *api.Client) error { return client.PutCommit(ctx, at, &commit) })
	if at == api.ThisNode {
		r.Stored = commit.Stored
	}
	return asStateError(r.Topology, err)
}

// Copy implements keeper.Cluster.
func (n *stateNodes) Copy(ctx context.Context, node, topology string, of keeper.Selection, found func(uint64), to io.Writer) error {
	return n.ask(ctx, node, func(ctx context.Context, client *api.Client) error {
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
	err = n.ask(ctx, node, func(ctx context.Context, client *api.Client) (err error) {
		number, err = client.LastCommit(ctx, topology)
		return err
	})
	return number, err
}

// Replace implements keeper.Cluster.
func (n *stateNodes) Replace(ctx context.Context, node, topology string, from io.Reader) error {
	return n.ask(ctx, node, func(ctx context.Context, client *api.Client) error { return client.ReplaceState(ctx, topology, from) })
}
