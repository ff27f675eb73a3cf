package native

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/transaction"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// This file has the part of spouts and queries in keeping the transactions of a captured database whole; see package transaction.

// keepTransactions has the spout emit whole transactions, if a consumer takes them.
func (s *nativeSpout) keepTransactions() {
	if spout, can := s.spout.(transaction.Spout); can && s.Out.KeepWhole(nil) {
		s.transactions = spout
		spout.KeepTransactions(!s.Env.Plan.ShowsEachCommit(s.Component))
	}
}

// turnOfTransactions is turn for a transaction.Spout. It exceeds n tuples and nativeTurn to finish a transaction.
func (s *nativeSpout) turnOfTransactions(ctx context.Context, n int, begin int64) error {
	for most, now := n, begin; ; {
		before := s.sink.emits
		if err := s.emitSome(ctx, most, now); err != nil {
			return err
		}
		phase := s.transactions.Phase()
		s.Out.SetPhase(phase)
		if phase == transaction.Continues {
			most = tree.MostShared
			continue
		}
		now = s.loop.Tracker.Now()
		if s.sink.emits == before || !s.transactions.HasArrived() || s.turnIsOver(ctx, n, now-begin) {
			return nil
		}
		most = n - s.sink.emits
	}
}

// emitSome has the spout emit a block with at most so many tuples, or else one message. now is the tracker's time.
func (s *nativeSpout) emitSome(ctx context.Context, most int, now int64) error {
	b := s.blocks
	if b == nil || b.packer == nil || !s.Out.TakesBlocks() {
		return s.spout.Next(ctx, s.out)
	}
	if b.now = now; now >= b.singleAt {
		b.singleAt = now + singleEvery
	} else if b.pack(ctx, min(most, tree.MostShared)) || s.transactions.Phase() == transaction.Commits {
		return nil
	}
	return s.spout.Next(ctx, s.out)
}

// commits tells a query where transactions end. Its methods do nothing for nil.
type commits struct {
	*nativeBolt
	query  transaction.Query
	isOpen bool // the query has had a part of a transaction
}

// newCommits returns nil for a bolt that is no query, or gets no transactions.
func newCommits(b *nativeBolt) *commits {
	query, is := b.bolt.(transaction.Query)
	if !is {
		return nil
	}
	p := b.Env.Plan
	if !p.TakesTransactions(b.Component) {
		warnOfLockstep(b)
		return nil
	}
	noteSeveralSpouts(b)
	query.KeepTransactions(p.FeedsOnlyAtomicSinks(b.Component))
	b.Out.KeepWhole(func() {
		b.Log.Warn(fmt.Sprintf("the query has more than %d results or %d MB at once, so they are split, and its tables show parts of them until the last",
			transaction.MostResults, transaction.MostResultBytes>>20))
	})
	return &commits{nativeBolt: b, query: query}
}

func warnOfLockstep(b *nativeBolt) {
	isCaptured := func(in gstorm.Input) bool { return b.Env.Plan.Component(in.From).Has(trait.Captures) }
	if inputs := b.Component.Inputs; b.Index == 0 && len(inputs) == 1 && isCaptured(inputs[0]) {
		b.Log.Warn("the query has several tasks, so it also emits results from inside the source's transactions: give it one task to see only committed states")
	}
}

// noteSeveralSpouts names a query that combines captured tables. That is a warning if a consumer would act on a state that was never committed.
func noteSeveralSpouts(b *nativeBolt) {
	p := b.Env.Plan
	if b.Index > 0 || b.Component.Hidden != nil || len(p.CombinedCaptures(b.Component)) < 2 {
		return
	}
	level := slog.LevelWarn
	if p.FeedsOnlyTables(b.Component) {
		level = slog.LevelInfo
	}
	b.Log.Log(context.Background(), level, "the query combines tables whose spouts have no common commits, so its result can briefly have only a part of a transaction. "+
		"For sums that always add up, query a copy with one sink; for events, use the changes of one table", slog.String("spouts", strings.Join(p.CombinedCaptures(b.Component), ",")))
}

// beginPart is called before the tuples of the cursor's part.
func (c *commits) beginPart() {
	if c == nil {
		return
	}
	if c.cursor.Batch.Phase(c.cursor.Part) == transaction.Single {
		c.commit() // the task has refused the last tuple of a transaction
	} else if !c.isOpen {
		c.isOpen = true
		c.query.Begin()
	}
}

// endPart is called after them.
func (c *commits) endPart() {
	if c != nil && c.cursor.Batch.Phase(c.cursor.Part) == transaction.Commits {
		c.commit()
	}
}

func (c *commits) commit() {
	if c.isOpen {
		c.isOpen = false
		c.call(c.query.Commit)
	}
}

func (c *commits) call(f func(*gstorm.Collector)) {
	if err := guard.Call(func() error { f(c.collector); return nil }); err != nil {
		c.Failed(err, "commit: ")
	}
}

// complete is called before the task sends its results. They are those of a committed state afterwards, unless the run is aborted.
func (c *commits) complete() {
	if c == nil || c.time.ctx.Err() != nil {
		return
	}
	c.sink.beginOther()
	c.commit()
	for c.query.IsPartial() && c.Env.Spiller.Err() == nil {
		if c.behind() {
			c.nextPortion(c.time.ctx)
		} else {
			c.call(c.query.Complete)
		}
	}
	if c.behind() {
		c.WakeUp()
	}
	if c.Component.IsSharedView() { // its readers only keep tables, so they need no commit but the last
		c.sendRows()
		c.Out.SetPhase(transaction.Continues)
		c.Out.SetPhase(transaction.Commits)
	}
}

// takesMore is called after a batch. It reports whether the task stays in its gate and takes the next one before it completes its results.
// Completing them after each batch of a backlog would undo the saving of net changes.
func (c *commits) takesMore(ctx context.Context) bool {
	if c == nil || c.isOpen || c.Env.Plan.Rebuild != nil { // a rebuild takes an ack to mean that the results have their trees
		return false
	}
	if !c.query.IsPartial() || c.Queue.Len() == 0 || c.Gate.Closed() {
		return false
	}
	c.time.closeShared()
	c.Answers.Flush()
	c.keepTime(ctx)
	return c.query.IsPartial()
}
