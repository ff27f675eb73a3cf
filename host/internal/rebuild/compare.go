package rebuild

import (
	"context"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/spill"
)

// Compare takes the result for a sink or view, by its ID, of a rebuild that compares. Calls for several may run at the same time.
type Compare func(ctx context.Context, sink string, result history.Result)

// compare is prepare for a rebuild that compares.
func (g *gate) compare(ctx context.Context) {
	if g.open.Load() || g.rebuild.Phase() == plan.Replaying {
		return
	}
	result := history.Result{Sink: g.instance, Task: g.sinkTask(), Rows: g.tuplesOf(g.comparedRecords), Stored: g.stale.get, Others: g.others, SkipsEarliest: g.skipsEarliest()}
	result.HasEarlierRows = g.keepsEarlier()
	if from := g.writesFrom(); from != timerange.Beginning {
		result.From = g.exit.Range.Bound(from)
		result.From.HasNulls = g.hasAllUntimed()
		if begun := g.spacing.Begun(from); begun < from {
			result.PeriodBegun = g.exit.Range.Bound(begun)
		}
	}
	if g.earliest != timerange.None {
		result.Earliest, result.Next = g.exit.Range.Bound(g.earliest), g.exit.Range.After(g.earliest)
	}
	g.rebuild.compare(ctx, g.sink.ID, result)
	g.open.Store(true)
}

// keepCompared is keep for a rebuild that compares.
func (g *gate) keepCompared(key []byte, t *gstorm.Tuple, l *acker.Lineage) (err error) {
	if g.record = g.record[:0]; !g.deletes(*t) {
		if g.record, err = appendRecord(g.record, t, l); err != nil {
			return err
		}
	}
	g.compared.Put(key, g.record)
	return nil
}

// comparedRecords yields the result in the order of its keys, in which a database looks them up faster.
func (g *gate) comparedRecords(yield func([]byte) bool) {
	for _, record := range g.compared.All {
		if isRow := len(record) > 0 && (g.keepsEarlier() || !g.isSkipped(record)); isRow && !yield(record) {
			return
		}
	}
}

// others is history.Result.Others.
func (g *gate) others(yield func(string, []byte) bool) {
	for key, record := range g.compared.All {
		if len(record) > 0 || !g.isKeyFrom(string(key), g.writesFrom()) {
			continue
		}
		if row := g.stale.get(string(key)); row != nil && !yield(string(key), row) {
			return
		}
	}
}

// SpillTo implements spill.Keeper.
func (g *gate) SpillTo(d *spill.Disk, checkpointed bool) {
	if g.relay.SpillTo(d, checkpointed); g.compared != nil {
		g.compared.SpillTo(d)
	}
}

// Resident implements spill.Holder.
func (g *gate) Resident() (all, pending int64) {
	if all, pending = g.relay.Resident(); g.compared != nil {
		sorted, _ := g.compared.Resident()
		all += sorted
	}
	return all, pending
}

// Evict implements spill.Holder.
func (g *gate) Evict(share float64) error {
	if err := g.relay.Evict(share); err != nil || g.compared == nil {
		return err
	}
	return g.compared.Evict(share)
}
