package leading

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/internal/replicas"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

// replicasEvery is how often the leader looks for replicas that have to move.
const replicasEvery = 250 * time.Millisecond

// replicas returns what is known about the holders of states. l.mu is held, and l.leader is not nil.
func (l *Loop) replicas(state *fsm.State) *replicas.View {
	stopped := map[string]bool{}
	members, _ := l.member.Gossip.Members()
	for _, m := range members {
		stopped[m.ID] = m.Status == gossip.Left
	}
	return l.leader.Replicas(clock.Now(), state, stopped)
}

// moveReplicas has the holders of states carry out the moves that are due, until ctx ends.
func (l *Loop) moveReplicas(ctx context.Context) {
	var moving sync.WaitGroup
	defer moving.Wait()
	look := time.NewTicker(pace.Of(replicasEvery))
	defer look.Stop()
	done := make(chan struct{}, 1)
	for {
		state, _ := l.member.Consensus.State()
		l.mu.Lock()
		moves := l.mover.Next(clock.Now(), l.replicas(state))
		l.mu.Unlock()
		for _, m := range moves {
			moving.Go(func() {
				l.move(ctx, state, m)
				select {
				case done <- struct{}{}:
				default:
				}
			})
		}
		select {
		case <-ctx.Done():
			return
		case <-look.C:
		case <-done:
		}
	}
}

// move carries out one move. It has no time limit, because a state may be large, and ends when its source is lost.
func (l *Loop) move(ctx context.Context, state *fsm.State, m replicas.Move) {
	err := l.member.Ask(ctx, m.From, func(ctx context.Context, c *api.Client) error { return c.Replicate(ctx, m.ID, m.To) })
	facts := []any{slog.String("state", stateName(state, m.ID)), slog.String("from", nodeName(state, m.From)), slog.String("to", nodeNames(state, m.To))}
	problem := ""
	if err != nil {
		problem = fmt.Sprintf("%s: %v", nodeName(state, m.From), err)
	}
	switch {
	case err == nil:
		l.member.Log.Info("the replicas of a state have moved", facts...)
	case ctx.Err() == nil && l.member.LogLimit.Allow("replicas "+m.ID):
		l.member.Log.Warn("the replicas of a state could not be moved; trying again", append(facts, "error", err)...)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mover.Done(clock.Now(), m.ID, problem)
}

// shunned returns the ids of the nodes that should get no new replicas.
func (l *Loop) shunned(state *fsm.State) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return nil
	}
	return l.leader.Shunned(state)
}

// replicaStates has the values of api.Replica.State for holders.
var replicaStates = map[replicas.Health]string{
	replicas.Gone: "unreachable", replicas.Away: "unreachable", replicas.Leaving: "stopping", replicas.Stopping: "stopping",
	replicas.Draining: "draining", replicas.Staying: "ok",
}

// addReplicas adds to a topology's status where its last checkpoint is, and reports whether damage keeps it from running. l.mu is held.
func (l *Loop) addReplicas(state *fsm.State, s *api.TopologyStatus) (unusable bool) {
	kept := state.Commits[s.ID]
	if kept == nil || len(kept.Nodes) == 0 {
		return false
	}
	v := l.replicas(state)
	for _, node := range kept.Nodes {
		replica := api.Replica{Node: node, NodeName: nodeName(state, node), State: replicaStates[v.Nodes[node].Health]}
		if v.Nodes[node].Damaged[s.ID] != "" {
			replica.State = "damaged"
		}
		s.Replicas = append(s.Replicas, replica)
	}
	to, problem := l.mover.Progress(s.ID)
	for _, node := range to {
		if !slices.Contains(kept.Nodes, node) {
			s.Replicas = append(s.Replicas, api.Replica{Node: node, NodeName: nodeName(state, node), State: "copying"})
		}
	}
	switch {
	case v.Unusable(s.ID):
		s.Problems = append(s.Problems, "no intact replica of its state is reachable: "+wayOutOfDamage(v, s.ID))
		return true
	case v.Settled && !slices.ContainsFunc(kept.Nodes, func(node string) bool { return v.Nodes[node].Runs() }):
		s.Problems = append(s.Problems, "no node with its state is reachable: "+wayOut(state, s.ID))
	case problem != "":
		s.Problems = append(s.Problems, "a replica of its state can't be made: "+problem)
	}
	return false
}

// DamageOf returns what is wrong with the state or savepoint with an ID, if it has no intact replica, and what a user can do; otherwise "".
func (l *Loop) DamageOf(state *fsm.State, id string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil || state.Commits[id] == nil {
		return ""
	}
	v := l.replicas(state)
	if !v.Unusable(id) {
		return ""
	}
	return wayOutOfDamage(v, id)
}

// Damaged returns a sentence for each replica that a node has found damaged, with what happens about it.
func (l *Loop) Damaged(state *fsm.State, node string) (list []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return nil
	}
	report, _ := l.leader.Node(node)
	for _, d := range report.Damaged {
		text := stateName(state, d.ID)
		switch v := l.replicas(state); {
		case !state.Keeps(d.ID):
			continue
		case d.Repaired:
			text += " was repaired: " + d.Problem
		case v.Unusable(d.ID):
			text += " has no intact replica: " + wayOutOfDamage(v, d.ID)
		default:
			text += " is being repaired: " + d.Problem
		}
		list = append(list, text)
	}
	return list
}

// getHandover answers with what still depends on a node.
func (l *Loop) getHandover(w http.ResponseWriter, r *http.Request) error {
	if l.verify.wait() != nil { // a former leader may not know of later checkpoints
		return web.ErrNoLeader
	}
	state, _ := l.member.Consensus.State()
	id, err := nodeID(state, r.PathValue("node"))
	if err != nil {
		return err
	}
	h, err := l.handover(state, id)
	if err != nil {
		return err
	}
	return web.Answer(w, h)
}

func (l *Loop) handover(state *fsm.State, id string) (h api.Handover, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return h, web.ErrNoLeader
	}
	for _, t := range state.Sorted() {
		for _, w := range t.Placement.Workers {
			if w.Node != id {
				continue
			}
			h.Workers++
			if slices.Contains(l.staying, t.Name) {
				h.Staying = append(h.Staying, t.Name)
			}
		}
	}
	report, _ := l.leader.Node(id)
	h.Stopping, h.Workers, h.Resuming = report.Stop != "", max(h.Workers, l.leader.WorkersByNode()[id]), l.leader.Resuming(state)
	v := l.replicas(state)
	for _, d := range l.mover.Duties(v, id) {
		held := api.HeldState{ID: d.ID, Name: stateName(state, d.ID), Others: d.Others, Moving: d.Moving}
		holders := state.Commits[d.ID].Nodes
		outdated := slices.DeleteFunc(slices.Clone(holders), func(node string) bool { return !v.Nodes[node].Outdated })
		switch {
		case d.Moving:
			_, held.Problem = l.mover.Progress(d.ID)
		case v.Unusable(d.ID):
			held.Problem = "no intact replica of it is reachable: " + wayOutOfDamage(v, d.ID)
		case !slices.ContainsFunc(holders, func(node string) bool { return v.Nodes[node].Runs() }):
			held.Problem = "no node with it is reachable: " + wayOut(state, d.ID)
		case len(outdated) > 0:
			held.Problem = "it can't move before gstorm is upgraded on " + nodeNames(state, outdated)
		default:
			held.Problem = "no other node can take a replica: add a node, free disk space, or undo a drain"
		}
		h.States = append(h.States, held)
	}
	return h, nil
}

// checkNotLast returns an error if a node is the last holder of a state.
func (l *Loop) checkNotLast(state *fsm.State, id string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return web.ErrNoLeader
	}
	var lines []string
	for _, held := range l.replicas(state).LastHeld(id) {
		lines = append(lines, stateName(state, held)+": "+wayOut(state, held))
	}
	if len(lines) == 0 {
		return nil
	}
	return &fsm.ConflictError{Reason: fmt.Sprintf("node %q has state that no running node has, so it is not removed\n%s", nodeName(state, id), strings.Join(lines, "\n"))}
}

// stateName returns what people call the owner of an entry of fsm.State.Commits.
func stateName(state *fsm.State, id string) string {
	if t, err := state.ByID(id); err == nil {
		return "topology " + t.Name
	}
	return "savepoint " + id
}

// wayOut says what a user can do about a state whose holders are all unreachable.
func wayOut(state *fsm.State, id string) string {
	start := "start the agent of " + strings.ReplaceAll(nodeNames(state, state.Commits[id].Nodes), ", ", " or ")
	if t, err := state.ByID(id); err == nil {
		return fmt.Sprintf("%s; if the data is lost permanently, gstorm state %s --accept-loss continues from an older checkpoint, or without state", start, t.Name)
	}
	return start + "; if the data is lost permanently, gstorm savepoint delete " + id + " deletes the savepoint"
}

// wayOutOfDamage says what is wrong with each replica of a state that is unusable, and what a user can do.
func wayOutOfDamage(v *replicas.View, id string) string {
	var problems, ways []string
	for _, node := range v.State.Commits[id].Nodes {
		name := nodeName(v.State, node)
		if problem := v.Nodes[node].Damaged[id]; problem != "" {
			problems = append(problems, "on "+name+", "+problem)
		} else {
			ways = append(ways, "start the agent of "+name)
		}
	}
	ways = append(ways, "put an intact copy of the files back")
	t, err := v.State.ByID(id)
	switch b := v.State.BucketOf(id); {
	case err != nil:
		ways = append(ways, "delete it with gstorm savepoint delete "+id)
	case b != nil:
		ways = []string{"wait until the state is loaded from " + b.URL}
	default:
		ways = append(ways, "kill the topology and submit it with --from-savepoint and an earlier savepoint",
			"run gstorm state "+t.Name+" --accept-loss, which continues from the newest intact checkpoint on any node, or without state")
	}
	return strings.Join(problems, "; ") + ". To continue, " + strings.Join(ways, ", or ")
}

func nodeName(state *fsm.State, id string) string {
	if n := state.Nodes[id]; n != nil {
		return cmp.Or(n.Name, id)
	}
	return id
}

func nodeNames(state *fsm.State, ids []string) string {
	var names []string
	for _, id := range ids {
		names = append(names, nodeName(state, id))
	}
	return strings.Join(names, ", ")
}
