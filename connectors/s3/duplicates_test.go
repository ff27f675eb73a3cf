package s3

import (
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sourcetest"
	"github.com/gstorm/gstorm/internal/model/history"
)

func TestARepeatedObjectIsReadAndNamed(t *testing.T) {
	for name, c := range map[string]struct {
		text    string
		options map[string]any
		warns   bool
	}{
		"events":     {"x\ny", map[string]any{}, true},
		"tiny":       {"x", map[string]any{}, false},
		"with a key": {"x\ny", map[string]any{history.LogKeyOption: "value"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l, p, rows := newLogs(t, nil), connectortest.Positions{}, strings.Fields(c.text)
			l.put("a", c.text)
			l.expect(p, c.options, strings.Join(rows, " "))
			l.remove("a")
			l.put("archive/a", c.text)
			log := sourcetest.Read(t, l.spout(c.options), p, rows...)
			if warns := strings.Contains(log, "same content") && strings.Contains(log, "object=archive/a"); warns != c.warns {
				t.Errorf("the log is %q", log)
			}
		})
	}
}

func TestACorrectionThatLosesToItsOriginalIsNamed(t *testing.T) {
	for name, warns := range map[string]bool{"09-corrected": true, "09x": false} {
		l := newLogs(t, nil)
		l.clock.delay.Store(int64(time.Hour))
		l.put("09.json", `{"id":"a","n":1}`)
		l.clock.delay.Store(0)
		l.put(name+".json", `{"id":"a","n":2}`)
		options := map[string]any{"format": "json", "fields": []any{"id", "n"}, history.LogKeyOption: "id"}
		if log := sourcetest.Read(t, l.spout(options), connectortest.Positions{}, "a", "a"); strings.Contains(log, "newer="+name) != warns {
			t.Errorf("with %s, the log is %q", name, log)
		}
	}
}
