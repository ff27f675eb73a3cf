package keeper

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/sys/durable"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// Cluster is what a Keeper needs of the leader and of other nodes.
type Cluster interface {
	// Kept returns where the state of a topology is, or nil if it makes no commits. The error is a *fsm.NotFoundError if the topology has ended.
	Kept(ctx context.Context, topology string) (*fsm.Kept, error)
	// Decide decides a commit. The error is a *fsm.BehindError if the commit doesn't count, and never will. After another one it may count.
	Decide(ctx context.Context, c *fsm.Commit) error
	// Others returns the other nodes that can get a copy of a topology's state, the best ones first.
	Others(topology string) []string
	// Name returns the name of a node for people.
	Name(node string) string
	// The others have another node call the Keeper's method of the same name.
	Commit(ctx context.Context, node string, r *Record) error
	Copy(ctx context.Context, node, topology string, of Selection, found func(number uint64), to io.Writer) error
	Last(ctx context.Context, node, topology string) (uint64, error)
	Append(ctx context.Context, node string, r *Record) error
	Replace(ctx context.Context, node, topology string, from io.Reader) error
}

// Record is a commit.
type Record struct {
	Topology string
	After    uint64 // number of the commit before; 0: there is none
	Number   uint64
	Changes  []byte // as a state.Packer has written them
	Sorts    bool   // the worker can read a Snapshot in place, so a large state is worth sorting
	Stored   uint64 // size of all that is stored with it, in bytes; Commit sets it, 0: not known
}

// Selection chooses the values of a state that somebody reads. The zero value chooses all.
type Selection struct {
	Has  func(*state.Change) bool
	Text string // the same for another node
}

// Options configure a Keeper. All but CopyWithin and StaleAfter are required.
type Options struct {
	Folder  string // DIR/state
	Node    string // id of this node
	Cluster Cluster
	Logger  *slog.Logger
	// Stored is told of each commit that this node has written to its disk, before anybody knows whether it counts, and Replaced of each state that
	// was replaced by a copy, or removed as stale. Both must return soon, and may be nil.
	Stored   func(topology string, number uint64, changes []byte)
	Replaced func(topology string)
	// Publish returns nil when a bucket has a commit that is decided. It may be nil if no topology has a bucket.
	Publish func(ctx context.Context, topology string, b *fsm.Bucket, number uint64) error
	// Salvage has another node call the Keeper's method of that name. It may be nil.
	Salvage func(ctx context.Context, node, topology string) error
	// Tables has another node call the Keeper's method of that name. It may be nil: a sorted state is then copied as its values.
	Tables func(ctx context.Context, node, topology string) (map[string]string, error)
	// Shunned reports whether a node is being vacated, as of the last call of Cluster.Kept. It may be nil.
	Shunned func(node string) bool
	// CopyWithin limits how long a small commit waits for the second node; a large one has state.TimeFor more. 0: 5 s.
	CopyWithin time.Duration
	// StaleAfter is how long Clean leaves a copy that is no replica after its last use, because the command that makes it one may be in flight.
	// 0: 30 s.
	StaleAfter time.Duration
}

// Keeper has the states on one node. Its methods may be called from any goroutine.
type Keeper struct {
	options  Options
	ctx      context.Context
	cancel   context.CancelFunc
	copying  sync.WaitGroup
	findings *findings

	mu   sync.Mutex // guards all below
	held map[string]*held
	lead map[string]string // the node that has taken the last commit from Store, by topology
}

// held is the state of one topology.
type held struct {
	topology string
	dir      string
	findings *findings

	// making is held while this node makes a commit or the copy for a second node, and is taken before mu. Other nodes are asked without mu: two nodes
	// that make commits at the same time send them to each other, and would wait for each other.
	making    sync.Mutex
	followers followers // guarded by making

	mu      sync.Mutex  // guards all below
	store   *disk.Store // nil: not open
	damage  error       // why the files are out of use; nil: they are not
	closed  bool        // the Keeper is
	used    time.Time   // when it was last written, or reported to a node that may name this one as a holder
	written time.Time   // when it last got a commit or a copy
}

// ErrNotHere says that the node does not have the last commit of a topology.
var ErrNotHere = errors.New("this node does not have the last checkpoint")

var errClosed = errors.New("the agent ends")

// New returns a Keeper. The caller calls Close.
func New(o Options) *Keeper {
	if o.CopyWithin == 0 {
		o.CopyWithin = 5 * time.Second
	}
	if o.StaleAfter == 0 {
		o.StaleAfter = 30 * time.Second
	}
	k := &Keeper{options: o, held: map[string]*held{}, lead: map[string]string{}}
	k.findings = &findings{logger: o.Logger, all: map[string]finding{}}
	_ = os.RemoveAll(k.temporary()) // what a crash has left; the next start tries again
	k.ctx, k.cancel = context.WithCancel(context.Background())
	return k
}

// Close closes the files. Other methods return an error from then on.
func (k *Keeper) Close() error {
	k.cancel()
	k.copying.Wait()
	k.mu.Lock()
	defer k.mu.Unlock()
	var all error
	for _, h := range k.held {
		h.making.Lock()
		h.mu.Lock()
		h.closed = true
		all = errors.Join(all, h.close())
		h.mu.Unlock()
		h.making.Unlock()
	}
	return all
}

func (k *Keeper) of(topology string) (*held, error) {
	if err := fsm.CheckID(topology); err != nil {
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	h := k.held[topology]
	if h == nil && k.ctx.Err() != nil {
		return nil, errClosed
	}
	if h == nil {
		h = &held{topology: topology, dir: filepath.Join(k.options.Folder, topology), findings: k.findings, used: time.Now()}
		k.held[topology] = h
	}
	return h, nil
}

// open opens the state. The error is ErrNotHere if it is damaged, and without create if there is none.
func (h *held) open(create bool) (err error) {
	if h.closed {
		return errClosed
	}
	if h.store != nil || h.damage != nil {
		return h.damage
	}
	if _, err := os.Stat(h.dir); errors.Is(err, fs.ErrNotExist) && !create {
		return ErrNotHere
	}
	h.store, err = disk.Open(h.dir, h.topology)
	return h.condemn(err)
}

func (h *held) close() error {
	if h.store == nil {
		return nil
	}
	err := h.store.Close()
	h.store = nil
	return err
}

// Commit stores a commit here and on a second node, and has it decided. The error is a *fsm.BehindError if another commit counts instead, and
// ErrNotHere if this node does not have the one before. After another error the caller tries again with the same record.
func (k *Keeper) Commit(ctx context.Context, r *Record) error {
	h, err := k.of(r.Topology)
	if err != nil {
		return err
	}
	// A worker that dies meanwhile must not keep the commit from the second node.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*k.copyWithin(r))
	defer cancel()
	c := &fsm.Commit{Topology: r.Topology, After: r.After, Number: r.Number, ByHolder: true, Acknowledge: true}
	if err := k.decide(ctx, h, r, c); err != nil || c.Bucket == nil {
		return err
	}
	return k.options.Publish(ctx, r.Topology, c.Bucket, r.Number) // without h.making, so that replicas can move during an outage
}

// decide stores a commit on the nodes, adds them to its command, and has that applied.
func (k *Keeper) decide(ctx context.Context, h *held, r *Record, c *fsm.Commit) error {
	h.making.Lock()
	defer h.making.Unlock()
	if err := k.follows(ctx, h, r); err != nil {
		return err
	}
	if err := k.choose(ctx, h, r); err != nil {
		return err
	}
	copied := make(chan []string, 1)
	go func() { copied <- k.copyRecord(ctx, h, r) }()
	stored, err := k.append(h, r)
	nodes := append([]string{k.options.Node}, <-copied...)
	if err != nil {
		return err
	}
	r.Stored, c.Nodes = stored, nodes
	return k.options.Cluster.Decide(ctx, c)
}

// follows returns nil if a commit follows the last one that this node has, or is that one.
func (k *Keeper) follows(ctx context.Context, h *held, r *Record) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	err := h.open(r.After == 0)
	if h.damage != nil && r.After == 0 {
		err = k.beginAgain(ctx, h)
	}
	if err != nil {
		return err
	}
	if last, _ := h.store.Last(); last == r.After || last == r.Number {
		return nil
	}
	if _, err := k.settle(ctx, h); err != nil {
		return err
	}
	return &fsm.BehindError{Topology: r.Topology}
}

// beginAgain replaces damaged files by an empty state, if no commit counts yet. h.making and h.mu are held.
func (k *Keeper) beginAgain(ctx context.Context, h *held) error {
	kept, err := k.options.Cluster.Kept(ctx, h.topology)
	if err != nil {
		return err
	}
	if kept == nil || kept.Number > 0 {
		return &fsm.BehindError{Topology: h.topology}
	}
	if err := h.erase(); err != nil {
		return err
	}
	return h.open(true)
}

// append writes a commit to the disk, and returns how large the state is there. It writes nothing if the commit is there already. The error is
// ErrNotHere if this node does not have the one before.
func (k *Keeper) append(h *held, r *Record) (stored uint64, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.open(r.After == 0); err != nil {
		return 0, err
	}
	if fault := h.store.Fault(); isDamage(fault) {
		return 0, h.condemn(fault)
	}
	switch last, _ := h.store.Last(); last {
	case r.Number:
	case r.After:
		h.store.SortFor(r.Sorts)
		err := h.store.CommitPacked(r.Number, r.Changes)
		if errors.As(err, new(*durable.MovedError)) {
			_ = h.close() // the next use finds out what is there now
			return 0, h.bad(err)
		}
		if err != nil {
			return 0, err
		}
		h.repaired()
		if h.written = time.Now(); k.options.Stored != nil {
			k.options.Stored(r.Topology, r.Number, r.Changes)
		}
	default:
		return 0, ErrNotHere
	}
	h.used = time.Now()
	_, stored = h.store.Stored()
	return stored, nil
}

// Append stores a commit that another node has got. The error is ErrNotHere if this node does not have the one before.
func (k *Keeper) Append(r *Record) error {
	h, err := k.of(r.Topology)
	if err != nil {
		return err
	}
	_, err = k.append(h, r)
	if errors.Is(err, ErrNotHere) {
		k.checkHolder(h)
	}
	return err
}

// Replace replaces the state of a topology here by a copy. It refuses if this node has the last commit, or one that may be about to count.
func (k *Keeper) Replace(topology string, from io.Reader) error {
	return k.replace(topology, from, k.mayReplace)
}

// replace is Replace, with the rule may in place of mayReplace.
func (k *Keeper) replace(topology string, from io.Reader, may func(*held) (repairs bool, err error)) error {
	h, err := k.of(topology)
	if err != nil {
		return err
	}
	h.making.Lock()
	defer h.making.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return errClosed
	}
	repairs, err := may(h)
	if err != nil {
		return err
	}
	h.followers.reset() // the other node makes the commits now
	_ = h.close()       // a failed compaction does not matter for files that are replaced
	if repairs {
		err = k.repair(h, from)
	} else {
		_, err = disk.Receive(h.dir, from)
	}
	if err == nil {
		h.repaired()
	}
	h.used, h.written = time.Now(), time.Now()
	if k.options.Replaced != nil {
		k.options.Replaced(topology)
	}
	return err
}

// Visit calls f with every value that this node has of a topology, and returns the number of the commit. Commits go on meanwhile.
func (k *Keeper) Visit(topology string, f func(*state.Change) error) (number uint64, err error) {
	h, err := k.of(topology)
	if err != nil {
		return 0, err
	}
	_, number, err = disk.Read(h.dir, f)
	return number, k.suspect(h, err)
}

// Copy writes the selected values of a topology as of its last commit, in the form of disk.Copy. Before that, it calls found with the number of the
// commit. The error is ErrNotHere if this node does not have it, or its files are damaged.
func (k *Keeper) Copy(ctx context.Context, topology string, of Selection, found func(number uint64), to io.Writer) error {
	h, err := k.of(topology)
	if err != nil {
		return err
	}
	if h.size() <= verifyBeforeRead { // before settle, which may make this node the only holder
		if _, err := k.Verify(ctx, topology); err != nil {
			return err
		}
	}
	h.mu.Lock()
	kept, err := k.settle(ctx, h)
	h.mu.Unlock()
	if err != nil {
		return err
	}
	if kept.Bucket != nil {
		return k.suspect(h, k.copyPublished(ctx, h, kept, of, found, to))
	}
	found(kept.Number)
	number, err := disk.Copy(h.dir, of.Has, to)
	if err == nil && number < kept.Number {
		return k.verify(h, kept)
	}
	return k.suspect(h, err)
}

// Last returns the number of the last commit that this node has of a topology; 0: none, or its files are damaged.
func (k *Keeper) Last(topology string) (uint64, error) {
	h, err := k.of(topology)
	if err != nil {
		return 0, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.open(false); errors.Is(err, ErrNotHere) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	h.used = time.Now()
	number, _ := h.store.Last()
	return number, nil
}

// settle finds out whether the last commit here is the one that counts. If that was not decided yet, it is now. The error is ErrNotHere if
// another one counts. h.mu is held.
func (k *Keeper) settle(ctx context.Context, h *held) (*fsm.Kept, error) {
	kept, err := k.options.Cluster.Kept(ctx, h.topology)
	if err != nil {
		return nil, err
	}
	err = h.open(false)
	if errors.Is(err, ErrNotHere) && h.damage == nil && k.lacks(kept, 0) {
		return nil, h.incomplete(0)
	}
	if err != nil {
		return nil, err
	}
	number, before := h.store.Last()
	recovered := kept != nil && kept.Number > 0 && len(kept.Nodes) == 0
	switch {
	case kept == nil:
		return nil, ErrNotHere
	case k.lacks(kept, number):
		return nil, h.incomplete(number)
	case number == kept.Number && !recovered:
		return kept, nil
	case number > before && before == kept.Number, recovered && number >= kept.Number:
		c := &fsm.Commit{Topology: h.topology, After: kept.Number, Number: number, Nodes: []string{k.options.Node}, ByHolder: true}
		err := k.options.Cluster.Decide(ctx, c)
		if errors.As(err, new(*fsm.BehindError)) {
			return nil, ErrNotHere
		}
		return &fsm.Kept{Shape: kept.Shape, Number: number, Nodes: c.Nodes, Bucket: cmp.Or(c.Bucket, kept.Bucket)}, err
	}
	return nil, ErrNotHere
}
