package task

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/internal/gosdk/background"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/multilang"
)

// AwaitsOpen keeps checkpoints from being taken until Open has given the component what it had. It is called before the task runs.
func (t *Task) AwaitsOpen() { t.opening.Store(true) }

// Open calls the component's Open method, if it has one.
func (t *Task) Open(ctx context.Context, component any) error {
	defer t.opening.Store(false)
	t.Background = background.New(ctx, func(err error) { t.FailedWith(err, "", 1) })
	if runner, ok := component.(standing.Runner); ok {
		runner.Serve(t.Env.Queries)
	}
	if described, ok := component.(standing.Described); ok {
		described.Describe(t.Env.Plan.Description())
	}
	if query, ok := component.(interface{ Stepped() }); ok && t.Stepping != nil {
		query.Stepped()
	}
	if query, ok := component.(interface{ AskPeers(func() bool) }); ok && t.Env.Network != nil {
		query.AskPeers(t.Env.Network.PeersReadCallRows)
	}
	opener, ok := component.(gstorm.Opener)
	if !ok {
		return t.resume(component)
	}
	_, config, err := t.Env.Secrets.Process(nil, t.withSnapshots(t.Component.Config))
	if err != nil {
		return &FailedError{Component: t.Component.ID, Task: t.ID, Cause: fmt.Errorf("component %q task %d: %w", t.Component.ID, t.ID, err)}
	}
	var printLine func(string)
	if t.Env.Print != nil {
		printLine = func(line string) { t.Env.Print(t.Component.ID, t.ID, line) }
	}
	err = guard.Call(func() error {
		return opener.Open(ctx, &gstorm.TaskContext{
			Clock: t.Env.Manual.Now, Print: printLine,
			Topology: t.Env.Plan.Topology, Component: t.Component.Visible().ID,
			Task: t.ID, Index: t.Index, Tasks: len(t.Component.TaskIDs),
			Subscribers: subscribers(t.Component), Sources: sources(t.Env.Plan, t.Component), GroupedBy: t.Component.GroupedBy(), Commits: t.Env.Checkpoints != nil, Config: config, Logger: t.Log, Metrics: taskMetrics{t.Reporter}, Background: t.Background,
		})
	})
	if err != nil {
		return &FailedError{Component: t.Component.ID, Task: t.ID, Cause: fmt.Errorf("component %q task %d: open: %w", t.Component.ID, t.ID, err)}
	}
	if target, ok := component.(Target); ok {
		t.readiness.target.Store(&target)
	}
	return t.resume(component)
}

// resume gives a component in Go what it had at the last checkpoint.
func (t *Task) resume(component any) error {
	err := t.checkReplacement(component)
	if err == nil {
		t.prepareTables(component)
	}
	if err == nil && t.Env.Checkpoints != nil {
		err = t.Memory.resume(component, t.Env.Limit.Restored)
	}
	if err != nil {
		return &FailedError{Component: t.Component.ID, Task: t.ID, Cause: fmt.Errorf("component %q task %d: %w", t.Component.ID, t.ID, err)}
	}
	return nil
}

// reloads reports whether a component delivers a whole lookup table in this run. A run that only continues the end of a topology reads nothing.
func (w *Env) reloads(c *plan.Component) bool {
	return c != nil && c.Reloads() && w.Manual == nil && !w.Drain.State().Final()
}

// checkReplacement returns why the source of a spout must not replace the stored lookup table; nil: it may, or does not.
func (t *Task) checkReplacement(component any) error {
	spout, checks := component.(interface {
		CheckReplacement(former map[string]json.RawMessage) error
	})
	if !checks || !t.Env.reloads(t.Component) {
		return nil
	}
	return spout.CheckReplacement(t.Memory.positions)
}

// prepareTables tells a bolt how its lookup tables are loaded, and has the spout of one start over.
func (t *Task) prepareTables(component any) {
	if t.Env.reloads(t.Component) {
		if t.Index == 0 { // all tasks have all offsets
			t.Memory.discarded = slices.AppendSeq(t.Memory.discarded, maps.Keys(t.Memory.positions))
		}
		t.Memory.positions, t.Memory.reloads = nil, t.Env.Checkpoints != nil
	}
	if bolt, isVersioned := component.(eventtime.VersionedBolt); isVersioned {
		bolt.KeepVersions(t.Env.Plan.FiniteVersions(t.Component))
	}
	bolt, hasTables := component.(eventtime.TableBolt)
	loaded := t.Env.Watermarks.TablesLoaded(t.Component.ID)
	if !hasTables || loaded == nil {
		return
	}
	inputs := t.Env.Plan.TableInputs(t.Component)
	for i, in := range t.Component.Inputs {
		inputs[i].Reloads = inputs[i].Reloads && t.Env.reloads(t.Env.Plan.Component(in.From))
	}
	bolt.AwaitTables(inputs, loaded)
}

// withSnapshots returns the configuration of a component, with a request for new snapshots if it captures tables for bolts that have lost them.
// Without checkpoints the database has the spout's offset, which outlives their state.
func (t *Task) withSnapshots(config gstorm.Config) gstorm.Config {
	some, only := t.Env.Plan.CapturesIntoState(t.Component)
	if !some || t.Env.Checkpoints != nil || config[gstorm.Resnapshot] != nil {
		return config
	}
	if !only {
		t.Log.Warn("without --state, queries and joins only get the changes since the last run, if there was one: run with --state DIR, or with --resnapshot for each table")
		return config
	}
	return config.Merge(gstorm.Config{gstorm.Resnapshot: t.Component.CapturedTables(), gstorm.ResnapshotID: strconv.FormatInt(t.Env.Started.UnixNano(), 36)})
}

// sources returns the streams that a component subscribes to.
func sources(p *plan.Plan, of *plan.Component) []gstorm.Source {
	all := make([]gstorm.Source, len(of.Inputs))
	for i, in := range of.Inputs {
		all[i] = gstorm.Source{Component: in.From, Stream: in.StreamID(), Fields: p.Component(in.From).Outputs[in.StreamID()].Fields}
		if typed := of.TypedInput(in.From, in.StreamID()); typed != nil {
			all[i].Types = typed.Types
		}
	}
	return all
}

// subscribers returns the components that receive each stream of a component.
func subscribers(of *plan.Component) map[string][]string {
	all := map[string][]string{}
	for stream, consumers := range of.Consumers {
		for _, c := range consumers {
			all[stream] = append(all[stream], c.Component)
		}
	}
	return all
}

// taskMetrics implements gstorm.Metrics for a task.
type taskMetrics struct{ task *report.Reporter }

// Set implements gstorm.Metrics.
func (m taskMetrics) Set(name string, value any) {
	text, err := multilang.AppendValues(nil, []any{value})
	if err != nil {
		m.task.Failed(fmt.Errorf("metric %q: %w", name, err), "")
		return
	}
	m.task.SetMetric(name, text[1:len(text)-1], false)
}

// AwaitBackground waits for the background work of a closed Go component, up to the limit, and reports what it cuts off. When
// late yields, answerHeld handles the answers to held tuples; late is nil if there are none.
func (t *Task) AwaitBackground(ctx context.Context, late <-chan struct{}, answerHeld func()) {
	limit := t.EndLimit()
	defer limit.Stop()
	for idle := t.Background.Idle(); ; {
		select {
		case <-idle:
			return
		case <-late:
			answerHeld()
			continue
		case <-limit.Expired:
		case <-ctx.Done():
		}
		if lost, err := t.Background.Cut(); err != nil {
			t.FailedWith(err, "", lost)
		}
		return
	}
}

// Target is implemented by a sink in Go that opens although its target can't be used yet, and keeps checking it.
type Target interface {
	// TargetError returns the error of the last check; nil once a check has succeeded. Any goroutine may call it after Open.
	TargetError() error
}

// readiness says whether a task's component has started. It is more than being able to take tuples, which a process can as soon as it has
// answered the handshake. A task that has been ready stays so while its process is replaced.
type readiness struct {
	initializing atomic.Bool            // no process of the task has shown that user code is initialized
	target       atomic.Pointer[Target] // nil: the component is no Target, or is not open
}

// AwaitsInitialization keeps the task from being ready until NoteInitialized is called. It is called before the task runs.
func (t *Task) AwaitsInitialization() { t.readiness.initializing.Store(true) }

// NoteInitialized records that the task's process has initialized its component. Any goroutine may call it.
func (t *Task) NoteInitialized() {
	if !t.IsInitialized() {
		t.readiness.initializing.Store(false)
		t.Env.OnInitialized()
	}
}

// IsInitialized reports whether the task no longer waits for NoteInitialized.
func (t *Task) IsInitialized() bool { return !t.readiness.initializing.Load() }

// Readiness returns stats.Task.Unstarted and stats.Task.TargetError. A task that has ended is ready. Any goroutine may call it.
func (t *Task) Readiness() (unstarted bool, targetError string) {
	if t.Stopped() {
		return false, ""
	}
	if !t.up.Load() || !t.IsInitialized() {
		return true, ""
	}
	if target := t.readiness.target.Load(); target != nil {
		if err := (*target).TargetError(); err != nil {
			return false, t.Hide(err.Error())
		}
	}
	return false, ""
}
