package launch

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
)

func TestResnapshotNeedsACapturedTable(t *testing.T) {
	spout := func(name string, tables any) gstorm.Component {
		return gstorm.Component{Implementation: gstorm.Implementation{Name: name, Options: map[string]any{"tables": tables}}}
	}
	problems := checkResnapshot(&gstorm.Topology{
		Config:     gstorm.Config{gstorm.Resnapshot: []any{"orders", "shop.items", "ordres"}},
		Components: []gstorm.Component{spout("postgres_changes", "orders"), spout("mysql_changes", []any{"shop.items"})},
	})
	if len(problems) != 1 || !strings.Contains(problems.Error(), "ordres") || !strings.Contains(problems.Error(), "orders, shop.items") {
		t.Errorf("got %v, want one error that names the captured tables", problems)
	}
}
