package topologies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/backup"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
)

// getBackup answers with a backup of the cluster, which has the states of its topologies if the path ends with /state.
func (ts *Topologies) getBackup(w http.ResponseWriter, r *http.Request) error {
	if err := ts.member.Consensus.Barrier(); err != nil {
		return err
	}
	state, _ := ts.member.Consensus.State()
	sum := backup.Summarize(state)
	sum.Cluster, sum.Version, sum.At = ts.member.Cluster, ts.member.Version, time.Now().UTC()
	bundles, missing, err := ts.bundlesOf(r.Context(), state)
	if err != nil {
		return err
	}
	sum.Missing = missing
	var states []backup.State
	if strings.HasSuffix(r.URL.Path, "/state") {
		if err := ts.member.Outdated(&fsm.BeginSavepoint{}); err != nil {
			return err
		}
		states = ts.statesOf(r.Context(), state)
	}
	w.Header().Set("Content-Type", "application/x-tar")
	if err := backup.WriteWithStates(w, sum, state, bundles, states); err != nil {
		ts.member.Log.Warn("a backup could not be completed", "error", err)
		panic(http.ErrAbortHandler) // otherwise the client would take the part that it has for a complete backup
	}
	return nil
}

// bundlesOf returns the bundles of all topologies. missing are the hashes of bundles that no agent has.
func (ts *Topologies) bundlesOf(ctx context.Context, state *fsm.State) (bundles []backup.Bundle, missing []string, err error) {
	seen := map[string]bool{}
	for _, t := range state.Sorted() {
		for _, name := range t.Bundles() {
			if seen[name] {
				continue
			}
			seen[name] = true
			hash := blob.Hash(name)
			err := ts.bundles.Fetch(ctx, hash)
			if ctx.Err() != nil {
				return nil, nil, ctx.Err()
			}
			size, has := ts.bundles.Size(hash)
			if !has {
				ts.member.Log.Warn("the backup lacks the files of a topology, because no agent could send them", slog.String("topology", t.Name), "error", err)
				missing = append(missing, name)
				continue
			}
			bundles = append(bundles, backup.Bundle{Hash: name, Size: size, Open: func() (io.ReadCloser, error) { return ts.bundles.Open(hash) }})
		}
	}
	return bundles, missing, nil
}

// putBackup restores a backup. Nothing is changed before the whole backup was read and checked.
func (ts *Topologies) putBackup(w http.ResponseWriter, r *http.Request) (err error) {
	query := r.URL.Query()
	seconds, err := strconv.ParseFloat(cmp.Or(query.Get("wait"), "-1"), 64)
	if err != nil {
		return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("wait is %q: seconds are expected", query.Get("wait"))}
	}
	by, imported := web.By(r.Context(), query.Get("by")), map[string]string{}
	defer func() {
		if err != nil {
			for _, id := range imported {
				ts.states.Discard(id)
			}
		}
	}()
	sum, saved, err := backup.ReadWithStates(r.Body, func(hash string, from io.Reader) error {
		_, err := ts.bundles.Put(from, blob.Hash(hash))
		return err
	}, func(name string, from io.Reader) (err error) {
		imported[name], err = ts.states.Import(r.Context(), from, "of "+name+" in the backup", by)
		return err
	})
	if errors.As(err, new(*backup.InvalidError)) {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	if err != nil {
		return err
	}
	locked, err := ts.vault.RemoveLocked(saved, query.Get("without_secrets") == "true")
	if err != nil {
		return err
	}
	if err := ts.checkBackup(r.Context(), saved); err != nil {
		return err
	}
	transitions, err := ts.restoring(r.Context(), saved, imported, by)
	if err != nil {
		return err
	}
	restored, err := ts.restore(saved, transitions, query.Get("replace") == "true", by, seconds)
	if err != nil {
		return err
	}
	ts.member.Log.Info("a backup was restored", slog.String("cluster", sum.Cluster), slog.Time("made", sum.At), slog.Int("topologies", len(restored)))
	return web.Answer(w, api.Restored{Topologies: restored, Locked: locked})
}

// restore makes the cluster run the topologies of a backup, and returns their names.
func (ts *Topologies) restore(saved *fsm.State, transitions map[string]*fsm.Transition, replace bool, who string, seconds float64) ([]string, error) {
	state, _ := ts.member.Consensus.State()
	now := time.Now().UTC()
	until := now
	for _, t := range state.Topologies {
		if rest := now.Add(wait(t, seconds)); rest.After(until) {
			until = rest
		}
	}
	restored := []string{}
	for _, c := range fsm.NewRestore(saved, state) {
		c.Until, c.At, c.By, c.Transitions = until, now, who, transitions
		if c.Begin != nil {
			c.Begin.Replace = replace
		}
		err := ts.member.Apply(who, c)
		if err != nil && c.Begin == nil {
			return nil, &api.Error{Kind: api.Failed, Message: fmt.Sprintf("of the topologies of the backup only %s are restored: %v; restore again with --replace",
				strings.Join(restored, ", "), err)}
		}
		if err != nil {
			return nil, err
		}
		for i := range c.Topologies {
			restored = append(restored, c.Topologies[i].Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(saved.Views)) { // each is a command, because older agents know no views in a backup
		v := saved.Views[name]
		err := ts.member.Outdated(&fsm.SetView{})
		if err == nil {
			err = ts.member.Apply(who, &fsm.SetView{Name: name, Topology: v.Topology, Component: v.Component, At: now, By: who})
		}
		if err != nil {
			ts.member.Log.Warn("a view of the backup is not restored", slog.String("view", name), "error", err)
		}
	}
	return restored, nil
}

// checkBackup returns an error if a topology of a backup can't run here. It copies the topologies' bundles to all agents that
// keep the log.
func (ts *Topologies) checkBackup(ctx context.Context, saved *fsm.State) error {
	for _, t := range saved.Sorted() {
		err := fsm.CheckID(t.ID)
		if err == nil {
			_, err = control.Plan(t)
		}
		if err != nil {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("topology %q of the backup: %v", t.Name, err)}
		}
		for _, name := range t.Bundles() {
			if hash := blob.Hash(name); ts.bundles.Has(hash) { // an agent that joins later may have a bundle that the backup lacks
				if err := ts.bundles.Spread(ctx, hash); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
