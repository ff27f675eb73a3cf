package task

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/state"
)

func TestAnExpiredCollectionWaitsForTheTuplesInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c plan.Component
		c.Kind, c.Config = gstorm.BoltKind, gstorm.Config{gstorm.States: map[string]any{"l": map[string]any{"collection": "list", "ttl": 1}}}
		m, key, oldest := newMemory(&c, 0), []byte(`["u"]`), time.Time{}
		m.oldestInFlight = func() time.Time { return oldest }
		step := func(edits, want string, entries int) {
			t.Helper()
			if err := m.Put(time.Now().UnixMilli(), Put{Name: "l", Key: key, Value: []byte(edits)}); err != nil {
				t.Fatal(err)
			}
			if text, err := m.Text("l", key); string(text) != want || err != nil {
				t.Errorf("%s, %v, want %s", text, err, want)
			}
			time.Sleep(time.Minute) // advances synctest's fake clock past the ttl; no real time passes
			stored := 0
			m.collectionChanges(time.Now().UnixMilli(), func(c state.Change) {
				if c.Value == nil {
					stored--
				} else {
					stored++
				}
			})
			if text, _ := m.Text("l", key); text != nil || stored != entries {
				t.Errorf("a minute later the list is %s, and the checkpoint adds %d entries, want %d", text, stored, entries)
			}
		}
		oldest = time.Now() // a slow handler reads the list before it expires
		step(`[[],[0,0,"a"]]`, `["a"]`, 1)
		if err := m.Put(time.Now().UnixMilli(), Put{Name: "l", Key: key, Value: []byte(`[[1,0,"b"]]`)}); err != nil {
			t.Fatal(err)
		}
		oldest = time.Time{}
		step(`[]`, `["a","b"]`, -1)
	})
}
