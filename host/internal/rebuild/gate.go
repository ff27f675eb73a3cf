package rebuild

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/state"
)

const (
	// prunedKey is stored with the first release. Pruning after that would delete the rows that were released.
	prunedKey = `["pruned"]`
	// pruneDelay is the time between two attempts to prune a sink.
	pruneDelay = 2 * time.Second
	// pruneAttempts limits the attempts to prune a sink in a run with finite input.
	pruneAttempts = 10
)

// gate is the policy of plan.Gate.
type gate struct {
	relay
	exit     plan.Exit
	sink     *plan.Component
	instance gstorm.Bolt      // of the sink, if the gate prunes or compares it
	pruner   history.Pruner   // nil: the sink's other rows stay, or it is a view
	types    *typed.Converter // of the key; nil: it has none
	key      keys.Reader
	record   []byte

	rows     *store   // the last record of each key
	earlier  *store   // the same for results before the range, if their rows may be in it; see keepsEarlier
	stale    *store   // the keys of a view's former rows
	obsolete []string // those that the next checkpoint deletes from the view

	earliest         int64 // the lowest time of a result, if the exit has a range
	isEarliestStored bool
	hasUntimed       bool              // this run has got a result for which isUntimed holds
	spacing          timerange.Spacing // of the results, if they are compared

	// compared takes the place of rows in a rebuild that compares; nil: it writes. A deleted key has an empty record, and so has a stale one at first.
	compared *spill.Sorter
	appended int // the number of results without a key, if they are compared

	pruned    bool
	retryAt   time.Time
	failures  int // of attempts to prune
	releasing bool
	stored    bool // a checkpoint has prunedKey
}

func newGate(exit plan.Exit, sink *plan.Component) *gate {
	g := &gate{exit: exit, sink: sink, key: keys.Reader{Fields: exit.Key}, rows: newStore("row"), earlier: newStore("earlier"), stale: newStore("stale"), earliest: timerange.None, isEarliestStored: true}
	g.stores = []*store{g.rows, g.earlier, g.stale}
	return g
}

func (g *gate) keep(t *gstorm.Tuple, l *acker.Lineage) (bool, error) {
	replaying := g.rebuild.Phase() == plan.Replaying
	compares := g.rebuild.plan.Compares
	if g.open.Load() || !g.exit.Upserts && !compares {
		return replaying, nil
	}
	isEarlier := replaying && !g.noteTime(t)
	if isEarlier && (!g.keepsEarlier() || g.timeOf(t) == timerange.Beginning) {
		return true, nil
	}
	key, err := g.keyOf(*t)
	if err != nil {
		return isEarlier, nil //nolint:nilerr // the sink makes a dead letter of it
	}
	if compares {
		return true, g.keepCompared(key, t, l)
	}
	kept, other := g.rows, g.earlier
	if isEarlier {
		kept, other = other, kept
	}
	if g.keepsEarlier() {
		other.remove(string(key))
	}
	awaitsPrune := g.pruner != nil && !g.pruned
	if isDeletedLater := awaitsPrune || g.exit.View && replaying; isDeletedLater && g.deletes(*t) {
		kept.remove(string(key))
		return true, nil
	}
	if g.record, err = appendRecord(g.record[:0], t, l); err != nil {
		return false, err
	}
	kept.put(key, g.record)
	return true, nil
}

// keyOf returns the key of a tuple as the sink sees it.
func (g *gate) keyOf(t gstorm.Tuple) ([]byte, error) {
	if !g.exit.Upserts {
		g.appended++
		return strconv.AppendInt(nil, int64(g.appended), 10), nil
	}
	if g.types != nil {
		if err := g.types.Tuple(&t); err != nil {
			return nil, err
		}
	}
	return g.key.Read(&t)
}

func (g *gate) deletes(t gstorm.Tuple) bool {
	if g.exit.Deletes == "" {
		return false
	}
	value, _ := t.Value(g.exit.Deletes) // without the field it deletes nothing
	value = packed.Portable(value)
	return value == "delete" || value == true
}

// prepare deletes the obsolete rows of the sink. That is no part of a checkpoint: it can be repeated, because the sink gets nothing before.
func (g *gate) prepare(ctx context.Context) {
	if g.rebuild.plan.Compares {
		g.compare(ctx)
		return
	}
	if g.pruner == nil || g.pruned || g.rebuild.Phase() == plan.Replaying || time.Now().Before(g.retryAt) || g.Env.Drain.State().Requested() {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() {
		select {
		case <-g.Env.Drain.Requested:
			cancel()
		case <-ctx.Done():
		}
	})
	g.Env.Checkpoints.Await(ctx) // a version that is rolled back before its first checkpoint must have deleted nothing
	deleted, err := g.prune(ctx)
	g.pruned = err == nil
	g.retryAt = time.Now().Add(pruneDelay)
	if err != nil {
		g.failures++
	}
	givesUp := g.failures >= pruneAttempts && g.hasFiniteInput()
	switch {
	case deleted > 0 && err == nil:
		g.Env.Log.Info("the rebuild has deleted the rows that the result no longer has", slog.String("component", g.sink.ID), slog.Int64("rows", deleted))
	case err != nil && ctx.Err() == nil && givesUp:
		cause := fmt.Errorf("the obsolete rows of %s can't be deleted, and the next run resumes the rebuild: %w", g.sink.ID, err)
		g.Env.Fail(&task.FailedError{Component: g.sink.ID, Task: g.ID, Final: true, Cause: cause})
	case err != nil && ctx.Err() == nil:
		g.rebuild.anchor().Failed(err, fmt.Sprintf("the obsolete rows of %s can't be deleted, so the rebuild waits: ", g.sink.ID))
	}
}

func (g *gate) prune(ctx context.Context) (deleted int64, err error) {
	var bound *history.Bound
	if g.exit.Range != nil {
		var deletes bool
		if bound, deletes = g.exit.Range.DeleteBound(g.earliest); !deletes {
			return 0, nil
		}
	}
	if bound != nil {
		bound.HasNulls = g.hasAllUntimed()
	}
	records := func(yield func([]byte) bool) {
		goesOn := true
		for _, s := range []*store{g.rows, g.earlier} {
			s.all(func(_ string, record []byte) bool {
				goesOn = goesOn && yield(record)
				return goesOn
			})
		}
	}
	return g.pruner.Prune(ctx, g.sinkTask(), g.tuplesOf(records), bound)
}

// sinkTask returns the task for gate.instance.
func (g *gate) sinkTask() *gstorm.TaskContext {
	log := g.Env.Log.With(slog.String("component", g.sink.ID))
	return &gstorm.TaskContext{Topology: g.Env.Plan.Topology, Component: g.sink.ID, Tasks: 1, Config: g.sink.Config, Logger: log, Sources: []gstorm.Source{*g.typedSource()}}
}

// hasFiniteInput reports whether the run ends by itself. Such a run is often scheduled, and must not wait for ever.
func (g *gate) hasFiniteInput() bool {
	goesOn := func(c plan.Component) bool { return c.Kind == gstorm.SpoutKind && !c.EndsWithFiles() }
	return g.Env.CatchUp || !slices.ContainsFunc(g.Env.Plan.Components, goesOn)
}

func (g *gate) typedSource() *gstorm.Source {
	source := *g.source
	if in := g.sink.TypedInput(source.Component, source.Stream); in != nil {
		source.Types = in.Types
	}
	return &source
}

// tuplesOf yields the rows of some records as the sink would get them.
func (g *gate) tuplesOf(records iter.Seq[[]byte]) iter.Seq2[*gstorm.Tuple, error] {
	return func(yield func(*gstorm.Tuple, error) bool) {
		source, converter := g.typedSource(), g.sink.Converter(g.source)
		for record := range records {
			t, _, _, err := readRecord(slices.Clone(record))
			t.Source = source
			if err == nil && converter != nil && converter.Tuple(&t) != nil {
				continue // it becomes a dead letter of the sink
			}
			if !yield(&t, err) {
				return
			}
		}
	}
}

func (g *gate) release() (more bool, err error) {
	if g.rebuild.Phase() == plan.Replaying || g.pruner != nil && !g.pruned || g.rebuild.plan.Compares {
		return false, nil
	}
	more = g.stale.take(portion, func(key string, _ []byte) {
		if g.rows.get(key) != nil || !g.isKeyFrom(key, g.deletesFrom()) {
			return
		}
		if g.obsolete = append(g.obsolete, key); g.exit.Copies {
			err = cmp.Or(err, g.sendObsolete(key))
		}
	})
	if more || err != nil {
		return more, err
	}
	if len(g.obsolete) > 0 { // a later row with such a key must come in a later checkpoint
		g.Env.Checkpoints.Request()
		return false, nil
	}
	if !g.releasing {
		g.warnOfEarliest()
	}
	if g.releasing = true; g.earlier.take(portion, func(string, []byte) {}) {
		return true, nil
	}
	more = g.rows.take(portion, func(_ string, record []byte) {
		if g.isSkipped(record) {
			return
		}
		_, failed := g.send(slices.Clone(record), 0)
		err = cmp.Or(err, failed)
	})
	g.open.Store(!more)
	return more, err
}

func (g *gate) sendObsolete(key string) error {
	record, err := appendRecord(nil, &gstorm.Tuple{Source: g.source, Values: history.ObsoleteRow(key, len(g.source.Fields))}, &acker.Lineage{})
	if err == nil {
		_, err = g.send(record, 0)
	}
	return err
}

// deleteObsolete adds the deletions of a view's rows to a checkpoint. A view only has its rows there.
func (g *gate) deleteObsolete(now int64, add func(state.Change)) {
	for _, key := range g.obsolete {
		add(state.Change{Component: g.sink.ID, Key: key, Written: now})
	}
	g.obsolete = nil
}

// SaveState implements gstorm.Keeper.
func (g *gate) SaveState(put func(key string, value json.RawMessage)) error {
	if !g.isEarliestStored {
		g.isEarliestStored = true
		put(earliestKey, strconv.AppendInt(nil, g.earliest, 10))
	}
	g.rows.save(put)
	g.earlier.save(put)
	g.stale.save(put)
	if g.releasing && !g.stored {
		g.stored = true
		put(prunedKey, json.RawMessage("true"))
	}
	return nil
}

// RestoreState implements gstorm.Keeper.
func (g *gate) RestoreState(key string, value json.RawMessage) error {
	if key == prunedKey {
		g.pruned, g.stored = true, true
		return nil
	}
	if key == earliestKey {
		return json.Unmarshal(value, &g.earliest)
	}
	_, rowErr := g.rows.restore(key, value)
	_, earlierErr := g.earlier.restore(key, value)
	stale, staleErr := g.stale.restore(key, value)
	if stale != "" && g.compared != nil {
		g.compared.Put([]byte(stale), nil)
	}
	return errors.Join(rowErr, earlierErr, staleErr)
}
