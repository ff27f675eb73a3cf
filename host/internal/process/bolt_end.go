package process

import (
	"context"
	"time"

	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/task"
)

// finish takes the process through the steps of its end, which package ending lists, and returns when it has exited. A process that is
// replaced leaves the queue and the timers to its successor.
func (s *boltSession) finish(ctx context.Context) {
	s.Enter(task.Draining)
	s.last = true
	defer func() { <-s.p.Done() }()
	if !s.write() {
		return
	}
	limit := s.EndLimit()
	defer limit.Stop()
	await := func(done func() bool) bool { return s.await(ctx, limit, done) }

	await(func() bool { return !s.isolation.on || s.replaced || s.bolt.idle() })
	if timers := s.Memory.Timers; timers != nil && !s.replaced {
		await(s.handled) // handlers can set timers
		timers.Finish()
	}
	s.sendLastTicks(await)
	if s.Flushing.Possible.Load() && s.InFlight.Waiting() && !s.Env.Drain.State().Carried() {
		s.out = s.appendFlush(s.out)
		await(s.handled)
	}
	// If a classic process exited in the middle of its work after the end of its input, that would look like an orderly end. One with
	// state may still ask for values. Implicit acks need a heartbeat.
	if s.p.Extension() == nil || s.Memory.Table != nil || s.acksImplicitly() {
		await(s.handled)
	}
	if s.write() && !notify.Closed(s.p.Done()) {
		s.stop(ctx, limit)
	}
}

// sendLastTicks lets a bolt write what it only writes at a tick. One of Storm's API always gets two, because it has no close handler to rely on. One
// of gstorm's libraries gets a tick if it leaves tuples unanswered, and more while each leads to answers.
func (s *boltSession) sendLastTicks(await func(done func() bool) bool) {
	repeats := s.Env.Drain.State().Carried() && s.InFlight.Waiting() // the next run gets these tuples
	if s.Settings.Tick <= 0 || repeats {
		return
	}
	stormAPI := s.Habits().StormAPI
	if stormAPI {
		s.appendLastTicks()
		await(func() bool { return !s.flow.synced.Load() && s.InFlight.Len() == 0 || !s.AwaitsLastTicks() }) // their emits may need task IDs
	}
	if s.p.Extension() == nil || s.Memory.Table != nil || s.Flushing.Possible.Load() {
		return
	}
	for due := await(s.handled) && (s.InFlight.Waiting() || !s.Settings.Acks && !stormAPI); due; {
		before := s.InFlight.Unanswered()
		s.tick()
		due = await(s.handled) && s.InFlight.Waiting() && s.InFlight.Unanswered() < before
	}
}

// appendLastTicks appends two ticks, which pystorm's BatchingBolt needs, unless the process has got no tuple since the last call.
func (s *boltSession) appendLastTicks() {
	if s.LastTick.Load() <= s.InFlight.LastTuple() {
		s.tick()
		s.LastTick.Store(s.tick())
	}
}

// await writes what is due, and heartbeats, until done is true. It returns false if it gives up before, or the last checkpoint has the tuples.
func (s *boltSession) await(ctx context.Context, limit *drain.Limit, done func() bool) bool {
	look := time.NewTicker(drain.PollInterval)
	defer look.Stop()
	for s.write() && !s.Env.Drain.State().Carried() && !limit.IsExpired() {
		if done() {
			return true
		}
		s.askAgain()
		select {
		case <-s.Wake:
		case <-look.C:
		case <-limit.Expired:
		case <-s.p.Done():
			return false
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// handled reports whether the child has handled everything that was written, and all timers and repeated tuples that derive from it.
func (s *boltSession) handled() bool {
	timers := s.Memory.Timers
	getsMore := !s.replaced && (s.Memory.Table != nil || timers != nil || s.returns)
	return s.InFlight.Handled() && (!getsMore || !timers.Left() && s.Redeliveries.Empty())
}

// stopIfCarried ends a process that still works on tuples when the last checkpoint has them. It returns when the process has ended.
func (s *boltSession) stopIfCarried() {
	select {
	case <-s.p.Done():
		return
	case <-s.Env.Drain.Carried:
	}
	if p, ok := s.p.(terminator); ok && s.InFlight.Waiting() {
		p.Terminate()
	}
	limit := time.NewTimer(ending.StopGrace)
	defer limit.Stop()
	select {
	case <-s.p.Done():
	case <-limit.C:
		s.p.Kill("it did not end after the last checkpoint")
	}
}
