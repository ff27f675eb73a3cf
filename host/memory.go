package host

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/cell"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/state"
)

// memory is what a task remembers: a bolt's states by key, what a gstorm.Keeper keeps, or where a spout is in its source. It outlives the
// task's processes, and with a committer the run.
type memory struct {
	name string // of the position of a child process

	names  []string // of the states, sorted
	timers *timers  // nil: the component has none

	// shared is set if timers or another component use table during the calls of its bolt. Otherwise a bolt in Go writes to table without mu:
	// only commits use it too, and they hold task.acting. It is set before the tasks run.
	shared bool

	mu    sync.Mutex   // guards table, key and timers
	table *state.Table // nil: the component declares no state
	key   []byte       // scratch memory
	now   int64        // when a bolt in Go began its current batch, in milliseconds since 1970

	teller gstorm.Teller // what others read of a bolt without a table; nil: nothing
	keeper gstorm.Keeper // nil: the bolt is none, or its tasks do not have the keys for themselves
	keyed  bool          // a key belongs to one task

	// positions are where a spout's source is, by name. A child process has one position, whose name is the number of the task. The goroutine
	// that holds committer.gate uses them, or the spout's loop before it runs.
	positions map[string]json.RawMessage
	at        json.RawMessage // the position of a child process; nil: it has told none
	spout     *offsets        // nil: the spout is a child process, or has no positions
	stored    []state.Change  // of the last commit, for keeper; nil after the start
	outbox    *outbox         // nil: the component is no gstorm.Writer, or nothing is committed
	ended     bool            // the last commit says that the component has ended, see task.noteEnd
}

// newMemory returns the memory of a new task.
func newMemory(c *plan.Component, index int) *memory {
	m := &memory{name: strconv.Itoa(index), keyed: hasKeys(c)}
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
		}
	}
	m.names = slices.Sorted(maps.Keys(ttl))
	if c.HasTimers() {
		ttl[gstorm.Timers], ttl[state.Deferred] = 0, 0
	}
	m.table = state.NewTable(ttl)
	return m
}

// hasKeys reports whether all tuples of a key come to one task of a component.
func hasKeys(c *plan.Component) bool {
	return len(c.TaskIDs) == 1 || !slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool {
		return in.Grouping != gstorm.FieldsGrouping && in.Grouping != gstorm.Global
	})
}

// stateFeature returns the feature of the protocol that a child process is offered because of state and commits; "": none.
func (t *task) stateFeature() string {
	switch {
	case t.memory.table != nil:
		return multilang.FeatureState
	case t.component.Kind == gstorm.BoltKind && t.worker.commits != nil:
		return multilang.FeatureFlush
	case t.component.Kind == gstorm.SpoutKind && t.worker.whole:
		return multilang.FeaturePosition
	}
	return ""
}

// get returns the states of the keys that a child process asks for.
func (m *memory) get(asked *multilang.Message) ([][]multilang.StateValue, error) {
	var keys []json.RawMessage
	if err := json.Unmarshal(asked.Params, &keys); err != nil {
		return nil, fmt.Errorf("a get without keys: %w", err)
	}
	now := time.Now().UnixMilli()
	values := make([][]multilang.StateValue, len(keys))
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, text := range keys {
		key, err := state.Key(m.key[:0], text)
		if err != nil {
			return values, fmt.Errorf("a get of the key %s: %w", text, err)
		}
		m.key = key
		for _, name := range m.names {
			if value, ok := m.table.Get(name, key, now).(json.RawMessage); ok {
				values[i] = append(values[i], multilang.StateValue{State: name, Value: value})
			}
		}
	}
	return values, nil
}

// put stores a state that a child process has changed.
func (m *memory) put(changed *multilang.Message) error {
	if changed.Invalid != nil {
		return fmt.Errorf("state %q: %w", changed.Name, changed.Invalid)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	key, err := state.Key(m.key[:0], changed.ID)
	if err != nil {
		return fmt.Errorf("state %q: the key %s: %w", changed.Name, changed.ID, err)
	}
	m.key = key
	if !slices.Contains(m.names, changed.Name) {
		return fmt.Errorf("state %q is not declared", changed.Name)
	}
	var value any
	if changed.Tuple != nil {
		value = json.RawMessage(changed.Tuple)
	}
	m.table.Put(changed.Name, key, value, time.Now().UnixMilli())
	return nil
}

// position returns where a child process is to go on; nil: where it begins.
func (m *memory) position() json.RawMessage {
	if m.at != nil {
		return m.at
	}
	return m.positions[m.name]
}

// changes calls add with all that has changed since the last call.
func (m *memory) changes(now int64, add func(state.Change)) error {
	if m.outbox != nil {
		m.outbox.seal(now, add)
	}
	if m.spout != nil {
		positions, err := m.spout.positions()
		if err != nil {
			return fmt.Errorf("positions: %w", err)
		}
		for name, at := range positions {
			m.moved(name, at, now, add)
		}
	}
	if m.at != nil {
		m.moved(m.name, m.at, now, add)
	}
	if m.keeper != nil {
		err := guard.Call(func() error {
			return m.keeper.SaveState(func(key string, value json.RawMessage) { add(state.Change{Key: key, Value: value, Written: now}) })
		})
		if err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.table == nil {
		return nil
	}
	return m.table.Changes(now, add)
}

// moved adds a position, unless it is as before.
func (m *memory) moved(name string, at json.RawMessage, now int64, add func(state.Change)) {
	if bytes.Equal(m.positions[name], at) {
		return
	}
	if m.positions == nil {
		m.positions = map[string]json.RawMessage{}
	}
	m.positions[name] = at
	add(state.Change{Key: name, Value: at, Written: now})
}

// resume gives a component in Go what it had at the last commit. It is called after Open.
func (m *memory) resume(component any) error {
	if spout, ok := component.(gstorm.Positioned); ok {
		m.spout = &offsets{spout: spout}
		if len(m.positions) > 0 {
			if err := guard.Call(func() error { return spout.Seek(m.positions) }); err != nil {
				return fmt.Errorf("go on where the last run has ended: %w", err)
			}
		}
	}
	if m.keeper, _ = component.(gstorm.Keeper); m.keeper == nil || !m.keyed {
		m.keeper = nil
		return nil
	}
	for i := range m.stored {
		c := &m.stored[i]
		if err := guard.Call(func() error { return m.keeper.RestoreState(c.Key, c.Value) }); err != nil {
			return fmt.Errorf("restore the state of key %s: %w", c.Key, err)
		}
	}
	m.stored = nil
	return nil
}

// text returns the JSON text of a state; nil: it has no value. It holds the lock for it, because the bolt uses the memory of values again.
func (m *memory) text(name string, key []byte) (json.RawMessage, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch value := m.table.Get(name, key, time.Now().UnixMilli()).(type) {
	case nil:
		return nil, nil
	case json.RawMessage:
		return value, nil
	default:
		return cell.Marshal(value)
	}
}
