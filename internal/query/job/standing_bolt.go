package job

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/budget"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Open returns the bolt of a query, which is a *StandingKeeper if it has state. task is that of the bolt queries. It can be called once.
func (s *Standing) Open(ctx context.Context, task *gstorm.TaskContext) (gstorm.Bolt, error) {
	own, layout := gstorm.TaskContext{Tasks: 1}, crc32.NewIEEE()
	for _, of := range s.streams {
		i := slices.IndexFunc(task.Sources, func(in gstorm.Source) bool { return in.Component == of.Component && in.Stream == of.Name })
		own.Sources = append(own.Sources, task.Sources[i])
		_, _ = fmt.Fprintf(layout, "%q %d\n", []string(of.Fields), of.Fields.Index(of.Time)) // a hash does not fail
	}
	q := &query{plan: s.plan, stage: s.plan.Stages[0]}
	s.plan.Context.Budget.Clock = q.now
	if q.flow = operator.NewFlow(q.stage.Root, s.plan.Store, s.plan.Context); !q.stage.Stateful() {
		return q, q.Open(ctx, &own)
	}
	if s.plan.Corrected != nil && storesUpdates(s.plan.Logical(0, nil)) { // they could retract other rows than a release has stored
		_, _ = fmt.Fprintln(layout, "corrected")
	}
	if s.plan.FollowsClock { // a release has not stored the rows that expire
		_, _ = fmt.Fprintln(layout, "follows the clock")
	}
	k := &StandingKeeper{keeper: keeper{query: q, late: lateTuples(nil)}, layout: fmt.Sprintf("%08x", layout.Sum32())}
	return k, k.Open(ctx, &own)
}

// storesUpdates reports whether an operator with state gets retractions.
func storesUpdates(p *logical.Plan) bool {
	return slices.ContainsFunc(p.Root.Nodes(logical.Kind.Stateful), func(n *logical.Node) bool {
		return slices.ContainsFunc(n.Inputs, func(input *logical.Node) bool { return input.Updating })
	})
}

// OverBudget is what the bolt of a standing query panics with if it takes too much. The bolt must not be used afterwards.
type OverBudget = budget.Exceeded

// StandingKeeper is the bolt of a standing query with state. Its stored keys are those of the bolt sql, after a checksum of the columns of
// its tables: nothing else notices that an upgrade has changed these.
type StandingKeeper struct {
	keeper
	layout string
}

// Due returns the watermark, in milliseconds, before which Advance can be left out, as operator.Flow.Due does.
func (k *StandingKeeper) Due() (watermark int64, waits bool) {
	micros, waits := k.flow.Due()
	return micros / value.Millisecond, waits
}

// Ticks reports whether the query depends on processing time, defers changes or has error rows to report, and so needs Tick.
func (k *StandingKeeper) Ticks() bool {
	return k.plan.NeedsTicks() || k.stage.Defers || k.flow.ErrorsWait()
}

// Advance implements gstorm.TimeBolt. It stops at each watermark at which something is due, so that a result without a column of time has
// that of its window or row, however few tuples the query gets.
func (k *StandingKeeper) Advance(ctx context.Context, to time.Time, out *gstorm.Collector) error {
	k.begin(to)
	k.plan.Context.Budget.Renew()
	for limit := operator.Micros(to.UnixMilli()); limit < operator.End; {
		due, waits := k.flow.Due()
		if !waits || due > limit || due <= k.flow.Watermark() {
			break
		}
		k.advance(due, time.UnixMicro(due-1), out)
	}
	return k.keeper.Advance(ctx, to, out)
}

// Tick implements gstorm.Ticker.
func (k *StandingKeeper) Tick(ctx context.Context, out *gstorm.Collector) error {
	k.begin(out.EventTime())
	k.plan.Context.Budget.Renew()
	return k.keeper.Tick(ctx, out)
}

// begin gives results before the first tuple the time that the topology has reached, and not 1970.
func (k *StandingKeeper) begin(reached time.Time) {
	if k.latest.UnixMilli() > 1 {
		return
	}
	if k.latest = reached; reached.UnixMilli() <= 0 || reached.Equal(gstorm.EndOfTime) {
		k.latest = time.Now()
	}
}

// Keys returns how many entries the state has.
func (k *StandingKeeper) Keys() int { return k.flow.Entries() }

// SaveState implements gstorm.Keeper.
func (k *StandingKeeper) SaveState(put func(key string, value json.RawMessage)) error {
	return k.keeper.SaveState(func(key string, value json.RawMessage) { put(k.layout+key, value) })
}

// RestoreState implements gstorm.Keeper. Its errors have no values of tuples.
func (k *StandingKeeper) RestoreState(key string, stored json.RawMessage) error {
	key, same := strings.CutPrefix(key, k.layout)
	if !same {
		if k.plan.FollowsClock {
			return errors.New("the fields that it reads have changed, or an older gstorm has stored it without the rows that now() lets expire")
		}
		if k.plan.Corrected != nil {
			return fmt.Errorf("the fields that it reads have changed, or an older gstorm has computed %s differently", strings.Join(k.plan.Corrected, " and "))
		}
		return errors.New("the fields that it reads have changed")
	}
	if k.keeper.RestoreState(key, stored) != nil {
		return errors.New("a stored value is damaged, or a later gstorm has written it")
	}
	return nil
}
