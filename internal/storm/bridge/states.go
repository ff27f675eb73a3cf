package bridge

import (
	"encoding/json"
	"maps"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/collection"
	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/state"
)

// states are those of a bolt, by key and name. They live as long as the bridge.
type states struct {
	ttls   map[string]time.Duration
	values map[string]map[string]kept
	most   int // the number of keys at which expired values are removed

	collections map[string]*state.Collections // by name
}

type kept struct {
	value   []byte // JSON text
	written time.Time
}

func newStates(conf gstorm.Config) *states {
	s := &states{ttls: map[string]time.Duration{}, values: map[string]map[string]kept{}, collections: map[string]*state.Collections{}}
	declared, _ := conf[gstorm.States].(map[string]any)
	for name, options := range declared {
		if o, ok := options.(map[string]any); ok {
			s.ttls[name], _, _ = gstorm.Config(o).Seconds("ttl") // it was checked when the topology was exported
		}
		if kind := collection.KindOf(options); kind != "" {
			s.collections[name] = state.NewCollections(name, kind, s.ttls[name])
		}
	}
	return s
}

// expiryDelay is how long an expired collection is kept for the edits of a handler that has read it before.
const expiryDelay = 10 * time.Minute

// change applies a Put. It returns an error for edits that do not fit their collection.
func (s *states) change(m *multilang.Message) error {
	of := s.collections[m.Name]
	if of == nil {
		s.put(m)
		return nil
	}
	now := time.Now()
	of.Expire(now.Add(-expiryDelay).UnixMilli())
	return of.Put(m.ID, m.Tuple, now.UnixMilli())
}

// put changes a value. A Put without a value deletes it.
func (s *states) put(m *multilang.Message) {
	key := string(m.ID)
	if m.Tuple == nil {
		if delete(s.values[key], m.Name); len(s.values[key]) == 0 {
			delete(s.values, key)
		}
		return
	}
	if s.values[key] == nil {
		s.values[key] = map[string]kept{}
	}
	s.values[key][m.Name] = kept{append([]byte(nil), m.Tuple...), time.Now()}
	if len(s.values) > s.most {
		s.sweep()
	}
}

// fewKeys is the number of keys up to which expired values may stay.
const fewKeys = 1000

// sweep removes expired values. It runs again when there are twice as many keys, so that it costs little for each.
func (s *states) sweep() {
	for key, byName := range s.values {
		maps.DeleteFunc(byName, s.expired)
		if len(byName) == 0 {
			delete(s.values, key)
		}
	}
	s.most = max(2*len(s.values), fewKeys)
}

func (s *states) expired(name string, k kept) bool {
	ttl := s.ttls[name]
	return ttl > 0 && time.Since(k.written) >= ttl
}

// answer returns the frame that answers a Get.
func (s *states) answer(m *multilang.Message) []byte {
	var keys []json.RawMessage
	_ = json.Unmarshal(m.Params, &keys) // a wrong question gets no values
	answers := make([][]multilang.StateValue, len(keys))
	for i, key := range keys {
		for name, k := range s.values[string(key)] {
			if !s.expired(name, k) {
				answers[i] = append(answers[i], multilang.StateValue{State: name, Value: k.value})
				if ttl := s.ttls[name]; ttl > 0 && len(s.collections) > 0 {
					answers[i] = append(answers[i], expiry(name, k.written.Add(ttl).UnixMilli()))
				}
			}
		}
		for name, of := range s.collections {
			text, expires := of.Copy(key, time.Now().UnixMilli())
			if answers[i] = append(answers[i], multilang.StateValue{State: name, Value: text}); expires > 0 {
				answers[i] = append(answers[i], expiry(name, expires))
			}
		}
	}
	return multilang.AppendStates(nil, answers)
}

func expiry(name string, at int64) multilang.StateValue {
	return multilang.StateValue{State: multilang.ExpiresPrefix + name, Value: strconv.AppendInt(nil, at, 10)}
}
