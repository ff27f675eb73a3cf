package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/message"
)

const (
	// stopPolling is how often a stopping agent asks the leader what still depends on it.
	stopPolling = 50 * time.Millisecond
	// keepPatience and handOverPatience are how long a stopping agent waits for a leader that knows of the stop. The second allows for an
	// election. The first is short, because the last agents of a cluster that is shut down have no leader.
	keepPatience, handOverPatience = time.Second, 5 * time.Second
)

// Stop tells the leader that the agent is about to stop, and waits until other nodes have taken over: with handOver its workers and replicas,
// otherwise only the states that no other running node has. It returns early after limit, when now is closed or ctx ends, and when there is
// no leader. It logs what stays behind. Run must be running meanwhile.
func (n *Node) Stop(ctx context.Context, handOver bool, limit time.Duration, now <-chan struct{}) {
	if limit <= 0 || len(n.member.Others()) == 0 {
		return
	}
	how, patience := message.Returns, keepPatience
	if handOver {
		how, patience = message.HandsOver, handOverPatience
	}
	n.mu.Lock()
	n.stop = how
	n.mu.Unlock()
	select {
	case n.changed <- struct{}{}:
	default:
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	watching.Go(func() {
		select {
		case <-now:
			cancel()
		case <-ctx.Done():
		}
	})
	waits := ""
	for heard := time.Now(); ctx.Err() == nil && time.Since(heard) < patience; {
		asking, cancel := context.WithTimeout(ctx, patience)
		h, err := n.member.Leader.OwnHandover(asking, n.member.ID)
		cancel()
		if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.NotFound {
			break // the leader is older than handovers, or does not know the node
		}
		if err == nil && h.Stopping {
			before := waits
			if heard, waits = time.Now(), awaited(&h, handOver); waits == "" {
				n.logStranded(&h)
				return
			}
			if before == "" {
				n.member.Log.Info("the agent stops when other nodes have taken over; a second signal stops it at once", slog.String("waits_for", waits))
			}
		}
		select {
		case <-time.After(stopPolling):
		case <-ctx.Done():
		}
	}
	if handOver || waits != "" {
		n.member.Log.Warn("the agent stops before other nodes have taken over; keep its data directory", slog.String("waits_for", cmp.Or(waits, "a leader")))
	}
}

// awaited returns what a stopping agent has to wait for, or "".
func awaited(h *api.Handover, handOver bool) string {
	var all []string
	if handOver && h.Workers > 0 {
		all = append(all, fmt.Sprintf("workers: %d", h.Workers))
	}
	if handOver && len(h.Resuming) > 0 { // if this agent leads, an election would delay them by the length of a lease
		all = append(all, "the start of "+strings.Join(h.Resuming, ", "))
	}
	for _, s := range h.States {
		if s.Moving && (handOver || s.Others == 0) {
			all = append(all, "the state of "+s.Name)
		}
	}
	return strings.Join(all, "; ")
}

// logStranded logs the states that no running node has after the stop.
func (n *Node) logStranded(h *api.Handover) {
	for _, s := range h.States {
		if s.Others == 0 {
			n.member.Log.Warn("no other running node has a state of this node; keep its data directory", slog.String("state", s.Name), slog.String("because", s.Problem))
		}
	}
}
