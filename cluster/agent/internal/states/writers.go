package states

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/keeper"
	"github.com/gstorm/gstorm/internal/service/bucket"
)

// writers copy decided commits from this node to buckets. The number of a checkpoint there is the api.CommitCount of its commit.
type writers struct {
	member  *member.Member
	keeper  *keeper.Keeper
	ctx     context.Context // ends with close
	cancel  context.CancelFunc
	writing sync.WaitGroup

	mu  sync.Mutex         // guards all, and orders writing.Go with cancel
	all map[string]*writer // by topology ID
}

type writer struct {
	last atomic.Pointer[bucket.Checkpoint] // the last commit on this node, so that it can finish what another node has begun
	turn chan struct{}                     // has an element while the fields below are in use

	claim  string
	writer *bucket.Writer // nil: there is none
	gone   bool           // it is no longer in writers.all
}

func newWriters(me *member.Member) *writers {
	ws := &writers{member: me, all: map[string]*writer{}}
	ws.ctx, ws.cancel = context.WithCancel(context.Background())
	return ws
}

func (ws *writers) of(id string) *writer {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if ws.all[id] == nil {
		ws.all[id] = &writer{turn: make(chan struct{}, 1)}
	}
	return ws.all[id]
}

// stored is keeper.Options.Stored.
func (ws *writers) stored(id string, number uint64, changes []byte) {
	ws.mu.Lock()
	wanted := ws.member.State != "" || ws.all[id] != nil
	ws.mu.Unlock()
	if wanted {
		ws.of(id).last.Store(&bucket.Checkpoint{Number: api.CommitCount(number), ID: number, Changes: changes, Known: true})
	}
}

func (ws *writers) open(id string, b *fsm.Bucket) (*bucket.Writer, error) {
	objects, err := bucket.Open(b.URL)
	if err != nil {
		return nil, err
	}
	name := id[:max(strings.LastIndexByte(id, '-'), 0)]
	return bucket.NewWriter(objects, bucket.WriterOptions{
		Topology: name, Claim: b.Claim, Host: "cluster:" + ws.member.Cluster + "/" + ws.member.Name, Logger: ws.member.Log.With("topology", name),
		Copy: func(number uint64, to io.Writer) error {
			return ws.keeper.Export(id, number, name, api.CommitCount(number), to)
		},
	}), nil
}

// publish is keeper.Options.Publish.
func (ws *writers) publish(ctx context.Context, id string, b *fsm.Bucket, number uint64) error {
	return ws.store(ctx, id, b, number, false)
}

// store calls bucket.Writer.Store. An upload continues when ctx ends, because a large one outlasts any request.
func (ws *writers) store(ctx context.Context, id string, b *fsm.Bucket, number uint64, own bool) error {
	if b.Claim == "" {
		return fmt.Errorf("the recovered cluster has not loaded %s yet", b.URL)
	}
	w, done := ws.of(id), make(chan error, 1)
	slow := fmt.Errorf("the upload to %s is still in progress", b.URL)
	select {
	case w.turn <- struct{}{}:
	case <-ctx.Done():
		return slow
	}
	ws.mu.Lock()
	if w.gone || ws.ctx.Err() != nil {
		ws.mu.Unlock()
		<-w.turn
		return fmt.Errorf("this node has stopped writing to %s", b.URL)
	}
	ws.writing.Go(func() {
		defer func() { <-w.turn }()
		if w.writer == nil || w.claim != b.Claim {
			next, err := ws.open(id, b)
			if err != nil {
				done <- err
				return
			}
			if w.writer != nil {
				w.writer.Stop()
			}
			w.writer, w.claim = next, b.Claim
		}
		c := w.last.Load()
		if c == nil || c.ID != number {
			c = &bucket.Checkpoint{Number: api.CommitCount(number), ID: number}
		}
		done <- w.writer.Store(ws.ctx, *c, own)
	})
	ws.mu.Unlock()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return slow
	}
}

// postOwn answers api.Client.OwnBucket.
func (ws *writers) postOwn(w http.ResponseWriter, r *http.Request) error {
	var kept fsm.Kept
	if err := web.Decode(r, &kept); err != nil {
		return err
	}
	id := r.PathValue("id")
	if last, err := ws.keeper.Last(id); err != nil || last < kept.Number || kept.Bucket == nil {
		return stateError(keeper.ErrNotHere)
	}
	ctx, cancel := context.WithTimeout(r.Context(), ownWithin)
	defer cancel()
	err := ws.store(ctx, id, kept.Bucket, kept.Number, true)
	if errors.As(err, new(*bucket.FencedError)) {
		return &api.Error{Kind: api.Conflict, Message: err.Error()}
	}
	return web.Done(w, err)
}

// release lets go of the prefixes of topologies that have ended, or no longer use them.
func (ws *writers) release(ctx context.Context) {
	ws.mu.Lock()
	all := maps.Clone(ws.all)
	ws.mu.Unlock()
	for id, w := range all {
		if s, err := ws.member.Leader.StateOf(ctx, id); err != nil || s.Kept != nil && s.Kept.Bucket != nil {
			continue
		}
		select {
		case w.turn <- struct{}{}:
		default:
			continue
		}
		if w.gone = true; w.writer != nil {
			if err := w.writer.Release(); err != nil {
				ws.member.Log.Warn("the state in the bucket can't be released, so its next user waits some seconds", "topology", id, "error", err)
			}
		}
		ws.mu.Lock()
		delete(ws.all, id)
		ws.mu.Unlock()
		<-w.turn
	}
}

// close ends all uploads and heartbeats. release is not running.
func (ws *writers) close() {
	ws.mu.Lock()
	ws.cancel()
	all := maps.Clone(ws.all)
	ws.mu.Unlock()
	ws.writing.Wait()
	for _, w := range all {
		if w.writer != nil {
			w.writer.Stop()
		}
	}
}
