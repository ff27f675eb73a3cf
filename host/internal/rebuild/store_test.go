package rebuild

import (
	"encoding/json"
	"maps"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/spill/spilltest"
)

func TestAStoreIsAMapThroughEvictionsAndCrashes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		open := func() *store {
			s := newStore("row")
			s.space = new(spilltest.Store).Disk().NewSpace()
			return s
		}
		s, model, saved, checkpoint := open(), map[string]string{}, map[string]string{}, map[string]json.RawMessage{}
		keys := rapid.StringMatching(`\["[a-f]"\]`)
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				model[key] = rapid.StringN(1, 3, -1).Draw(t, "value")
				s.put([]byte(key), []byte(model[key]))
			},
			"remove": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				delete(model, key)
				s.remove(key)
			},
			"take": func(t *rapid.T) {
				more := s.take(2, func(key string, value []byte) {
					if model[key] != string(value) {
						t.Fatalf("%s has %q, and %q was taken", key, model[key], value)
					}
					delete(model, key)
				})
				if !more && len(model) > 0 {
					t.Fatalf("%q are left", model)
				}
			},
			"evict": func(t *rapid.T) {
				if err := s.evict(0.7); err != nil {
					t.Fatal(err)
				}
			},
			"checkpoint": func(*rapid.T) {
				s.save(func(key string, value json.RawMessage) { checkpoint[key] = value })
				maps.DeleteFunc(checkpoint, func(_ string, value json.RawMessage) bool { return value == nil })
				saved = maps.Clone(model)
			},
			"crash": func(t *rapid.T) {
				s, model = open(), maps.Clone(saved)
				for key, value := range checkpoint {
					if _, err := s.restore(key, value); err != nil {
						t.Fatal(err)
					}
				}
			},
			"": func(t *rapid.T) {
				seen := 0
				for key, value := range s.all {
					seen++
					if model[key] != string(value) || model[key] != string(s.get(key)) {
						t.Fatalf("%s has %q, want %q", key, value, model[key])
					}
				}
				if seen != len(model) {
					t.Fatalf("%d entries, want %q", seen, model)
				}
			},
		})
	})
}
