package topologies

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/model/history"
)

func TestARebalanceKeepsALogOfChangesInOrder(t *testing.T) {
	spout := func(id string, options map[string]any) gstorm.Component {
		return gstorm.Component{ID: id, Kind: gstorm.SpoutKind, Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: "csv", Options: options}}
	}
	description, err := json.Marshal(&gstorm.Topology{Version: 1, Name: "shop", Components: []gstorm.Component{
		spout("events", map[string]any{"path": "events-*.csv"}),
		spout("orders", map[string]any{"path": "orders-*.csv", history.LogKeyOption: []string{"id"}}),
	}})
	if err != nil {
		t.Fatal(err)
	}
	shop := &fsm.Topology{Name: "shop", Source: fsm.Source{Description: description}}
	if err := checkRebalance(shop, &api.Change{Parallelism: map[string]int{"events": 2, "orders": 1}}); err != nil {
		t.Error(err)
	}
	if err := checkRebalance(shop, &api.Change{Parallelism: map[string]int{"orders": 2}}); err == nil || !strings.Contains(err.Error(), "needs one task") {
		t.Errorf("two tasks for the log: %v", err)
	}
}
