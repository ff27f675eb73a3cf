package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/state"
)

const (
	// soonest is the shortest time between two commits, however much spouts wait for them.
	soonest = 100 * time.Millisecond
	// longestLook limits the time between two looks whether anything is under way.
	longestLook = 5 * time.Millisecond
	// logRestAfter is how long a commit waits before the log says for what.
	logRestAfter = 10 * time.Second
	// mostHeld is how many acks a spout's task holds back before it is not asked for more tuples.
	mostHeld = 1 << 20
	// fewestPending is how many trees a spout's task may always have between two commits.
	fewestPending = 64
)

// committer stores what the topology remembers (Options.Commits). A commit is of one moment at which nothing is under way. So state, windows and
// positions always fit together, and a run that begins with them gives what this one would have given. Package commit explains the steps, and
// orders them for all workers of the topology; follow carries them out.
type committer struct {
	worker *Worker
	kept   Commits
	group  *commitGroup
	every  time.Duration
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
	writing  writing
	last     lastCommit
}

func newCommitter(w *Worker) (*committer, error) {
	c := &committer{worker: w, gate: newGate(), kept: w.options.Commits, wanted: make(chan struct{}, 1), writing: newWriting(), ending: make(chan struct{}), stages: make(chan stageEnd), ended: make(chan struct{}), sealedAt: time.Now()}
	told := make(chan struct{})
	c.told.Store(&told)
	var err error
	c.every, _, err = w.plan.Config.WithDefaults().Seconds(gstorm.CommitEvery)
	return c, err
}

// load gives the tasks what they had at the last commit.
func (c *committer) load() error {
	unknown := map[string]int{}
	folder := ""
	number, err := c.kept.Load(func(change *state.Change) error {
		if change.Component == "" { // it is about the state itself
			folder = string(change.Value)
			return nil
		}
		known, err := c.worker.restore(change)
		if !known {
			unknown[change.Component]++
		}
		return err
	})
	if err != nil {
		return err
	}
	c.number = number
	c.nameWriters(folder)
	c.group = newCommitGroup(c.worker, number)
	c.pause() // until the workers begin together
	if c.worker.time != nil {
		c.worker.time.stop()
	}
	for component, values := range unknown {
		c.worker.log.Warn("the topology no longer has this component, or its state: the values are kept, and not used. If it has another name now, "+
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

// run takes part in the commits until ctx ends, or the last one was made.
func (c *committer) run(ctx context.Context) {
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
			c.stage, c.writing.rounds = s, 0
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
	if c.worker.share != nil && !c.begun.Load() {
		c.worker.share.network.Close()
	}
	c.goOn()
}

// ticks reports whether bolts get ticks. What they emit then must not reach workers that may still begin with others.
func (w *Worker) ticks() bool { return w.commits == nil || w.commits.begun.Load() }

// mayBegin waits until the workers may begin. It returns false if they end before, and have nothing of an earlier run to write.
func (c *committer) mayBegin(ctx context.Context) bool {
	waits, ending := []chan struct{}{c.worker.allReady}, c.ending
	if c.worker.share != nil {
		waits = append(waits, c.worker.share.begun)
		if c.number > 0 {
			ending = c.worker.share.leave
		}
	}
	for _, ready := range waits {
		select {
		case <-ready:
		case <-ending:
			return c.worker.share == nil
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

// settle is called before a stage of bolts ends, from 1, and with 0 behind the last one. It waits until all workers are there. With store set,
// everything that the bolts have emitted is then stored, and written by writers. It returns false if there are no more commits.
func (c *committer) settle(ctx context.Context, stage int, store bool) bool {
	if c == nil || c.worker.leavesOthers() {
		return false
	}
	if !c.isEnding() {
		for _, b := range c.writing.bolts {
			b.outbox.hurry()
		}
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

// isEnding reports whether settle was called.
func (c *committer) isEnding() bool {
	select {
	case <-c.ending:
		return true
	default:
		return false
	}
}

// store waits until all that the worker has done so far is stored. It returns early if ctx or the commits end.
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
	case c.unwritten() != nil:
		return c.unwritten()
	case !c.finished && !c.worker.leavesOthers():
		return errors.New("the run has ended before every tuple was handled: the next run gets them again, because it goes on from the last commit")
	}
	return nil
}

// enter waits while a commit keeps trees from beginning, and leave must follow when they have begun. The same goroutine must not call enter
// twice without leave. For nil both do nothing.
func (c *committer) enter() {
	if c != nil {
		c.gate.enter()
	}
}

func (c *committer) leave() {
	if c != nil {
		c.gate.leave()
	}
}

// want asks for a commit, because somebody only waits for that.
func (c *committer) want() { signal(c.wanted) }

// errOverdue prevents commits after the drain limit, because bolts then give up tuples. The next run has to get those again.
var errOverdue = errors.New("the drain limit is over")

// rest waits until nothing is under way, and then keeps bolts in Go from doing anything until release is called.
func (c *committer) rest(ctx context.Context) (release func(), err error) {
	began, logged := time.Now(), false
	var limit *endLimit // nil until the run ends
	for look := 50 * time.Microsecond; ; look = min(2*look, longestLook) {
		if limit == nil && (c.worker.draining() || c.isEnding()) {
			limit = c.worker.newEndLimit(c.worker.leaveLimit(), c.worker.own...)
			defer limit.stop()
		}
		if limit != nil && limit.isExpired() {
			c.worker.overdue.Store(true)
		}
		if c.worker.overdue.Load() {
			return nil, errOverdue
		}
		release, busy := c.worker.atRest()
		if busy == nil && (c.worker.share == nil || c.worker.share.network.Flushed()) {
			return release, nil
		}
		for _, t := range c.worker.own {
			t.askToFlush()
		}
		c.last.waits(func() string {
			if busy == nil {
				return "another worker has not got what was sent to it"
			}
			return busy.component.ID + ": " + busy.underWay()
		})
		if busy == nil {
			release()
		} else if took := time.Since(began); took > logRestAfter && !logged {
			logged = true
			busy.log.Warn(fmt.Sprintf("a commit has waited %s for this component: %s", took.Round(time.Second), busy.underWay()))
		}
		wait := time.NewTimer(look)
		select {
		case <-wait.C:
		case <-ctx.Done():
			wait.Stop()
			return nil, ctx.Err()
		}
	}
}

// seal gathers what has changed. After an error the checkpoint must not be written: it would lack an offset or a value.
func (c *committer) seal() error {
	now := time.Now()
	for _, t := range c.worker.own {
		add := func(change state.Change) {
			change.Component = t.component.ID
			c.changes = append(c.changes, change)
		}
		if err := t.memory.changes(now.UnixMilli(), add); err != nil {
			cause := fmt.Errorf("%s task %d: a checkpoint can't be taken, so the next run resumes from the one before: %w", c.worker.describe(t.component.ID), t.id, err)
			return &FailedError{Component: t.component.ID, Task: t.id, Cause: cause}
		}
		t.noteEnd(now.UnixMilli(), add)
	}
	if c.worker.time != nil && len(c.changes) > 0 { // time alone is no reason to write
		c.worker.time.changes(now.UnixMilli(), func(change state.Change) { c.changes = append(c.changes, change) })
	}
	for _, l := range c.worker.loops {
		l.setRate(now.Sub(c.sealedAt))
	}
	c.sealedAt, c.awaited = now, false
	c.last.sealed(now)
	c.sealed.Add(1)
	return nil
}

// write stores the changes. If that fails, they stay, and the next commit begins with them.
func (c *committer) write() {
	if len(c.changes) > 0 {
		if err := c.kept.Commit(c.number+1, c.changes); err != nil {
			if !c.failing {
				c.worker.log.Error("the state can't be stored; gstorm tries again, and spouts hear of no acks until then", slog.Any("error", err))
			}
			c.failing = true
			c.last.failed(err)
			// The next run or worker goes on from the last commit. If the whole topology ends, the cluster limits how long this one may try again.
			c.group.failed(err, c.isEnding() && (c.worker.share == nil || c.worker.share.leaving()))
			return
		}
		c.number++
		c.forget()
	}
	if c.failing {
		c.failing = false
		c.worker.log.Info("the state is stored again")
	}
	c.group.done(commit.Message{Step: commit.Write})
}

// forget drops the changes, because they are stored, or another worker stores them.
func (c *committer) forget() {
	clear(c.changes) // do not keep the values alive
	c.changes = c.changes[:0]
}

// tell has spouts hear of the acks that the last commit has the effects of.
func (c *committer) tell() {
	c.decided.Store(c.sealed.Load())
	next := make(chan struct{})
	close(*c.told.Swap(&next))
	c.noteStored()
	c.decideWriters()
	for _, l := range c.worker.loops {
		l.tracker.signal()
	}
	if c.awaited {
		c.want()
	}
}

// moved returns a number that has grown if a task has handled or emitted something.
func (w *Worker) moved() (n uint64) {
	for _, t := range w.own {
		n += t.out.Emitted()
		if t.inputs != nil {
			n += t.inputs.Progress()
		}
	}
	return n
}

// atRest returns nil and how to let bolts in Go go on if nothing is under way. Otherwise it returns a task that has something to do.
func (w *Worker) atRest() (release func(), busy *task) {
	locked := 0
	if w.time != nil {
		w.time.mu.Lock() // so that all tasks of a bolt have been told the same time
	}
	release = func() {
		for _, t := range w.own[:locked] {
			t.acting.Unlock()
		}
		if w.time != nil {
			w.time.mu.Unlock()
		}
	}
	for _, t := range w.own {
		if !t.acting.TryLock() {
			release()
			return nil, t
		}
		locked++
	}
	for _, t := range w.own {
		if t.hasWork() {
			release()
			return nil, t
		}
	}
	return release, nil
}

// hasWork reports whether a task has tuples that are not handled, or trees that are not complete.
func (t *task) hasWork() bool {
	if t.queue != nil && (t.queue.Len() > 0 || t.repeats.len() > 0 || t.inFlight.Waiting() && !t.inputs.NeverAnswered()) {
		return true
	}
	tracker := t.worker.trackers[t.id]
	return tracker != nil && (tracker.pending() > 0 || t.results.waiting())
}

// underWay describes what hasWork has found.
func (t *task) underWay() string {
	switch {
	case t.queue == nil:
		return fmt.Sprintf("it has emitted %d tuples that are not handled yet", t.worker.trackers[t.id].pending())
	case t.repeats.len() > 0:
		return fmt.Sprintf("it has failed %d tuples, which it gets again until it handles them; %s gives them up", t.repeats.len(), gstorm.RetryMax)
	}
	return fmt.Sprintf("it has %d tuples to handle", t.queue.Len()+t.inFlight.Len())
}

// uncommitted are trees that were acked, and whose effects are not stored yet, if anybody is to hear of them. The zero value is empty.
type uncommitted struct {
	ends  []acker.Outcome[message]
	after []uint64 // for each, the commit that stores its effects
}

// exchange puts away the acked ones of some ended trees, and returns the others together with those that are committed by now.
func (u *uncommitted) exchange(c *committer, ends []acker.Outcome[message]) []acker.Outcome[message] {
	sealed, decided := c.sealed.Load(), c.decided.Load()
	var now []acker.Outcome[message]
	for i := range ends {
		if ends[i].Kind == acker.Acked && !ends[i].Owner.silent() {
			u.ends, u.after = append(u.ends, ends[i]), append(u.after, sealed+1)
		} else {
			now = append(now, ends[i])
		}
	}
	n := 0
	for n < len(u.after) && u.after[n] <= decided {
		n++
	}
	if n == 0 {
		return now
	}
	now = append(now, u.ends[:n]...)
	rest := copy(u.ends, u.ends[n:])
	clear(u.ends[rest:]) // do not keep the IDs alive
	u.ends, u.after = u.ends[:rest], append(u.after[:0], u.after[n:]...)
	return now
}
