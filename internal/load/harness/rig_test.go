package harness

import (
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/servers"
)

// A connector that is missing in sinks would write to a real server in a user's test.
func TestAllBoltsThatTalkToServersAreCaptured(t *testing.T) {
	for _, d := range servers.Definitions() {
		if d.Kind == gstorm.BoltKind && !slices.Contains(sinks, d.Name) {
			t.Errorf("the built-in %s is missing in sinks", d.Name)
		}
	}
	for _, name := range sinks {
		if _, err := builtin.All().With(servers.Definitions()...).Find(gstorm.BoltKind, name); err != nil {
			t.Error(err)
		}
	}
}
