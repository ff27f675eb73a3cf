package basic

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

func gateDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "gate", Kind: gstorm.BoltKind, Doc: "drops tuples during a backfill, and passes them on once the live stream has started",
		Details: "`gstorm run --first` and `gstorm submit --first` put it before [transactional sinks](docs/concepts/transactional-sinks.md), so that these write nothing that derives from an archive. Its first input carries the tuples. The others are the streams `live` of the spouts that read an archive.",
		Options: []catalog.Option{{Name: "opened_by", Type: catalog.Texts, Required: true, Doc: "IDs of the spouts that read an archive"}},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of the first input", Doc: "the tuples after the archive"}},
		Promise: "What it emits is anchored to the tuple, which is acked right after the emit. Whether it is open is [state](docs/concepts/state.md).",
		Example: "opened_by: tweets",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			fields := gstorm.Fields{}
			if len(inputs) > 0 && inputs[0] != nil {
				fields = inputs[0]
			}
			made := catalog.Made{Outline: catalog.Passing(fields), NewBolt: func() gstorm.Bolt { return &gate{closed: slices.Clone(v.Texts("opened_by"))} }}
			made.Keeps = gstorm.Fields{}
			return made, nil
		},
	}
}

// gate implements gstorm.Keeper: it saves for whom it still waits.
type gate struct {
	catalog.NoTicks
	closed  []string
	changed bool
}

// Execute implements gstorm.Bolt.
func (g *gate) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	if t.Source.Stream == gstorm.LiveStream {
		g.closed = slices.DeleteFunc(g.closed, func(id string) bool { return id == t.Source.Component })
		g.changed = true
		return nil
	}
	if len(g.closed) > 0 {
		return nil
	}
	values, err := t.Decode()
	if err == nil {
		out.Emit(values...)
	}
	return err
}

// SaveState implements gstorm.Keeper.
func (g *gate) SaveState(put func(key string, value json.RawMessage)) error {
	if !g.changed {
		return nil
	}
	g.changed = false
	text, err := json.Marshal(append([]string{}, g.closed...))
	put("[]", text)
	return err
}

// RestoreState implements gstorm.Keeper.
func (g *gate) RestoreState(_ string, value json.RawMessage) error {
	return json.Unmarshal(value, &g.closed)
}
