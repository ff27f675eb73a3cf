package page

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/events"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/monitor"
)

// recordLetters records what was done with n dead letters of a topology.
func (b backend) recordLetters(ctx context.Context, topology string, n int, what string) {
	if n > 0 {
		b.Loop.RecordAct(ctx, events.Event{Kind: events.DeadLetters, Topology: topology, Message: fmt.Sprintf("%d %s", n, what)})
	}
}

// Letters implements operations.Retries. Dead letters may be on any node, also on nodes where the topology ran earlier.
func (b backend) Letters(ctx context.Context, name string, t *monitor.Topology, most int) (*stats.DeadLetters, error) {
	sum, room := &stats.DeadLetters{}, 0
	if t != nil && t.Plan != nil {
		sum.Max, room = deadletters.OutlineOf(t.Plan).Bounds()
	}
	state, _ := b.Member.Consensus.State()
	var mu sync.Mutex // guards sum
	missing := b.Member.EachNode(slices.Collect(maps.Values(state.Nodes)), func(n *fsm.Node) error {
		d, err := b.Member.At(n.Address).NodeLetters(ctx, name, most, room)
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			sum.Add(d, n.Name, most)
		}
		return err
	})
	if t != nil { // otherwise the caller reports that the topology does not exist
		sum.Missing = missing
	}
	return sum, nil
}

// Drop implements operations.Retries.
func (b backend) Drop(ctx context.Context, name string, _ *monitor.Topology, c stats.LetterChoice) (done int, err error) {
	state, _ := b.Member.Consensus.State()
	var mu sync.Mutex // guards done
	missing := b.Member.EachNode(slices.Collect(maps.Values(state.Nodes)), func(n *fsm.Node) error {
		d, err := b.Member.At(n.Address).WorkNodeLetters(ctx, name, "drop", api.LetterWork{LetterChoice: c})
		mu.Lock()
		defer mu.Unlock()
		done += d.Done
		return err
	})
	b.recordLetters(ctx, name, done, "dropped")
	return done, notAll(done, missing)
}

// notAll returns an error if nothing was done and some nodes could not be asked.
func notAll(done int, missing []string) error {
	if done == 0 && len(missing) > 0 {
		return &monitor.Error{Kind: monitor.Conflict, Message: "the dead letters of some nodes can't be reached: " + strings.Join(missing, ", ")}
	}
	return nil
}

// Replay implements operations.Retries. If a letter's task is on another node by now, the letter is moved there first. It is added to
// that node's list before it is removed from the old one, so it is never lost, but it may be replayed twice.
func (b backend) Replay(ctx context.Context, name string, t *monitor.Topology, c stats.LetterChoice) (done int, err error) {
	if t == nil {
		return 0, nil
	}
	if t.Plan == nil {
		return 0, &monitor.Error{Kind: monitor.Conflict, Message: "the topology has no valid plan"}
	}
	outline := deadletters.OutlineOf(t.Plan)
	state, _ := b.Member.Consensus.State()
	home := map[int]*fsm.Node{} // by task
	for _, w := range t.Workers {
		for _, task := range w.TaskIDs {
			home[task] = state.Nodes[w.Node]
		}
	}
	var mu sync.Mutex // guards done and misfit
	misfit := ""
	missing := b.Member.EachNode(slices.Collect(maps.Values(state.Nodes)), func(n *fsm.Node) error {
		work := api.LetterWork{LetterChoice: c, Outline: outline}
		for task, at := range home {
			if at == n {
				work.Here = append(work.Here, task)
			}
		}
		d, err := b.Member.At(n.Address).WorkNodeLetters(ctx, name, "replay", work)
		moved := 0
		if err == nil {
			moved, err = b.move(ctx, name, n, d.Elsewhere, outline, home)
		}
		mu.Lock()
		defer mu.Unlock()
		done += d.Done + moved
		if d.Misfit != "" {
			misfit = d.Misfit
		}
		return err
	})
	b.recordLetters(ctx, name, done, "replayed")
	if done == 0 && misfit != "" {
		return 0, &monitor.Error{Kind: monitor.Conflict, Message: misfit}
	}
	return done, notAll(done, missing)
}

// move copies letters to the nodes that have their tasks, to be replayed there, and removes them from the old node. Letters whose
// task has no node stay.
func (b backend) move(ctx context.Context, name string, from *fsm.Node, letters []deadletters.Letter, o deadletters.Outline, home map[int]*fsm.Node) (moved int, err error) {
	to := map[*fsm.Node][]deadletters.Letter{}
	for _, l := range letters {
		if n := home[o.Home(&l)]; n != nil && n != from {
			l.Asked = true
			to[n] = append(to[n], l)
		}
	}
	for n, list := range to {
		if err := b.Member.At(n.Address).PutNodeLetters(ctx, name, list); err != nil {
			return moved, err
		}
		var gone stats.LetterChoice
		for i := range list {
			gone.IDs = append(gone.IDs, list[i].ID)
		}
		d, err := b.Member.At(from.Address).WorkNodeLetters(ctx, name, "drop", api.LetterWork{LetterChoice: gone})
		moved += d.Done
		if err != nil {
			return moved, err
		}
	}
	return moved, nil
}
