// Package sink has the outboxes of transactional sinks (gstorm.Writer). An [Outbox] holds the tuples of one task from their ack until
// they are written; checkpoints store them meanwhile, in groups whose names let the sink skip duplicates. A [Set] is what checkpoints
// need of all outboxes of a worker. It knows a task by [Task].
//
// The target's record is compared with the checkpoint at the start and before each batch (record.go). Refused upserts begin the next
// batch, and the sink holds back later changes of their keys (retry.go). A sink that is a process has the built-in bolt outbox before it,
// and gets the allowed range of the record with its batch.
package sink

import (
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/stored"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/state"
)

// mostKept is how many bytes of tuples an outbox takes behind groups that are not written.
const mostKept = 32 << 20

// largeKept is how many bytes of new tuples ask for a checkpoint. The sink then writes them while the next ones come, and they need less memory.
const largeKept = 8 << 20

// Outbox keeps the tuples of a sink's task until they are written:
//
//	keep     a tuple comes, and can be acked
//	seal     a commit stores the tuples that came since the last one, as groups with names
//	decide   the commit counts, so the groups can be written, one after the other
//	written  the first group is written; the next commit stores that
//
// A checkpoint does not wait for the sink. While groups are left, it stores new tuples as parts, which get their names later. Any goroutine may use an outbox.
type Outbox struct {
	component string // of the sink, as names have it
	index     int    // of the task
	most      int    // tuples in a group
	compares  bool   // the sink has a record; see history
	ordered   bool   // the sink upserts; see Retry
	whole     bool   // see KeepWhole
	corrected bool   // see ExpectCorrection
	snapshots string // see ExpectSnapshots

	timeFields []string // see NoteTimesOf

	mu        sync.Mutex  // guards all below
	own       *sender     // nil before name is called
	senders   []*sender   // also those of former tasks and folders, whose groups this task writes
	next      []*Group    // tuples since the last checkpoint
	sealed    []*Group    // of the last checkpoint, in order; without those that were written
	spent     []*Group    // written since the last checkpoint, which may still be encoding them
	usual     stored.Size // that the next groups will probably have
	ready     int         // how many of these belong to a decided checkpoint
	letters   []string    // IDs of the dead letters among the tuples since the last checkpoint
	gone      []string    // of those in sealed
	batching  batching
	earlier   []*gstorm.Tuple // see Earlier
	withdrawn bool            // see Withdraw; no checkpoint waits for the sink any more
	awaited   bool            // see admit
	trouble   string          // why the last call of the sink has failed; "": it has not
	stalled   time.Time       // see stats.Sink.Since
	succeeded bool            // see stats.Sink.Wrote

	firstWritten timerange.FirstWritten // nil: there are no timeFields; once the run has started, it is replaced and not changed

	Decided chan struct{} // holds one element when groups have become ready
	Room    chan struct{} // holds one element when the outbox may no longer be full
	wrote   chan struct{} // holds one element when a group was written; the coordinator has it
}

// sender is a name under which groups are written.
type sender struct {
	name    string
	next    uint64 // number of the next group
	changed bool   // the state has other groups of it, or a number that is no longer needed
	// snapshots is the last ID of ExpectSnapshots with which its record was compared. A worker that restarts has the same one, and gets no snapshots.
	snapshots string
	history
}

func newOutbox(component string, index int, wrote chan struct{}) *Outbox {
	return &Outbox{component: strings.TrimSuffix(component, gstorm.WriterSuffix), index: index, most: groupTuples, Decided: make(chan struct{}, 1), Room: make(chan struct{}, 1), wrote: wrote}
}

// Component returns the ID of the sink.
func (o *Outbox) Component() string { return o.component }

// name sets the name of the topology's state, after everything was restored. No target has a record of a name that is new.
func (o *Outbox) name(folder string, isNew bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.own = o.sender(fmt.Sprintf("%s/%s/%d", folder, o.component, o.index))
	o.own.compared = isNew
	for _, s := range o.senders {
		if !o.isForeign(s) {
			continue
		}
		s.changed, s.reach = true, unlimited
		if isNew {
			s.recorded = 0
		}
	}
	o.batching.sort()
	for _, p := range o.batching.retryParts() {
		o.earlier = append(o.earlier, p.Tuples()...)
	}
	o.ready = len(o.sealed)
	o.wake()
}

// sender returns the sender with a name.
func (o *Outbox) sender(name string) *sender {
	for _, s := range o.senders {
		if s.name == name {
			return s
		}
	}
	s := &sender{name: name, next: 1}
	o.senders = append(o.senders, s)
	return s
}

// Restore takes over what a task of the sink had at the last checkpoint. It does nothing for nil.
func (o *Outbox) Restore(change *state.Change) error {
	if o == nil {
		return nil
	}
	var names []string
	var value state.Waiting
	if err := json.Unmarshal([]byte(change.Key), &names); err != nil || len(names) != 1 {
		return fmt.Errorf("%s is not the name of a sink", change.Key)
	}
	if err := json.Unmarshal(change.Value, &value); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if value.Open && len(value.Groups) == 1 {
		g, err := readGroup(value.Groups[0])
		if err == nil {
			o.batching.add(part{key: change.Key, Group: g, retry: isRetry(change.Key)})
		}
		return err
	}
	o.firstWritten.Merge(value.WrittenTimes(), o.timeFields)
	s := o.sender(names[0])
	s.next, s.snapshots = value.Next, value.Snapshots
	s.history = history{target: value.Target, since: value.Since, recorded: value.Recorded, written: value.Next - 1 - uint64(len(value.Groups)), reach: value.Next - 1}
	for i, text := range value.Groups {
		g, err := readGroup(text)
		if err != nil {
			return fmt.Errorf("group %d: %w", i, err)
		}
		g.Commit = gstorm.Commit{Writer: s.name, Number: value.Next - uint64(len(value.Groups)-i)}
		o.sealed = append(o.sealed, g)
	}
	return nil
}

// TaskOf returns the index of the task that gets what another run has stored under a sink's name, which ends with the index that the task
// had then.
func TaskOf(key string, tasks int) int {
	digits := strings.TrimSuffix(key[strings.LastIndexByte(key, '/')+1:], `"]`)
	index, _ := strconv.Atoi(digits) // any task can write it
	return max(index, 0) % tasks
}

// Keep adds a tuple. The error is about a value that can't be stored. letter is the ID of the dead letter that the tuple was; "": none.
func (o *Outbox) Keep(t *gstorm.Tuple, failures int, letter string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.openGroup().Add(t, failures); err != nil {
		return err
	}
	if letter != "" {
		o.letters = append(o.letters, letter)
	}
	return nil
}

// KeepRows is Keep for packed rows that have not failed.
func (o *Outbox) KeepRows(source *gstorm.Source, rows packed.Rows) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.whole {
		o.openGroup().AddRows(source, rows, math.MaxInt, math.MaxInt)
		return
	}
	for rows.More() {
		rows = o.openGroup().AddRows(source, rows, o.most, groupBytes)
	}
}

// KeepWhole has a full group end only at BeginBatch, because the batches of the task have whole transactions. It is called before the run starts.
func (o *Outbox) KeepWhole() { o.whole = true }

// BeginBatch is called before the tuples of a batch are kept.
func (o *Outbox) BeginBatch() {
	if o.whole {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.groupWithRoom()
	}
}

// openGroup returns the group that takes the next tuple. The caller holds the lock.
func (o *Outbox) openGroup() *Group {
	if o.whole && len(o.next) > 0 {
		return o.next[len(o.next)-1]
	}
	return o.groupWithRoom()
}

// groupWithRoom returns the last group, or a new one if that is full. The caller holds the lock.
func (o *Outbox) groupWithRoom() *Group {
	if len(o.next) == 0 || o.next[len(o.next)-1].full(o.most) {
		if len(o.next) > 0 {
			o.usual = o.next[len(o.next)-1].Size()
		}
		o.next = append(o.next, &Group{List: stored.NewList(o.usual)})
	}
	return o.next[len(o.next)-1]
}

// Large reports whether the tuples since the last checkpoint need so much memory that there should be another checkpoint. full says that the sink is too
// far behind, so the task must not take more.
func (o *Outbox) Large() (large, full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	size := 0
	for _, g := range o.next {
		size += g.TextLen()
	}
	large = size >= mostKept || size >= largeKept && len(o.sealed) == 0 // a checkpoint behind unwritten groups would store the new tuples twice
	if o.retrySize() >= mostKept && !o.batching.hurry && !o.awaited {
		return large, true
	}
	return large, size+o.batching.size >= mostKept && (o.blocked() || o.batching.backlog && !o.batching.hurry && !o.awaited)
}

// blocked reports whether new tuples have to wait for their names. The caller holds the lock.
func (o *Outbox) blocked() bool { return len(o.sealed) > 0 || o.uncompared() != "" }

// admit has the outbox take tuples whenever it has no groups to write, until the next checkpoint, because that waits for them.
func (o *Outbox) admit() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.awaited = true
	notify.Send(o.Room)
}

// Seal returns what has changed since the last checkpoint; nil: nothing. The result encodes the tuples, which takes a while. It has to be used before
// the next call, and the outbox may be used meanwhile.
func (o *Outbox) Seal(now int64) iter.Seq[state.Change] {
	var changes []sealedValue
	add := func(v sealedValue) { changes = append(changes, v) }
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, g := range o.spent {
		g.Recycle()
	}
	o.spent = nil
	o.next = slices.DeleteFunc(o.next, func(g *Group) bool { return g.Len() == 0 })
	if len(o.next) > 0 {
		o.usual = o.next[0].Size()
	}
	o.batch(now, add)
	for _, g := range o.next {
		g.Commit = gstorm.Commit{Writer: o.own.name, Number: o.own.next}
		o.own.next++
		o.own.changed = true
	}
	o.sealed, o.next, o.awaited = append(o.sealed, o.next...), nil, false
	o.gone, o.letters = append(o.gone, o.letters...), nil
	notify.Send(o.Room)
	if mayDeleteTimes := len(o.firstWritten) > 0 && slices.ContainsFunc(o.senders, func(s *sender) bool { return s.changed && o.isForeign(s) }); mayDeleteTimes {
		o.own.changed = true
	}
	for _, s := range o.senders {
		if !s.changed {
			continue
		}
		v := sealedValue{key: `["` + s.name + `"]`, next: s.next, recorded: s.recorded, since: s.since, target: s.target, snapshots: s.snapshots, firstWritten: o.firstWritten}
		v.groups = slices.DeleteFunc(slices.Clone(o.sealed), func(g *Group) bool { return g.Commit.Writer != s.name })
		s.changed = false
		if len(v.groups) == 0 && o.isForeign(s) && (s.compared || !o.hasHistory(s)) {
			v.deleted = true // nobody uses this name again
		}
		add(v)
	}
	if changes == nil {
		return nil
	}
	return func(yield func(state.Change) bool) {
		for _, v := range changes {
			if !yield(state.Change{State: state.Outbox, Key: v.key, Value: v.text(), Written: now}) {
				return
			}
		}
	}
}

// folder returns how the names begin that belong to the topology's state.
func (o *Outbox) folder() string {
	folder, _, _ := strings.Cut(o.own.name, "/")
	return folder + "/"
}

// TakeReplayed returns the IDs of the dead letters among the tuples that Seal has stored since the last call.
func (o *Outbox) TakeReplayed() (letters []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	letters, o.gone = o.gone, nil
	return letters
}

// decide lets the groups of the last checkpoint be written.
func (o *Outbox) decide() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ready = len(o.sealed)
	o.wake()
}

func (o *Outbox) wake() {
	if len(o.sealed) > 0 {
		notify.Send(o.Decided)
	}
}

// First returns the group that is to be written; nil: there is none now.
func (o *Outbox) First() *Group {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ready == 0 {
		return nil
	}
	return o.sealed[0]
}

// Written removes the first group, because it is written, but for the tuples that come again. why is the reason for these; "": there are none.
// behind reports that the tuples which have piled up meanwhile only wait for a checkpoint now.
func (o *Outbox) Written(why string) (behind bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.sender(o.sealed[0].Commit.Writer)
	s.changed, s.written = true, o.sealed[0].Commit.Number
	if why == "" && len(o.batching.retryParts()) > 0 {
		why = o.trouble
	}
	if o.sealed[0].Spent {
		o.spent = append(o.spent, o.sealed[0])
	}
	o.sealed[0], o.trouble = nil, why
	o.sealed, o.ready = o.sealed[1:], o.ready-1
	if why == "" {
		o.stalled = time.Time{}
	}
	if len(o.sealed) == 0 {
		notify.Send(o.Room)
	}
	notify.Send(o.wrote)
	return len(o.sealed) == 0 && o.batching.backlog
}

// Failed notes why the first group can't be written.
func (o *Outbox) Failed(why string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.trouble = why
}

// busy reports whether there are groups of the last checkpoint that are not written, or a record has to be compared. A target that can't be
// reached does not hold up a run that has nothing for it.
func (o *Outbox) busy() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.withdrawn {
		return false
	}
	return len(o.sealed) > 0 || o.uncompared() != "" && (o.batching.backlog || o.trouble == "")
}

// Behind reports whether there are tuples of the last checkpoint that are not written, with or without a name.
func (o *Outbox) Behind() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.sealed) > 0 || o.batching.backlog
}

// Waiting returns how many tuples are not written although they were to be, and why; "": nothing has failed.
func (o *Outbox) Waiting() (tuples int, why string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, g := range o.sealed {
		tuples += g.Len()
	}
	for _, g := range o.next {
		tuples += g.Failed()
	}
	for _, p := range o.batching.parts {
		if o.batching.backlog || p.retry {
			tuples += p.Len()
		}
	}
	return tuples, o.trouble
}
