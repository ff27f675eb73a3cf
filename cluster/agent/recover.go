package agent

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/datadir"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/process"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

// Recovery describes what a recovered cluster starts with.
type Recovery struct {
	Last       time.Time // the time of the last change in its log; zero if it is not known
	Topologies []string
	Missing    []string // topologies whose files are not on this node
	Log        string   // the folder with the old copy of the log
}

// NeedlessError says why a cluster must not be recovered.
type NeedlessError struct{ Reason string }

// Error returns the reason.
func (e *NeedlessError) Error() string {
	return "the cluster is not recovered, and nothing was changed: " + e.Reason
}

// Recover makes one agent the only voter of a cluster that has lost most of its voters for good. The agent must not be running. Of
// the options Recover needs Data, Cluster, Address, Worker, Logger and Security. by is the name of the user. The error is a
// *NeedlessError if the cluster may be able to continue without a recovery.
func Recover(ctx context.Context, o Options, by string) (*Recovery, error) {
	id, err := os.ReadFile(datadir.NodeFile(o.Data))
	if err != nil {
		return nil, fmt.Errorf("%s is not the data directory of an agent: %w", o.Data, err)
	}
	processes, err := process.Open(o.processOptions())
	if held, ok := errors.AsType[*process.HeldError](err); ok {
		return nil, fmt.Errorf("the agent runs, as process %d: stop it first", held.PID)
	}
	if err != nil {
		return nil, err
	}
	defer processes.Close()
	file, err := datadir.OpenClusterFile(o.Data, o.Cluster)
	if err != nil {
		return nil, err
	}
	folder := filepath.Join(o.Data, "log")
	saved, err := consensus.ReadCopy(folder, o.Logger)
	if errors.Is(err, consensus.ErrNoCopy) {
		return nil, fmt.Errorf("%w in %s: recover an agent that has one (gstorm members shows them with a role), or restore a backup in a new cluster", err, folder)
	}
	if err != nil {
		return nil, err
	}
	if err := o.needless(ctx, string(id), saved); err != nil {
		return nil, err
	}
	r := &Recovery{Last: saved.Last, Log: filepath.Join(o.Data, "log-"+file.ID())}
	if err := r.look(o.Data, saved); err != nil {
		return nil, err
	}
	if err := keepLog(folder, r.Log); err != nil {
		return nil, err
	}
	// The id of the node is written last: until then the agent is not a member of the new log, and the recovery can be repeated.
	self := consensus.Server{ID: datadir.NewID(), Address: o.Address, Voter: true}
	if err := consensus.Recover(folder, self, by, o.Logger); err != nil {
		return nil, err
	}
	if err := file.Save(gossip.Recovery(file.ID(), strings.ToLower(rand.Text()[:4]))); err != nil {
		return nil, err
	}
	return r, replacefile.Write(datadir.NodeFile(o.Data), []byte(self.ID))
}

// keepLog copies the log. An existing copy is kept, because it was made before anything was changed.
func keepLog(folder, to string) error {
	if _, err := os.Stat(to); err == nil {
		return nil
	}
	partial := to + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return err
	}
	if err := os.Mkdir(partial, 0o700); err != nil {
		return err
	}
	if err := os.CopyFS(partial, os.DirFS(folder)); err != nil {
		return fmt.Errorf("the log can't be copied before it is changed: %w", err)
	}
	return os.Rename(partial, to)
}

// look finds out which topologies the cluster will run.
func (r *Recovery) look(data string, saved *consensus.Copy) error {
	bundles, err := blob.OpenStore(filepath.Join(data, "bundles"), blob.DefaultLimits)
	if err != nil {
		return err
	}
	for _, t := range saved.State.Sorted() {
		r.Topologies = append(r.Topologies, t.Name)
		if !bundles.Has(blob.Hash(t.Source.Bundle)) {
			r.Missing = append(r.Missing, t.Name)
		}
	}
	return nil
}

// needless returns a *NeedlessError if the cluster has a leader, or can elect one when this agent runs. It asks all agents that
// the log knows.
func (o *Options) needless(ctx context.Context, self string, saved *consensus.Copy) error {
	voters := map[string]bool{}
	addresses := map[string]string{}
	for id, n := range saved.State.Nodes {
		addresses[id] = n.Address
	}
	for _, s := range saved.Servers {
		addresses[s.ID] = s.Address
		if s.Voter {
			voters[s.ID] = true
		}
	}
	if len(voters) == 1 && voters[self] {
		return &NeedlessError{"this agent is the only voter; start it as usual"}
	}
	delete(addresses, self)
	there := o.ask(ctx, addresses)
	alive := 0
	if voters[self] {
		alive++
	}
	var names []string
	for id, h := range there {
		if h.Ready {
			return &NeedlessError{fmt.Sprintf("the agent at %s is a member of a cluster with a leader; start this one as usual", addresses[id])}
		}
		if voters[id] {
			alive++
			names = append(names, addresses[id])
		}
	}
	if 2*alive > len(voters) {
		slices.Sort(names)
		return &NeedlessError{fmt.Sprintf("%s answers too, and %d of %d voters can elect a leader: start this agent as usual", strings.Join(names, ", "), alive, len(voters))}
	}
	return nil
}

// ask returns the health of the agents that answer.
func (o *Options) ask(ctx context.Context, addresses map[string]string) map[string]api.Health {
	ctx, cancel := context.WithTimeout(ctx, member.AskNodes)
	defer cancel()
	there := map[string]api.Health{}
	var mu sync.Mutex // guards there
	var asking sync.WaitGroup
	for id, address := range addresses {
		asking.Go(func() {
			h, err := o.Security.NewClient(func() []string { return []string{address} }).Health(ctx)
			if _, answers := errors.AsType[*api.Error](err); err == nil || answers { // an older agent does not have the route, but it is alive
				mu.Lock()
				defer mu.Unlock()
				there[id] = h
			}
		})
	}
	asking.Wait()
	return there
}
