package reports

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// nodeTaps are the requests to see tuples of this node's workers. A worker gets them as the answer to its report.
type nodeTaps struct {
	mu   sync.Mutex // guards open
	open map[string]*nodeTap
}

// waitingLines is how many lines may wait for a reader. Further lines are dropped.
const waitingLines = 2000

type nodeTap struct {
	topology string
	request  stats.TapRequest
	lines    chan stats.TapLine
	dropped  atomic.Uint64 // tuples that were dropped because too many were waiting
}

func (n *nodeTaps) add(t *nodeTap) (id string) {
	id = rand.Text()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.open == nil {
		n.open = map[string]*nodeTap{}
	}
	n.open[id] = t
	return id
}

func (n *nodeTaps) remove(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.open, id)
}

func (n *nodeTaps) get(id string) *nodeTap {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.open[id]
}

// of returns the taps on a topology.
func (n *nodeTaps) of(topology string) (list []api.WantedTap) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, t := range n.open {
		if t.topology == topology {
			list = append(list, api.WantedTap{ID: id, TapRequest: t.request})
		}
	}
	return list
}

// getNodeTap answers with the tuples that this node's workers of a topology show.
func (rs *Reports) getNodeTap(w http.ResponseWriter, r *http.Request) error {
	t := &nodeTap{topology: r.PathValue("id"), lines: make(chan stats.TapLine, waitingLines)}
	if err := fsm.CheckID(t.topology); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	if err := json.Unmarshal([]byte(r.URL.Query().Get("q")), &t.request); err != nil {
		return &api.Error{Kind: api.Invalid, Message: "the query for tuples can't be read: " + err.Error()}
	}
	defer rs.taps.remove(rs.taps.add(t))
	out := web.NewLineWriter(w)
	tell := time.NewTicker(time.Second)
	defer tell.Stop()
	for told := uint64(0); ; {
		var line stats.TapLine
		select {
		case <-r.Context().Done():
			return nil
		case line = <-t.lines:
		case <-tell.C:
			dropped := t.dropped.Load()
			if dropped == told {
				continue
			}
			line, told = stats.TapLine{Node: rs.member.Name, Counts: &stats.TapCounts{Dropped: dropped}}, dropped
		}
		if text, err := json.Marshal(line); err != nil || !out.Raw(append(text, '\n')) {
			return err
		}
	}
}

// postTapped takes tuples that a worker of this node shows.
func (rs *Reports) postTapped(w http.ResponseWriter, r *http.Request) error {
	var given api.Tapped
	if err := json.NewDecoder(r.Body).Decode(&given); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	t := rs.taps.get(r.PathValue("tap"))
	if t == nil {
		return &api.Error{Kind: api.NotFound, Message: "the tap has ended"}
	}
	for _, line := range given.Lines {
		line.Node, line.Worker = rs.member.Name, given.Worker
		select {
		case t.lines <- line:
		default:
			if line.Tuple != nil {
				t.dropped.Add(1)
			}
		}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
