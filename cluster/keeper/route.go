package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// Store passes a commit to a node that has the state, which may be this one. The errors are those of Commit.
func (k *Keeper) Store(ctx context.Context, r *Record) error {
	k.mu.Lock()
	last := k.lead[r.Topology]
	k.mu.Unlock()
	if last != "" {
		if err := k.commitAt(ctx, last, r); err == nil || errors.As(err, new(*fsm.BehindError)) {
			return err
		}
	}
	kept, err := k.options.Cluster.Kept(ctx, r.Topology)
	switch {
	case err != nil:
		return err
	case kept == nil:
		return &fsm.BehindError{Topology: r.Topology}
	case kept.Number == 0:
		return k.commitAt(ctx, k.options.Node, r)
	}
	nodes := k.ownFirst(kept.Nodes)
	if len(nodes) > 0 && k.options.Shunned != nil && k.options.Shunned(kept.Nodes[0]) {
		nodes = kept.Nodes // it is copying the state to its successor, which catches up only with the commits that it receives
	}
	var failed error
	for _, node := range nodes {
		if node == last {
			continue // it comes again with the next attempt
		}
		err := k.commitAt(ctx, node, r)
		if err == nil || errors.As(err, new(*fsm.BehindError)) {
			return err
		}
		failed = errors.Join(failed, err)
	}
	k.mu.Lock()
	delete(k.lead, r.Topology)
	k.mu.Unlock()
	return errors.Join(failed, k.absent(r.Topology, kept))
}

func (k *Keeper) commitAt(ctx context.Context, node string, r *Record) error {
	var err error
	if node == k.options.Node {
		err = k.Commit(ctx, r)
	} else {
		err = k.options.Cluster.Commit(ctx, node, r)
	}
	if err == nil {
		k.mu.Lock()
		k.lead[r.Topology] = node
		k.mu.Unlock()
	}
	return err
}

// Read writes the state of a topology as of its last commit, wherever that is. It is what Copy does, which explains the arguments. Without a
// commit it only calls found, with 0.
func (k *Keeper) Read(ctx context.Context, topology string, of Selection, found func(number uint64), to io.Writer) error {
	kept, err := k.options.Cluster.Kept(ctx, topology)
	if err != nil {
		return err
	}
	if kept == nil || kept.Number == 0 {
		found(0)
		return nil
	}
	nodes := k.ownFirst(kept.Nodes)
	if len(nodes) == 0 {
		nodes = latest(k.commits(ctx, topology))
	}
	var failed error
	for _, node := range nodes {
		begun := false
		begin := func(number uint64) {
			begun = true
			found(number)
		}
		if node == k.options.Node {
			err = k.Copy(ctx, topology, of, begin, to)
		} else {
			err = k.options.Cluster.Copy(ctx, node, topology, of, begin, to)
		}
		if err == nil || begun {
			return err
		}
		failed = errors.Join(failed, fmt.Errorf("%s: %w", k.options.Cluster.Name(node), err))
	}
	return errors.Join(failed, k.absent(topology, kept))
}

// absent is the error if no node has the state. It comes last, because problems show the last line.
func (k *Keeper) absent(topology string, kept *fsm.Kept) error {
	if kept.Bucket != nil {
		return fmt.Errorf("the topology waits until %s and a node with its state can be reached", kept.Bucket.URL)
	}
	var nodes []string
	for _, node := range kept.Nodes {
		nodes = append(nodes, k.options.Cluster.Name(node))
	}
	return fmt.Errorf("the topology waits for its state, which only these nodes have: %s. If they are lost permanently, gstorm state %s --accept-loss resumes it from an older checkpoint, or without state",
		strings.Join(nodes, ", "), topology[:max(strings.LastIndexByte(topology, '-'), 0)])
}

func (k *Keeper) ownFirst(nodes []string) []string {
	nodes = slices.Clone(nodes)
	slices.SortStableFunc(nodes, func(a, b string) int {
		return cmp.Compare(bit(b == k.options.Node), bit(a == k.options.Node))
	})
	return nodes
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// commits returns the number of the last commit that each node has; 0: it has none, or does not answer.
func (k *Keeper) commits(ctx context.Context, topology string) map[string]uint64 {
	numbers := map[string]uint64{}
	numbers[k.options.Node], _ = k.Last(topology)
	for _, node := range k.options.Cluster.Others(topology) {
		numbers[node], _ = k.options.Cluster.Last(ctx, node, topology)
	}
	return numbers
}

// latest returns the nodes that have a commit, those with the latest one first.
func latest(commits map[string]uint64) []string {
	var nodes []string
	for node, number := range commits {
		if number > 0 {
			nodes = append(nodes, node)
		}
	}
	slices.SortFunc(nodes, func(a, b string) int { return cmp.Or(cmp.Compare(commits[b], commits[a]), cmp.Compare(a, b)) })
	return nodes
}
