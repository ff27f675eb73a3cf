package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/dependencies"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/logs"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/cluster/process"
	"github.com/gstorm/gstorm/internal/sys/backoff"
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
}

// node runs the workers on this machine that the leader orders.
type node struct {
	*Agent
	installer dependencies.Installer
	changed   chan struct{} // holds one value when there is something to report
	contact   contact       // with the leader
	preparing sync.WaitGroup
	disk      diskspace.Disk // as last reported; only run uses it
	fault     string         // why the log can't be written, as last reported; only run uses it

	mu     sync.Mutex // guards all below
	orders message.Orders
	ready  map[order]*preparation
}

// order identifies what has to be prepared for a worker: a topology in one shape.
type order struct {
	topology string
	shape    uint64
}

// preparation is the progress of preparing an order.
type preparation struct {
	doing    string
	problem  string
	tries    int           // failed attempts
	stuck    bool          // only a user can solve the problem
	topology *fsm.Topology // nil until the preparation is complete
	folder   string
	env      []string
	cancel   context.CancelFunc
}

func newNode(a *Agent) *node {
	return &node{
		Agent: a, installer: dependencies.Installer{Log: a.log}, changed: make(chan struct{}, 1), ready: map[order]*preparation{},
	}
}

// describe returns the node as the leader needs to know it.
func (n *node) describe() fsm.Node {
	o, l := &n.options, n.limits.Load()
	return fsm.Node{
		ID: n.id, Name: o.Name, Address: n.address, Slots: l.Slots, CPU: l.CPU, Memory: l.Memory, Tags: l.Tags, Version: o.Version, Protocol: protocol,
	}
}

// retryDelay is how long the node waits after it could not reach the leader.
const retryDelay = 200 * time.Millisecond

// collectEvery is how often bundles are removed that nothing on this node needs, and keepUnused how long those are kept.
const (
	collectEvery = 10 * time.Minute
	keepUnused   = time.Hour
)

// run reports to the leader and carries out its orders until ctx ends. The workers keep running after that.
func (n *node) run(ctx context.Context) error {
	defer n.preparing.Wait()
	defer n.contact.end()
	collect := time.NewTicker(collectEvery)
	defer collect.Stop()
	for ctx.Err() == nil {
		select {
		case <-collect.C:
			n.collect()
			n.cleanLogs()
			n.cleanHistory()
			n.expireCounts()
			n.cleanLetters()
		default:
		}
		if err := n.writeAgents(); err != nil {
			n.log.Error("the file with the addresses of the agents, which workers read, can't be written", "error", err)
		}
		o, err := n.report(ctx)
		if err == nil {
			if n.contact.answered() {
				n.log.Info("the leader can be reached again")
			}
			n.applyOrders(ctx, *o)
			continue
		}
		if errors.Is(err, errNewReport) || ctx.Err() != nil {
			continue
		}
		first := n.contact.failed(time.Now())
		if misconfigured := misconfigured(err); misconfigured != nil {
			if n.logLimit.Allow("unfit " + misconfigured.Error()) {
				n.log.Error("this agent and the leader do not accept each other as members of the cluster; trying again", "error", misconfigured)
			}
		} else if first {
			n.log.Warn("the leader can't be reached; the workers on this node run on as long as they have leases", "error", err)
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
func (n *node) report(ctx context.Context) (*message.Orders, error) {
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
		o, err := n.leader.Report(ctx, r)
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

func (n *node) buildReport(states []process.State) *message.Report {
	broken := n.logFault()
	n.updateDisk()
	n.mu.Lock()
	defer n.mu.Unlock()
	r := &message.Report{Node: n.describe(), Revision: n.orders.Revision, Applied: n.consensus.Applied(), Broken: broken, Disk: n.disk}
	seen := map[string]bool{}
	for _, s := range states {
		seen[fmt.Sprint(s.Topology, " ", s.Worker)] = true
		r.Workers = append(r.Workers, message.WorkerReport{
			Topology: s.Topology, Worker: s.Worker, PID: s.PID, Running: s.Running, Restarts: s.Restarts, Problem: s.Exit,
			LostLines: n.counts.lostLines(workerKey{s.Topology, s.Worker}),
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
func (n *node) updateDisk() {
	before := n.disk
	n.disk = diskspace.Of(n.options.Data)
	switch {
	case n.disk.Full() && !before.Full():
		n.log.Error("the disk is full: no new workers are placed here as long as other nodes have free slots", slog.String("folder", n.options.Data), slog.String("free", n.disk.String()))
	case n.disk.Low() && !before.Low():
		n.log.Warn("the disk will soon be full", slog.String("folder", n.options.Data), slog.String("free", n.disk.String()))
	case !n.disk.Low() && before.Low():
		n.log.Info("the disk has free space again", slog.String("free", n.disk.String()))
	}
}

// logFault returns why the replicated log can't be written here, or "". It logs when that changes.
func (n *node) logFault() (fault string) {
	if err := n.consensus.Broken(); err != nil {
		fault = err.Error()
	}
	switch {
	case fault != "" && n.fault == "":
		n.log.Warn("this agent can't write the cluster's log, and has no vote until it can", slog.String("error", fault))
	case fault == "" && n.fault != "":
		n.log.Info("this agent can write the cluster's log again")
	}
	n.fault = fault
	return fault
}

// applyOrders carries out the leader's orders.
func (n *node) applyOrders(ctx context.Context, o message.Orders) {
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
func (n *node) updateWorkers() {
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
			Topology: p.topology, Worker: w.Worker, Node: n.id, Host: n.host(), Folder: p.folder, Env: p.env,
			Logs: n.logsFolder(), Letters: n.lettersFolder(), Agents: n.agentsFile(), Credentials: n.options.Credentials,
		})
		if err != nil {
			n.log.Error("the specification of a worker can't be written", "error", err)
			continue
		}
		all = append(all, process.Wanted{Topology: w.Topology, Worker: w.Worker, Spec: spec})
	}
	if err := n.processes.Want(all); err != nil {
		n.log.Error("a worker can't be started", "error", err)
	}
}

// runningSpec returns the specification of a worker that an earlier agent process has started, if it has the ordered shape, or
// nil.
func (n *node) runningSpec(w message.Order) []byte {
	text, err := n.processes.Spec(w.Topology, w.Worker)
	var s Spec
	if err != nil || json.Unmarshal(text, &s) != nil || s.Topology == nil || s.Topology.Placement.Shape != w.Shape {
		return nil
	}
	return text
}

// host returns the host where the node's workers listen, which is that of its agent.
func (n *node) host() string {
	host, _, err := net.SplitHostPort(n.address)
	if err != nil {
		return n.address
	}
	return host
}

// prepare fetches the files of a topology and installs their dependencies, in the background. n.mu is held.
func (n *node) prepare(ctx context.Context, key order) {
	ctx, cancel := context.WithCancel(ctx)
	p := &preparation{doing: "fetching the topology", cancel: cancel}
	n.ready[key] = p
	n.preparing.Go(func() {
		defer cancel()
		for failures := 1; ; failures++ {
			err := n.try(ctx, key, p)
			if err == nil || ctx.Err() != nil {
				break
			}
			n.log.Error("a topology can't be prepared", slog.String("topology", key.topology), "error", err)
			n.note(p, func() {
				p.doing, p.problem, p.stuck = "trying again soon", err.Error(), errors.As(err, new(gstorm.Problems))
				p.tries++
			})
			if backoff.Sleep(ctx, backoff.Policy{First: time.Second, Max: 30 * time.Second}.Delay(failures)) != nil {
				return
			}
		}
		n.updateWorkers()
	})
}

func (n *node) note(p *preparation, f func()) {
	n.mu.Lock()
	f()
	n.mu.Unlock()
	n.signal()
}

func (n *node) signal() {
	select {
	case n.changed <- struct{}{}:
	default:
	}
}

func (n *node) try(ctx context.Context, key order, p *preparation) error {
	t, err := n.leader.Ordered(ctx, key.topology)
	if err != nil {
		return err
	}
	if t.Placement.Shape != key.shape {
		return errors.New("the topology has other tasks or another program now")
	}
	hash := blob.Hash(t.Source.Bundle)
	n.note(p, func() { p.doing = "fetching its files" })
	if err := n.fetch(ctx, hash); err != nil {
		return err
	}
	folder, err := n.bundles.Unpacked(hash)
	if err != nil {
		return err
	}
	n.note(p, func() { p.doing = "installing its dependencies" })
	b := dependencies.Bundle{Folder: folder, File: t.Source.File, Notes: n.bundles.Notes(hash)}
	if err := n.installer.Install(ctx, b); err != nil {
		return err
	}
	env, err := dependencies.Environment(folder, t.Source.File)
	if err != nil {
		return err
	}
	n.note(p, func() { p.doing, p.problem, p.stuck, p.topology, p.folder, p.env = "", "", false, t, folder, env })
	return nil
}

// fetch gets a bundle from another agent, unless it is here already.
func (n *node) fetch(ctx context.Context, hash blob.Hash) error {
	if n.bundles.Has(hash) {
		return nil
	}
	var failed error
	for _, address := range n.holders() {
		err := n.fetchFrom(ctx, address, hash)
		if err == nil {
			return nil
		}
		if e, ok := errors.AsType[*api.Error](err); !ok || e.Kind != api.NotFound { // this agent may have the bundle
			failed = errors.Join(failed, err)
		}
	}
	if failed == nil {
		return fmt.Errorf("no other agent has the topology's files: %w", &blob.NotHeldError{Hash: hash})
	}
	return fmt.Errorf("the topology's files can't be fetched from another agent: %w", failed)
}

// holders returns the addresses of agents that may have a bundle: first the members that are alive, then those of other nodes, the lost
// ones last. An agent that has just come back, and was given the bundle, may still count as lost here, even under an earlier ID.
func (n *node) holders() []string {
	list := n.others()
	state, _ := n.consensus.State()
	for _, lost := range []bool{false, true} {
		for _, id := range slices.Sorted(maps.Keys(state.Nodes)) {
			if other := state.Nodes[id]; other.Lost.IsZero() != lost && other.Address != n.address && !slices.Contains(list, other.Address) {
				list = append(list, other.Address)
			}
		}
	}
	return list
}

func (n *node) fetchFrom(ctx context.Context, address string, hash blob.Hash) (err error) {
	body, err := n.at(address).Bundle(ctx, string(hash), true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, body.Close()) }()
	_, err = n.bundles.Put(body, hash)
	return n.diskFull(err)
}

// spread copies a bundle to the other agents that keep the log, so that it is not lost with this machine. The error is nil if a
// majority of them has it.
func (n *node) spread(ctx context.Context, hash blob.Hash) error {
	servers, err := n.consensus.Servers()
	if err != nil {
		return err
	}
	voters, have := 0, 0
	var failed error
	for _, s := range servers {
		if !s.Voter {
			continue
		}
		voters++
		err := error(nil)
		if s.ID != n.id {
			err = n.at(s.Address).PutNodeBundle(ctx, string(hash), func() (io.Reader, error) { return n.bundles.Open(hash) })
		}
		if err == nil {
			have++
		}
		failed = errors.Join(failed, err)
	}
	if 2*have <= voters {
		return fmt.Errorf("the topology's files could be copied to only %d of the %d agents that keep the log: %w", have, voters, failed)
	}
	return nil
}

// collect removes bundles that nothing on this node needs.
func (n *node) collect() {
	used := map[blob.Hash]bool{}
	state, _ := n.consensus.State()
	for _, t := range state.Topologies {
		for _, hash := range t.Bundles() {
			used[blob.Hash(hash)] = true
		}
	}
	n.mu.Lock()
	for _, p := range n.ready {
		if p.topology != nil {
			used[blob.Hash(p.topology.Source.Bundle)] = true
		}
	}
	n.mu.Unlock()
	kept := keptVersions(state, used, n.bundles.Size, maxVersionBytes)
	if err := n.bundles.Collect(func(h blob.Hash) bool { return used[h] }, func(h blob.Hash) bool { return kept[h] }, time.Now().Add(-keepUnused)); err != nil {
		n.log.Warn("bundles that are not used could not be removed", "error", err)
	}
}

// cleanLogs removes the logs that exceed the configured age or size.
func (n *node) cleanLogs() {
	l := n.limits.Load()
	clean := logs.CleanOptions{Folder: n.logsFolder(), Size: math.MaxInt64, Busy: map[logs.Busy]bool{}}
	if l.KeepLogs > 0 {
		clean.Before = time.Now().Add(-l.KeepLogs)
	}
	if l.KeepLogsMB > 0 {
		clean.Size = int64(l.KeepLogsMB) << 20
	}
	states, _ := n.processes.States()
	for _, s := range states {
		clean.Busy[logs.Busy{Topology: s.Topology, Worker: s.Worker}] = true
	}
	n.mu.Lock()
	for _, w := range n.orders.Workers {
		clean.Busy[logs.Busy{Topology: w.Topology, Worker: w.Worker}] = true
	}
	n.mu.Unlock()
	if err := logs.Clean(clean); err != nil {
		n.log.Warn("old logs could not be removed", "error", err)
	}
}

// logsFolder returns the folder with all logs of the node.
func (a *Agent) logsFolder() string { return filepath.Join(a.options.Data, "logs") }

func (n *node) agentsFile() string { return filepath.Join(n.options.Data, "agents.json") }

// writeAgents writes the addresses of the agents into a file. Workers read it when this agent does not answer.
func (n *node) writeAgents() error {
	others := n.others()
	slices.Sort(others)
	text, err := json.Marshal(append([]string{n.address}, others...))
	if err != nil {
		return err
	}
	if before, err := os.ReadFile(n.agentsFile()); err == nil && string(before) == string(text) {
		return nil
	}
	return replacefile.Write(n.agentsFile(), text)
}
