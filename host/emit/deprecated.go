package emit

import (
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// RouteBlock returns the tasks that get packed rows of the default stream as one run. ok is false if the rows have to be emitted one by one.
//
// Deprecated: use EmitBlock, which takes any grouping.
func (e *Emitter) RouteBlock(rows packed.Rows) (targets []route.Target, ok bool) {
	if !e.TakesBlocks() {
		return nil, false
	}
	targets, ok = e.defaultStream.route.RouteRows(rows)
	return targets, ok && len(targets) > 0 && e.takeRuns(targets)
}

// SendBlock takes over a block, and sends it to the targets of RouteBlock. Each target has a lineage, which has the first stamp and is not traced.
//
// Deprecated: use EmitBlock.
func (e *Emitter) SendBlock(b *transfer.Block, targets []route.Target, lineages []acker.Lineage) {
	e.count(e.defaultStream, b.Len(), len(targets))
	e.sendBlock(b, targets, lineages)
}
