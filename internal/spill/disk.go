// Package spill has what state needs to spill to a local disk: the interface of an embedded store, and the key spaces into which it is divided.
// The store is only a cache. Checkpoints have all state, and the next run fills a new store from them.
package spill

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// Store is an ordered key-value store. Several goroutines may use it at a time. Writes never block; writers ask Busy.
type Store interface {
	// Get returns a copy of the value of a key; nil: there is none.
	Get(key []byte) ([]byte, error)
	// Set writes a value, which is not empty. It keeps neither argument.
	Set(key, value []byte) error
	// Delete deletes a key, if it exists.
	Delete(key []byte) error
	// Scan visits the keys from from on and below to in their order, while visit returns true. The arguments of visit are only valid during
	// the call. visit may write, and does not see those writes.
	Scan(from, to []byte, visit func(key, value []byte) bool) error
	// Last returns copies of the highest key from from on and below to, and of its value; nil: there is none.
	Last(from, to []byte) (key, value []byte, err error)
	// DeleteRange deletes the keys from from on and below to.
	DeleteRange(from, to []byte) error
	// Busy reports whether writers should wait, because the store has too much in memory. full is the cause if the disk has no room.
	Busy() (busy bool, full error)
	// Close frees the memory and the disk space. No other call may run at the same time, or follow.
	Close() error
}

// Options say when and where the state of a worker spills.
type Options struct {
	// Budget is the memory for state in bytes.
	Budget int64
	// Open opens an empty store that uses about so many bytes of memory.
	Open func(memory int64) (Store, error)
}

// Resident returns how many bytes of values stay in memory. The rest of the budget is for the store, checkpoints and garbage. Of a small budget
// more goes to what every worker needs.
func (o *Options) Resident() int64 { return max(o.Budget/4, (o.Budget-48<<20)/5*2) }

// Pending returns how many bytes of changes may wait for a checkpoint, once state has spilled.
func (o *Options) Pending() int64 { return max(o.Budget/20, 1<<20) }

// Slack returns by how many bytes an operator may grow within one call before it evicts by itself.
func (o *Options) Slack() int64 { return o.Resident() / 16 }

// Portion returns after how many groups or rows an Advancer stops.
func (o *Options) Portion() int { return int(min(1+o.Slack()/512, 4096)) }

// Disk is the store of a worker. It is opened by the first write. After its first error every operation returns that error, because
// a value may be lost or outdated then. Several goroutines may use it at a time.
type Disk struct {
	Options
	failed func(error)
	spaces atomic.Uint32
	err    atomic.Pointer[error]

	opening sync.Once
	store   atomic.Pointer[Store]
}

// NewDisk returns a disk that is not open yet. It calls failed with each error, before the operation returns it.
func NewDisk(o Options, failed func(error)) *Disk { return &Disk{Options: o, failed: failed} }

// Err returns the first error. It returns nil for a nil Disk.
func (d *Disk) Err() error {
	if d == nil {
		return nil
	}
	if err := d.err.Load(); err != nil {
		return *err
	}
	return nil
}

// Fail records an error, such as a value that can't be decoded, and returns Err. It only returns Err if err is nil.
func (d *Disk) Fail(err error) error {
	if err != nil {
		d.err.CompareAndSwap(nil, new(fmt.Errorf("the state on disk can't be read or written: %w", err)))
		d.failed(d.Err())
	}
	return d.Err()
}

// Busy is Store.Busy.
func (d *Disk) Busy() (busy bool, full error) {
	if s := d.store.Load(); s != nil {
		return (*s).Busy()
	}
	return false, nil
}

// Await waits until a Store or Disk is no longer busy, or until stop, which may be nil, returns true. It returns the error of a full disk at once.
func Await(d interface{ Busy() (bool, error) }, stop func() bool) (full error) {
	for delay := 500 * time.Microsecond; ; delay = min(2*delay, 5*time.Millisecond) {
		if busy, full := d.Busy(); full != nil || !busy || stop != nil && stop() {
			return full
		}
		time.Sleep(delay) // Store.Busy has to be polled; it ends with a flush, a compaction or an error
	}
}

// Pace is Await for operators that write much within one call. Their task notices a full disk afterwards.
func (d *Disk) Pace() { _ = Await(d, nil) }

// Close closes the store, if it was opened. No other call may run at the same time. Later operations return an error.
func (d *Disk) Close() error {
	d.err.CompareAndSwap(nil, new(errClosed))
	if s := d.store.Swap(nil); s != nil {
		return (*s).Close()
	}
	return nil
}

var errClosed = errors.New("the run has ended, and its spilled state is removed")

// open returns the store, unless there was an error.
func (d *Disk) open() (Store, error) {
	d.opening.Do(func() {
		if d.Err() != nil {
			return
		}
		if s, err := d.Open(d.Budget / 6); err != nil {
			_ = d.Fail(err) // returned below
		} else {
			d.store.Store(&s)
		}
	})
	s := d.store.Load()
	if err := d.Err(); err != nil {
		return nil, err
	}
	return *s, nil
}
