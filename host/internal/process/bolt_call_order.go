package process

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/multilang"
)

// A function of SQL with gstorm.OrderKey must not let later rows of a key overtake a failed one. Its process knows no keys, and has often
// computed these rows already. So the host withholds their results, and the rows wait behind the failed one, as those do that a bolt with
// state returns. They then pass the process again without arguments, which is no call, and get their withheld results.
//
// The results are in no checkpoint, and end with their process. The function is then called again. So is a step of a flow with that setting,
// whose results are discarded instead.

// withheldResults are those results. The reader and the writer of a session use them.
type withheldResults struct {
	count atomic.Int64
	early []callAnswer // that have overtaken another one, by ID; only the reader uses them

	mu       sync.Mutex
	byRow    map[string][]heldEmit // of waiting calls, by their field row
	inFlight map[uint64]heldEmit   // of calls that the process has, by their ID
}

func newWithheldResults() *withheldResults {
	return &withheldResults{byRow: map[string][]heldEmit{}, inFlight: map[uint64]heldEmit{}}
}

func (w *withheldResults) isEmpty() bool { return w == nil || w.count.Load() == 0 }

func (w *withheldResults) add(call *intake.Tuple, result *heldEmit) {
	row := string(rowOf(call))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byRow[row] = append(w.byRow[row], *result)
	w.count.Add(1)
}

// handOver returns the tuple that the process gets for a call.
func (w *withheldResults) handOver(id uint64, call *gstorm.Tuple) *gstorm.Tuple {
	if w.isEmpty() {
		return call
	}
	row := string(rowOf(&intake.Tuple{Values: call}))
	w.mu.Lock()
	defer w.mu.Unlock()
	results := w.byRow[row]
	if len(results) == 0 {
		return call
	}
	w.inFlight[id] = results[0]
	if w.byRow[row] = results[1:]; len(results) == 1 {
		delete(w.byRow, row)
	}
	return new(redelivery.WithoutArguments(call.Source, row))
}

func (w *withheldResults) take(id uint64) (result heldEmit, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if result, ok = w.inFlight[id]; ok {
		delete(w.inFlight, id)
		w.count.Add(-1)
	}
	return result, ok
}

// reorders reports whether the next answer may be to a call that has to wait, or has waited.
func (s *boltSession) reorders() bool {
	return s.withheld != nil && (s.Redeliveries.Blocking() || !s.withheld.isEmpty())
}

// isBlocked reports whether the first call that an entry in flight stands for has to wait.
func (s *boltSession) isBlocked(t *intake.Tuple) bool {
	for call := range t.Redeliverable() {
		return s.Redeliveries.Blocks(s.KeyOf(call))
	}
	return false
}

type callAnswer struct {
	id    uint64
	cause *acker.Cause // nil: it is an ack
}

// answerCalls handles acks or fails in the order of their calls. With concurrency, libraries only keep the order of the results.
func (s *boltSession) answerCalls(m *multilang.Message, now time.Time) {
	w := s.withheld
	for id, last := m.TupleID, min(m.LastID, s.InFlight.NextID()); id <= last; id++ {
		call, ok := s.InFlight.Get(id)
		if !ok {
			continue
		}
		answer := callAnswer{id: id}
		if m.Command == multilang.Fail {
			answer.cause = s.explainFail(id, &call, now)
		}
		w.early = append(w.early, answer)
	}
	slices.SortFunc(w.early, func(a, b callAnswer) int { return cmp.Compare(a.id, b.id) })
	for ; len(w.early) > 0 && (s.blocks.on || !s.InFlight.HasBefore(w.early[0].id)); w.early = w.early[1:] {
		a := w.early[0]
		if a.cause == nil {
			s.ackCall(a.id, now)
			continue
		}
		s.discard(a.id, a.id)
		s.InFlight.Answer(a.id, a.id, func(id uint64, f *intake.Tuple) { s.failWith(a.cause, id, f) })
	}
}

func (s *boltSession) ackCall(id uint64, now time.Time) {
	if !s.reorders() || !s.defersCall(id) {
		s.ackAll(id, id, now)
	}
}

// defersCall is called before the ack of a call whose result is held. It reports whether the call waits instead.
func (s *boltSession) defersCall(id uint64) bool {
	if result, ok := s.withheld.take(id); ok {
		s.discard(id, id)
		s.held.add(&result, []uint64{id})
	}
	call, _ := s.InFlight.Get(id)
	if call.HadEffects() || !s.isBlocked(&call) {
		return false
	}
	for _, result := range s.held.take(id, id, true) {
		if s.Component.IsSQLFunction() {
			s.withheld.add(&call, &result)
		}
	}
	s.InFlight.Answer(id, id, func(_ uint64, f *intake.Tuple) { s.FailTuple(f, nil, id) })
	return true
}

// givesUpCall makes a dead letter of a failed call at once if its error asks for that, so that it blocks no key. It reports whether it has.
func (s *boltSession) givesUpCall(f *intake.Tuple, cause *acker.Cause) bool {
	if s.withheld == nil || f.Again == nil {
		return false
	}
	call := *f.Again
	call.Failures++
	if !s.GiveUpAtOnce(call, &f.Lineage, cause) {
		return false
	}
	f.Input.CountFailed()
	s.Answers.Release(f)
	return true
}
