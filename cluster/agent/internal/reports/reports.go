// Package reports takes the reports that the workers of this node send every second. It keeps their counts, and answers with pending
// commands: taps, restarts and questions. For the leader it adds up the counts of all nodes.
package reports

import (
	"encoding/json"
	"net/http"
	"sync/atomic"
	"time"

	"path/filepath"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/tracing"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/process"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/observe/timeseries"
	"github.com/gstorm/gstorm/monitor/operations"
)

// Reports has what the workers of this node have reported, and the commands that wait for them.
type Reports struct {
	Counts workerCounts

	member    *member.Member
	processes *process.Supervisor
	traces    *tracing.Traces
	history   *timeseries.Store
	taps      nodeTaps
	restarts  nodeRestarts
	questions nodeQuestions
	wanted    atomic.Value // a []exposition.Topology, see Want
}

// New reads the counts that are stored in the data directory. Trace events in reports go to traces.
func New(me *member.Member, processes *process.Supervisor, traces *tracing.Traces) *Reports {
	return &Reports{
		Counts: workerCounts{ended: openEndedCounts(me.Data, me.Log)}, member: me, processes: processes, traces: traces,
		history: timeseries.NewStore(filepath.Join(me.Data, "past"), maxHistoryBytes),
	}
}

// Routes returns the routes of this package, by pattern.
func (rs *Reports) Routes() map[string]web.Route {
	all := map[string]web.Route{
		"POST /v1/internal/stats":         {Role: web.Internal, Handle: rs.postStats},
		"GET /v1/internal/counts/{id}":    {Role: web.Internal, Handle: rs.getCounts},
		"GET /v1/internal/past/{id}":      {Role: web.Internal, Handle: rs.getHistory},
		"GET /v1/internal/taps/{id}":      {Role: web.Internal, Handle: rs.getNodeTap},
		"POST /v1/internal/tapped/{tap}":  {Role: web.Internal, Handle: rs.postTapped},
		"POST /v1/internal/restarts/{id}": {Role: web.Internal, Handle: rs.postRestart},
		"GET /metrics":                    rs.metrics(),
	}
	for _, o := range operations.Questions() {
		all["GET /v1/internal/"+o.Name+"/{id}"] = web.Route{Role: web.Internal, Handle: func(w http.ResponseWriter, r *http.Request) error {
			return rs.getNodeAnswer(w, r, o)
		}}
		if !o.ByAgent {
			all["POST /v1/internal/"+o.Name] = web.Route{Role: web.Internal, Handle: func(w http.ResponseWriter, r *http.Request) error {
				return rs.postAnswer(w, r, o)
			}}
		}
	}
	return all
}

// postStats takes the counts of a worker of this node, and answers with the commands that the worker has to carry out.
func (rs *Reports) postStats(w http.ResponseWriter, r *http.Request) error {
	var s api.WorkerStats
	if err := json.NewDecoder(r.Body).Decode(&s); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	if err := fsm.CheckID(s.Topology); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	if s.Stats.State != stats.Starting {
		rs.processes.Up(s.Topology, s.Worker)
	}
	rs.traces.Log.Add(&s, time.Now())
	rs.Counts.add(s)
	rs.recordHistory(&s)
	wanted, err := rs.pendingCommands(&s)
	if err != nil {
		return err
	}
	return web.Answer(w, wanted)
}

// pendingCommands returns the commands that a reporting worker has to carry out, as api.Wanted describes them.
func (rs *Reports) pendingCommands(s *api.WorkerStats) (map[string]any, error) {
	wanted := map[string]any{}
	if taps := rs.taps.of(s.Topology); len(taps) > 0 {
		wanted["taps"] = taps
	}
	if restarts := rs.restarts.of(s.Topology, s.Restarted); len(restarts) > 0 {
		wanted["restarts"] = restarts
	}
	for _, o := range operations.Questions() {
		command, err := rs.questions.command(o, s.Topology, s.Worker)
		if err != nil {
			return nil, err
		}
		if command != nil {
			wanted[o.Name] = command
		}
	}
	return wanted, nil
}

// getCounts answers with the counts of a topology's workers on this node.
func (rs *Reports) getCounts(w http.ResponseWriter, r *http.Request) error {
	return web.Answer(w, rs.nodeCounts(r.PathValue("id")))
}
