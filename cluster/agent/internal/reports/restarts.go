package reports

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/monitor"
)

// Restart implements monitor.Restarter. It tells the node that has the task's worker.
func (rs *Reports) Restart(ctx context.Context, t *monitor.Topology, task int) error {
	state, _ := rs.member.Consensus.State()
	known, err := state.ByID(t.ID)
	if err != nil {
		return &monitor.Error{Kind: monitor.NotFound, Message: err.Error()}
	}
	var node *fsm.Node
	for _, w := range known.Placement.Workers {
		if slices.Contains(w.Tasks, task) {
			node = state.Nodes[w.Node]
		}
	}
	if node == nil {
		return monitor.Errorf(monitor.Conflict, "task %d has no worker at the moment", task)
	}
	wanted := api.WantedRestart{ID: rand.Text(), Task: task}
	if node.ID == rs.member.ID {
		rs.restarts.want(t.ID, wanted)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, member.AskNodes)
	defer cancel()
	if err := rs.member.At(node.Address).NodeRestart(ctx, t.ID, wanted); err != nil {
		return monitor.Errorf(monitor.Conflict, "node %s, which has task %d, can't be notified: %v", node.Name, task, err)
	}
	return nil
}

// nodeRestarts are the tasks of this node's workers that are to be restarted. A worker gets them as the answer to its report.
type nodeRestarts struct {
	mu   sync.Mutex // guards open
	open map[string]nodeRestart
}

type nodeRestart struct {
	topology string
	wanted   api.WantedRestart
	until    time.Time
}

// restartWithin is how long a worker has to get the command. A worker that has not reported for longer was restarted itself, or
// has ended.
const restartWithin = time.Minute

func (n *nodeRestarts) want(topology string, r api.WantedRestart) {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	if n.open == nil {
		n.open = map[string]nodeRestart{}
	}
	maps.DeleteFunc(n.open, func(_ string, r nodeRestart) bool { return now.After(r.until) })
	n.open[r.ID] = nodeRestart{topology, r, now.Add(restartWithin)}
}

// of returns the restarts of a topology that are still to be done. done are the ids of those that the worker has done.
func (n *nodeRestarts) of(topology string, done []string) (list []api.WantedRestart) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, id := range done {
		delete(n.open, id)
	}
	now := time.Now()
	for _, r := range n.open {
		if r.topology == topology && now.Before(r.until) {
			list = append(list, r.wanted)
		}
	}
	return list
}

// postRestart takes the command to restart a task of a worker on this node.
func (rs *Reports) postRestart(w http.ResponseWriter, r *http.Request) error {
	var wanted api.WantedRestart
	if err := json.NewDecoder(r.Body).Decode(&wanted); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	id := r.PathValue("id")
	if err := fsm.CheckID(id); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	rs.restarts.want(id, wanted)
	w.WriteHeader(http.StatusNoContent)
	return nil
}
