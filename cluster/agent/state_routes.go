package agent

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

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/keeper"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/state/selection"
)

func (a *Agent) stateRoutes() map[string]route {
	return map[string]route{
		"GET /v1/topologies/{name}/state":  {role: Operate, leader: true, handle: a.getTopologyState},
		"PUT /v1/topologies/{name}/state":  {role: Operate, leader: true, handle: a.putTopologyState},
		"POST /v1/topologies/{name}/state": {role: Operate, leader: true, handle: a.acceptLoss},
		"GET /v1/internal/commits/{id}":    {role: Internal, leader: true, handle: a.getStateOf},
		"POST /v1/internal/commits":        {role: Internal, leader: true, handle: a.postCommit},
		"GET /v1/internal/state/{id}":      {role: Internal, handle: a.getState},
		"PUT /v1/internal/state/{id}":      {role: Internal, handle: a.putCommit},
		"GET /v1/internal/state/{id}/last": {role: Internal, handle: a.getLastCommit},
		"PUT /v1/internal/state/{id}/copy": {role: Internal, handle: a.putStateCopy},
	}
}

func (a *Agent) openStates() {
	a.views = newViewTables(a)
	a.states = keeper.New(keeper.Options{
		Folder: filepath.Join(a.options.Data, "state"), Node: a.id, Cluster: &stateNodes{a}, Logger: a.log, Stored: a.views.stored, Replaced: a.views.replaced,
	})
	a.closers = append(a.closers, a.states.Close)
}

// cleanStatesEvery is how often the states of topologies that have ended are removed.
const cleanStatesEvery = 10 * time.Second

func (a *Agent) cleanStates(ctx context.Context) error {
	for {
		a.states.Clean(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pace.Of(cleanStatesEvery)):
		}
	}
}

// getStateOf says where the state of a topology is. The answer must not be that of a former leader.
func (a *Agent) getStateOf(w http.ResponseWriter, r *http.Request) error {
	s, err := a.leaderLoop.stateOf(r.PathValue("id"))
	if err != nil {
		return err
	}
	return a.answer(w, s)
}

func (l *leaderLoop) stateOf(id string) (s api.StateOf, err error) {
	if !l.tookOver() || l.verify.wait() != nil {
		return s, errNoLeader
	}
	state, _ := l.consensus.State()
	if _, err := state.ByID(id); err != nil {
		return api.StateOf{Ended: true}, nil
	}
	return api.StateOf{Kept: state.Commits[id]}, nil
}

// beginCommits has the workers of a topology make commits, if it keeps state, and if they are about to begin with a new shape. All workers of a
// shape have to do the same.
func (l *leaderLoop) beginCommits(state *fsm.State, p *fsm.Place) {
	t := state.Topologies[p.Name]
	if t == nil || len(p.Workers) == 0 || p.Shape == t.Placement.Shape || state.Commits[t.ID] != nil {
		return
	}
	if plan, err := l.plans.of(t); err != nil || !plan.Commits() {
		return
	}
	c := &fsm.Commit{Topology: t.ID, Shape: p.Shape}
	err := l.outdated(c)
	if err == nil {
		err = l.consensus.Apply(c)
	}
	if err != nil {
		l.log.Warn("the state of a topology lasts only as long as its workers; gstorm upgrade begins to keep it", slog.String("topology", t.Name), "error", err)
	}
}

// postCommit decides a commit. A conflict means that it doesn't count.
func (a *Agent) postCommit(w http.ResponseWriter, r *http.Request) error {
	c := &fsm.Commit{}
	if err := json.NewDecoder(r.Body).Decode(c); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	err := a.apply("", c)
	if errors.As(err, new(*consensus.OutdatedError)) {
		return &api.Error{Kind: api.Failed, Message: err.Error()}
	}
	if err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// getState answers with the state of a topology.
func (a *Agent) getState(w http.ResponseWriter, r *http.Request) error {
	read := a.states.Read
	if r.URL.Query().Get("at") == api.ThisNode {
		read = a.states.Copy
	}
	of := keeper.Selection{Text: r.URL.Query().Get("of")}
	if of.Text != "" {
		var s selection.Selection
		if err := json.Unmarshal([]byte(of.Text), &s); err != nil {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("the selection of values can't be read: %v", err)}
		}
		of.Has = s.Has
	}
	return stateError(a.writeState(w, r, r.PathValue("id"), of, read))
}

// stateReader is keeper.Keeper.Read or Copy.
type stateReader func(ctx context.Context, topology string, of keeper.Selection, found func(uint64), to io.Writer) error

func (a *Agent) writeState(w http.ResponseWriter, r *http.Request, id string, of keeper.Selection, read stateReader) error {
	begun := false
	err := read(r.Context(), id, of, func(number uint64) {
		begun = true
		w.Header().Set(api.CommitHeader, strconv.FormatUint(number, 10))
		w.Header().Set("Content-Type", "application/octet-stream")
		w.WriteHeader(http.StatusOK)
	}, w)
	if err != nil && begun {
		a.log.Warn("the state of a topology could not be sent completely", slog.String("topology", id), "error", err)
		return nil // the receiver finds that the end is missing
	}
	return err
}

// putCommit stores a commit.
func (a *Agent) putCommit(w http.ResponseWriter, r *http.Request) error {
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
	record := &keeper.Record{Topology: r.PathValue("id"), After: after, Number: number, Changes: changes}
	switch query.Get("at") {
	case api.ThisNode:
		err = a.states.Commit(r.Context(), record)
	case api.SecondNode:
		err = a.states.Append(record)
	default:
		err = a.states.Store(r.Context(), record)
	}
	if err != nil {
		return stateError(a.diskFull(err))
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

func (a *Agent) getLastCommit(w http.ResponseWriter, r *http.Request) error {
	number, err := a.states.Last(r.PathValue("id"))
	if err != nil {
		return err
	}
	return a.answer(w, number)
}

func (a *Agent) putStateCopy(w http.ResponseWriter, r *http.Request) error {
	if err := a.states.Replace(r.PathValue("id"), r.Body); err != nil {
		return a.diskFull(err)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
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
			return keeper.ErrNotHere
		}
	}
	return err
}

// getTopologyState answers a user with the state of a topology.
func (a *Agent) getTopologyState(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
	t, err := state.Topology(r.PathValue("name"))
	if err != nil {
		return err
	}
	if state.Commits[t.ID] == nil {
		return &fsm.ConflictError{Reason: fmt.Sprintf("topology %q keeps no state: none of its bolts declares any, and %s is not set", t.Name, gstorm.CommitEvery)}
	}
	return a.writeState(w, r, t.ID, keeper.Selection{}, a.states.Read)
}

// putTopologyState gives a topology its first state.
func (a *Agent) putTopologyState(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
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
	err = a.states.Store(r.Context(), &keeper.Record{Topology: t.ID, Number: api.NextCommit(0), Changes: changes})
	if err != nil {
		return stateError(a.diskFull(err))
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// acceptLoss has a topology go on whose last commit is lost.
func (a *Agent) acceptLoss(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
	t, err := state.Topology(r.PathValue("name"))
	if err != nil {
		return err
	}
	last := uint64(0)
	if kept := state.Commits[t.ID]; kept != nil {
		last = kept.Number
	}
	left, err := a.states.AcceptLoss(r.Context(), t.ID, api.NextCommit(last))
	if err != nil {
		return err
	}
	a.log.Warn("the last checkpoints of a topology are lost, and it resumes without them", slog.String("topology", t.Name), slog.Uint64("lost", api.CommitCount(left.Lost)),
		slog.Uint64("has", api.CommitCount(left.Has)), slog.String("node", left.Node))
	return a.answer(w, api.Left(*left))
}
