package process

import (
	"time"

	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/multilang"
)

// askInitializedEvery is how often a bolt of gstorm's libraries is asked whether it is initialized. The topology is not ready before it says so.
const askInitializedEvery = 200 * time.Millisecond

// awaitInitialized sends heartbeats until the bolt has answered one, or a tuple, after its initialization. Libraries answer the handshake before
// that, and a bolt without tuples says nothing by itself. It also returns when the process has ended.
func (s *boltSession) awaitInitialized() {
	every := askInitializedEvery
	if s.p.Extension() == nil {
		if child.NewLiveness(s.CallLimit()).Limit <= 0 {
			s.NoteInitialized() // it gets no heartbeats, and may not know them
			return
		}
		every = 2 * child.HeartbeatEvery // watch asks earlier, unless the bolt keeps logging
	}
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-s.p.Done():
			return
		case <-ticker.C:
		}
		if s.IsInitialized() {
			return
		}
		if s.Env.Begun() && !s.heartbeats.Waiting() {
			s.askHeartbeat()
		}
	}
}

// askHeartbeat asks the writer to send a heartbeat.
func (s *boltSession) askHeartbeat() {
	s.demanded.Store(true)
	s.mu.Lock()
	s.heartbeat = true
	s.mu.Unlock()
	s.WakeUp()
}

// askAgainEvery is how often a busy bolt is asked at its end whether its handlers have returned.
const askAgainEvery = 200 * time.Millisecond

// askAgain asks for a heartbeat at the end of the process, unless the answer to the last one may still show that its handlers have returned.
func (s *boltSession) askAgain() {
	unhandled := !s.InFlight.Handled() || s.AwaitsLastTicks()
	if unhandled && (s.InFlight.NeedsHeartbeat() || !s.heartbeats.Waiting() && s.sinceHeartbeat() >= askAgainEvery) {
		s.HeartbeatWanted.Store(true)
		s.WakeUp()
	}
}

// sinceHeartbeat returns the time since the last heartbeat, or else since the start.
func (s *boltSession) sinceHeartbeat() time.Duration {
	return min(time.Since(time.Unix(0, s.sent.Load())), time.Since(s.started))
}

// shortestProbeGap limits the heartbeats of a process that gets many small writes.
const shortestProbeGap = time.Millisecond

// probe appends a heartbeat to the next write, to learn when the handlers have returned. While one call runs, it does so ever less often.
func (s *boltSession) probe() {
	delay := min(max(probeEvery, time.Duration(s.busy.Load())/4), child.HeartbeatEvery)
	gap := delay
	if hasNews := s.InFlight.NeedsHeartbeat() || s.sent.Load() == 0; hasNews && s.isolation.on {
		gap = 0
	} else if hasNews {
		gap = shortestProbeGap
	}
	if early := gap - s.sinceHeartbeat(); early > 0 {
		delay = early
	} else if !s.heartbeats.Waiting() {
		s.out = s.appendHeartbeat(s.frames.End(s.out))
	}
	s.lookAgain(delay)
}

func (s *boltSession) appendHeartbeat(dst []byte) []byte {
	if !s.Settings.Acks && s.Flushing.Possible.Load() && s.InFlight.Waiting() {
		dst = multilang.AppendFlush(dst) // the answer acks the tuples, so their batches have to run first
	}
	s.sent.Store(time.Now().UnixNano())
	id := s.InFlight.HeartbeatID()
	s.heartbeats.Sent(id)
	return multilang.AppendHeartbeat(dst, id)
}

// showsHanging reports whether the time of a handler in the answer to a heartbeat counts toward the limit. A handler that keeps emitting or
// logging does not hang, and only gets heartbeats because the host wants to know how far it has read.
func (s *boltSession) showsHanging(m *multilang.Message) bool {
	if s.spoke {
		s.spoke, s.spokeAt = false, time.Now()
	}
	return s.demanded.Swap(false) || m.Busy == 0 || !s.heartbeats.Waiting() || time.Since(s.spokeAt) >= child.HeartbeatEvery
}

// askIfRead appends a heartbeat after the tuples of a bolt whose answers may not show how far it is.
func (s *boltSession) askIfRead() {
	switch wanted := s.ProbeWanted.Load() && s.ProbeWanted.Swap(false); {
	case !s.Settings.Acks && s.InFlight.Len() > 0:
		if !s.heartbeats.Waiting() || s.last && s.InFlight.NeedsHeartbeat() {
			s.out = s.appendHeartbeat(s.out)
		}
	case wanted:
		s.probe()
	case !s.Habits().Heartbeats, s.blocks.on, s.Stepping != nil:
	case s.answersLate() || s.Memory.Table == nil && s.sinceHeartbeat() >= child.HeartbeatEvery: // the second finds such a bolt that is never silent
		if !s.InFlight.Handled() {
			s.probe()
		}
	}
}

// answersLate reports whether the process is known to leave tuples unanswered when their handlers return.
func (s *boltSession) answersLate() bool { return s.Keeps.Load() || s.acksImplicitly() }

// heartbeatAnswered handles the answer to a heartbeat: the bolt has read everything before it. If the bolt never acks, the host
// acks these tuples now.
func (s *boltSession) heartbeatAnswered(m *multilang.Message) {
	until, ok := s.heartbeats.Answered()
	if ok {
		s.flow.synced.Store(true)
	}
	if m.Busy > 0 {
		s.InFlight.SetBusy()
	}
	if !ok || m.Busy > 0 || m.Initializing { // it may be working on any of the tuples
		return
	}
	idle := m.Idle || s.singleThreaded()
	s.InFlight.SetHandled(until, idle)
	s.resumeFlow()
	if s.lastFailures = 0; m.Idle {
		s.worksOn.Store(false)
	}
	quiet := s.Stepping != nil || time.Since(s.held.newest) >= child.HeartbeatEvery/2+s.TickPatience()
	if idle && quiet {
		s.release(0, until) // nothing works on these tuples and no more come, so their acks may never come
	}
	if s.p.Extension() == nil || s.Ending() || s.answersLate() {
		s.WakeUp() // for await and askIfRead
	}
	if s.Settings.Acks {
		s.handlersReturned(until, idle)
		return
	}
	now := time.Now()
	s.InFlight.AnswerBefore(until, func(f *intake.Tuple) { s.ack(f, now) })
	s.times.Record()
	s.Answers.SetBefore(now)
	if s.InFlight.Len() > 0 && !s.heartbeats.Waiting() {
		s.WakeUp() // for tuples that were written since
	}
}

// singleThreaded reports whether the child speaks the classic protocol and has one thread. Such a child has finished its work
// whenever it reads its input.
func (s *boltSession) singleThreaded() bool {
	if s.p.Extension() == nil && (!s.answersLate() || time.Since(s.threadsAt) >= probeEvery) { // it costs more than a heartbeat
		s.threads, s.threadsAt = s.p.Usage().Threads, time.Now()
	}
	return s.threads == 1
}
