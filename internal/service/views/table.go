package views

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/google/btree"

	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
)

// Table has the state of a component. Its methods may be called from any goroutine.
type Table struct {
	component string
	load      Load
	log       *slog.Logger
	current   atomic.Pointer[snapshot] // nil: it is still being read, or its disk is closed
	loaded    chan struct{}            // closed when current is set, or failed
	failed    error                    // why it can't be read; set before loaded is closed
	wake      chan struct{}            // holds one element when there may be something to do
	end       context.CancelFunc
	over      context.Context

	spill   *spill.Options // nil: the state stays in memory
	disk    spill.Store    // nil: it is not open; only run uses it
	reading sync.RWMutex   // held by readers while they use a snapshot

	mu      sync.Mutex // guards waiting and decided
	waiting []record   // stored, and not in current yet
	decided uint64     // the last commit that counts

	following sync.Mutex // guards readers, and what has changed for them; apart from mu, because commits must not wait for readers
	readers   map[*Changes]bool
}

// Visit gets a stored value, which is valid during the call.
type Visit = func(*state.Change) error

// Load calls f with every value that is stored, and returns the number of the commit. The topology may commit meanwhile.
type Load func(f Visit) (number uint64, err error)

// record is a commit, as a state.Packer has written its changes.
type record struct {
	number  uint64
	changes []byte
}

// Open begins to read the state of a component. The caller tells the table of all commits from now on, and closes it. With options,
// a state above their budget spills to disk.
func Open(component string, load Load, options *spill.Options, log *slog.Logger) *Table {
	t := &Table{component: component, load: load, spill: options, log: log, loaded: make(chan struct{}), wake: make(chan struct{}, 1), readers: map[*Changes]bool{}}
	t.over, t.end = context.WithCancel(context.Background())
	go t.run()
	return t
}

// Close ends the table. Those who follow its changes are told so.
func (t *Table) Close() { t.end() }

// Ended reports whether the table was closed, or its state could not be read. It then has no answers any more.
func (t *Table) Ended() bool { return t.over.Err() != nil }

// Stored says that a commit was stored. It does not count before Decided has its number.
func (t *Table) Stored(number uint64, changes []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.Ended() { // otherwise nobody takes it
		t.waiting = append(t.waiting, record{number, changes})
	}
}

// Decided says which commit is the last one that counts.
func (t *Table) Decided(number uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if number > t.decided {
		t.decided = number
		signal(t.wake)
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// wait waits until the state was read.
func (t *Table) wait(ctx context.Context) error {
	select {
	case <-t.loaded:
		return t.failed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// read calls f with the current snapshot, after wait. f must not wait for a client.
func (t *Table) read(f func(*snapshot) error) error {
	t.reading.RLock()
	defer t.reading.RUnlock()
	s := t.current.Load()
	if s == nil {
		return functions.Errorf(http.StatusServiceUnavailable, "the copy of the state of %q was dropped: ask again", t.component)
	}
	return f(s)
}

// run follows the commits until the table is closed.
func (t *Table) run() {
	defer t.closeDisk()
	defer t.end()
	ready, err := t.followCommits()
	switch {
	case !ready:
		t.failed = fmt.Errorf("the state of %q can't be read: %w", t.component, err)
		close(t.loaded)
	case !t.Ended():
		t.log.Error("the state of a view can't spill to disk, so it is reloaded", slog.String("component", t.component), "error", err)
	}
}

// followCommits returns why it has ended, and whether it has closed loaded.
func (t *Table) followCommits() (ready bool, err error) {
	next := &snapshot{items: btree.NewG(degree, item.less)}
	number, err := t.load(func(c *state.Change) (err error) {
		if c.Component == t.component && t.over.Err() == nil {
			next.put(newItem(c, strings.Clone(c.Key)))
			next, err = t.makeRoom(next)
		}
		return cmp.Or(err, t.over.Err())
	})
	if err != nil {
		return false, err
	}
	for next.number = number; ; {
		if records := t.take(next.number); len(records) > 0 {
			if next, err = t.makeRoom(t.apply(next, records)); err != nil {
				return ready, err
			}
			t.current.Store(next)
		}
		if !ready && t.counts(next.number) {
			t.current.Store(next)
			close(t.loaded)
			ready = true
		}
		select {
		case <-t.wake:
		case <-t.over.Done():
			return ready, t.over.Err()
		}
	}
}

// counts reports whether a commit was decided.
func (t *Table) counts(number uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return number <= t.decided
}

// take returns the commits behind a number that count.
func (t *Table) take(after uint64) (ready []record) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := 0
	for n < len(t.waiting) && t.waiting[n].number <= t.decided {
		if t.waiting[n].number > after {
			ready = append(ready, t.waiting[n])
		}
		n++
	}
	t.waiting = append([]record(nil), t.waiting[n:]...)
	return ready
}

// apply returns the snapshot behind some commits. Others may be reading the one before.
func (t *Table) apply(before *snapshot, ready []record) *snapshot {
	next := &snapshot{before.number, before.items.Clone(), before.bytes, before.disk}
	var changed []string
	for _, r := range ready {
		err := state.Unpack(r.changes, func(c *state.Change, key []byte) error {
			if c.Component != t.component {
				return nil
			}
			i := newItem(c, string(key))
			next.put(i)
			changed = append(changed, i.key)
			return nil
		})
		if err != nil { // the store has checked it
			t.log.Error("a checkpoint can't be read for views", "error", err)
		}
		next.number = r.number
	}
	t.current.Store(next)
	t.tell(changed)
	return next
}

// mostChanges is how many keys a reader may be behind.
const mostChanges = 100_000

// Changes are the keys that have changed since somebody has looked.
type Changes struct {
	table *Table
	of    func(key string) (string, bool)
	wake  chan struct{} // holds one element when there are some
	keys  map[string]bool
	late  bool // there were more than mostChanges
}

// follow returns the changes from now on. of returns the key that a change belongs to, and whether it is of interest. The caller calls leave.
func (t *Table) follow(of func(key string) (string, bool)) *Changes {
	c := &Changes{table: t, of: of, wake: make(chan struct{}, 1), keys: map[string]bool{}}
	t.following.Lock()
	defer t.following.Unlock()
	t.readers[c] = true
	return c
}

func (c *Changes) leave() {
	c.table.following.Lock()
	defer c.table.following.Unlock()
	delete(c.table.readers, c)
}

// take returns the keys that have changed since the last call. late reports that there were too many.
func (c *Changes) take() (keys map[string]bool, late bool) {
	c.table.following.Lock()
	defer c.table.following.Unlock()
	keys, c.keys = c.keys, map[string]bool{}
	return keys, c.late
}

func (t *Table) tell(changed []string) {
	t.following.Lock()
	defer t.following.Unlock()
	for c := range t.readers {
		for _, key := range changed {
			if own, ok := c.of(key); ok && !c.late {
				c.keys[own] = true
				c.late = len(c.keys) > mostChanges
			}
		}
		if len(c.keys) > 0 {
			signal(c.wake)
		}
	}
}
