package task

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/state"
)

const (
	// evictionSteps is the number of steps in which the resident state is counted and evicted.
	evictionSteps = 64
	// restoredAtOnce is how many bytes are restored between two evictions.
	restoredAtOnce = 64 << 10
)

// spillPolling is the time between two checks whether blocked tasks can continue.
var spillPolling = backoff.Policy{First: 500 * time.Microsecond, Max: 5 * time.Millisecond}

// Spiller keeps the state of a worker's tasks within a memory budget. Each task evicts its own values before it takes a batch. It takes none
// while the disk is behind or full, or while too many changes wait for a checkpoint, because a checkpoint has all its changes in memory.
// nil: state does not spill.
type Spiller struct {
	env      *Env
	disk     *spill.Disk
	tasks    []*Task // those whose state can spill
	restored int     // bytes since the last eviction

	resident, pending atomic.Int64  // the sums of what the tasks have published
	blocked           chan struct{} // holds one element when a task has got no batch
	failed            chan struct{} // holds one element after an error of the disk
}

// residency is what a Spiller knows of one task. Memory.Mutex guards it.
type residency struct {
	spiller           *Spiller // nil: the state of the task does not spill
	holders           []spill.Holder
	log               *slog.Logger
	unsaved           bool  // checkpoints do not take its changes
	restored          int   // bytes since the last eviction
	resident, pending int64 // as published
	floor             int64 // another eviction is useless up to so many resident bytes, or until the next checkpoint
	warned            bool
	large             atomic.Bool // it has more than its share
}

// NewSpiller returns the spiller of a worker, or nil if o is nil. It is called before tasks are added.
func NewSpiller(w *Env, o *spill.Options) *Spiller {
	if o == nil {
		return nil
	}
	s := &Spiller{env: w, blocked: make(chan struct{}, 1), failed: make(chan struct{}, 1)}
	logged := *o
	logged.Open = func(memory int64) (spill.Store, error) {
		w.Log.Info("the state exceeds its memory budget, so cold values spill to disk", slog.Int64(gstorm.StateMemory, o.Budget>>20))
		return o.Open(memory)
	}
	s.disk = spill.NewDisk(logged, func(error) { notify.Send(s.failed) })
	return s
}

// add lets the declared states of a new task spill. Timers stay in memory, because their heap points to them.
func (s *Spiller) add(t *Task) {
	m := t.Memory
	if s == nil || len(m.Names) == 0 {
		return
	}
	for _, name := range m.Names {
		m.Table.State(name).SpillTo(s.disk)
	}
	s.hold(t, m.Table)
	for _, c := range m.Collections {
		c.SpillTo(s.disk)
		s.hold(t, c)
	}
	if m.Collections != nil {
		m.loader.SpillTo(s.disk)
		m.loader.MakeRoom = func(bytes int) error { return s.makeRoom(bytes, nil) }
		s.hold(t, m.loader)
	}
}

// AddBolt lets the state of a built-in bolt spill, if it is a spill.Keeper. It is called before the restore.
func (s *Spiller) AddBolt(t *Task, bolt gstorm.Bolt) {
	if k, ok := bolt.(spill.Keeper); ok && s != nil && Concurrency(t.Component) == 1 {
		m := t.Memory
		m.residency.unsaved = !m.keyed
		k.SpillTo(s.disk, s.env.Checkpoints != nil && m.keyed)
		m.stored.space = s.disk.NewSpace()
		s.hold(t, k, &m.stored)
	}
}

func (s *Spiller) hold(t *Task, holders ...spill.Holder) {
	r := &t.Memory.residency
	if r.spiller == nil {
		r.spiller, r.log, s.tasks = s, t.Log, append(s.tasks, t)
	}
	r.holders = append(r.holders, holders...)
}

// Err returns the error of the disk. After one, a read may have missed a value.
func (s *Spiller) Err() error {
	if s == nil {
		return nil
	}
	return s.disk.Err()
}

// Close frees the disk space, after the tasks have ended.
func (s *Spiller) Close() error {
	if s == nil {
		return nil
	}
	return s.disk.Close()
}

// publish adds the sizes of a task to the sums. Small differences are left out, so that tasks rarely write shared memory. The caller holds
// m.Mutex.
func (s *Spiller) publish(m *Memory) {
	r := &m.residency
	var resident, pending int64
	for _, h := range r.holders {
		all, changed := h.Resident()
		if resident += all; !r.unsaved {
			pending += changed
		}
	}
	step := s.disk.Resident() / evictionSteps / int64(len(s.tasks))
	if max(resident-r.resident, r.resident-resident, pending-r.pending) > step || pending < r.pending {
		s.resident.Add(resident - r.resident)
		s.pending.Add(pending - r.pending)
		r.resident, r.pending = resident, pending
		r.large.Store(resident > s.share())
	}
}

// share returns the resident bytes that each task may keep, whatever the others have.
func (s *Spiller) share() int64 { return s.disk.Resident() / int64(len(s.tasks)) }

// evict evicts values of a task if the worker is above its budget, and the task above its share. No call of the bolt may use a place.
func (s *Spiller) evict(m *Memory) {
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	s.publish(m)
	r, limit := &m.residency, s.disk.Resident()
	excess := s.resident.Load() - limit
	if excess <= 0 || r.resident <= r.floor {
		return
	}
	if r.resident <= s.share() {
		for _, other := range s.tasks {
			if other.Memory.residency.large.Load() {
				other.WakeUp() // it may be idle
			}
		}
		return
	}
	if busy, _ := s.disk.Busy(); busy {
		return
	}
	if s.env.Checkpoints == nil && m.Table != nil {
		now := m.Clock.Now().UnixMilli()
		m.Table.DiscardChanges(now)
		m.collectionChanges(now, func(state.Change) {})
	}
	before, bytes := r.resident, min(excess, r.resident-s.share(), limit/8)+r.resident/evictionSteps
	for _, h := range r.holders {
		_ = h.Evict(min(1, float64(bytes)/float64(before))) // Run gets the error
	}
	s.publish(m)
	if r.floor = 0; before-r.resident < bytes/2 {
		r.floor = r.resident + r.resident/16
	}
	if m.Table == nil || r.warned {
		return
	}
	if name, field := m.Table.Unevictable(); name != "" {
		r.warned = true
		r.log.Warn(fmt.Sprintf("state %q can't spill to disk, because JSON leaves out the field %s: export it, or give its type the method MarshalJSON", name, field))
	}
}

// checkpointed is called when a checkpoint has taken the changes of a task. The caller holds m.Mutex.
func (s *Spiller) checkpointed(m *Memory) {
	if s != nil {
		m.residency.floor = 0
		s.publish(m)
	}
}

// admits makes room for the next batch of a task, and reports whether the task may take it. If not, Run wakes the task later.
func (s *Spiller) admits(t *Task, ending bool) bool {
	if s == nil {
		return true
	}
	if s.evict(t.Memory); s.Err() != nil {
		return false // the run is about to end
	}
	if blocks, _ := s.blocks(); blocks && !ending {
		notify.Send(s.blocked)
		return false
	}
	return true
}

// blocks reports whether tasks have to wait. full is the error of a disk without room. It requests a checkpoint if many changes wait for one.
func (s *Spiller) blocks() (blocks bool, full error) {
	if blocks, full = s.disk.Busy(); blocks || s.env.Checkpoints == nil {
		return blocks, full
	}
	excess := s.pending.Load() - max(0, s.disk.Resident()-s.resident.Load())/2 // changes may use the memory that values do not
	if excess <= s.disk.Pending()/2 {
		return false, nil
	}
	s.env.Checkpoints.Request()
	return excess > s.disk.Pending() && !s.env.Checkpoints.NeedsBolts(), nil
}

// makeRoom is called after a stored value of so many bytes was restored. It waits for the disk, and evicts from one task, or with nil from
// all, which must not run yet.
func (s *Spiller) makeRoom(bytes int, of *Memory) error {
	if s == nil {
		return nil
	}
	restored := &s.restored
	if of != nil {
		restored = &of.residency.restored
	}
	if *restored += bytes; int64(*restored) < min(restoredAtOnce, s.disk.Resident()/evictionSteps) {
		return nil
	}
	*restored = 0
	for look := 1; ; look++ {
		busy, full := s.disk.Busy()
		if full != nil {
			return fmt.Errorf("the state can't be restored, because the disk to which it spills is full: %s: %w", fullAdvice, full)
		} else if !busy {
			break
		}
		time.Sleep(spillPolling.Delay(look))
	}
	for _, t := range s.tasks {
		if m := t.Memory; m == of || of == nil && len(m.outdated) == 0 { // a migration has places
			s.evict(m)
		}
	}
	return s.Err()
}

const fullAdvice = "free some space, or change " + gstorm.StateSpillDir + " or " + gstorm.StateMemory

// Run wakes blocked tasks when they can continue, until ctx ends. After an error of the disk it calls fail, which must cancel ctx.
func (s *Spiller) Run(ctx context.Context, fail func(error)) {
	for s != nil && len(s.tasks) > 0 {
		select {
		case <-ctx.Done():
			return
		case <-s.failed:
			t := s.tasks[0]
			fail(&FailedError{Component: t.Component.ID, Task: t.ID, Cause: s.Err()})
			return
		case <-s.blocked:
			s.await(ctx)
			for _, t := range s.tasks {
				t.WakeUp()
			}
		}
	}
}

// await waits until tasks can continue, or ctx ends.
func (s *Spiller) await(ctx context.Context) {
	logged := false
	for look := 1; backoff.Sleep(ctx, spillPolling.Delay(look)) == nil; look++ {
		blocks, full := s.blocks()
		if full != nil && !logged {
			logged = true
			s.env.Log.Error("the disk to which state spills is full, so bolts with state take no tuples: "+fullAdvice, slog.Any("error", full))
		}
		if !blocks || s.Err() != nil {
			if logged {
				s.env.Log.Info("the disk to which state spills has room again")
			}
			return
		}
	}
}
