package reports

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/timeseries"
	"github.com/gstorm/gstorm/monitor"
)

// The counts of a node's workers are kept on that node as a time series, which is written every second. They are not in the
// replicated log; the leader asks the nodes for them.

// maxHistoryBytes is the maximum size of the time series of a node.
const maxHistoryBytes = 256 << 20

// recordHistory adds the counts of a worker.
func (rs *Reports) recordHistory(s *api.WorkerStats) {
	if err := rs.history.Give(s.Topology, s.Worker, &s.Stats, time.Now()); err != nil {
		rs.member.Log.Warn("the history of a topology's counts on this node is lost", slog.String("topology", s.Topology), "error", err)
	}
}

// RunHistory writes new counts to the disk every second until ctx ends.
func (rs *Reports) RunHistory(ctx context.Context) error {
	every := time.NewTicker(timeseries.Tiers[0].Step)
	defer every.Stop()
	for {
		select {
		case <-ctx.Done():
			if err := rs.history.Close(time.Now()); err != nil {
				rs.member.Log.Warn("the last counts could not be saved", "error", err)
			}
			return nil
		case at := <-every.C:
			if err := rs.history.Record(at); err != nil && rs.member.LogLimit.Allow("past "+err.Error()) {
				rs.member.Log.Warn("the counts could not be saved", "error", err)
			}
		}
	}
}

// CleanHistory removes the history of topologies that have ended.
func (rs *Reports) CleanHistory() {
	state, _ := rs.member.Consensus.State()
	running := func(id string) bool { _, err := state.ByID(id); return err == nil }
	ended := func(id string) bool { e, err := state.Past(id); return err == nil && e.ID == id }
	if err := rs.history.Clean(running, ended, time.Now()); err != nil {
		rs.member.Log.Warn("the history of topologies that have ended could not be removed", "error", err)
	}
}

// nodeCounts returns what the workers of a topology have counted on this node.
func (rs *Reports) nodeCounts(id string) api.NodeCounts {
	n := api.NodeCounts{Workers: rs.Counts.of(id)}
	if recorder := rs.history.Get(id, time.Now()); recorder != nil {
		n.Sums = recorder.Sums()
	}
	return n
}

// getHistory answers with the history that this node has of a topology's counts.
func (rs *Reports) getHistory(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("id")
	if err := fsm.CheckID(id); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	return rs.history.Get(id, time.Now()).Write(w, time.Now())
}

// History implements monitor.Options.Past.
func (rs *Reports) History(ctx context.Context, t *monitor.Topology, node string) (*timeseries.History, error) {
	if node == rs.member.ID {
		var text bytes.Buffer
		if err := rs.history.Get(t.ID, time.Now()).Write(&text, time.Now()); err != nil {
			return nil, err
		}
		return timeseries.ReadHistory(&text)
	}
	state, _ := rs.member.Consensus.State()
	known := state.Nodes[node]
	if known == nil {
		return nil, &api.Error{Kind: api.NotFound, Message: "there is no node " + node}
	}
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	return rs.member.At(known.Address).NodeHistory(ctx, t.ID)
}

// historyTimeout is how long another agent may take to send its history.
const historyTimeout = 5 * time.Second
