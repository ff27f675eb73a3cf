// Package member is an agent's place in its cluster: its identity, the gossip, the replicated log, and the clients for the other agents.
// All other parts of an agent build on it.
package member

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/datadir"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/port"
	"github.com/gstorm/gstorm/internal/observe/loglimit"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
)

// Config describes a member. The fields mean the same as in agent.Options, but Data is absolute and Address is not empty.
type Config struct {
	Data, Cluster, Name, Version, Address string
	State                                 string
	Join                                  []string
	Bootstrap                             bool
	Expect                                int
	Security                              Security
	Log                                   *slog.Logger
}

// Member is one agent of a cluster. Its exported fields do not change after Open.
type Member struct {
	Config
	ID        string
	Began     time.Time
	Gossip    *gossip.Gossip
	Consensus *consensus.Log
	Leader    *api.Client // asks the leader, which may be this agent itself
	LogLimit  loglimit.Limiter
	Plans     plans

	limits      atomic.Pointer[Limits]
	http        *http.Client
	clusterFile *datadir.ClusterFile
	behind      chan string           // addresses of agents to notify that the cluster was recovered without them
	left        chan *LeftBehindError // holds an error when the cluster was recovered without this agent
}

// New reads the ids of the node and of its cluster from the data directory, which the caller has locked.
func New(c Config) (me *Member, err error) {
	me = &Member{Config: c, Began: time.Now(), http: &http.Client{Transport: c.Security.transport()}, behind: make(chan string, 8), left: make(chan *LeftBehindError, 1)}
	me.Leader = me.client(func() []string {
		if address, _ := me.LeaderAddress(); address != "" {
			return []string{address}
		}
		return nil
	})
	if me.ID, err = datadir.ReadID(c.Data); err == nil {
		me.clusterFile, err = datadir.OpenClusterFile(c.Data, c.Cluster)
	}
	return me, err
}

// Open opens the replicated log, whose connections arrive at listener, and binds the address of the gossip. The caller calls Close, also
// after an error.
func (me *Member) Open(listener net.Listener, bindGossip, advertiseGossip string) (err error) {
	me.Consensus, err = consensus.Open(consensus.Options{
		ID: me.ID, Folder: filepath.Join(me.Data, "log"), Listener: listener, Address: me.Address, Logger: me.Log, AgentInfo: me.AgentInfo, Dial: me.dialLog,
	})
	if err != nil {
		return fmt.Errorf("the cluster's log: %w", err)
	}
	me.Gossip, err = gossip.New(gossip.Options{
		ID: me.ID, Cluster: me.Cluster, Meta: me.meta(), Bind: bindGossip, Advertise: advertiseGossip, Join: me.Join,
		Peers: filepath.Join(me.Data, "peers.json"), Keys: me.Security.Keys, Secure: me.Security.Server != nil,
		Logger: me.Log, LeftBehind: me.noteLeftBehind,
	})
	return err
}

// dialLog connects to the replicated log of another agent.
func (me *Member) dialLog(ctx context.Context, address string) (net.Conn, error) {
	conn, err := me.Security.Dial(ctx, address)
	if err == nil {
		err = port.Begin(ctx, conn)
	}
	if errors.As(err, new(*port.RefusedError)) && me.LogLimit.Allow("log "+address+" "+err.Error()) {
		me.Log.Warn("another agent refuses this agent's connections for the cluster's log; trying again", slog.String("address", address), "error", err)
	}
	if err != nil && conn != nil {
		err = errors.Join(err, conn.Close())
	}
	return conn, err
}

// Close closes the gossip, the log, and the connections to other agents.
func (me *Member) Close() (err error) {
	if me.Gossip != nil {
		err = me.Gossip.Close()
	}
	if me.Consensus != nil {
		err = errors.Join(err, me.Consensus.Close())
	}
	me.http.CloseIdleConnections()
	return err
}

// Limits returns the current limits, which the caller must not change.
func (me *Member) Limits() *Limits { return me.limits.Load() }

// Protocol and oldest are the newest and the oldest version of the cluster's protocol that this agent supports. The version
// covers gossip (gossip.Meta), requests (api.CheckProtocol), and the replicated log with its contents. It is increased when an agent
// or worker that does not know of a change would do something wrong.
const (
	Protocol = api.Newest
	oldest   = api.Oldest
)

// Apply applies a command to the replicated state. by is the name of the user who caused it.
func (me *Member) Apply(by string, c fsm.Command) error {
	return me.Consensus.Apply(&fsm.Entry{Command: c, By: by})
}

// Ended returns the ended topologies that are remembered, the oldest first.
func (me *Member) Ended(state *fsm.State) []*fsm.Ended {
	limits := me.Limits()
	var since time.Time
	if limits.KeepEnded > 0 {
		since = time.Now().Add(-limits.KeepEnded)
	}
	return fsm.Remembered(state.Ended, limits.MostEnded, since)
}

// DiskFull adds the node's name and the free space to the error of a full disk. It returns other errors as they are.
func (me *Member) DiskFull(err error) error {
	if !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	return &api.Error{Kind: api.Full, Message: fmt.Sprintf("the disk of %s is full (%s free in %s): %v", me.Name, diskspace.Of(me.Data), me.Data, err)}
}

// Limits are the options that can be changed while an agent runs.
type Limits struct {
	Voters int // how many agents keep the log: 1, 3 or 5; 0 means 3

	Slots  int     // how many workers the node takes
	CPU    float64 // what workers may request together, in percent of one core; 0: no limit
	Memory float64 // what workers may request together, in MB; 0: no limit
	Tags   []string

	KeepLogs   time.Duration // how long log files of topologies are kept after their last write; 0: for ever
	KeepLogsMB int           // the maximum size of topologies' logs; 0: no limit
	// KeepEnded is how long a topology that has ended is remembered; 0: for ever. MostEnded is how many of them are; 0: 100. The limits of the
	// leader apply.
	KeepEnded time.Duration
	MostEnded int
	// KeepSavepoints is how long savepoints are kept that the cluster takes by itself; 0: for ever. The limit of the leader applies.
	KeepSavepoints time.Duration
	// Reap is how long a lost node is remembered; 0: for ever.
	Reap time.Duration
}

// SetLimits replaces the limits. It may be called from any goroutine.
func (me *Member) SetLimits(l Limits) {
	if l.Voters == 0 {
		l.Voters = 3
	}
	if l.MostEnded == 0 {
		l.MostEnded = 100
	}
	me.limits.Store(&l)
}

// client returns a client for the agents at some addresses.
func (me *Member) client(addresses func() []string) *api.Client {
	return me.Security.clientOf(me.http, addresses)
}

// At returns a client for one agent.
func (me *Member) At(address string) *api.Client {
	return me.client(func() []string { return []string{address} })
}

// EachNode calls a function for several nodes at the same time. It returns the names of the nodes for which that failed.
func (me *Member) EachNode(nodes []*fsm.Node, ask func(n *fsm.Node) error) (missing []string) {
	var mu sync.Mutex // guards missing
	var asking sync.WaitGroup
	for _, n := range nodes {
		asking.Go(func() {
			if err := ask(n); err != nil {
				me.Log.Debug("a node can't be asked", "node", n.Name, "error", err)
				mu.Lock()
				defer mu.Unlock()
				missing = append(missing, n.Name)
			}
		})
	}
	asking.Wait()
	slices.Sort(missing)
	return missing
}

// Outdated returns a *consensus.OutdatedError if there are alive agents that do not know a command. Their workers do not know either what it is
// about: they would use references to secrets as values.
func (me *Member) Outdated(c fsm.Command) error {
	var old []consensus.AgentInfo
	members, _ := me.Gossip.Members()
	for _, m := range members {
		if m.Status == gossip.Alive && m.Meta.Protocol < fsm.Protocol(c) {
			old = append(old, me.AgentInfo(m.ID))
		}
	}
	if len(old) > 0 {
		return &consensus.OutdatedError{Members: old}
	}
	return nil
}

// AskNodes is how long other agents may take to answer.
const AskNodes = 2 * time.Second

// adoptClusterID takes over the cluster's id from the other agents if this agent has none. The first leader of a new cluster
// generates the id.
func (me *Member) adoptClusterID() {
	if me.clusterFile.ID() != "" {
		return
	}
	id := ""
	members, _ := me.Gossip.Members()
	for _, m := range members {
		if m.Status == gossip.Alive && m.Meta.Cluster != "" {
			id = m.Meta.Cluster
		}
	}
	if id == "" && me.Consensus.Leader().ID == me.ID {
		id = strings.ToLower(rand.Text()[:8])
	}
	if id == "" {
		return
	}
	if err := me.clusterFile.Save(id); err != nil {
		if me.LogLimit.Allow("cluster id") {
			me.Log.Error("the id of the cluster can't be written to the data directory", "error", err)
		}
		return
	}
	me.Log.Debug("the agent belongs to a cluster", slog.String("id", id))
}
