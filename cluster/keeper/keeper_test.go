package keeper

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// country is a cluster whose nodes end and come back, and whose messages get lost.
type country struct {
	*testing.T
	folder string

	mu     sync.Mutex // guards all below
	state  *fsm.State
	nodes  map[string]*Keeper // nil: it is down
	faults bool

	// Tests set these before the first commit.
	bytesPerSecond int                    // of commits that go to a second node; 0: they take no time
	copyEnds       chan struct{}          // a whole copy arrives when it is closed; nil: at once
	copyWithin     time.Duration          // of the nodes that start from now on; 0: a second
	crashed        func(node string) bool // it sends and answers nothing any more; nil: none has
}

func newCountry(t *testing.T, nodes int) *country {
	c := &country{T: t, folder: t.TempDir(), state: &fsm.State{}, nodes: map[string]*Keeper{}}
	for i := range nodes {
		c.start(fmt.Sprint("n", i+1))
	}
	t.Cleanup(func() {
		for node := range c.nodes {
			c.stop(node)
		}
	})
	c.apply(&fsm.Submit{Name: "carts", Status: fsm.Active})
	c.apply(&fsm.Commit{Topology: "carts-1", Shape: 1})
	return c
}

func (c *country) apply(command fsm.Command) {
	c.Helper()
	if err := c.state.Apply(c.state.Revision+1, command); err != nil {
		c.Fatal(err)
	}
}

func (c *country) start(node string) {
	k := New(Options{
		Folder: filepath.Join(c.folder, node), Node: node, Cluster: &view{c, node}, Logger: slog.New(slog.NewTextHandler(io.Discard, nil)), CopyWithin: cmp.Or(c.copyWithin, time.Second),
		Tables: func(_ context.Context, other, topology string) (digests map[string]string, err error) {
			err = (&view{c, node}).at(other, func(k *Keeper) (err error) {
				digests, err = k.Tables(topology)
				return err
			})
			return digests, err
		},
		Salvage: func(_ context.Context, other, topology string) error {
			return (&view{c, node}).at(other, func(k *Keeper) error { return k.Salvage(topology) })
		},
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[node] = k
}

func (c *country) stop(node string) {
	c.mu.Lock()
	k := c.nodes[node]
	c.nodes[node] = nil
	c.mu.Unlock()
	if k != nil {
		if err := k.Close(); err != nil {
			c.Error(err)
		}
	}
}

// up returns the nodes that run.
func (c *country) up() (list []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, node := range slices.Sorted(maps.Keys(c.nodes)) {
		if c.nodes[node] != nil {
			list = append(list, node)
		}
	}
	return list
}

var errLost = errors.New("the message is lost")

// lost loses one message in ten.
func (c *country) lost() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.faults && seed.Shared.IntN(10) == 0 {
		return errLost
	}
	return nil
}

// view is the cluster as one node sees it.
type view struct {
	*country
	self string
}

func (v *view) Kept(_ context.Context, topology string) (*fsm.Kept, error) {
	if err := v.lost(); err != nil {
		return nil, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if _, err := v.state.ByID(topology); err != nil {
		return nil, err
	}
	return v.state.Commits[topology], nil
}

func (v *view) Decide(_ context.Context, command *fsm.Commit) error {
	if v.crashed != nil && v.crashed(v.self) {
		return errLost
	}
	if err := v.lost(); err != nil {
		return err
	}
	v.mu.Lock()
	err := v.state.Apply(v.state.Revision+1, command)
	v.mu.Unlock()
	if lost := v.lost(); lost != nil {
		return lost
	}
	return err
}

func (v *view) Others(string) []string {
	return slices.DeleteFunc(v.up(), func(node string) bool { return node == v.self })
}

func (v *view) Name(node string) string { return node }

// at calls f with another node, unless the message or its answer gets lost.
func (v *view) at(node string, f func(*Keeper) error) error {
	v.mu.Lock()
	k := v.nodes[node]
	v.mu.Unlock()
	if k == nil || v.crashed != nil && (v.crashed(node) || v.crashed(v.self)) {
		return errLost
	}
	if err := v.lost(); err != nil {
		return err
	}
	err := f(k)
	if v.crashed != nil && v.crashed(node) {
		return errLost
	}
	if lost := v.lost(); lost != nil {
		return lost
	}
	return err
}

func (v *view) Commit(ctx context.Context, node string, r *Record) error {
	return v.at(node, func(k *Keeper) error { return k.Commit(ctx, r) })
}

func (v *view) Copy(ctx context.Context, node, topology string, of Selection, found func(uint64), to io.Writer) error {
	return v.at(node, func(k *Keeper) error { return k.Copy(ctx, topology, of, found, to) })
}

func (v *view) Last(_ context.Context, node, topology string) (number uint64, err error) {
	err = v.at(node, func(k *Keeper) (err error) {
		number, err = k.Last(topology)
		return err
	})
	return number, err
}

func (v *view) Append(ctx context.Context, node string, r *Record) error {
	if v.bytesPerSecond > 0 {
		select {
		case <-time.After(time.Duration(len(r.Changes)) * time.Second / time.Duration(v.bytesPerSecond)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return v.at(node, func(k *Keeper) error { return k.Append(r) })
}

func (v *view) Replace(ctx context.Context, node, topology string, from io.Reader) error {
	if v.copyEnds != nil {
		all, err := io.ReadAll(from)
		if err != nil {
			return err
		}
		select {
		case <-v.copyEnds:
		case <-ctx.Done():
			return ctx.Err()
		}
		from = bytes.NewReader(all)
	}
	return v.at(node, func(k *Keeper) error { return k.Replace(topology, from) })
}

// version is what a topology has committed or tried to.
type version struct {
	after  uint64
	values map[string]string
}

// topology is one that commits by way of any node, and begins again when it has to.
type topology struct {
	*country
	history map[uint64]version
	number  uint64 // with which it goes on
	sure    uint64 // the last commit that it was told to count
}

func (p *topology) keeper() *Keeper {
	nodes := p.up()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.nodes[nodes[seed.Shared.IntN(len(nodes))]]
}

// load begins again with what is stored. It returns false if that can't be read at the moment.
func (p *topology) load() bool {
	var text bytes.Buffer
	number := uint64(0)
	if err := p.keeper().Read(p.Context(), "carts-1", Selection{}, func(n uint64) { number = n }, &text); err != nil {
		return false
	}
	values := map[string]string{}
	if number > 0 {
		var err error
		if _, number, err = disk.ReadCopy(&text, func(c *state.Change) error {
			values[c.Key] = string(c.Value)
			return nil
		}); err != nil {
			return false
		}
	}
	if want := p.history[number].values; !maps.Equal(values, want) {
		p.Fatalf("commit %d is %v, want %v", number, values, want)
	}
	for n := number; n != p.sure; n = p.history[n].after {
		if n == 0 {
			p.Fatalf("it goes on with commit %d, and commit %d is lost", number, p.sure)
		}
	}
	p.number = number
	return true
}

// commit changes some values. It returns false if the topology has to begin again.
func (p *topology) commit() bool {
	next := version{p.number, maps.Clone(p.history[p.number].values)}
	if next.values == nil {
		next.values = map[string]string{}
	}
	number := p.number + 1 + uint64(seed.Shared.IntN(1000))
	for p.history[number].values != nil { // no two commits have the same number
		number++
	}
	var packer state.Packer
	for range 1 + seed.Shared.IntN(3) {
		key, value := fmt.Sprintf("[%d]", seed.Shared.IntN(9)), fmt.Sprint(seed.Shared.IntN(1000))
		next.values[key] = value
		packer.Add(&state.Change{Component: "cart", State: "items", Key: key, Value: json.RawMessage(value)})
	}
	p.history[number] = next
	r := &Record{Topology: "carts-1", After: p.number, Number: number, Changes: packer.Text}
	for range 3 {
		err := p.keeper().Store(p.Context(), r)
		if err == nil {
			p.number, p.sure = number, number
			return true
		}
		if errors.As(err, new(*fsm.BehindError)) {
			return false
		}
	}
	return false
}

// TestNoCommitThatCountsIsLost: whatever happens to nodes and messages, the topology goes on with the last commit that counts, or with one that
// it has tried after that.
func TestNoCommitThatCountsIsLost(t *testing.T) {
	for history := range 20 {
		t.Run(fmt.Sprint(history), func(t *testing.T) {
			t.Parallel()
			c := newCountry(t, 3)
			p := &topology{country: c, history: map[uint64]version{}}
			c.faults = true
			running, commits := false, 0
			for range 300 {
				switch up := c.up(); {
				case seed.Shared.IntN(20) == 0 && len(up) > 2: // two nodes have each commit, so one can be down
					c.stop(up[seed.Shared.IntN(len(up))])
				case seed.Shared.IntN(10) == 0 && len(up) < 3:
					for _, node := range []string{"n1", "n2", "n3"} {
						if !slices.Contains(up, node) {
							c.start(node)
						}
					}
				case seed.Shared.IntN(30) == 0:
					running = false // a worker has died
				case !running:
					running = p.load()
				default:
					if running = p.commit(); running {
						commits++
					}
				}
			}
			c.mu.Lock()
			c.faults = false
			c.mu.Unlock()
			for _, node := range []string{"n1", "n2", "n3"} {
				if !slices.Contains(c.up(), node) {
					c.start(node)
				}
			}
			if !p.load() || !p.commit() && (!p.load() || !p.commit()) {
				t.Errorf("it does not go on: %+v", c.state.Commits["carts-1"])
			}
			t.Logf("%d commits", commits)
		})
	}
}

// A cluster that was recovered goes on with the latest commit that a node has, and the end of a topology leaves no files.
func TestRecoveryAndEnd(t *testing.T) {
	c := newCountry(t, 3)
	p := &topology{country: c, history: map[uint64]version{}}
	old := c.state.Clone()
	for range 5 {
		if !p.commit() {
			t.Fatal("no commit")
		}
		if p.number > 0 && old.Commits["carts-1"].Number == 0 {
			old = c.state.Clone()
		}
	}
	c.state = old.Recovered(time.Now(), "")
	if !p.load() || !p.commit() {
		t.Fatal("it does not go on after the recovery")
	}
	c.apply(&fsm.Kill{Name: "carts"})
	c.apply(&fsm.Remove{Name: "carts", ID: "carts-1"})
	for node, k := range c.nodes {
		k.Clean(t.Context())
		if left, _ := filepath.Glob(filepath.Join(c.folder, node, "*")); len(left) > 0 {
			t.Errorf("%v is left", left)
		}
	}
}
