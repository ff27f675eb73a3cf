package checkpoint

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/state"
)

// sayWaitsAfter is how long a checkpoint waits before snapshots say for what.
const sayWaitsAfter = time.Second

// statistics is what snapshots say about checkpoints. The coordinator changes it.
type statistics struct {
	firstOwn int // index in Coordinator.changes of the first one that the last seal has added; only the coordinator uses it

	sizesMu sync.Mutex            // guards sizes
	sizes   map[string]*stateSize // by component

	mu     sync.Mutex // guards all below
	recent []stats.Checkpoint
	known  stats.Commit
	next   stats.Commit
	begun  time.Time // when the next checkpoint began to wait, first of all for sinks; zero: it has not
	paused time.Time // when it made spouts wait
}

// begin notes that a checkpoint has begun, unless that is known.
func (c *statistics) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.begun.IsZero() {
		c.begun, c.next = time.Now(), stats.Commit{}
	}
}

// pause notes that spouts have to wait for the checkpoint.
func (c *statistics) pause() {
	c.begin()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.paused = time.Now()
}

// waits notes for what the current checkpoint waits. what is only called if that takes long. It returns how long it has waited.
func (c *statistics) waits(what func() string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.begun) >= sayWaitsAfter {
		c.known.Since, c.known.WaitsFor = c.begun, what()
	}
	return time.Since(c.begun)
}

// failed notes that the current checkpoint can't be stored.
func (c *statistics) failed(err error) {
	full := fullDisk(err)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known.Fault == "" {
		c.known.Since = time.Now()
	}
	c.known.Fault, c.known.Full = full.Error(), errors.As(full, new(*FullError))
}

// FullError is the error of a store if a disk has no more room.
type FullError struct {
	Disk string // such as "the disk with kept"; "": Err names it
	Err  error
}

// Error names the disk.
func (e *FullError) Error() string {
	if e.Disk == "" {
		return e.Err.Error()
	}
	return fmt.Sprintf("%s is full (%v)", e.Disk, e.Err)
}

// Unwrap returns the error of the file system.
func (e *FullError) Unwrap() error { return e.Err }

// fullDisk makes a FullError of an error about a file for which there is no room. It returns others as they are.
func fullDisk(err error) error {
	var file *fs.PathError
	if errors.As(err, new(*FullError)) || !errors.As(err, &file) || !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return err
	}
	return &FullError{"the disk with " + filepath.Dir(file.Path), file.Err}
}

func (c *statistics) sealed(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next.At, c.known.WaitsFor, c.known.Since = at, "", time.Time{}
}

// carries notes what the current checkpoint has of this worker.
func (c *statistics) carries(tuples int, changes []state.Change) {
	c.measure(changes[c.firstOwn:]...) // earlier ones were measured, or are of other workers
	size := 0
	for i := range changes {
		size += len(changes[i].Key) + len(changes[i].Value)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next.Carried, c.next.Written = uint64(tuples), uint64(size)
}

func (c *statistics) goesOn() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next.Paused = time.Since(c.paused).Seconds()
}

// stored notes that the current checkpoint counts. number is 0 if another worker has stored it.
func (c *statistics) stored(round, number, bytes uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wrote := number > c.known.Number || number == 0 && c.next.Written+c.next.Carried > 0
	c.known = c.next
	c.known.Number, c.known.Bytes, c.known.Took = number, bytes, time.Since(c.paused).Seconds()
	c.begun = time.Time{}
	if k := &c.known; wrote {
		one := stats.Checkpoint{Round: round, Number: number, At: k.At, Paused: k.Paused, Took: k.Took, Written: k.Written, Carried: k.Carried}
		c.recent = append(c.recent[max(0, len(c.recent)-stats.KeptCheckpoints+1):], one)
	}
}

// Recent returns this worker's parts of the last checkpoints that have stored something, the oldest first.
func (c *Coordinator) Recent() []stats.Checkpoint {
	if c == nil {
		return nil
	}
	c.last.mu.Lock()
	defer c.last.mu.Unlock()
	return slices.Clone(c.last.recent)
}

// Stats returns the statistics of the last checkpoint; nil: the run takes none.
func (c *Coordinator) Stats() *stats.Commit {
	if c == nil {
		return nil
	}
	c.last.mu.Lock()
	defer c.last.mu.Unlock()
	known := c.last.known
	return &known
}

// Sizer is an optional interface of a store, for statistics.
type Sizer interface {
	// Stored returns how many checkpoints there were, and the size of what is stored in bytes; 0: not known.
	Stored() (commits, bytes uint64)
}

// noteStored notes that the current checkpoint counts.
func (c *Coordinator) noteStored() {
	if !c.group.leads() {
		c.last.stored(c.sealed.Load(), 0, 0)
		return
	}
	number, bytes := c.number, uint64(0)
	if s, ok := c.Store.(Sizer); ok {
		number, bytes = s.Stored()
	}
	c.last.stored(c.sealed.Load(), number, bytes)
}
