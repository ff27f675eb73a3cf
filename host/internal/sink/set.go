package sink

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/state"
)

const (
	// remindAfter is how long a checkpoint waits for a sink before that is logged.
	remindAfter = 10 * time.Second
	// failureInterval is how often a checkpoint that waits checks whether the sink fails.
	failureInterval = 250 * time.Millisecond
	// roundsForLetters is how many checkpoints follow the last attempt at the end: one has the dead letter, and one writes it to a sink.
	roundsForLetters = 2
)

// Task is what checkpoints need of the task that writes an outbox.
type Task interface {
	// Stored is called when a checkpoint is complete.
	Stored()
	// Stopped reports whether the task has ended.
	Stopped() bool
	// ConsumersFail reports whether a bolt that writes what the task emits has failed tuples.
	ConsumersFail() bool
}

// Set is the transactional sinks of one worker. The coordinator of checkpoints calls its methods, unless they say otherwise.
type Set struct {
	ends    *drain.Control
	members []member
	wrote   chan struct{} // holds one element when a group was written
	hurried chan struct{} // closed by hurry
	givenUp bool          // the run ends, and there was a group that could not be written
	rounds  int           // checkpoints since the last call of BeginStage that had tuples for sinks
}

type member struct {
	outbox   *Outbox
	reporter *report.Reporter
	task     Task
}

// NewSet returns an empty set.
func NewSet(ends *drain.Control) *Set {
	return &Set{ends: ends, wrote: make(chan struct{}, 1), hurried: make(chan struct{})}
}

// Add returns the outbox for a task that runs sink. compares says that the sink has a record. It is called before the run starts.
func (s *Set) Add(r *report.Reporter, task Task, writer gstorm.Writer, compares bool) *Outbox {
	o := newOutbox(r.Component.ID, r.Index, s.wrote)
	o.compares = compares
	o.ordered = sinkorder.KindOf(writer) == sinkorder.Upserts
	if r.Component.Implementation.Name == "outbox" {
		o.most = codeTuples
	} else if w, is := writer.(largeGroupWriter); is && w.TakesLargeGroups() {
		o.most = largeGroupTuples
	}
	if sizer, ok := writer.(gstorm.GroupSizer); ok {
		age, bytes := sizer.GroupSize()
		o.batching = batching{age: age.Milliseconds(), bytes: min(bytes, mostKept)}
	}
	s.members = append(s.members, member{o, r, task})
	return o
}

// Name gives the outboxes the stored ID of the topology's state, which is JSON. If there is none, it makes one that no other topology
// has, and returns the change that stores it.
func (s *Set) Name(stored string) (changes []state.Change) {
	if len(s.members) == 0 {
		return nil
	}
	var name string
	if err := json.Unmarshal([]byte(stored), &name); err != nil || name == "" {
		const letters = "abcdefghijkmnpqrstuvwxyz23456789"
		for range 10 {
			name += string(letters[rand.IntN(len(letters))]) // not by Options.Seed, which several topologies may have
		}
		changes = append(changes, state.Change{Key: state.FolderID, Value: json.RawMessage(`"` + name + `"`), Written: time.Now().UnixMilli()})
	}
	for _, m := range s.members {
		m.outbox.name(name, changes != nil)
	}
	return changes
}

// Decide lets the sinks write what the last checkpoint has for them.
func (s *Set) Decide() {
	for _, m := range s.members {
		m.outbox.decide()
		m.task.Stored()
	}
}

// writing returns a sink that has not written all of the last checkpoint; nil: there is none.
func (s *Set) writing() *member {
	for i := range s.members {
		if s.members[i].outbox.busy() {
			return &s.members[i]
		}
	}
	return nil
}

// Behind reports whether a sink has not written all tuples of the last checkpoint, including those that have no name yet.
func (s *Set) Behind() bool {
	return slices.ContainsFunc(s.members, func(m member) bool { return m.outbox.Behind() })
}

// Busy reports whether a sink has not written all of the last checkpoint.
func (s *Set) Busy() bool { return s.writing() != nil }

// Await blocks until everything of the last checkpoint is written. It returns false if that is not to be expected: ctx or the sink has
// ended, or the run ends and a sink keeps failing. A slow sink has as much time as it needs, unless a drain was requested.
// If no later run would write its tuples, a failing sink is awaited too, up to the cluster's limit. Meanwhile Await calls waits now and then,
// with a function that describes the wait. With carry set, a failing sink is waited for no longer than tuples are.
func (s *Set) Await(ctx context.Context, carry bool, waits func(what func() string) time.Duration) bool {
	if !s.Busy() {
		return true
	}
	remind := time.NewTimer(remindAfter)
	defer remind.Stop()
	limit := time.NewTimer(time.Hour)
	limit.Stop()
	look := time.NewTicker(failureInterval)
	defer look.Stop()
	hurried, failing := s.hurried, false
	for began := time.Now(); !s.givenUp; {
		m := s.writing()
		if m == nil {
			return true
		}
		if m.task.Stopped() {
			return false // the next run writes what has come at its end
		}
		select {
		case <-look.C:
			failing = failing || m.fails()
			s.givenUp = failing && (carry && s.ends.UntilCarrying() <= 0 || s.ends.State().HandsOver())
			waits(func() string {
				tuples, why := m.trouble()
				return strings.TrimSuffix(fmt.Sprintf("%s: it has %s to write (%s)", m.outbox.component, stats.Quantity(tuples, "tuple"), why), " ()")
			})
		case <-s.wrote:
			failing = false
			if hurried == nil {
				limit.Reset(s.ends.State().EndLimit())
			}
		case <-hurried:
			hurried = nil
			limit.Reset(s.ends.State().EndLimit())
		case <-limit.C:
			if s.ends.State().Leaving() || !s.ends.State().Final() {
				s.givenUp = failing || s.ends.State().Requested()
			}
			limit.Reset(s.ends.State().EndLimit())
		case <-remind.C:
			remind.Reset(time.Minute)
			tuples, why := m.trouble()
			m.reporter.Log.Warn(fmt.Sprintf("a checkpoint has waited %s for this sink, which has %s to write", time.Since(began).Round(time.Second), stats.Quantity(tuples, "tuple")), slog.String("error", why))
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// fails reports whether the last attempt to write has failed.
func (m *member) fails() bool {
	_, why := m.outbox.Waiting()
	return why != "" || m.task.ConsumersFail()
}

// trouble returns how many tuples the sink has not written although it was to, and the last error; "": there was none.
func (m *member) trouble() (tuples int, why string) {
	tuples, why = m.outbox.Waiting()
	why = strings.Join(strings.Fields(why), " ")               // drivers put the reason on a later line
	for _, consumers := range m.reporter.Component.Consumers { // they write what an outbox before them emits
		for _, c := range consumers {
			if errors := m.reporter.Reports.Errors(c.Component); why == "" && len(errors) > 0 {
				why = errors[len(errors)-1].Message
			}
		}
	}
	return tuples, report.SummaryLine(why)
}

// Hurry says that the run ends, so that await does not block for ever. The worker calls it once.
func (s *Set) Hurry() { close(s.hurried) }

// EndBatching has the next checkpoints hand over all tuples, also to sinks that want larger groups. Any goroutine may call it.
func (s *Set) EndBatching() {
	for _, m := range s.members {
		m.outbox.hurry()
	}
}

// Admit says that the next checkpoint waits until no tuple is in flight. An outbox whose backlog waits for that checkpoint takes them.
func (s *Set) Admit() {
	for _, m := range s.members {
		m.outbox.admit()
	}
}

// BeginStage records that another stage of bolts is about to end.
func (s *Set) BeginStage() { s.rounds = 0 }

// MoreToWrite reports whether another checkpoint has to follow at the end, because the one that was just sealed has tuples for sinks.
// Tuples that they keep refusing while the run is ending are left.
func (s *Set) MoreToWrite(ending bool) bool {
	if !s.Behind() || s.givenUp {
		return false
	}
	if ending {
		s.rounds++
	}
	return s.rounds < redelivery.FinalAttempts+roundsForLetters
}

// Healthy reports whether no sink has failed its last write or was given up. What they have left is then only the latest of a backlog.
func (s *Set) Healthy() bool {
	return !s.givenUp && !slices.ContainsFunc(s.members, func(m member) bool { return m.fails() })
}

// Unwritten returns an error if sinks have tuples left. Any goroutine may call it.
func (s *Set) Unwritten() error {
	failing := slices.DeleteFunc(slices.Clone(s.members), func(m member) bool { _, why := m.trouble(); return why == "" })
	for _, m := range slices.Concat(failing, s.members) { // the others may only wait for these
		if tuples, why := m.trouble(); tuples > 0 {
			if why != "" {
				why = " (" + why + ")"
			}
			left := "the next run writes what is left first; with " + gstorm.RetryMax + ", a row that the target keeps refusing becomes a dead letter"
			if s.ends.State().Final() {
				left = "what is left is only in its last checkpoint, because the topology has ended"
			}
			return fmt.Errorf("bolt %q has not written %s%s: %s", m.outbox.component, stats.Quantity(tuples, "tuple"), why, left)
		}
	}
	return nil
}
