// Package verify compares the tables of a job with what its sources give up to the last checkpoint. It writes nothing, and the job may run meanwhile.
//
// It runs a rebuild of the tables in a worker of its own, in which all other components are idle and no checkpoint is stored. Where that rebuild
// would correct a sink, the sink compares its target with the result (history.Comparer).
//
// A target is ahead of the checkpoint if the job runs. But a sink writes only what a checkpoint has stored before. So the keys in the outboxes of
// all checkpoints from the first one until after the target was read include all rows that can have changed, and these do not count (writes.go).
// Reading the target twice would be simpler, but would mistake a counter that has gone up and down again for one that has not changed.
package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/load/survey"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/rowdiff"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// progressEvery is the time between two calls of Options.Progress.
const progressEvery = 200 * time.Millisecond

// mostAttempts is gstorm.RetryMax for a job that retries for ever. Nobody would fix the code of a verify that is stuck on an old row.
const mostAttempts = 5

// Options configure Run. All must be set, except for Names.
type Options struct {
	// State is the directory or the URL of the job's checkpoints.
	State string
	// Names are the sinks and views to compare; nil: all.
	Names []string
	// Worker has the options of the worker. Run sets its State, its Compare and its SpillDir.
	Worker launch.Options
	// Calls is called before the components with the user's code start, if there are some.
	Calls func(components []*plan.Component)
	// Progress is called at intervals, by one goroutine.
	Progress func(stats.Rebuild)
}

// verification is one call of Run.
type verification struct {
	Options
	loaded     *launch.Loaded
	version    *plan.Plan
	connectors survey.Connectors
	scratch    string // a temporary directory

	values    func(visit func(*state.Change) error) error // of the checkpoint
	inventory evolve.Inventory
	plan      *evolve.Plan
	writes    *writes
	report    Report
	leftOut   []*Output // the sinks with a key that Names lacks
}

// Run compares the tables of a topology, which was loaded with whole queries. A table that can't be compared is a part of the report, and no error.
func Run(ctx context.Context, l *launch.Loaded, o Options) (_ *Report, err error) {
	v := &verification{Options: o, loaded: l}
	if most, _, _ := l.Topology.Config.Int(gstorm.RetryMax); most == 0 { // it was validated
		l.Topology.Config = l.Topology.Config.Merge(gstorm.Config{gstorm.RetryMax: mostAttempts})
	}
	if v.version, err = plan.Build(l.Topology, "", nil); err != nil {
		return nil, err
	}
	opened, err := secrets.Open(ctx, secrets.Options{Plan: v.version, Logger: slog.New(slog.DiscardHandler), Source: o.Worker.Secrets, Missing: o.Worker.MissingSecret})
	if err != nil {
		return nil, &launch.InvalidError{Cause: err}
	}
	v.connectors = l.Connectors(ctx, v.version, opened)
	if v.scratch, err = os.MkdirTemp("", "gstorm-verify-"); err == nil {
		err = bucket.WithDirectory(ctx, o.State, func(dir string) error { return v.ofDirectory(ctx, dir) })
	}
	return &v.report, errors.Join(opened.Error(err), opened.Close(), os.RemoveAll(v.scratch))
}

func (v *verification) ofDirectory(ctx context.Context, dir string) (err error) {
	if !disk.Has(dir) {
		return &launch.InvalidError{Cause: fmt.Errorf("--state: there is no checkpoint in %s", v.State)}
	}
	if v.writes, err = newWrites(dir, v.scratch); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, v.writes.close()) }()
	return disk.View(dir, func(topology string, number uint64, values func(func(*state.Change) error) error) error {
		if topology != "" && topology != v.version.Topology {
			return &launch.InvalidError{Cause: &disk.TopologyError{Dir: v.State, Has: topology, Wanted: v.version.Topology}}
		}
		v.report.Checkpoint, v.values = number, values
		v.writes.follow(number, v.watches)
		err := values(func(c *state.Change) error { return errors.Join(v.inventory.Add(c), v.writes.addStored(c)) })
		if err == nil {
			err = v.chooseOutputs()
		}
		if err == nil && v.plan != nil {
			v.report.Unread = v.plan.Unread()
			err = v.recompute(ctx)
		}
		if err == nil {
			v.noteTotalsOfCode()
			v.shareDoubtOfBeginning()
			v.doubtWithoutSiblings()
			v.repairUncompared()
			v.report.IsRunning = disk.IsInUse(dir)
			v.noteOpenRows()
			v.planRepair()
		}
		return err
	})
}

// recompute runs the plan's rebuild, which compares the outputs.
func (v *verification) recompute(ctx context.Context) error {
	var called []*plan.Component
	for _, id := range v.plan.Calls() {
		called = append(called, v.version.Component(id))
	}
	if called != nil {
		v.Calls(called)
	}
	o := v.Worker
	o.SpillDir, o.Compare, o.State = v.scratch, v.compare, v.openState
	letters := deadletters.In(v.scratch, v.version.Topology)
	o.Letters = func(string) (*deadletters.List, error) { return letters, nil }
	worker, err := launch.New(ctx, v.loaded, v.version.WithRebuild(v.plan.Rebuild()), o)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { v.showProgress(ctx, worker) })
	err = worker.Run(ctx)
	isInterrupted := ctx.Err() != nil
	stop()
	watching.Wait()
	v.noteFailures(letters)
	end := worker.Snapshot()
	v.noteLateRows(end.Components)
	v.noteNewWindows(end.Components)
	v.noteWaitingRows(end.Operators())
	if closing := worker.Secrets.Close(); errors.Is(err, history.ErrCompared) {
		return closing
	}
	if isInterrupted {
		return errors.New("interrupted before the tables were compared")
	}
	for _, output := range v.report.Outputs {
		if output.Tables == nil && output.NotCompared == "" {
			output.NotCompared = fmt.Sprint("its result can't be computed: ", worker.Secrets.Error(err))
		}
	}
	return nil
}

// noteTotalsOfCode says of the first equal table with totals of the user's code what its equality does not show.
func (v *verification) noteTotalsOfCode() {
	for _, output := range v.report.Outputs {
		if output.Tables != nil && !output.Differs() && v.plan.TotalsCalls(output.id) {
			output.Notes = append(output.Notes, "the job's running totals are not compared. If you have edited your code and corrected rows by hand, "+
				"their next change brings the former values back: --rebuild "+output.Name+" corrects both")
			return
		}
	}
}

// noteFailures names the dead letters of the computation as a possible cause of differences. Those of the user's code are named in any case.
func (v *verification) noteFailures(list *deadletters.List) {
	letters, _, _ := list.All() // this process has just written them
	failed := map[string]int{}
	for i := range letters {
		failed[letters[i].Component]++
	}
	for _, output := range v.report.Outputs {
		ofCode, stuck := 0, ""
		for _, code := range v.plan.Calls() {
			if !v.leadsTo(code, output.id) {
				continue
			}
			ofCode += failed[code]
			if former := v.plan.FormerID(code); failed[code] > v.inventory.Letters(former) {
				if output.hasNewFailures = true; v.inventory.HasCarried(former) {
					stuck = code
				}
			}
		}
		switch {
		case stuck != "" && output.Tables != nil:
			output.Skipped = cmp.Or(output.Skipped, fmt.Sprintf("the results of %s on which your code fails. The job is stuck in %s: fix the code, and run the job", stats.Quantity(ofCode, "tuple"), stuck))
		case ofCode > 0:
			output.Notes = append(output.Notes, "the computed results lack "+stats.Quantity(ofCode, "tuple")+" on which your code has failed")
		case len(letters) > 0 && !output.Differs() && output.Tables != nil:
			output.Notes = append(output.Notes, "the computed results lack "+stats.Quantity(len(letters), "tuple")+" that failed, so the table may lack them too: see the job's dead letters")
		case len(letters) > 0:
			output.caveats = append(output.caveats, "the computed results lack "+stats.Quantity(len(letters), "tuple")+" that failed. If the job has handled these, the table may be right")
		}
	}
}

// noteLateRows keeps a table from being called equal if the computation has dropped late tuples, as the job has.
func (v *verification) noteLateRows(components []stats.Component) {
	for _, c := range components {
		if c.Lost == 0 || !strings.Contains(c.LostReason, eventtime.LateTuple) {
			continue
		}
		mayHaveCounted := int(c.Lost) > v.inventory.Letters(v.plan.FormerID(c.ID))
		for _, output := range v.comparedAfter(c.ID) {
			output.Skipped = cmp.Or(output.Skipped, fmt.Sprintf("%s that came too late for %s, and that the computed result lacks: raise the lag of the spout or the allowed lateness, and verify again",
				stats.Quantity(int(c.Lost), "tuple"), c.ID))
			if mayHaveCounted && output.Differs() && !output.mayLoseRows {
				output.mayLoseRows = true
				output.Notes = append(output.Notes, "no repair is offered, because it would drop those tuples too, and the job may have counted them")
			}
		}
	}
}

// noteNewWindows keeps a table from being called equal if the history has input for a window that has got none in the job, so that all of it counts as open.
func (v *verification) noteNewWindows(components []stats.Component) {
	for _, c := range components {
		if c.Executed == 0 || !v.plan.HasHadNoInput(c.ID) {
			continue
		}
		for _, output := range v.comparedAfter(c.ID) {
			output.Skipped = cmp.Or(output.Skipped, fmt.Sprintf("the results of %s, which has had no input since it was added: --rebuild %s --write fills the table", c.ID, output.Name))
		}
	}
}

// comparedAfter returns the outputs that were compared, and that a component leads to.
func (v *verification) comparedAfter(id string) []*Output {
	return slices.DeleteFunc(slices.Clone(v.report.Outputs), func(o *Output) bool { return o.Tables == nil || !v.leadsTo(id, o.id) })
}

func (v *verification) showProgress(ctx context.Context, worker *launch.Worker) {
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		snapshot := worker.Snapshot()
		for _, progress := range snapshot.RebuildProgress() {
			v.Progress(progress)
		}
	}
}

// compare is launch.Options.Compare.
func (v *verification) compare(ctx context.Context, id string, result history.Result) {
	output := v.report.Outputs[slices.IndexFunc(v.report.Outputs, func(o *Output) bool { return o.id == id })]
	if result.From != nil {
		output.From = result.From.Field + " " + result.From.Value
	}
	earlierRows := v.limit(output, &result)
	var err error
	if view, isView := result.Sink.(history.View); isView {
		err = v.compareView(ctx, output, view, result)
	} else {
		output.Tables, err = result.Sink.(history.Comparer).Compare(ctx, result, v.capturedBefore(id), v.writtenTo(ctx, output))
		if err == nil {
			err = v.checkRecords(ctx, output, result)
		}
	}
	if err != nil {
		output.Tables, output.NotCompared = nil, v.connectors.Secrets.Error(err).Error()
		isCopy := v.version.CopiedSpout(v.version.Component(id)) != nil
		output.lacksTable = errors.As(err, new(*history.MissingTableError)) && !isCopy
	}
	for i := range output.Tables {
		output.Tables[i].Rows -= *earlierRows
	}
	if i := slices.IndexFunc(output.Tables, isMostlyChanged); i >= 0 && !output.Differs() {
		output.NotCompared = fmt.Sprintf("the job has written %d of its %d rows meanwhile: stop the job, and verify again", output.Tables[i].Changed, output.Tables[i].Rows)
		output.Tables = nil
		return
	}
	if err == nil {
		v.noteBeginning(output, result)
		v.noteLeftOutPeriod(output)
		v.noteEarlierDifferences(output)
		v.noteOwnPeriod(output, result)
		v.noteLaterKeys(output, result)
	}
	if output.hasOpenWindows = v.hasOpenWindows(id); output.hasOpenWindows && err == nil {
		v.noteOpenWindows(output)
	}
}

// isMostlyChanged reports whether so few rows of a table were compared that their equality says little.
func isMostlyChanged(t rowdiff.Table) bool { return 2*t.Changed > t.Rows }

func (v *verification) leadsTo(from, to string) bool {
	return v.version.LeadsTo(from, func(c *plan.Component) bool { return c.ID == to })
}
