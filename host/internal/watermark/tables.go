package watermark

import (
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// A bolt with lookup tables gets no watermark until they are loaded, and keeps the tuples of its streams meanwhile. These are few, because
// the spouts of the streams are held back. The spout of a table is never held back while it loads, so tables can't wait for each other.

const (
	// logTablesAfter is how long a bolt waits for its tables before that is logged.
	logTablesAfter = time.Second
	// logTablesEvery is how often the log repeats it, as a warning.
	logTablesEvery = time.Minute
)

// tableWait is what the lookups of a bolt wait for. Every worker has one for each such bolt. The Keeper's lock guards it, except for loaded.
type tableWait struct {
	tables   []string       // the IDs of the awaited spouts
	spouts   []int          // the tasks of all spouts upstream
	pending  map[int]string // the origins that have yet to report the end of time, with their components
	loaded   atomic.Bool    // none is pending
	replayed func() bool    // see Replay.HasTables; nil: the bolt is not rebuilt
	logged   time.Time      // zero: never
}

// loadedOrigin returns the number under which a spout's task reports Spout.Loaded. Lower ones are those of tasks, of Hold and of rebuilds.
func (k *Keeper) loadedOrigin(task int) int { return task + 3*len(k.plan.Tasks) }

// findTables sets what each bolt waits for.
func (k *Keeper) findTables() {
	k.tables, k.relays = map[string]*tableWait{}, map[string]*tableWait{}
	for i := range k.plan.Components {
		bolt := k.plan.Components[i].ID
		tables := k.plan.AwaitedTables(bolt)
		if len(tables) == 0 {
			continue
		}
		w := &tableWait{tables: tables, spouts: k.plan.SpoutsBefore(bolt), pending: map[int]string{}}
		for _, id := range tables {
			for _, task := range k.plan.Component(id).TaskIDs {
				w.pending[k.loadedOrigin(task)] = id
			}
		}
		k.tables[bolt] = w
		k.awaitRelays(w, func(id string) bool { return k.plan.FeedsTable(id, bolt) })
	}
}

// A relay is a bolt with trees of its own between a table's spout and a lookup, such as a query before a function. It acks a row before
// the lookup has the result. So it reports that it is loaded, too: when all before it is, and the trees that it had then are complete.

// relayedOrigin returns the number under which a relay's task reports that.
func (k *Keeper) relayedOrigin(task int) int { return task + 4*len(k.plan.Tasks) }

// awaitRelays has a wait include the relays among some components, and sets what these wait for.
func (k *Keeper) awaitRelays(w *tableWait, isBefore func(id string) bool) {
	for i := range k.plan.Components {
		c := &k.plan.Components[i]
		if !c.ToldTime() || c.FeedsBack() || !isBefore(c.ID) {
			continue
		}
		for _, task := range c.TaskIDs {
			w.pending[k.relayedOrigin(task)] = c.ID
		}
		if k.relays[c.ID] == nil {
			k.relays[c.ID] = &tableWait{pending: map[int]string{}}
		}
		feedsRelay := func(id string) bool {
			return id != c.ID && k.plan.LeadsTo(id, func(to *plan.Component) bool { return to.ID == c.ID })
		}
		before := k.relays[c.ID]
		for _, table := range slices.DeleteFunc(slices.Clone(w.tables), func(id string) bool { return !feedsRelay(id) }) {
			for _, task := range k.plan.Component(table).TaskIDs {
				before.pending[k.loadedOrigin(task)] = table
			}
		}
		for _, other := range k.plan.Components {
			for _, task := range other.TaskIDs {
				if other.ToldTime() && !other.FeedsBack() && feedsRelay(other.ID) {
					before.pending[k.relayedOrigin(task)] = other.ID
				}
			}
		}
	}
}

// watchRelay has the task of a bolt report when it is loaded, if it is a relay.
func (k *Keeper) watchRelay(task *report.Reporter, trees *tree.Tracker) {
	before := k.relays[task.Component.ID]
	if before == nil {
		return
	}
	var load loading
	k.holds = append(k.holds, func() progress.Report {
		if !before.loading() {
			load.emitted.CompareAndSwap(0, max(1, trees.Present(trees.Now())))
		}
		return loadReport(k.relayedOrigin(task.ID), load.isComplete(trees))
	})
}

// TablesLoaded returns a function that reports whether the lookup tables of a bolt are loaded; nil: it waits for none. Any goroutine may call both.
func (k *Keeper) TablesLoaded(bolt string) func() bool {
	if k == nil || k.tables[bolt] == nil {
		return nil
	}
	return k.tables[bolt].loaded.Load
}

// awaitCarried has lookups wait for the origin of a bolt's carried tuples, if these can be rows of their tables.
func (k *Keeper) awaitCarried(holder string, origin int) {
	for bolt, w := range k.tables {
		if holder == bolt || k.plan.FeedsTable(holder, bolt) {
			w.pending[origin] = holder
		}
	}
	for relay, w := range k.relays {
		if holder == relay || k.plan.LeadsTo(holder, func(c *plan.Component) bool { return c.ID == relay }) {
			w.pending[origin] = holder
		}
	}
}

// watchTable has a new spout report when it is loaded, if it is a table. Otherwise it may begin held back.
func (k *Keeper) watchTable(l *Spout) {
	for _, w := range k.tables {
		l.isTable = l.isTable || slices.Contains(w.tables, l.task.Component.ID)
	}
	if !l.isTable {
		l.HeldBack.Store(k.awaitsTables(l))
		return
	}
	k.holds = append(k.holds, func() progress.Report {
		return loadReport(k.loadedOrigin(l.task.ID), l.Loaded())
	})
}

func loadReport(origin int, isLoaded bool) progress.Report {
	if isLoaded {
		return progress.Report{Task: origin, Low: progress.End}
	}
	return progress.Report{Task: origin, Low: math.MinInt64}
}

// awaitsTables reports whether a spout is the stream of lookups whose tables are not loaded.
func (k *Keeper) awaitsTables(l *Spout) bool {
	for _, w := range k.tables {
		if !l.isTable && w.loading() && slices.Contains(w.spouts, l.task.ID) {
			return true
		}
	}
	return false
}

// loading returns false for nil.
func (w *tableWait) loading() bool { return w != nil && !w.loaded.Load() }

func (w *tableWait) receive(reports []progress.Report) {
	for _, r := range reports {
		if r.Low == progress.End {
			delete(w.pending, r.Task)
		}
	}
	w.loaded.Store(len(w.pending) == 0 && (w.replayed == nil || w.replayed()))
}

// logTables logs what the bolts of this worker wait for, and the end of a wait that was logged.
func (k *Keeper) logTables(now time.Time) {
	for i := range k.bolts {
		task := k.bolts[i].task
		if w := k.tables[task.Component.ID]; w != nil && task.Index == 0 {
			w.log(task.Log, now, now.Sub(k.started))
		}
	}
}

func (w *tableWait) log(log *slog.Logger, now time.Time, waited time.Duration) {
	if !w.loading() && !w.logged.IsZero() {
		w.logged = time.Time{}
		log.Info("the lookup tables are loaded", slog.Duration("after", waited.Round(time.Millisecond)))
	}
	if !w.loading() || waited < logTablesAfter || now.Sub(w.logged) < logTablesEvery {
		return
	}
	write := log.Warn
	if w.logged.IsZero() {
		write = log.Info
	}
	w.logged = now
	awaited := slices.Compact(slices.Sorted(maps.Values(w.pending)))
	write("lookups and their streams wait until the tables are loaded", slog.String("tables", strings.Join(awaited, ", ")))
}
