// Package states stores the checkpoints of topologies on this node, replicates them, and answers views from them.
//
// Savepoints are stored and replicated like the state of a topology, whose files they share by hard links. While the leader takes or restores
// one for a change of version, a transition keeps new workers from starting. With the setting state, the leader uploads them.
package states

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"strconv"
	"time"

	"maps"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/vault"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/keeper"
	"github.com/gstorm/gstorm/internal/service/views"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/state/selection"
)

// States connects the keeper of this node with workers, users and the other nodes.
type States struct {
	// DamageOf returns api.Savepoint.Damage. It is set before requests come, or stays nil.
	DamageOf func(state *fsm.State, id string) string

	member  *member.Member
	keeper  *keeper.Keeper
	views   *viewTables
	writers *writers
	uploads uploads
}

// New returns the states of a member. builtins and newBuiltin are those of agent.Options. The caller calls Close.
func New(me *member.Member, vt *vault.Vault, builtins gstorm.Builtins, newBuiltin views.Builtin) *States {
	v := &viewTables{member: me, vault: vt, builtins: builtins, newBuiltin: newBuiltin, open: map[stateID]*viewTable{}}
	nodes := &stateNodes{member: me}
	ws := newWriters(me)
	stored := func(topology string, number uint64, changes []byte) {
		ws.stored(topology, number, changes)
		v.stored(topology, number, changes)
	}
	v.keeper = keeper.New(keeper.Options{
		Folder: filepath.Join(me.Data, "state"), Node: me.ID, Cluster: nodes, Logger: me.Log, Stored: stored, Publish: ws.publish, Replaced: v.replaced,
		Salvage: nodes.salvage, Tables: nodes.tables, Shunned: nodes.isShunned, StaleAfter: pace.Of(staleAfter),
	})
	ws.keeper = v.keeper
	return &States{member: me, keeper: v.keeper, views: v, writers: ws}
}

// Close closes the stored states.
func (st *States) Close() error {
	st.writers.close()
	return st.keeper.Close()
}

// RunViews keeps the views up to date until ctx ends.
func (st *States) RunViews(ctx context.Context) error { return st.views.run(ctx) }

// Routes returns the routes of this package, by pattern.
func (st *States) Routes() map[string]web.Route {
	all := map[string]web.Route{
		"GET /v1/topologies/{name}/state":       {Role: web.Operate, Leader: true, Handle: st.getTopologyState},
		"PUT /v1/topologies/{name}/state":       {Role: web.Operate, Leader: true, Handle: st.putTopologyState},
		"POST /v1/topologies/{name}/state":      {Role: web.Operate, Leader: true, Handle: st.acceptLoss},
		"POST /v1/internal/commits":             {Role: web.Internal, Leader: true, Handle: st.postCommit},
		"GET /v1/internal/state/{id}":           {Role: web.Internal, Handle: st.getState},
		"PUT /v1/internal/state/{id}":           {Role: web.Internal, Handle: st.putCommit},
		"GET /v1/internal/state/{id}/last":      {Role: web.Internal, Handle: st.getLastCommit},
		"GET /v1/internal/state/{id}/tables":    {Role: web.Internal, Handle: st.getTables},
		"PUT /v1/internal/state/{id}/copy":      {Role: web.Internal, Handle: st.putStateCopy},
		"POST /v1/internal/state/{id}/snapshot": {Role: web.Internal, Handle: st.postSnapshot},
		"POST /v1/internal/buckets/{id}":        {Role: web.Internal, Handle: st.writers.postOwn},
		"POST /v1/internal/replicas/{id}":       {Role: web.Internal, Handle: st.postReplicas},
		"POST /v1/internal/salvage/{id}":        {Role: web.Internal, Handle: st.postSalvage},
	}
	maps.Copy(all, st.views.viewRoutes())
	maps.Copy(all, st.savepointRoutes())
	return all
}

// cleanStatesEvery is how often the states of topologies that have ended are removed.
const cleanStatesEvery = 10 * time.Second

// staleAfter is keeper.Options.StaleAfter.
const staleAfter = 30 * time.Second

// CleanStates removes stale copies and the states of topologies that have ended, until ctx ends.
func (st *States) CleanStates(ctx context.Context) error {
	for {
		st.keeper.Clean(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pace.Of(cleanStatesEvery)):
		}
	}
}

// postCommit decides a commit. A conflict means that it doesn't count.
func (st *States) postCommit(w http.ResponseWriter, r *http.Request) error {
	c := &fsm.Commit{}
	if err := json.NewDecoder(r.Body).Decode(c); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	if err := st.checkMaker(c); err != nil {
		return err
	}
	// The savepoint of a topology that has ended has its ID, but no bucket. A worker must not take that for a checkpoint that is stored.
	acknowledge := c.Acknowledge
	ended := func(now *fsm.State) bool { return acknowledge && now.Savepoints[c.Topology] != nil }
	behind := stateError(&fsm.BehindError{Topology: c.Topology})
	if now, _ := st.member.Consensus.State(); ended(now) {
		return behind
	}
	c.Acknowledge = false
	err := st.member.Apply("", c)
	if c.Only && errors.As(err, new(*consensus.OutdatedError)) { // the former holders stay in the log, beside the new ones
		c.Only = false
		err = st.member.Apply("", c)
	}
	if errors.As(err, new(*consensus.OutdatedError)) {
		return &api.Error{Kind: api.Failed, Message: err.Error()}
	}
	if err != nil {
		return err
	}
	now, _ := st.member.Consensus.State()
	if acknowledge && now.Commits[c.Topology] == nil || ended(now) {
		return behind
	}
	if now.BucketOf(c.Topology) != nil && c.Number > 0 {
		if now.Commits[c.Topology].Number != c.Number { // the claim may be for another sequence of checkpoints
			return behind
		}
		return web.Answer(w, now.BucketOf(c.Topology))
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// getState answers with the state of a topology.
func (st *States) getState(w http.ResponseWriter, r *http.Request) error {
	read := st.keeper.Read
	if r.URL.Query().Get("at") == api.ThisNode {
		read = st.keeper.Copy
	}
	of := keeper.Selection{Text: r.URL.Query().Get("of")}
	if of.Text != "" {
		var s selection.Selection
		if err := json.Unmarshal([]byte(of.Text), &s); err != nil {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("the selection of values can't be read: %v", err)}
		}
		of.Has = s.Has
	}
	return stateError(st.writeState(w, r, r.PathValue("id"), of, read))
}

// stateReader is keeper.Keeper.Read or Copy.
type stateReader func(ctx context.Context, topology string, of keeper.Selection, found func(uint64), to io.Writer) error

func (st *States) writeState(w http.ResponseWriter, r *http.Request, id string, of keeper.Selection, read stateReader) error {
	begun := false
	err := read(r.Context(), id, of, func(number uint64) {
		begun = true
		w.Header().Set(api.CommitHeader, strconv.FormatUint(number, 10))
		w.Header().Set("Content-Type", "application/octet-stream")
		w.WriteHeader(http.StatusOK)
	}, w)
	if err != nil && begun {
		st.member.Log.Warn("the state of a topology could not be sent completely", slog.String("topology", id), "error", err)
		return nil // the receiver finds that the end is missing
	}
	return err
}

// putCommit stores a commit.
func (st *States) putCommit(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	after, err := strconv.ParseUint(query.Get("after"), 10, 64)
	number, err2 := strconv.ParseUint(query.Get("number"), 10, 64)
	if err = errors.Join(err, err2); err != nil || number <= after {
		return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("a checkpoint needs the numbers after and number: %v", err)}
	}
	changes, err := readChanges(r)
	if err != nil {
		return err
	}
	record := &keeper.Record{Topology: r.PathValue("id"), After: after, Number: number, Changes: changes, Sorts: query.Has("sorts")}
	switch query.Get("at") {
	case api.ThisNode:
		err = st.keeper.Commit(r.Context(), record)
	case api.SecondNode:
		err = st.keeper.Append(record)
	default:
		err = st.keeper.Store(r.Context(), record)
	}
	if err != nil {
		return stateError(st.member.DiskFull(err))
	}
	w.Header().Set(api.StoredHeader, strconv.FormatUint(record.Stored, 10))
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// readChanges reads the body of a request of another member. A commit can have hundreds of MB, which are not to be copied while they grow.
func readChanges(r *http.Request) ([]byte, error) {
	if r.ContentLength < 0 || r.ContentLength > 1<<30 {
		return io.ReadAll(r.Body)
	}
	changes := make([]byte, r.ContentLength)
	_, err := io.ReadFull(r.Body, changes)
	return changes, err
}

func (st *States) getLastCommit(w http.ResponseWriter, r *http.Request) error {
	number, err := st.keeper.Last(r.PathValue("id"))
	if err != nil {
		return err
	}
	return web.Answer(w, number)
}

func (st *States) getTables(w http.ResponseWriter, r *http.Request) error {
	digests, err := st.keeper.Tables(r.PathValue("id"))
	if err != nil {
		return err
	}
	return web.Answer(w, digests)
}

func (st *States) postSnapshot(w http.ResponseWriter, r *http.Request) error {
	dir, err := st.keeper.Snapshot(r.Context(), r.PathValue("id"))
	if err != nil {
		return stateError(err)
	}
	return web.Answer(w, dir)
}

func (st *States) putStateCopy(w http.ResponseWriter, r *http.Request) error {
	if err := st.keeper.Replace(r.PathValue("id"), r.Body); err != nil {
		return st.member.DiskFull(err)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// postReplicas moves the replicas of a state that this node has to the nodes in the request.
func (st *States) postReplicas(w http.ResponseWriter, r *http.Request) error {
	var nodes []string
	if err := web.Decode(r, &nodes); err != nil {
		return err
	}
	if err := st.keeper.Replicate(r.Context(), r.PathValue("id"), nodes); err != nil {
		return &api.Error{Kind: api.Conflict, Message: err.Error()} // the leader logs it, and tries again
	}
	return web.Done(w, nil)
}

// stateError returns an error of a keeper.Keeper in the form that asStateError reads.
func stateError(err error) error {
	switch {
	case errors.As(err, new(*fsm.BehindError)):
		return &api.Error{Kind: api.Conflict, Message: err.Error()}
	case errors.Is(err, keeper.ErrNotHere):
		return &api.Error{Kind: api.NotFound, Message: err.Error()}
	}
	return err
}

func asStateError(topology string, err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok {
		switch e.Kind {
		case api.Conflict:
			return &fsm.BehindError{Topology: topology}
		case api.NotFound:
			if e.Message != keeper.ErrNotHere.Error() {
				return &keeper.BadReplicaError{Problem: e.Message}
			}
			return keeper.ErrNotHere
		}
	}
	return err
}

// getTopologyState answers a user with the state of a topology.
func (st *States) getTopologyState(w http.ResponseWriter, r *http.Request) error {
	state, _ := st.member.Consensus.State()
	t, err := state.Topology(r.PathValue("name"))
	if err != nil {
		return err
	}
	if state.Commits[t.ID] == nil {
		return &fsm.ConflictError{Reason: fmt.Sprintf("topology %q keeps no state: none of its bolts declares any, and %s is not set", t.Name, gstorm.CommitEvery)}
	}
	return st.writeState(w, r, t.ID, keeper.Selection{}, st.keeper.Read)
}

// putTopologyState gives a topology its first state.
func (st *States) putTopologyState(w http.ResponseWriter, r *http.Request) error {
	state, _ := st.member.Consensus.State()
	t, err := state.Topology(r.PathValue("name"))
	if err != nil {
		return err
	}
	switch kept := state.Commits[t.ID]; {
	case kept == nil:
		return &fsm.ConflictError{Reason: fmt.Sprintf("topology %q keeps no state, or waits for its first workers", t.Name)}
	case kept.Number > 0:
		return &fsm.ConflictError{Reason: fmt.Sprintf("topology %q has state already: submit it with --inactive, import, and then gstorm activate it", t.Name)}
	}
	changes, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	err = st.keeper.Store(r.Context(), &keeper.Record{Topology: t.ID, Number: api.NextCommit(0), Changes: changes})
	if err != nil {
		return stateError(st.member.DiskFull(err))
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// acceptLoss has a topology go on whose last commit is lost.
func (st *States) acceptLoss(w http.ResponseWriter, r *http.Request) error {
	state, _ := st.member.Consensus.State()
	t, err := state.Topology(r.PathValue("name"))
	if err != nil {
		return err
	}
	if b := state.BucketOf(t.ID); b != nil {
		found, err := look(r.Context(), b.URL)
		if err != nil {
			return err
		}
		if replaces(found, b) {
			return &fsm.ConflictError{Reason: fmt.Sprintf("nothing is lost: the topology resumes from %s by itself when no node has its state", b.URL)}
		}
	}
	last := uint64(0)
	if kept := state.Commits[t.ID]; kept != nil {
		last = kept.Number
	}
	left, err := st.keeper.AcceptLoss(r.Context(), t.ID, api.NextCommit(last))
	if err != nil {
		return err
	}
	st.member.Log.Warn("the last checkpoints of a topology are lost, and it resumes without them", slog.String("topology", t.Name), slog.Uint64("lost", api.CommitCount(left.Lost)),
		slog.Uint64("has", api.CommitCount(left.Has)), slog.String("node", left.Node))
	return web.Answer(w, api.Left(*left))
}
