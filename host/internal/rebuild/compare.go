package rebuild

import (
	"context"

	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
)

// Compare takes the result for a sink or view, by its ID, of a rebuild that compares. Calls for several may run at the same time.
type Compare func(ctx context.Context, sink string, result history.Result)

// compare is prepare for a rebuild that compares.
func (g *gate) compare(ctx context.Context) {
	if g.open.Load() || g.rebuild.Phase() == plan.Replaying {
		return
	}
	result := history.Result{Sink: g.instance, Task: g.sinkTask(), Rows: g.tuples, Stored: g.stale.get, SkipsEarliest: g.skipsEarliest()}
	if from := g.writesFrom(); from != timerange.Beginning {
		result.From = g.exit.Range.Bound(from)
	}
	if g.earliest != timerange.None {
		result.Earliest, result.Next = g.exit.Range.Bound(g.earliest), g.exit.Range.After(g.earliest)
	}
	result.Others = func(yield func(string, []byte) bool) {
		for key, row := range g.stale.all {
			if g.rows.get(key) == nil && g.isKeyFrom(key, g.writesFrom()) && !yield(key, row) {
				return
			}
		}
	}
	g.rebuild.compare(ctx, g.sink.ID, result)
	g.open.Store(true)
}
