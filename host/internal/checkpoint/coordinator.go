// Package checkpoint takes the checkpoints of one worker, together with the other workers of its topology. It carries out the steps that
// the pure core commit orders, and knows the worker's tasks by [Tasks]. Tasks use their [Gate], and [HeldAcks].
package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/host/internal/watermark"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/state"
)

// soonest is the shortest time between two checkpoints, however much spouts wait for them.
const soonest = 100 * time.Millisecond

// Store is where the checkpoints of a topology are stored. host.Commits documents the methods.
type Store interface {
	Load(f func(*state.Change) error) (number uint64, err error)
	Commit(number uint64, changes []state.Change) error
}

// InPlaceStore is an optional interface of a store.
type InPlaceStore interface {
	// LoadInPlace replaces Load. It may leave parts of the state in its files, and calls section with each after its first value.
	LoadInPlace(f func(*state.Change) error, section func(*spill.Section)) (number uint64, err error)
}

// Pender is an optional interface of a store. host.CommitsPending documents it.
type Pender interface{ Pending() bool }

// Tasks is what a coordinator needs of the tasks of its worker. It calls the methods one at a time.
type Tasks interface {
	// Restore gives a stored value to its tasks, before they run. known is false if the topology has no place for it.
	Restore(change *state.Change) (known bool, err error)
	// RestoreSection is Restore for values that stay in the files of the store.
	RestoreSection(*spill.Section)
	// Restored is called after the last stored value, with the number of its checkpoint; 0: there is none. The error says that carried tuples do not fit the topology.
	Restored(checkpoint uint64) error
	// Begin is called when the workers have started together.
	Begin()
	// Busy returns a task that has tuples or open trees; nil: there is none.
	Busy() *Obstacle
	// Defers reports whether a query has results that it emits when its input pauses.
	Defers() bool
	// DelaysStop reports whether a stopping run has to wait longer than usual for a task.
	DelaysStop() bool
	// UnclosedStage returns the first stage, from 1, with a bolt that must close before the last checkpoint of a stop; 0: there is none.
	UnclosedStage() int
	// CloseStage tells these bolts of a stage to close. They are obstacles until they have.
	CloseStage(stage int)
	// Interrupt has the tasks that wait for room in queues check whether their gates are closed.
	Interrupt()
	// Prepare has the stopped tasks handle the watermarks that they have got. It returns one that can't be stored now, or nil.
	Prepare() *Obstacle
	// AskToFlush asks bolts that batch tuples to handle them. It is called repeatedly while a checkpoint waits.
	AskToFlush()
	// Moved returns a number that grows when a task handles or emits a tuple.
	Moved() uint64
	// StartLimit starts the limit for a wait on all tasks at the end of the run.
	StartLimit() *drain.Limit
	// Seal calls add with all changes since its last call, while the tasks are stopped. now is in milliseconds since 1970. With carry
	// set, it notes their unanswered tuples; otherwise there are none. number counts the checkpoints of the run.
	Seal(number uint64, now int64, carry bool, add func(state.Change)) (Sealed, error)
	// LimitPending adapts how many trees spouts may have, given the time since the last checkpoint, the configured interval, and whether
	// the checkpoint had to wait for tuples. kept is KeepsTuples of any worker.
	LimitPending(since, interval time.Duration, waited, kept bool)
	// KeepsTuples reports whether a bolt answers its tuples only when more have come, or never. A limit of trees would starve it.
	KeepsTuples() bool
	// Completed is called when a checkpoint is stored, so that spouts get their acks.
	Completed()
}

// Sealed is what remains to be done for a checkpoint when its tasks continue.
type Sealed struct {
	// Later has functions that pass more changes to add of Tasks.Seal. They are called before Gather.
	Later  []func()
	Gather Gather
	// MayEmit says that a spout is in a call. If the run stops, its bolts must then not end stage by stage, because tuples could still come.
	MayEmit bool
}

// Gather calls add with the changes that store the tuples which Tasks.Seal has noted, and returns their number, without those that bolts only
// keep: these do not prevent an end stage by stage. The tasks may run meanwhile. After an obstacle the checkpoint must not be written before another one was sealed.
type Gather func(add func(state.Change)) (tuples int, _ *Obstacle)

// Obstacle is a task that keeps a checkpoint from being taken.
type Obstacle struct {
	Task *report.Reporter
	Why  string
}

// Options configure a coordinator.
type Options struct {
	Store      Store
	Interval   time.Duration // the interval between checkpoints
	Costly     bool          // see host.Options.CostlyCommits
	Manual     *clock.Manual // the clock of a stepped worker, whose checkpoints only Await starts; nil: the system's clock
	Tasks      Tasks
	Sinks      *sink.Set
	Watermarks *watermark.Keeper // nil: there are no watermarks
	Drain      *drain.Control
	Log        *slog.Logger
	Ready      <-chan struct{} // closed when all bolts of this worker are ready

	Network    *transfer.Network // nil: this worker runs the whole topology, and the fields below are not used
	Self       transfer.Peer
	PeersReady <-chan struct{} // closed when the bolts of the other workers are ready
}

// Coordinator takes the checkpoints of one worker. A checkpoint is what the tasks hold at one moment: state, windows, offsets, and the
// tuples that are not answered. So a run that resumes from it gives what this one would have given. Package commit explains the
// steps, and orders them for all workers of the topology; follow carries them out.
//
// A run without checkpoints has a nil coordinator. Its gates are nil, and it has always started.
type Coordinator struct {
	Options
	group  *group
	ended  chan struct{} // closed when there are no more checkpoints
	wanted chan struct{} // holds one element when a caller waits for a checkpoint
	ending chan struct{} // closed by the first call of settle
	stages chan stageEnd
	told   atomic.Pointer[chan struct{}] // closed when the next checkpoint is stored

	gates     []*Gate // of all tasks; those of spouts are closed until the workers start together
	attempts  attempts
	serves    atomic.Bool   // see ServeRequests
	starting  atomic.Bool   // see AwaitStart
	allowed   atomic.Bool   // see AllowCarrying
	throttled atomic.Bool   // see Throttled
	draining  atomic.Bool   // the current checkpoint carries nothing, so it waits until no tuple is in flight
	waited    bool          // the current checkpoint has had to pause the spouts
	kept      bool          // see Tasks.LimitPending
	logged    bool          // the log says what it waits for
	sealed    atomic.Uint64 // number of checkpoints that were sealed in this run
	decided   atomic.Uint64 // number of those that are stored
	begun     atomic.Bool   // the workers have begun together
	awaited   bool          // a caller waits for the next checkpoint
	failing   bool          // the last write has failed
	finished  bool          // every tuple was handled, and the last checkpoint was made
	cutShort  bool          // the input has ended, but there is no last checkpoint
	moved     uint64        // Tasks.Moved when no tuple was in flight the last time
	stage     stageEnd      // the last one
	sealedAt  time.Time     // when the last checkpoint was sealed
	number    uint64        // of the last stored record
	changes   []state.Change
	last      statistics
}

// New returns a coordinator without tasks.
func New(o Options) *Coordinator {
	c := &Coordinator{
		Options: o, sealedAt: time.Now(),
		wanted: make(chan struct{}, 1), ending: make(chan struct{}), stages: make(chan stageEnd), ended: make(chan struct{}),
	}
	c.told.Store(new(make(chan struct{})))
	return c
}

// NewGate returns the gate of a task. It is called before Load. The gate of a spout is closed until the workers start together.
func (c *Coordinator) NewGate(task *report.Reporter, spout bool) *Gate {
	if c == nil {
		return nil
	}
	g := newGate(task, spout)
	if c.gates = append(c.gates, g); spout {
		g.close()
	}
	return g
}

// Load restores the tasks from the last checkpoint. It is called once, before they run.
func (c *Coordinator) Load() error {
	if c == nil {
		return nil
	}
	unknown := map[string]int{}
	folder := ""
	number, err := c.load(func(change *state.Change) error {
		if change.Component == "" { // it is about the state itself
			folder = string(change.Value)
			return nil
		}
		c.last.measure(*change)
		known, err := c.Tasks.Restore(change)
		if !known {
			unknown[change.Component]++
		}
		return err
	})
	if err == nil {
		err = c.Tasks.Restored(number)
	}
	if err != nil {
		return err
	}
	c.number = number
	c.changes = c.Sinks.Name(folder)
	c.group = newGroup(&c.Options, number)
	c.AllowCarrying(c.Network == nil)
	c.Watermarks.Restored()
	c.Watermarks.Suspend()
	for component, values := range unknown {
		c.Log.Warn("the topology no longer has this component, or its state: the values are kept, and not used", slog.String("component", component), slog.Int("values", values))
	}
	return nil
}

// load is Store.Load, but reads in place what it can.
func (c *Coordinator) load(f func(*state.Change) error) (number uint64, err error) {
	store, canReadInPlace := c.Store.(InPlaceStore)
	if !canReadInPlace {
		return c.Store.Load(f)
	}
	return store.LoadInPlace(f, func(section *spill.Section) {
		c.last.measureSection(section)
		c.Tasks.RestoreSection(section)
	})
}

// stageEnd says that a stage of bolts is to end, see EndStage.
type stageEnd struct {
	number int
	store  bool
	may    chan struct{} // closed when it may end
}

// Run takes checkpoints until ctx ends. If the run can't continue it calls fail, which must cancel ctx.
func (c *Coordinator) Run(ctx context.Context, fail func(error)) {
	if c == nil {
		return
	}
	var loop sync.WaitGroup
	defer loop.Wait()
	loop.Go(func() { c.loop(ctx) })
	select {
	case err := <-c.group.broken:
		if errors.Is(err, commit.ErrAnew) { // what the tasks give up now is not lost
			c.Drain.Apply(ending.Carry)
		}
		fail(err)
	case <-ctx.Done():
	}
}

// loop takes part in the checkpoints until ctx ends, or the last one was taken.
func (c *Coordinator) loop(ctx context.Context) {
	defer close(c.ended)
	defer c.release()
	if !c.mayBegin(ctx) {
		return
	}
	c.group.begin()
	next := time.NewTimer(c.Interval)
	defer next.Stop()
	periodic := next.C
	if c.Manual != nil {
		periodic = nil
	}
	for c.follow(ctx) {
		select {
		case <-ctx.Done():
			return
		case <-c.group.todo:
		case s := <-c.stages:
			if c.failing {
				c.write() // what the last checkpoint has left
			}
			c.stage = s
			c.Sinks.BeginStage()
			c.group.ask(commit.Message{Step: commit.Finish, Stage: s.number, More: s.store, Carry: s.number == 1 && c.Drain.State().Resumes()})
		case <-periodic:
			c.due()
			next.Reset(c.Interval)
		case <-c.wanted:
			c.awaited = true
			isOfStart := c.starting.Load() && c.sealed.Load() == 0
			if wait := soonest - time.Since(c.sealedAt); wait > 0 && c.Manual == nil && !isOfStart {
				next.Reset(wait)
				continue
			}
			c.due()
			next.Reset(c.Interval)
		}
	}
}

// release lets spouts continue that wait for a checkpoint, so that they can end. If the workers have not begun together, what these spouts emit must not
// reach the others, because those may begin with other processes, and would count it twice.
func (c *Coordinator) release() {
	if c.Network != nil && !c.begun.Load() {
		c.Network.Close()
	}
	c.endAttempts()
	c.resume()
}

// mayBegin waits until the workers may begin. It returns false if they end before, and have nothing of an earlier run to write.
func (c *Coordinator) mayBegin(ctx context.Context) bool {
	waits, ends := []<-chan struct{}{c.Ready}, c.ending
	if c.Network != nil {
		waits = append(waits, c.PeersReady)
		if c.number > 0 {
			ends = c.Drain.Left
		}
	}
	for _, ready := range waits {
		select {
		case <-ready:
		case <-ends:
			return c.Network == nil
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// due begins a checkpoint, unless one is being made. If another worker leads, it asks for a checkpoint that a caller waits for.
func (c *Coordinator) due() {
	if c.failing {
		c.write()
		return
	}
	c.group.do(func(core *commit.Group) []commit.Letter {
		if c.awaited && !core.Leads() {
			return core.Ask(commit.Message{Step: commit.Want})
		}
		return core.Due()
	})
}

// EndStage is called before a stage of bolts ends, from 1, and with 0 after the last one. It waits until all workers are there. With store set,
// everything that the bolts have emitted is then stored, and written by sinks. It returns false if there are no more checkpoints.
func (c *Coordinator) EndStage(ctx context.Context, stage int, store bool) bool {
	if c == nil {
		return false
	}
	if c.leavesOthers() { // they restart from the last checkpoint, and a later one would lack what the ending tasks give up
		c.Drain.Apply(ending.Carry)
		c.Tasks.Interrupt()
		return false
	}
	if !c.IsEnding() {
		c.Sinks.EndBatching()
		close(c.ending)
	}
	s := stageEnd{stage, store, make(chan struct{})}
	select {
	case c.stages <- s:
	case <-c.ended:
		return false
	case <-ctx.Done():
		return false
	}
	select {
	case <-s.may:
		return true
	case <-c.ended:
	case <-ctx.Done():
	}
	return false
}

// Await blocks until a checkpoint has all that the worker has done so far. It returns early if ctx or the checkpoints end.
func (c *Coordinator) Await(ctx context.Context) {
	if c == nil {
		return
	}
	next := c.sealed.Load() + 1
	for {
		told := *c.told.Load()
		if c.decided.Load() >= next {
			return
		}
		notify.Send(c.wanted)
		select {
		case <-told:
		case <-c.ended:
			return
		case <-ctx.Done():
			return
		}
	}
}

// AwaitStart is Await for a spout that has not emitted yet. The first checkpoint of the run is then taken at once.
func (c *Coordinator) AwaitStart(ctx context.Context) {
	if c != nil {
		c.starting.Store(true)
		c.Await(ctx)
	}
}

// Err returns an error if the run has ended with changes that are not stored.
func (c *Coordinator) Err() error {
	switch {
	case c == nil:
		return nil
	case c.Drain.State().Final() && c.Sinks.Unwritten() == nil && c.cutShort:
		return errors.New("it has ended without a last checkpoint, so its last results may not be written")
	case c.Drain.State().Final():
		return c.Sinks.Unwritten()
	case c.failing:
		return fmt.Errorf("the run has ended, and its last changes of state (%d values) could not be stored: the next run begins before them", len(c.changes))
	case c.Sinks.Unwritten() != nil && (!c.Drain.State().Resumes() || !c.Sinks.Healthy()):
		return c.Sinks.Unwritten()
	case !c.finished && c.Drain.Unfinished() != "":
		return fmt.Errorf("the run has ended without a last checkpoint, so the next run repeats its end: %s", c.Drain.Unfinished())
	case !c.finished && !c.leavesOthers():
		return errors.New("the run has ended before every tuple was handled: the next run gets them again, because it resumes from the last checkpoint")
	}
	return nil
}

// AllowCarrying lets checkpoints carry tuples, if all workers can. A worker that runs the whole topology needs no call. Any goroutine may call it.
func (c *Coordinator) AllowCarrying(allowed bool) {
	if c != nil {
		c.group.do(func(core *commit.Group) []commit.Letter {
			core.AllowCarrying(allowed)
			c.allowed.Store(allowed)
			return nil
		})
	}
}

// MayCarry reports whether the last checkpoint of a run that is stopping is expected to carry tuples.
func (c *Coordinator) MayCarry() bool {
	return c != nil && c.allowed.Load() && c.Drain.State().Resumes() && !c.leavesOthers()
}

// Throttled reports whether spouts must not be asked for tuples, because a checkpoint waits for some that it can't carry.
func (c *Coordinator) Throttled() bool { return c != nil && c.throttled.Load() }

// NeedsBolts reports whether the next checkpoint may depend on bolts handling their tuples. Otherwise a bolt may wait for it.
func (c *Coordinator) NeedsBolts() bool {
	return c.throttled.Load() || c.draining.Load() || c.IsEnding() || c.Drain.State().Requested()
}

// AwaitsAllTuples reports whether a checkpoint of an ending run waits until no tuple is in flight.
func (c *Coordinator) AwaitsAllTuples() bool { return c.IsEnding() && c.draining.Load() }

// Started reports whether the workers have started together. Before that, bolts must not emit by themselves, such as for ticks,
// because other workers may still restart.
func (c *Coordinator) Started() bool { return c == nil || c.begun.Load() }

// IsEnding reports whether the stages of bolts have begun to end.
func (c *Coordinator) IsEnding() bool { return c != nil && notify.Closed(c.ending) }

// Alone reports whether there are checkpoints, and no other worker takes part in them.
func (c *Coordinator) Alone() bool { return c != nil && c.group.alone() }

// leavesOthers reports whether the worker leaves others that continue. They restart from the last checkpoint, without it.
func (c *Coordinator) leavesOthers() bool { return c.Drain.State().Leaving() && !c.group.alone() }

// SetPeers sets the workers of the topology, which has so many tasks, and connects the network with them. If one of the earlier
// ones is gone, the run fails with ErrAnew.
func (c *Coordinator) SetPeers(peers []transfer.Peer, tasks int) {
	c.group.setPeers(peers, tasks, c.Drain.State().Leaving(), c.Network.SetPeers)
}

// PeersAreReady says that all workers are ready and know each other, again after each change of the peers.
func (c *Coordinator) PeersAreReady() {
	if c != nil {
		c.group.beginAgain()
	}
}

// Receive handles a message of another worker's coordinator.
func (c *Coordinator) Receive(from transfer.Peer, text []byte) {
	if c != nil {
		c.group.receive(from, text)
	}
}

// Request asks for a checkpoint before the interval is over, because the caller waits for it.
func (c *Coordinator) Request() {
	if c.Manual == nil || c.serves.Load() {
		notify.Send(c.wanted)
	}
}

// ServeRequests has the coordinator of a stepped worker take the checkpoints that tasks ask for, as they do at the end of a run.
func (c *Coordinator) ServeRequests() { c.serves.Store(true) }
