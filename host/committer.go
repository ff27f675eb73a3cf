package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/state"
)

// soonest is the shortest time between two checkpoints, however much spouts wait for them.
const soonest = 100 * time.Millisecond

// commitStore is where the checkpoints of a topology are stored. Its methods are called by one goroutine at a time. All workers of a topology call Load, and
// one of them Commit.
type commitStore interface {
	// Load calls f with every value of the last checkpoint, and returns its number; 0: there was none. The change and its Value
	// only have to be valid during the call.
	Load(f func(*state.Change) error) (number uint64, err error)
	// Commit stores changes. When it returns nil they survive the end of the machine. It returns ErrAnew if another process has committed since
	// Load. After another error it is called again with the same number and changes.
	Commit(number uint64, changes []state.Change) error
}

// commitTasks is what a coordinator needs of the tasks of its worker. It calls the methods one at a time.
type commitTasks interface {
	// Restore gives a stored value to its tasks, before they run. known is false if the topology has no place for it.
	Restore(change *state.Change) (known bool, err error)
	// Freeze keeps the tasks from changing state until release is called, if no tuple is in flight. Otherwise it returns a task
	// that is busy, and a function that describes its work.
	Freeze() (release func(), busy *reporter, work func() string)
	// AskToFlush asks bolts that batch tuples to handle them. It is called repeatedly while a checkpoint waits.
	AskToFlush()
	// Moved returns a number that grows when a task handles or emits a tuple.
	Moved() uint64
	// StartLimit starts the limit for a wait on all tasks at the end of the run.
	StartLimit() *endLimit
	// Seal calls add with all changes since its last call, while the tasks are frozen. now is in milliseconds since 1970.
	Seal(now int64, add func(state.Change)) error
	// LimitPending adapts how many trees spouts may have, given the time since the last checkpoint and the configured interval.
	LimitPending(since, interval time.Duration)
	// Completed is called when a checkpoint is stored, so that spouts get their acks.
	Completed()
}

// commitOptions configure a coordinator.
type commitOptions struct {
	kept  commitStore
	every time.Duration // the interval between checkpoints
	tasks commitTasks
	sinks *sinkSet
	time  *timekeeper // nil: there are no watermarks
	ends  *runEnd
	log   *slog.Logger
	ready <-chan struct{} // closed when all bolts of this worker are ready

	network    *transfer.Network // nil: this worker runs the whole topology, and the fields below are not used
	self       transfer.Peer
	peersReady <-chan struct{} // closed when the bolts of the other workers are ready
}

// committer takes the checkpoints of one worker. A checkpoint is of one moment at which no tuple is in flight. So state, windows and
// offsets always fit together, and a run that resumes from them gives what this one would have given. Package commit explains the
// steps, and orders them for all workers of the topology; follow carries them out.
//
// A run without checkpoints has a nil coordinator. Its gate is always open, and it has always started.
type committer struct {
	commitOptions
	group  *commitGroup
	ended  chan struct{} // closed when there are no more commits
	wanted chan struct{} // holds one element when somebody only waits for a commit
	ending chan struct{} // closed by the first call of settle
	stages chan stageEnd
	told   atomic.Pointer[chan struct{}] // closed when the next commit is stored

	// gate is entered by whoever begins trees, and closed from commit.Pause to commit.Go.
	gate     *gate
	sealed   atomic.Uint64 // number of commits that were sealed in this run
	decided  atomic.Uint64 // number of those that are stored
	begun    atomic.Bool   // the workers have begun together
	paused   bool          // this worker has closed the gate
	awaited  bool          // somebody waits for the next commit
	failing  bool          // the last write has failed
	finished bool          // every tuple was handled, and the last commit was made
	moved    uint64        // Worker.moved when nothing was under way the last time
	stage    stageEnd      // the last one
	sealedAt time.Time     // when the last commit was sealed
	number   uint64        // of the last stored record
	changes  []state.Change
	last     lastCommit
}

// newCommitter returns a coordinator whose gate is closed until the workers start together.
func newCommitter(o commitOptions) *committer {
	c := &committer{
		commitOptions: o, gate: newGate(), sealedAt: time.Now(),
		wanted: make(chan struct{}, 1), ending: make(chan struct{}), stages: make(chan stageEnd), ended: make(chan struct{}),
	}
	c.told.Store(new(make(chan struct{})))
	c.pause()
	return c
}

// load restores the tasks from the last checkpoint. It is called once, before they run.
func (c *committer) load() error {
	if c == nil {
		return nil
	}
	unknown := map[string]int{}
	folder := ""
	number, err := c.kept.Load(func(change *state.Change) error {
		if change.Component == "" { // it is about the state itself
			folder = string(change.Value)
			return nil
		}
		known, err := c.tasks.Restore(change)
		if !known {
			unknown[change.Component]++
		}
		return err
	})
	if err != nil {
		return err
	}
	c.number = number
	c.changes = c.sinks.name(folder)
	c.group = newCommitGroup(&c.commitOptions, number)
	c.time.stop()
	for component, values := range unknown {
		c.log.Warn("the topology no longer has this component, or its state: the values are kept, and not used. If it has another name now, "+
			"gstorm state --export and --import can give it the values", slog.String("component", component), slog.Int("values", values))
	}
	return nil
}

// stageEnd says that a stage of bolts is to end, see committer.settle.
type stageEnd struct {
	number int
	store  bool
	may    chan struct{} // closed when it may end
}

// run takes checkpoints until ctx ends. If the run can't continue it calls fail, which must cancel ctx.
func (c *committer) run(ctx context.Context, fail func(error)) {
	if c == nil {
		return
	}
	var loop sync.WaitGroup
	defer loop.Wait()
	loop.Go(func() { c.loop(ctx) })
	select {
	case err := <-c.group.broken:
		fail(err)
	case <-ctx.Done():
	}
}

// loop takes part in the checkpoints until ctx ends, or the last one was taken.
func (c *committer) loop(ctx context.Context) {
	defer close(c.ended)
	defer c.release()
	if !c.mayBegin(ctx) {
		return
	}
	c.group.begin()
	next := time.NewTimer(c.every)
	defer next.Stop()
	for c.follow(ctx) {
		select {
		case <-ctx.Done():
			return
		case <-c.group.todo:
		case s := <-c.stages:
			if c.failing {
				c.write() // what the last commit has left
			}
			c.stage = s
			c.sinks.beginStage()
			c.group.ask(commit.Message{Step: commit.Finish, Stage: s.number, More: s.store})
		case <-next.C:
			c.due()
			next.Reset(c.every)
		case <-c.wanted:
			c.awaited = true
			if wait := soonest - time.Since(c.sealedAt); wait > 0 {
				next.Reset(wait)
				continue
			}
			c.due()
			next.Reset(c.every)
		}
	}
}

// release lets spouts go on that wait for a commit, so that they can end. If the workers have not begun together, what these spouts emit must not
// reach the others, because those may begin with other processes, and would count it twice.
func (c *committer) release() {
	if c.network != nil && !c.begun.Load() {
		c.network.Close()
	}
	c.goOn()
}

// mayBegin waits until the workers may begin. It returns false if they end before, and have nothing of an earlier run to write.
func (c *committer) mayBegin(ctx context.Context) bool {
	waits, ending := []<-chan struct{}{c.ready}, c.ending
	if c.network != nil {
		waits = append(waits, c.peersReady)
		if c.number > 0 {
			ending = c.ends.left
		}
	}
	for _, ready := range waits {
		select {
		case <-ready:
		case <-ending:
			return c.network == nil
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// due begins a commit, unless one is being made. If another worker leads, it asks for a commit that somebody waits for.
func (c *committer) due() {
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

// settle is called before a stage of bolts ends, from 1, and with 0 after the last one. It waits until all workers are there. With store set,
// everything that the bolts have emitted is then stored, and written by sinks. It returns false if there are no more checkpoints.
func (c *committer) settle(ctx context.Context, stage int, store bool) bool {
	if c == nil || c.leavesOthers() {
		return false
	}
	if !c.isEnding() {
		c.sinks.endBatching()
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

// store blocks until a checkpoint has all that the worker has done so far. It returns early if ctx or the checkpoints end.
func (c *committer) store(ctx context.Context) {
	if c == nil {
		return
	}
	next := c.sealed.Load() + 1
	for {
		told := *c.told.Load()
		if c.decided.Load() >= next {
			return
		}
		c.want()
		select {
		case <-told:
		case <-c.ended:
			return
		case <-ctx.Done():
			return
		}
	}
}

// problem returns an error if the run has ended with changes that are not stored.
func (c *committer) problem() error {
	switch {
	case c == nil:
		return nil
	case c.failing:
		return fmt.Errorf("the run has ended, and its last changes of state (%d values) could not be stored: the next run begins before them", len(c.changes))
	case c.sinks.unwritten() != nil:
		return c.sinks.unwritten()
	case !c.finished && !c.leavesOthers():
		return errors.New("the run has ended before every tuple was handled: the next run gets them again, because it goes on from the last commit")
	}
	return nil
}

// enter blocks while a checkpoint has paused the spouts. leave must follow when the caller has begun its trees. The same goroutine
// must not call enter twice without leave.
func (c *committer) enter() {
	if c != nil {
		c.gate.enter()
	}
}

// tryEnter is enter, but returns false instead of blocking.
func (c *committer) tryEnter() bool { return c == nil || c.gate.tryEnter() }

// leave ends what enter or tryEnter has begun.
func (c *committer) leave() {
	if c != nil {
		c.gate.leave()
	}
}

// started reports whether the workers have started together. Before that, bolts must not emit by themselves, such as for ticks,
// because other workers may still restart.
func (c *committer) started() bool { return c == nil || c.begun.Load() }

// isEnding reports whether the stages of bolts have begun to end.
func (c *committer) isEnding() bool { return closed(c.ending) }

// leavesOthers reports whether the worker leaves others that continue. They restart from the last checkpoint, without it.
func (c *committer) leavesOthers() bool { return c.ends.leaving() && !c.group.alone() }

// setPeers sets the workers of the topology, which has so many tasks, and connects the network with them. If one of the earlier
// ones is gone, the run fails with ErrAnew.
func (c *committer) setPeers(peers []transfer.Peer, tasks int) {
	c.group.setPeers(peers, tasks, c.ends.leaving(), c.network.SetPeers)
}

// peersAreReady says that all workers are ready and know each other, again after each change of the peers.
func (c *committer) peersAreReady() {
	if c != nil {
		c.group.beginAgain()
	}
}

// receive handles a message of another worker's coordinator.
func (c *committer) receive(from transfer.Peer, text []byte) {
	if c != nil {
		c.group.receive(from, text)
	}
}

// want asks for a checkpoint before the interval is over, because the caller waits for it.
func (c *committer) want() { signal(c.wanted) }
