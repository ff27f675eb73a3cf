package s3

import (
	"strings"
	"testing"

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
