package member

import (
	"context"
	"fmt"
	"sync"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/gossip"
)

// Ask calls f with a client for the agent of a node. The request ends when the node is lost: a machine without power closes no connection, and a
// large state has no time limit.
func (me *Member) Ask(ctx context.Context, node string, f func(context.Context, *api.Client) error) error {
	address, changed, err := me.find(node)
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
				_, changed, lost = me.find(node)
			case <-ctx.Done():
				return
			}
		}
		cancel(lost)
	})
	return f(ctx, me.At(address))
}

// find returns the address of a node's agent, and a channel that is closed when that may have changed.
func (me *Member) find(node string) (address string, changed <-chan struct{}, err error) {
	members, changed := me.Gossip.Members()
	for _, m := range members {
		if m.ID == node && m.Status == gossip.Alive {
			return m.Meta.Address, changed, nil
		}
	}
	return "", nil, fmt.Errorf("the agent of node %s is not reachable", me.AgentInfo(node).Name)
}
