package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/cluster/keeper"
	"github.com/gstorm/gstorm/cluster/port"
	"github.com/gstorm/gstorm/cluster/process"
	"github.com/gstorm/gstorm/internal/observe/loglimit"
	"github.com/gstorm/gstorm/internal/observe/timeseries"
)

// protocol and oldest are the newest and the oldest version of the cluster's protocol that this agent supports. The version
// covers gossip (gossip.Meta), requests (api.CheckProtocol), and the replicated log with its contents. It is increased when an agent
// or worker that does not know of a change would do something wrong.
const (
	protocol = api.Newest
	oldest   = api.Oldest
)

// Agent is the part of a cluster that runs on one machine. Create it with New, then call Run.
type Agent struct {
	options Options
	limits  atomic.Pointer[Limits]
	id      string
	address string
	log     *slog.Logger

	port         *port.Port
	gossip       *gossip.Gossip
	consensus    *consensus.Log
	bundles      *blob.Store
	processes    *process.Supervisor
	leaderLoop   *leaderLoop
	node         *node
	http         *http.Client
	leader       *api.Client // asks the leader, which may be this agent itself
	counts       workerCounts
	began        time.Time
	history      *timeseries.Store
	taps         nodeTaps
	traced       traceLog
	traces       *clusterTraces
	restarts     nodeRestarts
	questions    nodeQuestions
	clusterFile  *clusterFile
	behind       chan string           // addresses of agents to tell that the cluster was recovered without them
	left         chan *LeftBehindError // holds an error when the cluster was recovered without this agent
	logLimit     loglimit.Limiter
	plans        plans
	states       *keeper.Keeper
	views        *viewTables
	fingerprints bundleFingerprints
	page         *page
	vault        *identity.Vault // seals secrets; nil if the cluster has no key

	closers []func() error
}

// New opens the agent's data folder and starts to listen. The caller calls Run, or Close if the agent is not to run.
func New(o Options) (a *Agent, err error) {
	a = &Agent{options: o, log: o.Logger, address: o.Address, behind: make(chan string, 8), left: make(chan *LeftBehindError, 1)}
	a.SetLimits(o.Limits)
	transport := o.Security.transport()
	a.http = &http.Client{Transport: transport}
	a.closers = append(a.closers, func() error { return unlessClosed(o.Listen.Close()) }, func() error { transport.CloseIdleConnections(); return nil })
	defer func() {
		if err != nil {
			err = errors.Join(err, a.Close())
		}
	}()
	if a.address == "" {
		a.address = o.Listen.Addr().String()
	}
	// Workers have working directories of their own, so paths must be absolute.
	if a.options.Data, err = filepath.Abs(o.Data); err != nil {
		return a, err
	}
	o.Data = a.options.Data
	if err := os.MkdirAll(o.Data, 0o700); err != nil {
		return a, err
	}
	// The workers' folder has a lock. If two agents use the same data folder, the second one ends here, before it has changed
	// anything.
	a.processes, err = process.Open(a.processOptions())
	if held, ok := errors.AsType[*process.HeldError](err); ok {
		return a, fmt.Errorf("another agent, process %d, runs with the data directory %s: each agent needs one of its own (setting data)", held.PID, o.Data)
	}
	if err != nil {
		return a, err
	}
	a.closers = append(a.closers, func() error { a.processes.Close(); return nil })
	if a.id, err = readID(o.Data); err != nil {
		return a, err
	}
	if a.clusterFile, err = openClusterFile(o.Data, o.Cluster); err != nil {
		return a, err
	}
	if a.bundles, err = blob.OpenStore(filepath.Join(o.Data, "bundles"), blob.DefaultLimits); err != nil {
		return a, err
	}
	if len(o.Security.Keys) > 0 {
		if a.vault, err = identity.NewVault(o.Security.Keys); err != nil {
			return a, err
		}
	}
	a.began, a.counts.ended = time.Now(), openEndedCounts(o.Data, a.log)
	a.history = timeseries.NewStore(filepath.Join(o.Data, "past"), maxHistoryBytes)
	a.port = port.New(o.Listen, o.Security.Server, o.Security.Member, func(from net.Addr, err error) {
		if a.logLimit.Allow("port " + loglimit.Host(from) + " " + err.Error()) {
			a.log.Warn("a connection was refused", slog.String("from", from.String()), "error", err)
		}
	})
	a.consensus, err = consensus.Open(consensus.Options{
		ID: a.id, Folder: filepath.Join(o.Data, "log"), Listener: a.port.Log(), Address: a.address, Logger: o.Logger, AgentInfo: a.agentInfo,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := o.Security.Dial(ctx, address)
			if err == nil {
				err = port.Begin(ctx, conn)
			}
			if errors.As(err, new(*port.RefusedError)) && a.logLimit.Allow("log "+address+" "+err.Error()) {
				a.log.Warn("another agent refuses this agent's connections for the cluster's log; trying again", slog.String("address", address), "error", err)
			}
			if err != nil && conn != nil {
				err = errors.Join(err, conn.Close())
			}
			return conn, err
		},
	})
	if err != nil {
		return a, fmt.Errorf("the cluster's log: %w", err)
	}
	a.closers = append(a.closers, a.consensus.Close)
	a.gossip, err = gossip.New(gossip.Options{
		ID: a.id, Cluster: o.Cluster, Meta: a.meta(), Bind: o.Gossip, Advertise: o.AdvertiseGossip, Join: o.Join,
		Peers: filepath.Join(o.Data, "peers.json"), Keys: o.Security.Keys, Secure: o.Security.Server != nil,
		Logger: o.Logger, LeftBehind: a.noteLeftBehind,
	})
	if err != nil {
		return a, err
	}
	a.closers = append(a.closers, a.gossip.Close)
	a.leader = a.client(func() []string {
		if address, _ := a.leaderAddress(); address != "" {
			return []string{address}
		}
		return nil
	})
	a.openStates()
	a.leaderLoop = newLeaderLoop(a)
	a.node = newNode(a)
	a.page = newPage(a)
	a.traces = &clusterTraces{agent: a}
	return a, nil
}

// unlessClosed returns the error of closing a listener, or nil if the listener was closed before, as Run does.
func unlessClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// Close releases what New has opened. Run does that itself, so only a caller that does not call Run needs it.
func (a *Agent) Close() error {
	var failed error
	for i := len(a.closers) - 1; i >= 0; i-- {
		failed = errors.Join(failed, a.closers[i]())
	}
	a.closers = nil
	return failed
}

// remindEvery is how often Security.Remind is called.
const remindEvery = time.Hour

func (a *Agent) remind(ctx context.Context) error {
	remind := a.options.Security.Remind
	for remind != nil && ctx.Err() == nil {
		remind()
		select {
		case <-ctx.Done():
		case <-time.After(remindEvery):
		}
	}
	return nil
}

// EndWorkers ends all workers of the node. It is for an agent that does not come back, and is called after Run has returned.
func (a *Agent) EndWorkers(ctx context.Context) error {
	processes, err := process.Open(a.processOptions())
	if err != nil {
		return err
	}
	if err := processes.Want(nil); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- processes.Run(ctx) }()
	for {
		states, changed := processes.States()
		if len(states) == 0 {
			cancel()
			return <-ended
		}
		select {
		case <-changed:
		case err := <-ended:
			return err
		}
	}
}

func (a *Agent) processOptions() process.Options {
	return process.Options{Folder: filepath.Join(a.options.Data, "workers"), Command: a.options.Worker, Logger: a.log}
}

// Address returns the address at which the agent takes requests.
func (a *Agent) Address() string { return a.address }

// Run takes part in the cluster until ctx ends. Then it tells the other agents that it leaves; its workers keep running. It is
// called once. The error is a *LeftBehindError if the cluster was recovered without this agent.
func (a *Agent) Run(ctx context.Context) error {
	defer func() {
		if err := a.Close(); err != nil {
			a.log.Warn("the agent's data could not be closed", "error", err)
		}
	}()
	a.log.Info("the agent has started", slog.String("node", a.options.Name), slog.String("id", a.id), slog.String("address", a.address),
		slog.String("gossip", a.gossip.Address()), slog.String("cluster", a.options.Cluster))
	// The server and the port are stopped last, because other agents need them until this one has said that it leaves.
	base, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	var below sync.WaitGroup
	defer below.Wait()
	failed := make(chan error, 2)
	below.Go(func() { failed <- a.port.Run(base) })
	below.Go(func() { failed <- a.serve(base) })
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return a.gossip.Run(ctx) })
	group.Go(func() error { return a.processes.Run(ctx) })
	group.Go(func() error { return a.leaderLoop.run(ctx) })
	group.Go(func() error { return a.node.run(ctx) })
	group.Go(func() error { return a.bootstrap(ctx) })
	group.Go(func() error { return a.publishMeta(ctx) })
	group.Go(func() error { return a.remind(ctx) })
	group.Go(func() error { return a.tellLeftBehind(ctx) })
	group.Go(func() error { return a.awaitLeftBehind(ctx) })
	group.Go(func() error { return a.traces.run(ctx) })
	group.Go(func() error { return a.runHistory(ctx) })
	group.Go(func() error { return a.cleanStates(ctx) })
	group.Go(func() error { return a.views.run(ctx) })
	group.Go(func() error { return a.serveThrift(ctx) })
	group.Go(func() error {
		select {
		case err := <-failed:
			if err == nil {
				err = errors.New("the agent's port was closed")
			}
			return err
		case <-a.consensus.Failed():
			return a.consensus.Err()
		case <-ctx.Done():
			return nil
		}
	})
	err := group.Wait()
	stop()
	return err
}
