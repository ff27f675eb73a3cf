package node

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// numberIn returns a number in the query of another agent's request, or 0 if there is none.
func numberIn(r *http.Request, name string) int {
	n, err := strconv.Atoi(r.URL.Query().Get(name))
	if err != nil {
		return 0
	}
	return max(0, n)
}

// LettersFolder returns the folder with all dead letters of a node. It has a list for each topology, by name, so that a
// topology that is corrected and submitted again finds them.
func LettersFolder(me *member.Member) string { return filepath.Join(me.Data, "dead-letters") }

func (n *Node) lettersFolder() string { return LettersFolder(n.member) }

func (n *Node) lettersOf(r *http.Request) *deadletters.List {
	return deadletters.In(n.lettersFolder(), r.PathValue("name"))
}

// getNodeLetters answers with the dead letters of a topology on this node.
func (n *Node) getNodeLetters(w http.ResponseWriter, r *http.Request) (err error) {
	list := n.lettersOf(r)
	defer func() { err = errors.Join(err, list.Close()) }()
	all, err := list.Show(numberIn(r, "last"), numberIn(r, "most"))
	if err != nil {
		return err
	}
	return web.Answer(w, all)
}

// workNodeLetters drops dead letters on this node, or marks them to be replayed. The workers find the mark in the list.
func (n *Node) workNodeLetters(w http.ResponseWriter, r *http.Request) (err error) {
	var work api.LetterWork
	if err := json.NewDecoder(r.Body).Decode(&work); err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	list := n.lettersOf(r)
	defer func() { err = errors.Join(err, list.Close()) }()
	var done api.LetterWorkDone
	switch what := r.PathValue("what"); what {
	case "drop":
		done.Done, err = n.dropLetters(r.Context(), r.PathValue("name"), list, work.LetterChoice)
	case "replay":
		done.Done, err = list.Ask(work.LetterChoice, func(l *deadletters.Letter) string {
			if work.All && l.LeftOver {
				return deadletters.WhyLeftOver
			}
			no := work.Outline.Misfit(l)
			if no == "" && !l.IsCopy() && !slices.Contains(work.Here, work.Outline.Home(l)) {
				done.Elsewhere = append(done.Elsewhere, *l)
				no = "its task is on another node"
			}
			return no
		})
		if misfit, ok := errors.AsType[*deadletters.MisfitError](err); ok {
			done.Misfit, err = misfit.Why, nil
		}
	default:
		return &api.Error{Kind: api.NotFound, Message: "dead letters can be replayed and dropped"}
	}
	if err != nil {
		return err
	}
	return web.Answer(w, done)
}

// putNodeLetters takes dead letters of another node. The limit on their number does not apply, because they were in a list
// already.
func (n *Node) putNodeLetters(w http.ResponseWriter, r *http.Request) (err error) {
	var letters []*deadletters.Letter
	if err := json.NewDecoder(r.Body).Decode(&letters); err != nil || slices.Contains(letters, nil) {
		return &api.Error{Kind: api.Invalid, Message: "the dead letters can't be read"}
	}
	list := n.lettersOf(r)
	defer func() { err = errors.Join(err, list.Close()) }()
	if _, err := list.Put(math.MaxInt, letters...); err != nil {
		return err
	}
	if err := n.mirror.Store(r.Context(), r.PathValue("name")); err != nil { // the other node must keep them, because the bucket has only its copy
		var back stats.LetterChoice
		for _, l := range letters {
			back.IDs = append(back.IDs, l.ID)
		}
		_, undone := list.Drop(back)
		return errors.Join(err, undone)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// storeNodeLetters answers api.Client.StoreNodeLetters, which workers before 0.5 call.
func (n *Node) storeNodeLetters(w http.ResponseWriter, r *http.Request) error {
	return web.Done(w, asOutage(n.mirror.Store(r.Context(), r.PathValue("name"))))
}

// adoptNodeLetters answers api.Client.AdoptNodeLetters.
func (n *Node) adoptNodeLetters(w http.ResponseWriter, r *http.Request) error {
	var running []string
	if err := web.Decode(r, &running); err != nil {
		return err
	}
	adopted, err := n.mirror.Adopt(r.Context(), r.PathValue("name"), running)
	if adopted > 0 {
		n.member.Log.Info("dead letters of other nodes are loaded from the bucket", "topology", r.PathValue("name"), "letters", adopted)
	}
	return web.Done(w, asOutage(err))
}

// asOutage returns an error, which may be nil, in a form that the server does not log: the caller does, and retries.
func asOutage(err error) error {
	if err == nil {
		return nil
	}
	return &api.Error{Kind: api.Conflict, Message: err.Error()}
}

// cleanLetters removes the dead letters of topologies that no longer run, if their list was not written for as long as logs are
// kept.
func (n *Node) cleanLetters(ctx context.Context) {
	keep := n.member.Limits().KeepLogs
	if keep == 0 {
		return
	}
	names, err := deadletters.Topologies(n.lettersFolder())
	state, _ := n.member.Consensus.State()
	for _, name := range names {
		path := deadletters.In(n.lettersFolder(), name).Path()
		info, lost := os.Stat(path)
		if state.Topologies[name] != nil || lost != nil || time.Since(info.ModTime()) < keep {
			continue
		}
		n.member.Log.Warn("dead letters are removed, because their topology no longer runs", "topology", name, "since", info.ModTime())
		if n.mirror == nil {
			err = errors.Join(err, os.Remove(path))
			continue
		}
		n.preparing.Go(func() { // reports to the leader must not wait for the bucket
			if err := n.mirror.Remove(ctx, name); err != nil {
				n.member.Log.Warn("old dead letters could not be removed", "topology", name, "error", err)
			}
		})
	}
	if err != nil {
		n.member.Log.Warn("old dead letters could not be removed", "error", err)
	}
}
