package process

import (
	"math"
	"slices"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/multilang"
)

// A process has many tuples when it crashes, and most are innocent. If they are redelivered, the crash counts as a failure only of
// a tuple that is known to have caused it. To find that tuple, the next process gets them one at a time.

const (
	// firstIsolation is for how long a process gets its tuples one at a time. It is short, because most crashes have no tuple as their cause.
	// It grows by isolationGrowth with each crash after which nothing was acked.
	firstIsolation  = 500 * time.Millisecond
	isolationGrowth = 4
	// longestIsolation is for a bolt whose crashes are costly.
	longestIsolation = 30 * time.Second
	// mostVainCrashes is after how many such crashes all tuples of a process are blamed, as on Storm. The cause may be anywhere in a batch.
	mostVainCrashes = 3
	// probedRetries is up to how many failures isolateRetries looks for a batch. Each look costs a round trip.
	probedRetries = 2
	// asyncPatience is how long an isolated tuple whose handler has returned waits for its answer.
	asyncPatience = time.Second
)

// crashes is what a task knows of the crashes of its processes.
type crashes struct {
	suspects int    // number of tuples that the next process gets one at a time
	vain     int    // crashes since the last ack, without repeated ones on the same tuple
	acked    uint64 // number of the task's acks at the last crash
	costly   bool   // the bolt has crashed with tuples whose handlers had returned, so each crash can repeat many effects

	losesMemory bool // it has crashed, and may keep results of acked tuples in memory until a tick
}

// isolation has a process get one tuple at a time, with an answered heartbeat before each. Only the writer uses it.
type isolation struct {
	on       bool
	left     int       // suspects that were not handed over yet
	last     uint64    // ID of the tuple that the process has got last
	lastAt   time.Time // when it has; zero: it has got none
	deadline time.Time // zero: the process is not initialized yet
	keeps    bool      // the process has let asyncPatience pass
	probes   bool      // it only looks for a batch, so no answer is awaited
}

// awaitsSuspect reports whether the process gets no tuple now, because it may still crash on the last one. It may append a heartbeat to the next write.
func (s *boltSession) awaitsSuspect() bool {
	i := &s.isolation
	if !i.on {
		return false
	}
	if i.deadline.IsZero() && s.initialized.Load() {
		length := firstIsolation
		for range min(s.bolt.crashes.vain-1, mostVainCrashes) {
			length *= isolationGrowth
		}
		if s.bolt.crashes.costly {
			length = longestIsolation
		}
		i.deadline = time.Now().Add(length)
	}
	expired := !i.deadline.IsZero() && time.Now().After(i.deadline)
	s.flow.full.Store(true) // before the look, so that no answer is missed
	_, handled, idle := s.InFlight.Marks()
	switch {
	case expired && !s.flow.synced.Load(): // its library knows no heartbeats
	case handled <= i.last:
		s.probe()
		return true
	case i.probes:
		s.noteProbe()
	case idle <= i.last && !i.keeps && s.InFlight.Has([]uint64{i.last}):
		if i.keeps = time.Since(i.lastAt) >= asyncPatience; !i.keeps {
			s.probe() // the process may become idle
			return true
		}
	}
	i.on = i.left > 0 && !expired
	return false
}

// isolateRetries begins an isolation for a batch with a failed tuple, if another crash would be costly. It reports whether it has.
// It also isolates the first of several retries for noteFail, which otherwise misses a batch that fills within one write.
func (s *boltSession) isolateRetries(batch *transfer.Batch) bool {
	if s.isolation.on || batch.Failures(0) == 0 {
		return false
	}
	next := isolation{on: true, left: batch.Len(), last: s.InFlight.LastTuple(), lastAt: time.Now(), keeps: s.isolation.keeps}
	if habits := s.Habits(); !s.bolt.crashes.costly {
		mayFailBatches := habits.StormAPI && habits.Heartbeats && !habits.Batching && !s.FailsBatches.Load()
		if !mayFailBatches || batch.Len()+s.Redeliveries.Len() < 2 || batch.Failures(0) > probedRetries {
			return false
		}
		next.left, next.probes = 1, true
	}
	s.isolation = next
	return true
}

// ticksAroundRetry appends last ticks if the bolt has to flush before its next tuple, and reports whether it has. A tuple that has
// crashed the process probably does so again. And ticks do for a batch that the user's code collects what separate does for a library's.
func (s *boltSession) ticksAroundRetry() bool {
	c, failures := &s.bolt.cursor, 0
	if len(c.Batch.Runs) == 0 {
		failures = c.Batch.Failures(c.Handed)
	}
	alone := s.isTriedAlone(failures) && s.FailsBatches.Load()
	due := alone || s.ticksNext || failures > 0 && s.bolt.crashes.losesMemory
	if s.ticksNext = alone; due {
		s.record()
		s.out = s.frames.End(s.out)
		s.appendLastTicks()
	}
	return due
}

// noteFail is called with each tuple that the bolt fails.
func (s *boltSession) noteFail(id uint64) {
	hasReturned := id < s.kept.returned || s.bolt.acks.late
	if habits := s.Habits(); hasReturned && habits.StormAPI && !habits.Batching {
		s.FailsBatches.Store(true)
	}
}

// noteProbe is called when the handlers have returned around the retry that isolateRetries has isolated. A bolt that keeps this tuple until
// a tick collects batches. noteFail misses that if the tick of the first failure came before any heartbeat.
func (s *boltSession) noteProbe() {
	isHandedOver := s.isolation.left == 0
	if isHandedOver && s.Settings.Tick > 0 && (s.InFlight.Has([]uint64{s.isolation.last}) || s.Keeps.Load()) {
		s.FailsBatches.Store(true)
	}
}

// isTriedAlone reports whether the attempt after so many failures is made one by one: the last one, and so few others that an outage causes few calls.
func (s *boltSession) isTriedAlone(failures int) bool {
	isPowerOfTwo := failures&(failures-1) == 0
	return failures > 0 && s.IsLastAttempt(failures) || failures > 1 && isPowerOfTwo
}

// isolated is boltSession.batchFailures after a tuple that has to be alone. The next tuple differs, and so begins another batch.
const isolated = -1

// separate ends the open batch of a batching bolt before a tuple that has failed, because one bad tuple fails its whole batch. Retried
// tuples are not mixed with others.
func (s *boltSession) separate(d *transfer.Delivery) {
	failures := d.Counted()
	alone := s.isTriedAlone(failures)
	if d.Alone {
		alone, failures = true, isolated
	}
	if alone || failures != s.batchFailures {
		s.out = s.frames.End(s.out)                             // for ExecuteBatch in Go, a frame is a batch
		hasNamedBatch := d.Alone || s.batchFailures == isolated // then it knows flush without the feature
		if s.Flushing.Possible.Load() || hasNamedBatch {
			s.out = multilang.AppendFlush(s.out)
		}
	}
	s.batchFailures = failures
}

// handedOver records a tuple, and reports whether it is isolated.
func (i *isolation) handedOver(id uint64, now time.Time) bool {
	if i.on {
		i.left, i.last, i.lastAt = i.left-1, id, now
	}
	return i.on
}

// culprit returns the ID of the unanswered tuple that has crashed the process; 0: there is none, or it is unknown.
func (s *boltSession) culprit(unanswered []uint64) uint64 {
	_, handled, _ := s.InFlight.Marks()
	if named := s.reported.LastTuple(); slices.Contains(unanswered, named) && !s.blocks.on {
		return named
	}
	switch i := &s.isolation; {
	case s.lastFailures > 0, len(unanswered) == 0: // an exit after a fail belongs to that fail
		return 0
	case s.InFlight.Unanswered() == 1, !s.Habits().Heartbeats:
		return unanswered[0]
	case i.on && handled <= i.last && slices.Contains(unanswered, i.last):
		return i.last
	}
	return 0
}

// blame gives up the tuples of a process that has crashed. It reports whether the crash is excused from the limit of restarts: the same tuple
// has failed before, the next process has to find the tuple, or there seems to be an outage.
func (s *boltSession) blame(cause *acker.Cause) (excused bool) {
	b, c := s.bolt, &s.bolt.crashes
	if b.Redeliveries == nil {
		b.giveUp(cause, nil)
		return false
	}
	if acked := b.Inputs.Acked(); acked != c.acked {
		c.vain, c.acked = 0, acked
	}
	unanswered := b.InFlight.Choose(0, math.MaxUint64, func(*intake.Tuple) bool { return true })
	hasFailed := func(id uint64) bool {
		t, _ := b.InFlight.Get(id)
		return t.Again != nil && t.Again.Failures > 0
	}
	var blamed []uint64
	if id := s.culprit(unanswered); id != 0 {
		blamed = []uint64{id}
	}
	// A retry that arrives among other tuples causes two crashes: the second, in isolation, shows that the other tuples are not at fault.
	if repeated := s.lastFailures > 1 || slices.ContainsFunc(blamed, hasFailed); repeated {
		c.vain = 0
		b.QueueFirst = len(unanswered) <= 1 // if a crash outlasts the backoff, retries are always due, and would starve new tuples
	} else if c.vain++; c.vain > mostVainCrashes && s.lastFailures == 0 {
		blamed = unanswered
	}
	searches := len(blamed) == 0 && len(unanswered) > 0 && s.lastFailures == 0
	excused = searches || s.looksLikeOutage(blamed) || s.lastFailures > 1 || slices.ContainsFunc(blamed, hasFailed)
	c.suspects = max(b.InFlight.Unanswered(), 1) + s.isolation.left
	exitedByItself := s.p.Death().Signal == ""
	mayHaveOwnBuffer := b.Habits().StormAPI && !b.Habits().Batching
	c.costly = c.costly || exitedByItself && mayHaveOwnBuffer && b.Keeps.Load()
	c.losesMemory = exitedByItself && mayHaveOwnBuffer && b.Settings.Tick > 0
	if !s.held.empty() {
		s.warnOfDiscards()
	}
	b.warnOfRepeats()
	b.giveUp(cause, blamed)
	return excused && s.Habits().Heartbeats // without them, a crash in its initialization looks the same
}

// looksLikeOutage reports whether the handler of a bolt of Storm's API, which has worked before, has raised an error. Failing the topology
// for that would lose what unreliable spouts have emitted since the last checkpoint.
func (s *boltSession) looksLikeOutage(blamed []uint64) bool {
	hasRaised := slices.Contains(blamed, s.reported.LastTuple())
	return hasRaised && s.Habits().StormAPI && s.Env.Checkpoints != nil && s.Inputs.Acked() > 0
}

// giveUp leaves the tuples that a process had not answered to the next one, or fails them. blamed are the sorted IDs of those that count as failed.
func (b *childBolt) giveUp(cause *acker.Cause, blamed []uint64) {
	b.Gate.Enter()
	defer b.Gate.Leave()
	b.InFlight.Drain(func(id uint64, whole *intake.Tuple) {
		var failure *acker.Cause
		if _, found := slices.BinarySearch(blamed, id); found {
			failure = cause
		}
		b.Answers.Split(whole, b.Out.Random, func(t *intake.Tuple) {
			if b.Again(t, failure) {
				return
			}
			why := *cause
			if failure != nil && t.Again != nil && !b.Ending() {
				why.GivenUp = t.Again.Failures
			}
			b.Answers.GiveUp(t.Input, &t.Lineage, &why)
		})
	})
	b.Answers.Flush()
}
