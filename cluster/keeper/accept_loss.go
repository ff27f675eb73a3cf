package keeper

import (
	"context"
	"fmt"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/state"
)

// Left is with what a topology goes on whose last commit is lost.
type Left struct {
	Lost uint64 // number of the last commit
	Has  uint64 // number of the one with which it goes on; 0: it begins without state
	Node string // the node that has it
}

// AcceptLoss has a topology go on with the latest commit that a node has, because those with the last one are lost for good. number is for the
// commit that it makes of it: it must be higher than all others. If the lost nodes come back, what they have counts no more. The error is a
// *fsm.ConflictError if nothing is lost.
func (k *Keeper) AcceptLoss(ctx context.Context, topology string, number uint64) (*Left, error) {
	kept, err := k.options.Cluster.Kept(ctx, topology)
	if err != nil {
		return nil, err
	}
	if kept == nil || kept.Number == 0 {
		return nil, &fsm.ConflictError{Reason: "the topology has no checkpoint that could be lost"}
	}
	commits := k.commits(ctx, topology)
	for _, node := range kept.Nodes {
		if commits[node] >= kept.Number {
			return nil, &fsm.ConflictError{Reason: fmt.Sprintf("nothing is lost: node %s has the last checkpoint", k.options.Cluster.Name(node))}
		}
	}
	left, node := &Left{Lost: kept.Number}, k.options.Node
	if nodes := latest(commits); len(nodes) > 0 {
		node = nodes[0]
		left.Has, left.Node = commits[node], k.options.Cluster.Name(node)
	}
	// Writers have got groups of tuples behind that commit. The next ones must not have the same names.
	p := state.Packer{}
	p.Add(&state.Change{Key: state.FolderID})
	r := &Record{Topology: topology, After: left.Has, Number: number, Changes: p.Text}
	if node == k.options.Node {
		err = k.Append(r)
	} else {
		err = k.options.Cluster.Append(ctx, node, r)
	}
	if err != nil {
		return nil, err
	}
	return left, k.options.Cluster.Decide(ctx, &fsm.Commit{Topology: topology, After: kept.Number, Number: number, Nodes: []string{node}})
}
