// Package bundles stores the files of topologies on this node, and copies them from and to the other agents.
package bundles

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
)

// Bundles is the store of this node, with access to those of the other agents.
type Bundles struct {
	*blob.Store
	member       *member.Member
	fingerprints bundleFingerprints
}

// Open opens the store in the data directory.
func Open(me *member.Member) (*Bundles, error) {
	store, err := blob.OpenStore(filepath.Join(me.Data, "bundles"), blob.DefaultLimits)
	return &Bundles{Store: store, member: me}, err
}

// Routes returns the routes of this package, by pattern.
func (bs *Bundles) Routes() map[string]web.Route {
	return map[string]web.Route{
		"PUT /v1/bundles/{hash}": {Role: web.Operate, Handle: bs.putBundle},
		"GET /v1/bundles/{hash}": {Role: web.Operate, Handle: bs.getBundle},
	}
}

// putBundle stores a bundle.
func (bs *Bundles) putBundle(w http.ResponseWriter, r *http.Request) error {
	hash := blob.Hash(r.PathValue("hash"))
	if !hash.Valid() {
		return &api.Error{Kind: api.Invalid, Message: "a bundle's name is the SHA-256 of its bytes, in 64 hexadecimal digits"}
	}
	if !bs.Store.Has(hash) {
		if disk := diskspace.Of(bs.member.Data); disk.Full() && r.URL.Query().Get("local") == "" {
			if others := bs.member.Others(); len(others) > 0 && r.Header.Get(web.ForwardedHeader) == "" {
				bs.member.Log.Warn("the disk is full: another agent stores a topology's files", slog.String("free", disk.String()), slog.String("agent", others[0]))
				bs.member.Forward(w, r, others[0])
				return nil
			}
		}
		if _, err := bs.Store.Put(http.MaxBytesReader(w, r.Body, blob.DefaultLimits.Bytes), hash); err != nil {
			return bs.member.DiskFull(err)
		}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// getBundle answers with a bundle. It fetches a missing one from another agent, unless the query has "local".
func (bs *Bundles) getBundle(w http.ResponseWriter, r *http.Request) error {
	hash := blob.Hash(r.PathValue("hash"))
	if r.URL.Query().Get("local") == "" && hash.Valid() {
		if err := bs.Fetch(r.Context(), hash); err != nil {
			return err
		}
	}
	file, err := bs.Store.Open(hash)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	w.Header().Set("Content-Type", "application/gzip")
	_, err = io.Copy(w, file)
	return err
}

// Fetch gets a bundle from another agent, unless it is here already.
func (bs *Bundles) Fetch(ctx context.Context, hash blob.Hash) error {
	if bs.Store.Has(hash) {
		return nil
	}
	var failed error
	for _, address := range bs.holders() {
		err := bs.fetchFrom(ctx, address, hash)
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
func (bs *Bundles) holders() []string {
	list := bs.member.Others()
	state, _ := bs.member.Consensus.State()
	for _, lost := range []bool{false, true} {
		for _, id := range slices.Sorted(maps.Keys(state.Nodes)) {
			if other := state.Nodes[id]; other.Lost.IsZero() != lost && other.Address != bs.member.Address && !slices.Contains(list, other.Address) {
				list = append(list, other.Address)
			}
		}
	}
	return list
}

func (bs *Bundles) fetchFrom(ctx context.Context, address string, hash blob.Hash) (err error) {
	body, err := bs.member.At(address).Bundle(ctx, string(hash), true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, body.Close()) }()
	_, err = bs.Store.Put(body, hash)
	return bs.member.DiskFull(err)
}

// Spread copies a bundle to the other agents that keep the log, so that it is not lost with this machine. The error is nil if a
// majority of them has it.
func (bs *Bundles) Spread(ctx context.Context, hash blob.Hash) error {
	servers, err := bs.member.Consensus.Servers()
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
		if s.ID != bs.member.ID {
			err = bs.member.At(s.Address).PutNodeBundle(ctx, string(hash), func() (io.Reader, error) { return bs.Store.Open(hash) })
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

// MaxVersionBytes is the maximum total size of the packed bundles of earlier versions on a node.
const MaxVersionBytes = 1 << 30

// KeptVersions returns which bundles of earlier versions a node keeps, so that a topology can be rolled back to them: the newest
// ones that the node has and does not use, up to a number of bytes.
func KeptVersions(state *fsm.State, used map[blob.Hash]bool, size func(blob.Hash) (int64, bool), most int64) map[blob.Hash]bool {
	all := slices.Concat(slices.Collect(maps.Values(state.Versions))...)
	slices.SortFunc(all, func(a, b *fsm.Version) int { return b.At.Compare(a.At) })
	kept := map[blob.Hash]bool{}
	for _, v := range all {
		h := blob.Hash(v.Source.Bundle)
		n, has := size(h)
		if !has || used[h] || kept[h] {
			continue
		}
		if most -= n; most < 0 {
			break
		}
		kept[h] = true
	}
	return kept
}

// Held returns which bundles of some versions any agent has, by their hashes.
func (bs *Bundles) Held(ctx context.Context, versions []*fsm.Version) map[string]bool {
	ctx, cancel := context.WithTimeout(ctx, member.AskNodes)
	defer cancel()
	held := map[string]bool{}
	var missing []string
	for _, v := range versions {
		h := v.Source.Bundle
		if held[h] = bs.Store.Has(blob.Hash(h)); !held[h] && blob.Hash(h).Valid() && !slices.Contains(missing, h) {
			missing = append(missing, h)
		}
	}
	if len(missing) == 0 {
		return held
	}
	var mu sync.Mutex // guards held
	var asking sync.WaitGroup
	for _, address := range bs.holders() {
		asking.Go(func() {
			for _, h := range missing {
				if bs.member.At(address).HasBundle(ctx, h) {
					mu.Lock()
					held[h] = true
					mu.Unlock()
				}
			}
		})
	}
	asking.Wait()
	return held
}
