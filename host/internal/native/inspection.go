package native

import (
	"time"

	"github.com/gstorm/gstorm/host/internal/steps"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/observe/stepmeter"
)

// inspectEvery is the least time between two reports of a bolt's operators.
const inspectEvery = 500 * time.Millisecond

// inspection publishes the operators of a bolt. Only the bolt's own goroutine may read them, so snapshots get a recent copy.
type inspection struct {
	bolt  probe.Inspected // nil: it has none
	next  time.Duration   // by the worker's clock
	timer *time.Timer     // fires when a bolt that may be idle has unpublished work
	due   <-chan time.Time
	armed bool
}

func newInspection(bolt any) inspection {
	inspected, is := bolt.(probe.Inspected)
	if !is {
		return inspection{}
	}
	timer := time.NewTimer(0)
	return inspection{bolt: inspected, timer: timer, due: timer.C}
}

// inspect publishes the operators now, or soon. It is called inside the gate, between calls of the bolt.
func (b *nativeBolt) inspect() {
	in := &b.inspection
	if in.bolt == nil {
		return
	}
	left := in.next - b.Env.Clock()
	rebuild := b.Env.Plan.Rebuild
	mayBeLast := rebuild != nil && rebuild.Compares && b.Queue.Len() == 0 // a comparison ends without closing its bolts, and reports their figures
	if left <= 0 || mayBeLast {
		b.publishOperators()
	} else if !in.armed {
		in.armed = true
		in.timer.Reset(left + time.Millisecond)
	}
}

func (b *nativeBolt) publishOperators() {
	in := &b.inspection
	if in.bolt == nil {
		return
	}
	in.timer.Stop()
	in.armed = false
	in.next = b.Env.Clock() + inspectEvery
	_ = guard.Call(func() error { // if the disk of spilled state fails, the next row reports that
		operators := in.bolt.Operators()
		if len(operators) == 1 && operators[0].Seconds == 0 { // the only operator need not time itself
			operators[0].Seconds = b.Busy.Sum().Seconds()
		}
		b.SetOperators(operators)
		return nil
	})
}

// flowSteps implements probe.Inspected for the bolt of a flow.
type flowSteps struct {
	task   *task.Task
	meter  stepmeter.Meter
	totals *steps.Totals
}

// withSteps returns the flowSteps of a bolt, or the bolt itself if it runs no steps.
func withSteps(t *task.Task, bolt any) any {
	flow, isFlow := bolt.(stepmeter.Measured)
	totals := steps.New(t.Env.Plan, t.Component, "")
	if !isFlow || totals == nil {
		return bolt
	}
	return flowSteps{t, flow.MeasureSteps(), totals}
}

// Operators implements probe.Inspected.
func (f flowSteps) Operators() []stats.Operator {
	if f.totals.Add(f.meter.Report()) != nil {
		return nil
	}
	return f.totals.Operators(f.task.StateEntries())
}
