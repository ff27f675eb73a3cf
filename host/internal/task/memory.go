package task

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/eviction"
	"github.com/gstorm/gstorm/host/internal/offsets"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/host/internal/stored"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/value/cell"
	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/state"
)

// Memory is the state of a task: a bolt's states by key, what a gstorm.Keeper keeps, or where a spout is in its source. It outlives the
// task's processes, and with checkpoints the run.
type Memory struct {
	name string // of the offset of a child process

	Clock  *clock.Manual // by which values expire; nil: the system's clock
	Names  []string      // of the states, sorted
	Timers *Timers       // nil: the component has none

	// ShortestTTL is the shortest time to live of the states; 0: none has one.
	ShortestTTL time.Duration
	// Loaded counts the bytes of the values that child processes have asked for. Grown counts by how much they have enlarged values, without small
	// ones. Their caches have grown by at most the sum.
	Loaded, Grown atomic.Int64

	// Shared is set if timers or another component use table during the calls of its bolt. Otherwise a bolt in Go writes to table without mu:
	// only checkpoints use it too, and they close Task.Gate. It is set before the tasks run.
	Shared bool
	// InUse is set while a bolt in Go reads table outside of its gate.
	InUse  bool
	untidy bool // a checkpoint was taken then

	Mutex sync.Mutex   // guards table, key and timers
	Table *state.Table // nil: the component declares no state
	key   []byte       // scratch memory
	Now   int64        // when a bolt in Go began its current batch, in milliseconds since 1970

	// Collections has the states that are lists, maps or sets, by name; nil: there are none. Mutex guards them and the fields below.
	Collections    map[string]*state.Collections
	loader         *state.Loader  // nil after the restore
	obsolete       []state.Change // for the next checkpoint, see state.Loader.Finish; also the new versions
	expired        int64          // when ExpireCollections last ran
	oldestInFlight func() time.Time

	eviction *eviction.Member                // nil: the state does not spill
	measured atomic.Pointer[eviction.Member] // the same, for other goroutines
	bolt     gstorm.Bolt                     // nil: the component is no bolt in Go
	spills   bool                            // it is a spill.Keeper that has a disk
	warned   bool                            // the log names a state that can't

	versions map[string]int // the stored ones, by the name of the state
	outdated []outdated     // what Migrate has to convert

	Teller gstorm.Teller // what others read of a bolt without a table; nil: nothing
	keeper keeper        // nil: the component is none, or its tasks do not have the keys for themselves
	keyed  bool          // a key belongs to one task

	// positions are where a spout's source is, by name. A child process has one offset, whose name is the number of the task. The goroutine
	// that holds the gate of checkpoints uses them, or the spout's loop before it runs.
	positions map[string]json.RawMessage
	discarded []string        // the keys of stored values that the next checkpoint deletes
	reloads   bool            // the spout replaces stored lookup tables
	Offset    json.RawMessage // the offset of a child process; nil: it has told none
	Offsets   *offsets.Reader // nil: the spout is a child process, or has no offsets
	stored    stored.Kept     // for keeper
	sections  stored.Sections // for keeper and Table
	Outbox    *sink.Outbox    // nil: the component is no gstorm.Writer, or nothing is checkpointed
	ended     bool            // the last checkpoint says that the component has ended, see noteEnd
}

// keeper is a gstorm.Keeper or a history.Reloader.
type keeper interface {
	SaveState(put func(key string, value json.RawMessage)) error
	RestoreState(key string, value json.RawMessage) error
}

// newMemory returns the memory of a new task.
func newMemory(c *plan.Component, index int) *Memory {
	m := &Memory{name: strconv.Itoa(index), keyed: hasKeys(c)}
	declared, ok := c.Config[gstorm.States].(map[string]any)
	if !ok || c.Kind != gstorm.BoltKind {
		return m
	}
	ttl := map[string]time.Duration{}
	for name, options := range declared {
		ttl[name] = 0
		if o, ok := options.(map[string]any); ok && o["ttl"] != nil {
			d, _, _ := gstorm.Config(o).Seconds("ttl") // Validate has checked it
			ttl[name] = d
			m.ShortestTTL = min(d, cmp.Or(m.ShortestTTL, d))
		}
	}
	m.Names = slices.Sorted(maps.Keys(ttl))
	if c.HasTimers() {
		ttl[state.Deferred] = 0
	}
	m.Table = state.NewTable(ttl)
	m.declareCollections(declared, ttl)
	m.versions = map[string]int{}
	return m
}

// spillDeclared lets the declared states of a new task spill.
func (t *Task) spillDeclared() {
	m, s := t.Memory, t.Env.Spiller
	if s == nil || len(m.Names) == 0 {
		return
	}
	for _, name := range m.Names {
		m.Table.State(name).SpillTo(s.Disk())
	}
	t.hold(m.Table)
	for _, c := range m.Collections {
		c.SpillTo(s.Disk())
		t.hold(c)
	}
	if m.Collections != nil {
		m.loader.SpillTo(s.Disk())
		m.loader.MakeRoom = s.MakeRoom
		t.hold(m.loader)
	}
}

// SpillKept lets the state of a built-in bolt spill, if it is a spill.Keeper. It is called before the restore.
func (t *Task) SpillKept(bolt gstorm.Bolt) {
	t.Memory.bolt = bolt
	t.SpillOwn(bolt)
}

// MakeRoom evicts the state of a spout if necessary, and reports whether the spout may add to it. It is called inside the gate.
func (t *Task) MakeRoom() bool { return t.Memory.eviction.Admits(t.Ending()) }

// SpillOwn is SpillKept for a spout or a bolt.
func (t *Task) SpillOwn(component any) {
	m, s := t.Memory, t.Env.Spiller
	if k, ok := component.(spill.Keeper); ok && s != nil && Concurrency(t.Component) == 1 {
		k.SpillTo(s.Disk(), t.Env.Checkpoints != nil && m.keyed)
		m.stored.SpillTo(s.Disk())
		t.hold(k, &m.stored)
		m.eviction.Unsaved, m.spills = !m.keyed, true
	}
}

func (t *Task) hold(holders ...spill.Holder) {
	m := t.Memory
	if m.eviction == nil {
		m.eviction = t.Env.Spiller.Add(t, &m.Mutex)
		m.measured.Store(m.eviction)
	}
	m.eviction.Holders = append(m.eviction.Holders, holders...)
}

// BeforeEviction implements eviction.Task.
func (t *Task) BeforeEviction() bool {
	m := t.Memory
	if t.Env.Checkpoints == nil && m.Table != nil {
		now := m.Clock.Now().UnixMilli()
		m.Table.DiscardChanges(now)
		m.collectionChanges(now, func(state.Change) {})
	}
	return !t.Outdated() // a migration has the places of its values
}

// AfterEviction implements eviction.Task.
func (t *Task) AfterEviction() {
	if m := t.Memory; m.Table != nil && !m.warned {
		if name, change := m.Table.Unevictable(); name != "" {
			m.warned = true
			t.Log.Warn(fmt.Sprintf("state %q has values that stay in memory, because they would come back from disk as others: %s", name, change))
		}
	}
}

// Holdings calls add with what the task keeps in memory whatever the budget, and how many there are; 0: that is not known. The task must not be running.
func (t *Task) Holdings(add func(what, fix string, n int)) {
	m := t.Memory
	if m.Timers != nil && m.Timers.deferred > 0 {
		add("tuples that wait for a timer of their key", "look for the source or the failing tuple that holds back the watermark", m.Timers.deferred)
	}
	if m.Timers != nil && m.eviction == nil && m.Timers.table.Len() > 0 {
		add("keys with timers", "set fewer or shorter timers, or use a state with a ttl", m.Timers.table.Len())
	}
	if m.Table != nil {
		if name, change := m.Table.Unevictable(); name != "" {
			add(fmt.Sprintf("values of the state %q", name), change, m.Table.Len())
		}
	}
	if k, ok := m.bolt.(spill.Keeper); ok && m.spills {
		if resident, _ := k.Resident(); resident > 2*t.Env.Spiller.Disk().Resident() {
			add("MB of state", "look for tuples with Go structs, and for many that are out of order", int(resident>>20))
		}
		return
	}
	if _, keeps := m.bolt.(gstorm.Keeper); !keeps {
		return
	}
	n := m.stored.Len()
	if counter, ok := m.bolt.(interface{ Keys() int }); ok {
		n += counter.Keys()
	}
	add("keys", "keep them for a shorter time, or use standard SQL, a built-in bolt or declared state, which spill", n)
}

// hasKeys reports whether all tuples of a key come to one task of a component.
func hasKeys(c *plan.Component) bool {
	return len(c.TaskIDs) == 1 || c.Lockstep() || !slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool {
		return in.Grouping != gstorm.FieldsGrouping && in.Grouping != gstorm.Global
	})
}

// StateFeature returns the feature of the protocol that a child process is offered because of state and checkpoints; "": none.
func (t *Task) StateFeature() string {
	switch {
	case t.Memory.Table != nil:
		return multilang.FeatureState
	case t.Component.Kind == gstorm.BoltKind: // also without checkpoints, because the answer shows whether it collects batches
		return multilang.FeatureFlush
	case t.Component.Kind == gstorm.SpoutKind && t.Env.Atomic:
		return multilang.FeaturePosition
	}
	return ""
}

// Get returns the states of the keys that a child process asks for.
func (m *Memory) Get(asked *multilang.Message) ([][]multilang.StateValue, error) {
	var keys []json.RawMessage
	if err := json.Unmarshal(asked.Params, &keys); err != nil {
		return nil, fmt.Errorf("a get without keys: %w", err)
	}
	now := m.Clock.Now().UnixMilli()
	values := make([][]multilang.StateValue, len(keys))
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	for i, text := range keys {
		key, err := state.Key(m.key[:0], text)
		if err != nil {
			return values, fmt.Errorf("a get of the key %s: %w", text, err)
		}
		m.key = key
		for _, name := range m.Names {
			if value, ok := m.Table.Get(name, key, now).(json.RawMessage); ok {
				values[i] = append(values[i], multilang.StateValue{State: name, Value: value})
			}
		}
		if m.Collections != nil {
			values[i] = m.appendCollections(values[i], key, now)
		}
		for _, v := range values[i] {
			m.Loaded.Add(int64(len(v.Value)))
		}
	}
	return values, nil
}

// IsEmpty reports whether it is certain that no key has a value of a declared state, in memory or spilled.
func (m *Memory) IsEmpty() bool {
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	hasSpilled := func(name string) bool { return m.Table.State(name).HasSpilled() }
	hasNoneInMemory := m.Table != nil && m.Table.Len() == 0 && m.Collections == nil
	return hasNoneInMemory && !slices.ContainsFunc(m.Names, hasSpilled)
}

// smallValue is the size below which the limit in keys is enough for a cache, so that Put need not look up the former value.
const smallValue = 256

// Put is a state that a child process has changed.
type Put struct {
	Name  string
	Key   []byte // as the process has written it
	Value []byte // JSON text; empty: the value is deleted
}

// Put stores changed states, in order. It returns an error for each one that it could not store. now is the time of Clock, in milliseconds since 1970.
func (m *Memory) Put(now int64, puts ...Put) (errs []error) {
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	if m.Table != nil {
		m.Table.Prefetch(len(puts), func(i int) (string, []byte) { return puts[i].Name, puts[i].Key })
	}
	for i := range puts {
		if err := m.put(&puts[i], now); err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

func (m *Memory) put(changed *Put, now int64) error {
	key, err := state.Key(m.key[:0], changed.Key)
	if err != nil {
		return fmt.Errorf("state %q: the key %s: %w", changed.Name, changed.Key, err)
	}
	m.key = key
	if !slices.Contains(m.Names, changed.Name) {
		return fmt.Errorf("state %q is not declared", changed.Name)
	}
	if s := m.Collections[changed.Name]; s != nil {
		m.ExpireCollections(now)
		m.Grown.Add(int64(len(changed.Value)))
		return s.Put(key, changed.Value, now)
	}
	if len(changed.Value) >= smallValue {
		former, _ := m.Table.Get(changed.Name, key, now).(json.RawMessage)
		m.Grown.Add(int64(len(changed.Value) - len(former)))
	}
	m.Table.State(changed.Name).PutText(key, changed.Value, now)
	return nil
}

// ResumeOffset returns where a child process is to continue; nil: where it begins.
func (m *Memory) ResumeOffset() json.RawMessage {
	if m.Offset != nil {
		return m.Offset
	}
	return m.positions[m.name]
}

// changes calls add with all that has changed since the last call.
func (m *Memory) changes(now int64, add func(state.Change), later func(iter.Seq[state.Change])) error {
	if m.Outbox != nil {
		later(m.Outbox.Seal(now))
	}
	for _, name := range m.discarded {
		add(state.Change{Key: name, Written: now})
	}
	m.discarded = nil
	if m.Offsets != nil {
		positions, err := m.Offsets.Positions()
		if err != nil {
			return fmt.Errorf("positions: %w", err)
		}
		for name, at := range positions {
			m.moved(name, at, now, add)
		}
	}
	if m.Offset != nil {
		m.moved(m.name, m.Offset, now, add)
	}
	if m.keeper != nil {
		err := guard.Call(func() error {
			put := func(key string, value json.RawMessage) { add(state.Change{Key: key, Value: value, Written: now}) }
			if k, can := m.keeper.(lateSaver); can {
				later(changesOf(k.SaveStateLater(put), now))
				return nil
			}
			return m.keeper.SaveState(put)
		})
		if err != nil {
			return err
		}
	}
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	defer m.eviction.Checkpointed()
	if m.Table == nil {
		return nil
	}
	m.collectionChanges(now, add)
	if m.Timers != nil {
		put := func(key string, text json.RawMessage) {
			add(state.Change{State: gstorm.Timers, Key: key, Value: text, Written: now})
		}
		if err := m.Timers.table.Changes(put); err != nil {
			return err
		}
	}
	if m.untidy = m.InUse; m.InUse {
		return m.Table.ChangesInUse(add)
	}
	return m.Table.Changes(now, add)
}

// lateSaver is a gstorm.Keeper that can encode some values while its task continues.
type lateSaver interface {
	// SaveStateLater is SaveState for some keys, and returns the others; nil: there are none. Any goroutine may read the result.
	SaveStateLater(put func(key string, value json.RawMessage)) iter.Seq2[string, json.RawMessage]
}

// changesOf returns the changes for the result of a lateSaver.
func changesOf(values iter.Seq2[string, json.RawMessage], now int64) iter.Seq[state.Change] {
	if values == nil {
		return nil
	}
	return func(yield func(state.Change) bool) {
		values(func(key string, value json.RawMessage) bool {
			return yield(state.Change{Key: key, Value: value, Written: now})
		})
	}
}

// Tidy does what the last checkpoint has left out, if it was taken during a call of the bolt. The bolt calls it between two calls.
func (m *Memory) Tidy() {
	if m.untidy {
		m.Mutex.Lock()
		defer m.Mutex.Unlock()
		m.untidy = false
		m.Table.Tidy(m.Clock.Now().UnixMilli())
	}
}

// moved adds an offset, unless it is as before.
func (m *Memory) moved(name string, at json.RawMessage, now int64, add func(state.Change)) {
	if bytes.Equal(m.positions[name], at) {
		return
	}
	if m.positions == nil {
		m.positions = map[string]json.RawMessage{}
	}
	m.positions[name] = at
	add(state.Change{Key: name, Value: at, Written: now})
}

// resume gives a component in Go what it had at the last checkpoint. It is called after Open, and calls restored after each value.
func (m *Memory) resume(component any, restored func() error) error {
	if spout, ok := component.(gstorm.Positioned); ok {
		m.Offsets = offsets.Of(spout)
		if len(m.positions) > 0 {
			if err := guard.Call(func() error { return spout.Seek(m.positions) }); err != nil {
				return fmt.Errorf("seek to the stored offsets: %w", err)
			}
		}
	}
	m.keeper, _ = component.(gstorm.Keeper)
	if reloader, ok := component.(history.Reloader); ok {
		m.keeper = reloader
	}
	if m.keeper == nil || !m.keyed {
		m.keeper = nil
		return nil
	}
	err := m.stored.Take(func(key string, value json.RawMessage) error {
		if err := guard.Call(func() error { return m.keeper.RestoreState(key, value) }); err != nil {
			return fmt.Errorf("restore the state of key %s: %w", key, err)
		}
		return cmp.Or(m.eviction.MakeRoom(len(key)+len(value)), restored())
	})
	if err == nil {
		err = m.sections.RestoreBuiltin(component, m.spills)
	}
	if r, ok := component.(spill.Restorer); ok && err == nil {
		err = guard.Call(r.Restored)
	}
	return err
}

// Text returns the JSON text of a state; nil: it has no value. It holds the lock for it, because the bolt uses the memory of values again.
func (m *Memory) Text(name string, key []byte) (json.RawMessage, error) {
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	if name == gstorm.Timers && m.Timers != nil {
		return m.Timers.table.Text(string(key))
	}
	if s := m.Collections[name]; s != nil {
		text := s.Text(key, m.Clock.Now().UnixMilli())
		return text, m.eviction.Err()
	}
	switch value := m.Table.Peek(name, key, m.Clock.Now().UnixMilli()).(type) {
	case nil:
		return nil, m.eviction.Err()
	case json.RawMessage:
		return value, nil
	default:
		return cell.Marshal(value)
	}
}
