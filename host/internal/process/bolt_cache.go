package process

import (
	"fmt"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/multilang"
)

// A process with state has a cache of it. This file has the host's side of that cache: it evicts, loads and stores values.

const (
	// cacheLookEvery is the shortest time between two evictions, so that keys in constant use stay cached whatever their size.
	cacheLookEvery = 250 * time.Millisecond
	// reloadsToWarn is how many times its size a cache loads before the log says that it is too small.
	reloadsToWarn = 8
)

// generations decides when the state cache of a process begins a new generation. The process then evicts the keys that it has not used in the
// last one. So it holds the keys of two generations, each of which ends when it has added half of the limit, or its first values have expired.
type generations struct {
	limit int64         // in bytes
	ttl   time.Duration // 0: no value expires
	began time.Time
	size  int64 // the count of bytes when it began
}

// next reports whether a new generation begins. size counts the bytes that the cache has got.
func (g *generations) next(now time.Time, size int64) (begins, full bool) {
	g.size = min(g.size, size) // values have become smaller
	full = size-g.size >= g.limit/2
	if !full && (g.ttl == 0 || now.Sub(g.began) < g.ttl) {
		return false, false
	}
	g.began, g.size = now, size
	return true, full
}

// limitCache has the process evict keys from its state cache, until it ends.
func (s *boltSession) limitCache() {
	if !s.p.Extension().Has(multilang.FeatureEvict) || s.Env.Manual != nil { // a test harness turns the cache off
		return
	}
	m := s.Memory
	loadedBefore, warned := m.Loaded.Load(), false
	g := generations{limit: s.Settings.CacheBytes, ttl: m.ShortestTTL, began: time.Now(), size: loadedBefore + m.Grown.Load()}
	ticker := time.NewTicker(cacheLookEvery)
	defer ticker.Stop()
	for {
		select {
		case <-s.p.Done():
			return
		case <-ticker.C:
		}
		begins, full := g.next(time.Now(), m.Loaded.Load()+m.Grown.Load())
		if !begins {
			continue
		}
		s.mu.Lock()
		s.urgent = multilang.AppendEvict(s.urgent)
		s.mu.Unlock()
		s.WakeUp()
		if loaded := m.Loaded.Load() - loadedBefore; full && !warned && loaded > reloadsToWarn*g.limit {
			warned = true
			s.Log.Warn(fmt.Sprintf("the process has loaded %d MB of state into its cache of %d MB: if the bolt is too slow, raise %s", loaded>>20, g.limit>>20, gstorm.StateCacheSize))
		}
	}
}

// answerGet sends the states of keys.
func (s *boltSession) answerGet(m *multilang.Message) {
	values, err := s.Memory.Get(m)
	if s.Env.Spiller.Err() != nil {
		return // a value may be missing, and the run is about to end
	}
	if err != nil {
		s.warn(err.Error())
	}
	isEmpty := s.Memory.IsEmpty()
	s.mu.Lock()
	defer s.mu.Unlock()
	if isEmpty {
		s.urgent = multilang.AppendNoStates(s.urgent, len(values))
	} else {
		s.urgent = multilang.AppendStates(s.urgent, values)
	}
}

// mostWaitingPuts is how many changed states are stored together, because looking up their keys together is faster.
const mostWaitingPuts = 128

// put buffers a changed state. The buffer is stored when it is full, before any other message, and before the reader leaves the gate.
func (s *boltSession) put(m *multilang.Message) {
	if m.Invalid != nil {
		s.ReportLost(s.p.PID(), fmt.Sprintf("state %q: %v", m.Name, m.Invalid))
		return
	}
	if s.puts = append(s.puts, task.Put{Name: m.Name, Key: m.ID, Value: m.Tuple}); len(s.puts) == mostWaitingPuts {
		s.storePuts()
	}
}

// storePuts stores the buffered puts.
func (s *boltSession) storePuts() {
	if len(s.puts) == 0 {
		return
	}
	for _, err := range s.Memory.Put(s.Memory.Clock.Now().UnixMilli(), s.puts...) {
		s.ReportLost(s.p.PID(), err.Error())
	}
	clear(s.puts) // do not keep the frame alive
	s.puts = s.puts[:0]
}
