package task

import (
	"fmt"
	"strconv"
	"time"

	"github.com/gstorm/gstorm/internal/value/collection"
	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/state"
)

// declareCollections adds the states that are lists, maps or sets.
func (m *Memory) declareCollections(declared map[string]any, ttl map[string]time.Duration) {
	for name, options := range declared {
		if kind := collection.KindOf(options); kind != "" {
			if m.Collections == nil {
				m.Collections, m.Shared = map[string]*state.Collections{}, true
			}
			m.Collections[name] = state.NewCollections(name, kind, ttl[name])
		}
	}
	m.loader = &state.Loader{Table: m.Table, Collections: m.Collections}
}

// FinishRestore completes the states of the tasks. It is called after the last call of Restore, before the tasks run.
func (w *Env) FinishRestore() (err error) {
	for _, t := range w.Own {
		if m := t.Memory; m.loader != nil {
			m.sections.RestoreDeclared(m.loader)
			versions := t.findOutdated()
			if m.obsolete, err = m.loader.Finish(); err != nil {
				return fmt.Errorf("component %q: %w", t.Component.ID, err)
			}
			m.loader, m.obsolete = nil, append(m.obsolete, versions...)
		}
	}
	return w.Spiller.Err()
}

// appendCollections appends the collections of a key, and when each of its states expires. A process needs those times, because asking again
// would copy the collections again. The caller holds Mutex.
func (m *Memory) appendCollections(values []multilang.StateValue, key []byte, now int64) []multilang.StateValue {
	for _, name := range m.Names {
		var expires int64
		if s := m.Collections[name]; s != nil {
			v := multilang.StateValue{State: name}
			v.Value, expires = s.Copy(key, now)
			values = append(values, v)
		} else if plain := m.Table.State(name); plain.At(plain.Find(key), now) != nil {
			expires = plain.Expires(plain.Find(key))
		}
		if expires > 0 {
			if m.Clock != nil { // the process reads the system's clock
				expires += time.Now().UnixMilli() - now
			}
			values = append(values, multilang.StateValue{State: multilang.ExpiresPrefix + name, Value: strconv.AppendInt(nil, expires, 10)})
		}
	}
	return values
}

// collectionChanges is changes for the collections. The caller holds Mutex.
func (m *Memory) collectionChanges(now int64, add func(state.Change)) {
	for _, c := range m.obsolete {
		add(c)
	}
	m.obsolete = nil
	if !m.InUse { // otherwise the current call may have read one that expires now
		for _, s := range m.Collections {
			s.Sweep(now)
		}
		m.ExpireCollections(now)
	}
	for _, s := range m.Collections {
		s.Changes(now, add)
	}
}

// expiryInterval is the least time between two searches for the oldest tuple in flight, in milliseconds.
const expiryInterval = 100

// ExpireCollections frees the collections that have expired. It keeps those that expired after the oldest tuple in flight was handed over,
// because its handler may have read them, and its edits are still to come. The caller holds Mutex.
func (m *Memory) ExpireCollections(now int64) {
	if now < m.expired+expiryInterval && now >= m.expired {
		return
	}
	m.expired = now
	for _, s := range m.Collections {
		if !s.HasExpired(now) {
			continue
		}
		if oldest := m.oldestInFlight(); !oldest.IsZero() && m.Clock == nil {
			s.Expire(min(now, oldest.UnixMilli()))
		} else {
			s.Expire(now)
		}
	}
}
