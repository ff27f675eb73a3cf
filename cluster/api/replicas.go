package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/gstorm/gstorm/monitor"
)

// Replica is a node that stores the last checkpoint of a topology, or is receiving it.
type Replica = monitor.Replica

// Handover says what still depends on a node that is being drained or stopped.
type Handover struct {
	Stopping bool `json:"stopping,omitempty"` // the leader knows that its agent is about to stop
	Workers  int  `json:"workers"`            // that are placed there, or still run there
	// Staying names the topology of each of these workers that continues there, because its tasks have no other place. It is sorted.
	Staying []string `json:"staying,omitempty"`
	// Resuming are the names of the topologies whose workers were handed over, and have not all started yet.
	Resuming []string    `json:"resuming,omitempty"`
	States   []HeldState `json:"states,omitempty"`
}

// HeldState is a state that would lack a replica without some node.
type HeldState struct {
	ID     string `json:"id"`
	Name   string `json:"name"`             // for people, such as "topology carts"
	Others int    `json:"others"`           // number of replicas on running nodes that are not being drained or stopped
	Moving bool   `json:"moving,omitempty"` // another node is going to get a replica
	// Problem is why the last attempt to move it failed, or why no attempt is made.
	Problem string `json:"problem,omitempty"`
}

// Handover returns what still depends on a node, named by its id or name. An older leader answers with a *Error of the kind NotFound.
func (c *Client) Handover(ctx context.Context, node string) (h Handover, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/nodes/"+url.PathEscape(node)+"/handover", nil, &h)
	return h, err
}

// OwnHandover is Handover for agents, which have no token.
func (c *Client) OwnHandover(ctx context.Context, id string) (h Handover, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/internal/handover/"+url.PathEscape(id), nil, &h)
	return h, err
}

// Replicate has the agent that is asked move the replicas of a state to some nodes (keeper.Keeper.Replicate). It returns when they are there.
func (c *Client) Replicate(ctx context.Context, id string, nodes []string) error {
	return c.do(ctx, http.MethodPost, "/v1/internal/replicas/"+url.PathEscape(id), append([]string{}, nodes...), nil)
}

// StateTables returns the digests of the tables that the agent that is asked has of a state (keeper.Keeper.Tables).
func (c *Client) StateTables(ctx context.Context, id string) (digests map[string]string, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/internal/state/"+url.PathEscape(id)+"/tables", nil, &digests)
	return digests, err
}

// Salvage has the agent that is asked replace its damaged replica of a state by the last intact checkpoint (keeper.Keeper.Salvage).
func (c *Client) Salvage(ctx context.Context, id string) error {
	return c.do(ctx, http.MethodPost, "/v1/internal/salvage/"+url.PathEscape(id), nil, nil)
}
