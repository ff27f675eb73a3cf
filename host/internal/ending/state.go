// Package ending is the state machine of the end of a run. It is pure: package drain adds the clock and the channels.
//
// A run can end at the end of its input, at a signal, when its topology is killed, upgraded or rebalanced, or when its tasks move, each
// with or without checkpoints, and in time or not. One end can also turn into another, as when Ctrl-C interrupts the last windows. But
// the parts of the host have only three questions: do windows close, how long may a wait take, and is a tuple that is given up lost?
// They ask a [State], which has three parts. Each part only moves to the right:
//
//	fate      resumable --Finish--> finished --Kill--> killed
//	request   none --Drain--> drain --Leave--> leave
//	outcome   in time --GiveUp--> unfinished --Expire--> overdue --Carry--> carried
//
// A local run whose input ends gets no event at all. A cluster sends Finish and Drain when the spouts of all workers have finished.
//
// The invariants:
//
//   - No checkpoint is taken after work was given up, because it would lack that work. The next run repeats it.
//   - Nothing counts after Carry: no emit, no ack and no loss. The next run gets the tuples of the last checkpoint.
//   - At the end of the input, a limit applies to time without progress. Every requested end has a deadline.
//
// The steps, which host.Worker takes in the order of the graph:
//
//  1. The spouts stop emitting, and their trees get [State.TreeLimit].
//  2. If the run resumes, a checkpoint is taken. If that has to carry tuples, the bolts of Storm's API close stage by stage, with a checkpoint
//     after each stage. Then all other tasks end at once.
//  3. Otherwise the bolts end stage by stage, each within [State.EndLimit]. A process gets all its input, its last ticks, a flush and a
//     heartbeat, and then its input is closed.
//  4. The last checkpoint is taken, and the sinks write it.
//
// The alternative is one state for each kind of end. But the three parts change independently, so that would be their product.
package ending

import "time"

const (
	// StopGrace limits each step of stopping a child process.
	StopGrace = 5 * time.Second
	// LeaveWithin limits how long a leaving worker waits for pending trees and calls, because no other worker can take over its tasks
	// before it ends.
	LeaveWithin = 3 * time.Second
	// CarryAfter is how long a stopping run waits for tuples before its last checkpoint carries them. Most runs have none left by then,
	// so that the next one can be of a topology with other bolts and fields.
	CarryAfter = time.Second
)

// Event is something that changes how a run ends.
type Event uint8

// The events of each part of the state, in their order.
const (
	Finish Event = iota + 1 // the topology ends for good, because all its spouts have finished
	Kill                    // it ends for good, on request

	Drain // the run has to end
	Leave // it has to end because its tasks move to another worker

	GiveUp // an ending task leaves work to the next run; ignored unless State.CanRepeat
	Expire // the drain limit is over
	Carry  // the last checkpoint is stored, and the next run finishes what is left

	AwaitTuples // a run that resumes waits for its tuples up to the drain limit, instead of CarryAfter
	CarryTuples // undoes AwaitTuples
)

// State is how far the end of a run has come. With only its exported fields set, it is that of a run without a request to end.
type State struct {
	Limit       time.Duration // the drain limit
	Checkpoints bool          // the run takes checkpoints

	fate, request, outcome Event // 0: the part has had no event
	awaitsTuples           bool
}

// After returns the state that follows an event.
func (s State) After(e Event) State {
	switch e {
	case Finish, Kill:
		s.fate = max(s.fate, e)
	case Drain, Leave:
		s.request = max(s.request, e)
	case GiveUp, Expire, Carry:
		if e != GiveUp || s.CanRepeat() {
			s.outcome = max(s.outcome, e)
		}
	case AwaitTuples, CarryTuples:
		s.awaitsTuples = e == AwaitTuples
	}
	return s
}

// Requested reports whether the run was told to end.
func (s State) Requested() bool { return s.request != 0 }

// Leaving reports whether the worker's tasks move to another worker.
func (s State) Leaving() bool { return s.request == Leave }

// Final reports whether the topology ends for good, so that no later run resumes from its state.
func (s State) Final() bool { return s.fate != 0 }

// AtEndOfInput reports whether the run ends, if it does, because all spouts have finished.
func (s State) AtEndOfInput() bool { return !s.Requested() || s.fate == Finish && !s.Leaving() }

// Resumes reports whether the run was told to end, and the next one resumes from its last checkpoint. Windows then stay open.
func (s State) Resumes() bool { return s.Checkpoints && s.Requested() && !s.Final() }

// Continues reports whether the tasks continue in the next run or in another worker, which then emits their last results.
func (s State) Continues() bool { return s.Resumes() || s.Leaving() || s.Carried() }

// HandsOver reports whether another worker has to complete the end of a topology that ends for good.
func (s State) HandsOver() bool { return s.Final() && s.Leaving() }

// CanRepeat reports whether the next run can repeat work from an earlier checkpoint. When a worker leaves, the others still need checkpoints.
func (s State) CanRepeat() bool { return s.Checkpoints && !s.Final() && !s.Leaving() }

// GaveUp reports whether work was given up, so that no checkpoint may follow.
func (s State) GaveUp() bool { return s.outcome == GiveUp || s.outcome == Expire }

// Overdue reports whether the drain limit is over, and no checkpoint has what is left.
func (s State) Overdue() bool { return s.outcome == Expire }

// LosesResults reports whether the results that tasks still have are lost.
func (s State) LosesResults() bool { return s.Overdue() && !s.Resumes() }

// Carried reports whether the last checkpoint has all that is left.
func (s State) Carried() bool { return s.outcome == Carry }

// TreeLimit returns how long the run waits for pending trees.
func (s State) TreeLimit() time.Duration {
	if s.Leaving() {
		return LeaveWithin
	}
	return s.Limit
}

// CarryLimit returns how long a run that resumes waits for its tuples.
func (s State) CarryLimit() time.Duration {
	if s.awaitsTuples {
		return s.Limit
	}
	return min(CarryAfter, s.Limit)
}

// PollLimit returns how long a run that resumes waits for a spout's call for tuples. A reliable spout would repeat what it was not acked.
func (s State) PollLimit(reliable bool) time.Duration {
	if reliable {
		return s.EndLimit() * 2 / 3
	}
	return s.grace()
}

// CarriesSoon reports whether a run that resumes does not wait for its tuples, and its last checkpoint is not late at some time after the request.
func (s State) CarriesSoon(elapsed time.Duration) bool {
	return !s.awaitsTuples && elapsed < s.CarryLimit()+CarryAfter
}

// EndLimit returns how long a component may take to end by itself.
func (s State) EndLimit() time.Duration {
	if s.outcome >= Expire {
		return min(s.TreeLimit(), StopGrace)
	}
	return s.TreeLimit()
}

// LastChance reports whether a run that resumes has to take a checkpoint now, at some time after the request.
func (s State) LastChance(elapsed time.Duration) bool {
	return s.Resumes() && elapsed >= s.CarryLimit()+s.grace()
}

// CloseLimit returns how long a checkpoint waits for a bolt that is told to close at some time after the request. It leaves time for that
// checkpoint within the drain limit, and gives each stage a chance after one that hangs.
func (s State) CloseLimit(elapsed time.Duration) time.Duration {
	return max(s.EndLimit()-s.grace()-elapsed, s.grace())
}

func (s State) grace() time.Duration { return min(s.EndLimit()/2, StopGrace) }
