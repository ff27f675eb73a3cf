package host

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

const (
	// maxIdleWait is the longest wait of an idle spout before it is asked again.
	maxIdleWait = 50 * time.Millisecond
	// outcomesAtOnce is how many ended trees the spout is told of before it is asked for tuples again.
	outcomesAtOnce = 128
	// timedPending is the default limit of pending trees for a spout whose event time is used. The watermark waits for the oldest
	// tree, and windows and joins hold all that is newer.
	timedPending = 4_000
	// mostPostponed is how many failures may wait for their delay before the spout is not asked for tuples any more.
	mostPostponed = 1000
	// mostHeld is how many acks may wait for a checkpoint before the spout is not asked for tuples any more.
	mostHeld = 1 << 20
	// fewestPending is how many trees a spout's task may always have between two checkpoints.
	fewestPending = 64
)

// spoutDriver connects the spout loop to a component. The loop calls it from one goroutine, and every call returns when the
// component has answered. An error ends the session.
type spoutDriver interface {
	activate(ctx context.Context) error
	deactivate(ctx context.Context) error
	// credit returns how many tuples the spout can be asked for at once.
	credit() int
	// next lets the spout emit up to n tuples; a spout that emits several at once may exceed that. emitted is false if it had
	// none. finished is true if it will never have any more, unless a message fails.
	next(ctx context.Context, n int) (emitted, finished bool, err error)
	// tell reports the end of a tree. The component hears of it at once, or with the next call of deliver or next.
	tell(ctx context.Context, o *acker.Outcome[message]) error
	// deliver sends what tell has only gathered.
	deliver(ctx context.Context) error
	// flush sends the emitted tuples.
	flush()
}

// spoutLoop asks a spout for tuples and tells it which trees have ended. It survives the sessions of a child, because trees may
// end while the child restarts.
type spoutLoop struct {
	*task
	tracker    *tracker
	commands   chan bool // true: activate, false: deactivate
	active     bool
	finished   bool // the spout has said that it has no more tuples
	exited     bool // its process has ended in order, so nobody is left to be told
	crashed    bool // its process has not ended in order, so its source does not know of acks that it was not told
	lost       uint64
	replaced   bool  // another process is to replace the current one
	generation int32 // childSession.generation of the current process; 0 for Go code
	time       *spoutTime
	calls      <-chan struct{} // yields when a function has new calls; nil: the spout is no function
	backlog    backlog
	postponed  *delayQueue[acker.Outcome[message]] // failures that the spout is not notified of yet
	held       uncommitted                         // acked, but not told yet
	limit      atomic.Int64                        // how many trees may be open if the configuration has no limit; 0: any number
	ended      uint64                              // number of its trees that had ended at the last commit
	recent     int64                               // the tracker's time during a burst, at most 2 ms old; 0: the clock has to be read
}

// newSpoutLoop returns the loop of a spout's task.
func newSpoutLoop(t *task) *spoutLoop {
	tr := t.worker.trackers[t.id]
	l := &spoutLoop{task: t, tracker: tr, commands: make(chan bool, 1), active: t.worker.plan.Active, postponed: newDelayQueue[acker.Outcome[message]]()}
	l.time = t.worker.time.addSpout(t.reporter, l, tr, t.settings.time)
	t.retries = newRetries(t.letters, t.worker.whole)
	t.worker.loops = append(t.worker.loops, l)
	if t.worker.commits != nil {
		l.limit.Store(4 * fewestPending)
	} else if t.worker.time != nil && t.settings.time.reader != nil {
		l.limit.Store(timedPending)
	}
	return l
}

// Emitted implements timedSpout.
func (l *spoutLoop) Emitted() uint64 { return l.out.Emitted() }

// Resumes implements timedSpout.
func (l *spoutLoop) Resumes() bool { return l.memory.position() != nil }

// HasOffsets implements timedSpout.
func (l *spoutLoop) HasOffsets() bool { return len(l.memory.positions) > 0 }

// setRate limits the open trees to what the topology has handled in half of the time since the last commit, because the next commit waits
// for all of them.
func (l *spoutLoop) setRate(since, interval time.Duration) {
	counts, _ := l.tracker.counts()
	ended := counts.Acked + counts.Failed
	half := interval.Seconds() / 2
	l.limit.Store(max(fewestPending, l.limit.Load()/2, int64(float64(ended-l.ended)/since.Seconds()*half)))
	l.ended = ended
}

// run serves one session. It returns nil when the spout has finished and all its trees have ended, or when the task is told to
// end, and an error when the session breaks.
func (l *spoutLoop) run(ctx context.Context, d spoutDriver) error {
	l.busy.Start()
	defer l.busy.Stop()
	if l.active {
		if err := d.activate(ctx); err != nil {
			return err
		}
	}
	idle := time.Duration(0)
	for {
		if err := l.tell(ctx, d); err != nil {
			return err
		}
		if err := l.handleRequests(ctx, d); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err // a Go spout that always has tuples and ignores its context never waits
		}
		l.replay()
		n := l.room(d.credit())
		if n == 0 {
			if !l.active {
				l.time.setEmpty(true)
			}
			if err := d.deliver(ctx); err != nil {
				return err
			}
			if l.over() {
				return nil
			}
			if l.atLimit() {
				l.limited.Start()
			}
			err := l.wait(ctx, d, 0)
			l.limited.Stop()
			if err != nil {
				return err
			}
			continue
		}
		l.called.Store(max(int64(l.worker.clock()), 1))
		emitted, finished, err := d.next(ctx, n)
		l.called.Store(0)
		if err != nil {
			return err
		}
		d.flush()
		l.finished = finished
		l.time.polled(emitted)
		if emitted || finished {
			idle = 0
			continue
		}
		l.awaitsCommit()
		idle = backoff.Policy{First: l.settings.idleWait, Max: maxIdleWait}.Next(idle)
		if err := l.wait(ctx, d, idle); err != nil {
			return err
		}
	}
}

// send sends the tuple of a message to its targets and opens its tree. It returns the time. The spout's own emits and replays of
// dead letters use it. at is the result of eventTime.
func (l *spoutLoop) send(m message, t *gstorm.Tuple, targets []route.Target, at int64) (now int64) {
	if now = l.recent; now == 0 {
		now = l.tracker.now()
	}
	if !l.settings.acking { // without ackers a tuple counts as handled when it is sent
		l.tracker.openMarked(now, m, at, 0, 0, nil)
		l.out.Send(t, targets, nil)
		return now
	}
	l.out.Lineages = l.tracker.openMarked(now, m, at, l.time.watermark(&m, at, now), len(targets), l.out.Lineages[:0])
	l.traceBegun(&m, t, l.out.Lineages)
	l.out.Send(t, targets, l.out.Lineages)
	return now
}

// refuse fails a message whose tuple cannot be sent. pid is the process that emitted it; 0: this one.
func (l *spoutLoop) refuse(m message, pid int, reason string) {
	cause := l.cause(reason)
	cause.PID = pid
	l.tracker.refuse(m, cause)
}

// drop acks a message whose tuple is lost. It would fail for ever if the spout emitted it again.
func (l *spoutLoop) drop(m message) { l.tracker.open(m, 0, 0, nil) }

// over reports whether nothing is left to do: no new tuples are wanted or available, and every tree has ended.
func (l *spoutLoop) over() bool {
	return (l.finished && !(l.active && l.retries.waiting()) || l.ending() || l.replaced) && l.tracker.pending() == 0 && l.postponed.len() == 0 && !l.collect() && !l.awaitsCommit()
}

// awaitsCommit reports whether trees were acked whose effects are not stored yet. It asks for a commit then.
func (l *spoutLoop) awaitsCommit() bool {
	if l.held.len() == 0 {
		return false
	}
	l.worker.commits.want()
	return true
}

// handleRequests carries out requests: to replace the process when its trees have ended, to activate or to deactivate.
func (l *spoutLoop) handleRequests(ctx context.Context, d spoutDriver) error {
	select {
	case <-l.replacing:
		l.replaced = true
	default:
	}
	select {
	case on := <-l.commands:
		return l.activate(ctx, d, on)
	default:
		return nil
	}
}

// room returns how many tuples the spout may be asked for now, at most most.
func (l *spoutLoop) room(most int) int {
	if !l.active || l.finished || l.replaced || l.time.heldBack.Load() || l.ending() {
		return 0
	}
	if l.calls != nil {
		return most // the function itself limits the calls
	}
	later := l.postponed.len()
	if later >= mostPostponed || l.held.len() >= mostHeld && l.awaitsCommit() {
		return 0
	}
	limit := l.settings.maxPending
	if limit == 0 {
		limit = int(l.limit.Load())
	}
	if limit == 0 {
		return most
	}
	return min(most, max(0, limit-l.tracker.pending()-later))
}

// atLimit reports whether the spout is not asked for tuples because too many trees are open.
func (l *spoutLoop) atLimit() bool {
	return l.active && !l.finished && !l.replaced && !l.time.heldBack.Load() && !l.ending() && l.settings.maxPending > 0 &&
		l.tracker.pending()+l.postponed.len() >= l.settings.maxPending
}

// wait waits for the end of a tree, a command, the end of the session, or limit (0: none).
func (l *spoutLoop) wait(ctx context.Context, d spoutDriver, limit time.Duration) error {
	if l.backlog.len() > 0 {
		return nil // there are more ended trees than were told at once
	}
	var timeout <-chan time.Time
	if limit > 0 {
		timer := time.NewTimer(limit)
		defer timer.Stop()
		timeout = timer.C
	}
	end := l.end
	if l.ending() {
		end = nil // known already; only trees are waited for now
	}
	l.busy.Stop()
	defer l.busy.Start()
	if limit == 0 && l.postponed.len() == 0 && (l.finished || l.ending()) {
		l.setWaiting()
		defer l.time.waiting.Store(false)
	}
	l.tracker.beginWait()
	defer l.tracker.endWait()
	select {
	case <-l.tracker.wake:
	case <-l.calls:
	case <-timeout:
	case <-l.postponed.ready():
	case <-end:
	case <-l.replacing:
		l.replaced = true
	case <-l.gone(d):
		return errGone
	case on := <-l.commands:
		return l.activate(ctx, d, on)
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// setWaiting records that the spout only waits for trees to end.
func (l *spoutLoop) setWaiting() {
	l.time.waiting.Store(true)
	signal(l.worker.spoutWaiting)
}

// gone returns a channel that is closed when the session has broken; nil for components in Go, which cannot vanish.
func (l *spoutLoop) gone(d spoutDriver) <-chan struct{} {
	if p, ok := d.(interface{ Gone() <-chan struct{} }); ok {
		return p.Gone()
	}
	return nil
}

func (l *spoutLoop) activate(ctx context.Context, d spoutDriver, on bool) error {
	if l.active == on {
		return nil
	}
	l.active = on
	if on {
		return d.activate(ctx)
	}
	return d.deactivate(ctx)
}

// await waits for the trees of a spout whose process has ended in order. Nobody is told of their ends.
func (l *spoutLoop) await(ctx context.Context) error {
	l.exited = true
	l.setWaiting()
	l.tracker.beginWait()
	defer l.tracker.endWait()
	for {
		l.collect()
		l.recordOutcomes(l.takeEnds(l.backlog.len()))
		if l.tracker.pending() == 0 && !l.collect() && !l.awaitsCommit() {
			break
		}
		select {
		case <-l.tracker.wake:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if l.lost > 0 {
		l.log.Warn("trees failed after the spout had ended, so that nothing could be replayed", slog.Uint64("trees", l.lost))
	}
	return nil
}

// maxCredit limits how many tuples a spout is asked for at once. More would save nothing, and acks wait meanwhile.
const maxCredit = 256

// errGone ends the loop of a session whose child has died; the child's death has the reason.
var errGone = errors.New("the component has ended")
