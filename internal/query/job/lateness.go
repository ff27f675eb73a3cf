package job

import (
	"math"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// latenessOption is the setting of SET for planner.Catalog.Lateness, as Flink calls it.
const latenessOption = "table.exec.emit.allow-lateness"

// lateOption is how messages name that setting.
const lateOption = "SET '" + latenessOption + "'"

// lateness implements operator.Lateness.
type lateness struct{ *late.Policy }

func (l lateness) Floor() int64            { return l.At * value.Millisecond }
func (l lateness) Limit() int              { return l.Policy.Limit }
func (l lateness) Evict(end int64)         { l.Policy.Evict(-millis(-end)) }
func (l lateness) Splits(start int64) bool { return l.Policy.Splits(millis(start)) }
func (l lateness) Guards() bool            { return l.Policy.Guards }
func (l lateness) Refusal() string         { return late.Refusal().Cause() }
func (l lateness) WarnOfSplitWindow()      { l.WarnOfSplit(late.SplitWindow) }
func (l lateness) WarnOfSplitJoin()        { l.WarnOfSplit(late.SplitJoin) }
func (l lateness) WarnOfSplitOrder()       { l.WarnOfSplit(late.SplitOrder) }

func (l lateness) NoteWritten(end int64) { l.Policy.NoteWritten(-millis(-end)) }

func (l lateness) Refreshes() (end int64, ok bool) {
	written := l.Policy.Refreshes()
	return written * value.Millisecond, written != late.Never
}

func (l lateness) WarnOfSplitLead() {
	if l.Flushed != late.Never {
		l.WarnOfSplit(late.SplitLead)
	}
}

// millis rounds down.
func millis(micros int64) int64 { return value.Floor(micros, value.Millisecond) / value.Millisecond }

// SetLateness implements late.Bolt.
func (k *keeper) SetLateness(p *late.Policy) {
	k.policy, k.late.Floor = p, p
	if p.Corrects() && !k.stage.OrdersByTime() { // such an operator finds a row late first
		p.Explain(&k.late, lateOption)
	} else if k.stage.OffersLateness() {
		k.late.Option = lateOption
	}
}

// useLateness gives the flow the policy. It is called again if the restored state brings another flow.
func (k *keeper) useLateness() {
	k.flow.SetReadsLate(k.late.IsRead())
	p := k.policy
	if p == nil {
		return
	}
	if mayWarn := p.Flushed != late.Never || p.Guards || k.stage.OrdersByTime(); mayWarn || p.Keeps() || p.Restored {
		k.flow.SetLateness(lateness{p})
	}
}

// expire is called after each Advance, with its watermark. All tasks of the query then have the same floor.
func (k *keeper) expire(watermark int64) {
	p := k.policy
	if p == nil || !p.Keeps() && !p.Restored {
		return
	}
	if !k.flow.Behind() {
		if watermark >= operator.End {
			p.Follow(math.MaxInt64)
		} else {
			p.Follow(millis(watermark))
		}
		k.flow.Expire(watermark)
	}
	if k.peers != nil && p.Keeps() {
		k.shared().Highest(&p.At)
	}
}

// Operators implements probe.Inspected.
func (k *keeper) Operators() []stats.Operator {
	operators := k.query.Operators()
	for i := len(operators) - 1; i >= 0; i-- {
		if operators[i].Kind == stats.WindowOperator {
			operators[i].Corrections = k.policy.Corrections()
			break
		}
	}
	return operators
}

// declareRows adds to the outline of a stage whether its rows are a table, and when its windows can be revised.
func declareRows(outline *gstorm.Outline, p *planner.Plan, stage *planner.Stage) {
	outline.Rows = rowkind.Outline{Filters: stage.Filters(), Window: stage.Window(), DropsLate: stage.JoinsByTime(), Nets: stage.Nets && stage.Call == nil}
	if stage.Call == nil {
		if outline.Rows.Table = p.Updating; p.Key != nil {
			outline.Rows.Key = append([]string{}, keyNames(p)...)
		}
	}
	for _, in := range stage.Inputs {
		var key []string
		if in.Table != nil && in.Table.Changes {
			key = keyOf(in.Table.Table)
		}
		outline.Rows.InputKeys = append(outline.Rows.InputKeys, key)
	}
	if w := outline.Rows.Window; w != nil && w.Most == rowkind.Always {
		outline.Config[gstorm.TimeLateness] = float64(p.Lateness) / value.Second
	}
}
