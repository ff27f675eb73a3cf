package agent

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
	"github.com/gstorm/gstorm/monitor/operations"
)

// postQuestion takes a question of a worker to the leader.
func (a *Agent) postQuestion(w http.ResponseWriter, r *http.Request) error {
	q := &message.Question{}
	if err := json.NewDecoder(r.Body).Decode(q); err != nil { // unknown fields are allowed, because a newer gstorm may send them
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	answer, err := a.leaderLoop.ask(q)
	if err != nil {
		return err
	}
	return a.answer(w, answer)
}

// postReport takes a report of an agent to the leader.
func (a *Agent) postReport(w http.ResponseWriter, r *http.Request) error {
	report := &message.Report{}
	if err := json.NewDecoder(r.Body).Decode(report); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	orders, err := a.leaderLoop.report(r.Context(), report)
	if err != nil {
		return err
	}
	return a.answer(w, orders)
}

// getOrdered answers with a topology as the agents that run it need it.
func (a *Agent) getOrdered(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
	t, err := state.ByID(r.PathValue("id"))
	if err != nil {
		return err
	}
	return a.answer(w, t)
}

// keepCounts is how long the counts of a worker are kept after its last report.
const keepCounts = time.Minute

// workerCounts are the latest counts that the workers of this node have reported.
type workerCounts struct {
	mu    sync.Mutex // guards all below
	given map[workerKey]given
	ended endedCounts
	lost  uint64 // lines that could not be written to log files since the agent's start
}

type workerKey struct {
	topology string
	worker   int
}

type given struct {
	stats  api.WorkerStats
	at     time.Time
	lostAt time.Time // when the worker last reported new lost lines of its log
}

func (c *workerCounts) add(s api.WorkerStats) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.given == nil {
		c.given = map[workerKey]given{}
	}
	key := workerKey{s.Topology, s.Worker}
	is, lost := given{stats: s, at: time.Now()}, s.LostLines
	if before, known := c.given[key]; known {
		switch s.Stats.Started.Compare(before.stats.Stats.Started) {
		case -1:
			return // a late report of the worker's previous process
		case 0:
			is.lostAt = before.lostAt
			lost -= min(before.stats.LostLines, lost)
		case 1:
			c.ended.retire(s.Topology, &before.stats.Stats)
		}
	}
	if lost > 0 {
		c.lost += lost
		is.lostAt = is.at
	}
	c.given[key] = is
}

// lostLately is how long lost lines of a log are reported after the last of them.
const lostLately = 10 * time.Minute

// lostLines returns how many lines of a worker's log could not be written, or 0 if none was lost lately.
func (c *workerCounts) lostLines(key workerKey) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if g := c.given[key]; time.Since(g.lostAt) < lostLately {
		return g.stats.LostLines
	}
	return 0
}

// allLost returns how many lines of logs could not be written since the agent's start.
func (c *workerCounts) allLost() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost
}

func (c *workerCounts) of(topology string) []api.WorkerStats {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := []api.WorkerStats{}
	for key, g := range c.given {
		if key.topology == topology && time.Since(g.at) <= keepCounts {
			list = append(list, g.stats)
		}
	}
	slices.SortFunc(list, func(a, b api.WorkerStats) int { return cmp.Compare(a.Worker, b.Worker) })
	return list
}

// postStats takes the counts of a worker of this node, and answers with the commands that the worker has to carry out.
func (a *Agent) postStats(w http.ResponseWriter, r *http.Request) error {
	var s api.WorkerStats
	if err := json.NewDecoder(r.Body).Decode(&s); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	if err := fsm.CheckID(s.Topology); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	if s.Stats.State != stats.Starting {
		a.processes.Up(s.Topology, s.Worker)
	}
	a.traced.add(&s, time.Now())
	a.counts.add(s)
	a.recordHistory(&s)
	wanted, err := a.pendingCommands(&s)
	if err != nil {
		return err
	}
	return a.answer(w, wanted)
}

// pendingCommands returns the commands that a reporting worker has to carry out, as api.Wanted describes them.
func (a *Agent) pendingCommands(s *api.WorkerStats) (map[string]any, error) {
	wanted := map[string]any{}
	if taps := a.taps.of(s.Topology); len(taps) > 0 {
		wanted["taps"] = taps
	}
	if restarts := a.restarts.of(s.Topology, s.Restarted); len(restarts) > 0 {
		wanted["restarts"] = restarts
	}
	for _, o := range operations.Questions() {
		command, err := a.questions.command(o, s.Topology, s.Worker)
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
func (a *Agent) getCounts(w http.ResponseWriter, r *http.Request) error {
	return a.answer(w, a.nodeCounts(r.PathValue("id")))
}

// putBundle stores a bundle.
func (a *Agent) putBundle(w http.ResponseWriter, r *http.Request) error {
	hash := blob.Hash(r.PathValue("hash"))
	if !hash.Valid() {
		return &api.Error{Kind: api.Invalid, Message: "a bundle's name is the SHA-256 of its bytes, in 64 hexadecimal digits"}
	}
	if !a.bundles.Has(hash) {
		if disk := diskspace.Of(a.options.Data); disk.Full() && r.URL.Query().Get("local") == "" {
			if others := a.node.others(); len(others) > 0 && r.Header.Get(forwardedHeader) == "" {
				a.log.Warn("the disk is full: another agent stores a topology's files", slog.String("free", disk.String()), slog.String("agent", others[0]))
				a.forward(w, r, others[0])
				return nil
			}
		}
		if _, err := a.bundles.Put(http.MaxBytesReader(w, r.Body, blob.DefaultLimits.Bytes), hash); err != nil {
			return a.diskFull(err)
		}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// diskFull adds the node's name and the free space to the error of a full disk. It returns other errors as they are.
func (a *Agent) diskFull(err error) error {
	if !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	return &api.Error{Kind: api.Full, Message: fmt.Sprintf("the disk of %s is full (%s free in %s): %v", a.options.Name, diskspace.Of(a.options.Data), a.options.Data, err)}
}

// getBundle answers with a bundle. It fetches a missing one from another agent, unless the query has "local".
func (a *Agent) getBundle(w http.ResponseWriter, r *http.Request) error {
	hash := blob.Hash(r.PathValue("hash"))
	if r.URL.Query().Get("local") == "" && hash.Valid() {
		if err := a.node.fetch(r.Context(), hash); err != nil {
			return err
		}
	}
	file, err := a.bundles.Open(hash)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	w.Header().Set("Content-Type", "application/gzip")
	_, err = io.Copy(w, file)
	return err
}
