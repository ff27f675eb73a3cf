// Package node reports to the leader and runs the workers that it orders. It also serves and cleans up their logs and dead letters.
package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/bundles"
	"github.com/gstorm/gstorm/cluster/agent/internal/letters"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/reports"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/dependencies"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/cluster/process"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

// Spec is the content of spec.json in a worker's folder: everything that the worker needs to know to run.
type Spec struct {
	Topology *fsm.Topology `json:"topology"` // as it was when the worker was ordered
	Worker   int           `json:"worker"`
	Node     string        `json:"node"`   // id
	Host     string        `json:"host"`   // the host, without a port, where the worker listens for other workers
	Folder   string        `json:"folder"` // the unpacked files of the topology's bundle
	Env      []string      `json:"env,omitempty"`
	Logs     string        `json:"logs"`              // the folder with all logs of the node
	Letters  string        `json:"letters,omitempty"` // the folder with all dead letters of the node; "" if an agent without them has ordered the worker
	Agents   string        `json:"agents"`            // a file with the addresses of the agents, the node's own agent first
	// Credentials is Options.Credentials.
	Credentials json.RawMessage `json:"credentials,omitempty"`
	// EnforceResources is Options.EnforceResources.
	EnforceResources bool `json:"enforce_resources,omitempty"`
}

// Node runs the workers on this machine that the leader orders.
type Node struct {
	// Damaged returns the bad replicas of the node, for its reports. It is set before Run.
	Damaged func() []message.Damage

	member      *member.Member
	processes   *process.Supervisor
	bundles     *bundles.Bundles
	reports     *reports.Reports
	credentials json.RawMessage   // for Spec
	enforce     bool              // for Spec
	mirror      *letters.Mirror   // nil: the cluster has no bucket
	pruned      map[string]uint64 // the epochs for which pruneCopies has run, by topology ID

	installer dependencies.Installer
	changed   chan struct{} // holds one value when there is something to report
	contact   contact       // with the leader
	preparing sync.WaitGroup
	disk      diskspace.Disk // as last reported; only Run uses it
	fault     string         // why the log can't be written, as last reported; only Run uses it

	mu     sync.Mutex // guards all below
	orders message.Orders
	stop   message.Stop
	ready  map[order]*preparation
}

// New returns the node of a member. mirror is that of LettersFolder, and may be nil. credentials and enforce, the default of gstorm.EnforceResources, are passed on to the workers.
func New(me *member.Member, processes *process.Supervisor, bs *bundles.Bundles, rs *reports.Reports, mirror *letters.Mirror, credentials json.RawMessage, enforce bool) *Node {
	return &Node{
		member: me, processes: processes, bundles: bs, reports: rs, mirror: mirror, credentials: credentials, enforce: enforce,
		installer: dependencies.Installer{Log: me.Log}, changed: make(chan struct{}, 1), ready: map[order]*preparation{},
	}
}

// Routes returns the routes of this package, by pattern.
func (n *Node) Routes() map[string]web.Route {
	return map[string]web.Route{
		"GET /v1/health":                               {Open: true, Handle: n.getHealth},
		"GET /v1/health/live":                          {Open: true, Handle: n.getLive},
		"GET /v1/internal/logs/{id}":                   {Role: web.Internal, Handle: n.getNodeLogs},
		"GET /v1/internal/dead-letters/{name}":         {Role: web.Internal, Handle: n.getNodeLetters},
		"PUT /v1/internal/dead-letters/{name}":         {Role: web.Internal, Handle: n.putNodeLetters},
		"POST /v1/internal/dead-letters/{name}/{what}": {Role: web.Internal, Handle: n.workNodeLetters},
		"POST /v1/internal/dead-letters/{name}/store":  {Role: web.Internal, Handle: n.storeNodeLetters},
		"POST /v1/internal/dead-letters/{name}/adopt":  {Role: web.Internal, Handle: n.adoptNodeLetters},
	}
}

// describe returns the node as the leader needs to know it.
func (n *Node) describe() fsm.Node {
	o, l := n.member, n.member.Limits()
	return fsm.Node{
		ID: n.member.ID, Name: o.Name, Address: n.member.Address, Slots: l.Slots, CPU: l.CPU, Memory: l.Memory, Tags: l.Tags, Version: o.Version, Protocol: member.Protocol,
	}
}

// retryDelay is how long the node waits after it could not reach the leader.
const retryDelay = 200 * time.Millisecond

// Run reports to the leader and carries out its orders until ctx ends. The workers keep running after that.
func (n *Node) Run(ctx context.Context) error {
	defer n.preparing.Wait()
	defer n.contact.end()
	collect := time.NewTicker(collectEvery)
	defer collect.Stop()
	for ctx.Err() == nil {
		select {
		case <-collect.C:
			n.collect()
			n.cleanLogs()
			n.reports.CleanHistory()
			n.reports.ExpireCounts()
			n.cleanLetters(ctx)
		default:
		}
		if err := n.writeAgents(); err != nil {
			n.member.Log.Error("the file with the addresses of the agents, which workers read, can't be written", "error", err)
		}
		o, err := n.report(ctx)
		if err == nil {
			if n.contact.answered() {
				n.member.Log.Info("the leader can be reached again")
			}
			n.applyOrders(ctx, *o)
			n.pruneCopies()
			continue
		}
		if errors.Is(err, errNewReport) || ctx.Err() != nil {
			continue
		}
		isNews := n.contact.failed(time.Now())
		if misconfigured := misconfigured(err); misconfigured != nil {
			if n.member.LogLimit.Allow("unfit " + misconfigured.Error()) {
				n.member.Log.Error("this agent and the leader do not accept each other as members of the cluster; trying again", "error", misconfigured)
			}
		} else if isNews {
			n.member.Log.Warn("the leader can't be reached; the workers on this node run on as long as they have leases", "error", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(retryDelay):
		}
	}
	return nil
}

// misconfigured returns an error that lasts until a user changes something on one of the two sides, with a hint what to change.
// It returns nil for other errors. The agent keeps trying all the same, because certificates and the versions of other agents can
// change without a restart of this agent.
func misconfigured(err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok {
		if e.Kind == api.Protocol || e.Kind == api.Unauthorized {
			return e
		}
		return nil
	}
	switch text := err.Error(); {
	case strings.Contains(text, "remote error: tls:"):
		return fmt.Errorf("the other side rejects this agent's certificate (setting cert): was it issued by the cluster's authority, and is it still valid? %w", err)
	case strings.Contains(text, "the certificate of the other side: "): // identity.TLS.Client
		return fmt.Errorf("%w (setting ca: the authority of this agent must be the cluster's)", err)
	}
	return nil
}

// errNewReport is the cause when a report is cancelled because there is something new to report.
var errNewReport = errors.New("there is something new to report")

// report sends one report. The leader delays its answer while there are no new orders. If something changes on this node
// meanwhile, report cancels the request and returns errNewReport.
func (n *Node) report(ctx context.Context) (*message.Orders, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, 5*time.Second, errors.New("the leader does not answer"))
	defer cancel()
	states, moved := n.processes.States()
	r := n.buildReport(states)
	type result struct {
		orders *message.Orders
		err    error
	}
	done := make(chan result, 1)
	go func() {
		o, err := n.member.Leader.Report(ctx, r)
		done <- result{o, err}
	}()
	select {
	case got := <-done:
		return got.orders, got.err
	case <-moved:
	case <-n.changed:
	}
	cancel()
	got := <-done
	if got.err != nil {
		return nil, errNewReport
	}
	return got.orders, nil
}

func (n *Node) buildReport(states []process.State) *message.Report {
	broken := n.logFault()
	n.updateDisk()
	n.mu.Lock()
	defer n.mu.Unlock()
	r := &message.Report{Node: n.describe(), Revision: n.orders.Revision, Applied: n.member.Consensus.Applied(), Broken: broken, Disk: n.disk, Stop: n.stop}
	r.Damaged = n.Damaged()
	seen := map[string]bool{}
	for _, s := range states {
		seen[fmt.Sprint(s.Topology, " ", s.Worker)] = true
		r.Workers = append(r.Workers, message.WorkerReport{
			Topology: s.Topology, Worker: s.Worker, PID: s.PID, Running: s.Running, Restarts: s.Restarts, Failures: s.Failures, Problem: s.Exit,
			LostLines: n.reports.Counts.LostLines(reports.WorkerKey{Topology: s.Topology, Worker: s.Worker}),
		})
	}
	for _, w := range n.orders.Workers {
		if p := n.ready[order{w.Topology, w.Shape}]; p != nil && !seen[fmt.Sprint(w.Topology, " ", w.Worker)] {
			r.Workers = append(r.Workers, message.WorkerReport{
				Topology: w.Topology, Worker: w.Worker, Restarts: max(p.tries-1, 0), Doing: p.doing, Problem: p.problem, Stuck: p.stuck,
			})
		}
	}
	return r
}

// updateDisk updates how much space the disk has, and logs when it becomes low or full.
func (n *Node) updateDisk() {
	before := n.disk
	n.disk = diskspace.Of(n.member.Data)
	switch {
	case n.disk.Full() && !before.Full():
		n.member.Log.Error("the disk is full: no new workers are placed here as long as other nodes have free slots", slog.String("folder", n.member.Data), slog.String("free", n.disk.String()))
	case n.disk.Low() && !before.Low():
		n.member.Log.Warn("the disk will soon be full", slog.String("folder", n.member.Data), slog.String("free", n.disk.String()))
	case !n.disk.Low() && before.Low():
		n.member.Log.Info("the disk has free space again", slog.String("free", n.disk.String()))
	}
}

// logFault returns why the replicated log can't be written here, or "". It logs when that changes.
func (n *Node) logFault() (fault string) {
	if err := n.member.Consensus.Broken(); err != nil {
		fault = err.Error()
	}
	switch {
	case fault != "" && n.fault == "":
		n.member.Log.Warn("this agent can't write the cluster's log, and has no vote until it can", slog.String("error", fault))
	case fault == "" && n.fault != "":
		n.member.Log.Info("this agent can write the cluster's log again")
	}
	n.fault = fault
	return fault
}

// applyOrders carries out the leader's orders.
func (n *Node) applyOrders(ctx context.Context, o message.Orders) {
	linger := time.Duration(0)
	if o.Linger {
		linger = message.LingerFor
	}
	n.processes.Linger(linger)
	n.mu.Lock()
	same := o.Revision == n.orders.Revision
	n.orders = o
	if !same {
		wanted := map[order]bool{}
		for _, w := range o.Workers {
			key := order{w.Topology, w.Shape}
			wanted[key] = true
			if n.ready[key] == nil {
				n.prepare(ctx, key)
			}
		}
		for key, p := range n.ready {
			if !wanted[key] {
				p.cancel()
				delete(n.ready, key)
			}
		}
	}
	n.mu.Unlock()
	if !same {
		n.updateWorkers()
	}
}

// updateWorkers tells the supervisor which workers are to run.
func (n *Node) updateWorkers() {
	n.mu.Lock()
	defer n.mu.Unlock()
	var all []process.Wanted
	for _, w := range n.orders.Workers {
		p := n.ready[order{w.Topology, w.Shape}]
		if p == nil || p.topology == nil {
			// A worker that an earlier agent process has started keeps running meanwhile.
			if spec := n.runningSpec(w); spec != nil {
				all = append(all, process.Wanted{Topology: w.Topology, Worker: w.Worker, Spec: spec})
			}
			continue
		}
		spec, err := json.Marshal(Spec{
			Topology: p.topology, Worker: w.Worker, Node: n.member.ID, Host: n.host(), Folder: p.folder, Env: p.env,
			Logs: n.logsFolder(), Letters: n.lettersFolder(), Agents: n.agentsFile(), Credentials: n.credentials, EnforceResources: n.enforce,
		})
		if err != nil {
			n.member.Log.Error("the specification of a worker can't be written", "error", err)
			continue
		}
		all = append(all, process.Wanted{Topology: w.Topology, Worker: w.Worker, Spec: spec, Cgroups: p.cgroups})
	}
	if err := n.processes.Want(all); err != nil {
		n.member.Log.Error("a worker can't be started", "error", err)
	}
}

// runningSpec returns the specification of a worker that an earlier agent process has started, if it has the ordered shape, or
// nil.
func (n *Node) runningSpec(w message.Order) []byte {
	text, err := n.processes.Spec(w.Topology, w.Worker)
	var s Spec
	if err != nil || json.Unmarshal(text, &s) != nil || s.Topology == nil || s.Topology.Placement.Shape != w.Shape {
		return nil
	}
	return text
}

// host returns the host where the node's workers listen, which is that of its agent.
func (n *Node) host() string {
	host, _, err := net.SplitHostPort(n.member.Address)
	if err != nil {
		return n.member.Address
	}
	return host
}

// logsFolder returns the folder with all logs of the node.
func (n *Node) logsFolder() string { return filepath.Join(n.member.Data, "logs") }

func (n *Node) agentsFile() string { return filepath.Join(n.member.Data, "agents.json") }

// writeAgents writes the addresses of the agents into a file. Workers read it when this agent does not answer.
func (n *Node) writeAgents() error {
	others := n.member.Others()
	slices.Sort(others)
	text, err := json.Marshal(append([]string{n.member.Address}, others...))
	if err != nil {
		return err
	}
	if before, err := os.ReadFile(n.agentsFile()); err == nil && string(before) == string(text) {
		return nil
	}
	return replacefile.Write(n.agentsFile(), text)
}
