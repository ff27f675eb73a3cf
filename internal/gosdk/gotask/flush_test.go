package gotask

import (
	"context"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/multilang"
)

// gatherer answers its tuples when gstorm asks for them.
type gatherer struct{ held []*gstorm.Held }

func (g *gatherer) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	g.held = append(g.held, out.Hold(t))
	return nil
}

func (g *gatherer) Flush(_ context.Context, out *gstorm.Collector) error {
	out.EmitAnchored(g.held, "", len(g.held))
	for _, h := range g.held {
		h.Ack()
	}
	g.held = nil
	return nil
}

func TestBoltIsAskedForWhatItHolds(t *testing.T) {
	h := begin(t, bolt(&gatherer{}), nil)
	h.hear("pid")
	h.tuples(1, []any{"a", 1}, []any{"b", 2})
	h.write(multilang.AppendFlush(nil))
	h.hear("emit default [2] for [1 2]", "ack 1-2")
	h.end(nil)
}
