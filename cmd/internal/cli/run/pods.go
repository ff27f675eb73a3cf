package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/cmd/internal/pods"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/spill/lsm"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// sharing is the part of a run with Options.Share.
type sharing struct {
	*pods.Pod
	loaded    *launch.Loaded // for the worker of a member; set before it can join
	replaced  chan struct{}  // closed when the run need not linger any more
	redivides bool           // the Execution ends because pods have joined or left
}

// withPod calls do, and meanwhile lets other runs of the revision share the tasks if the options ask for that.
func (r *runner) withPod(ctx context.Context, do func(ctx context.Context) error) error {
	if r.options.Share == "" {
		return do(ctx)
	}
	levels := r.page.logLevels()
	if levels == nil {
		levels = &loglevel.Levels{}
	}
	pod, err := pods.Start(pods.Options{
		Revision: r.options.Share, Host: r.options.instance(), IP: r.options.ShareIP, CPUs: r.options.ShareCPUs, Token: r.options.Token, Logger: r.log, Make: r.makeMember,
		Dir: r.options.State, Letters: filepath.Join(r.options.State, deadletters.BucketFile), Levels: levels, Queries: &r.queries,
	})
	if err != nil {
		return &launch.InvalidError{Cause: err}
	}
	defer pod.Close()
	r.sharing = &sharing{Pod: pod, replaced: make(chan struct{})}
	r.remote.standby.pod.Store(pod)
	given, delayed := r.options.Signals, make(chan os.Signal, 2)
	r.options.Signals = delayed
	lingering, end := context.WithCancel(ctx)
	var group sync.WaitGroup
	defer group.Wait()
	defer end()
	group.Go(func() { r.linger(lingering, given, delayed) })
	if err := r.startRelays(lingering, &group); err != nil {
		return &launch.InvalidError{Cause: err}
	}
	return do(ctx)
}

// linger passes on signals, and delays the first one by Options.Linger if it is SIGTERM.
func (r *runner) linger(ctx context.Context, given <-chan os.Signal, to chan<- os.Signal) {
	for first := true; ; first = false {
		var s os.Signal
		select {
		case <-ctx.Done():
			return
		case s = <-given:
		}
		if r.sharing.Leave(); first && s == syscall.SIGTERM && r.options.Linger > 0 {
			r.options.say(fmt.Sprintf("%s: waiting for a replacement, for up to %v; again to stop now", signalName(s), r.options.Linger))
			ignoreRepeated(ctx, given)
			select {
			case <-ctx.Done():
			case <-given:
			case <-r.sharing.replaced:
			case <-time.After(r.options.Linger):
			}
		}
		select {
		case to <- s:
		default:
		}
	}
}

// peers returns nil for nil.
func (s *sharing) peers() bucket.Peers {
	if s == nil {
		return nil
	}
	return s.Pod
}

// ended returns a nil channel for nil.
func (s *sharing) ended() <-chan error {
	if s == nil {
		return nil
	}
	return s.Ended()
}

// prepareMember lets the run work for the owner while it waits for the state.
func (r *runner) prepareMember(l *launch.Loaded) error {
	if r.sharing == nil {
		return nil
	}
	if l.Topology.Driver {
		return &launch.InvalidError{Cause: errors.New("--share would run the file's code after submission again whenever a pod joins or leaves: remove that code")}
	}
	r.sharing.loaded = l
	return nil
}

func (r *runner) makeMember(ctx context.Context, t pods.Tasks) (*host.Worker, error) {
	for i := range t.Plan.Components {
		if id := t.Plan.Components[i].ID; r.sharing.loaded.Topology.Component(id) == nil {
			return nil, fmt.Errorf("%s has no component %q here, but the leader has one: runs with the same --share need the same files", r.options.File, id)
		}
	}
	var w *launch.Worker // is set before a component prints
	w, err := launch.New(ctx, r.sharing.loaded, t.Plan, launch.Options{
		Logger: r.log, Levels: t.Levels, Queries: t.Queries, Dedicated: true, DrainLimit: r.options.DrainLimit, HowToCut: "a second Ctrl-C aborts it",
		Secrets: r.options.Secrets, MissingSecret: missingSecret, Traces: r.page != nil || r.exporter != nil,
		Spill: lsm.Open, SpillDir: r.options.State, CostlyCommits: true,
		Share: t.Share, SharedLetters: t.Letters, State: func(string) (host.Commits, error) { return t.State, nil },
		Print: func(component string, task int, line string) { r.print(component, task, w.Secrets.Hide(line)) },
	})
	if err != nil {
		return nil, err
	}
	return w.Worker, nil
}

// stopMember returns when the leader has moved the tasks of this run, or at a further signal.
func (r *runner) stopMember(ctx context.Context) {
	if r.sharing == nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() {
		ignoreRepeated(ctx, r.options.Signals)
		select {
		case <-r.options.Signals:
			cancel()
		case <-ctx.Done():
		}
	})
	r.sharing.Stop(ctx)
}

// divide starts the workers of the members.
func (r *runner) divide(l *launch.Loaded, p *plan.Plan) (*pods.Round, error) {
	if _, err := r.openState(p.Topology); err != nil {
		return nil, &launch.InvalidError{Cause: err}
	}
	number, _ := r.state.Last()
	return r.sharing.Divide(pods.Job{Topology: l.Topology, Settings: l.Settings, Plan: p, Checkpoint: number})
}

// awaitPods returns a channel that receives when the tasks of an Execution should be divided again. The caller calls end.
func (e *Execution) awaitPods(ctx context.Context) (change <-chan *pods.Change, end func()) {
	if e.round == nil {
		return nil, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	changed := make(chan *pods.Change, 1)
	var waiting sync.WaitGroup
	waiting.Go(func() {
		if c := e.round.Changed(ctx); c != nil {
			changed <- c
		}
	})
	return changed, func() {
		cancel()
		waiting.Wait()
	}
}

// redivide ends an Execution for a change of the pods.
func (r *runner) redivide(e *Execution, c *pods.Change) {
	select {
	case <-r.sharing.replaced:
	default:
		if c.Replaced {
			r.options.say(c.Reason)
			close(r.sharing.replaced)
		} else {
			r.sharing.redivides = e.drain(c.Reason, "")
		}
	}
}

// redivides reports whether an Execution has ended only because of other pods, and waits until the next one can start if so. Otherwise it returns
// the error of the run.
func (r *runner) redivides(ctx context.Context, e *Execution, failure error) (bool, error) {
	if r.sharing == nil {
		return false, failure
	}
	planned, lost := r.sharing.redivides, errors.As(failure, new(*pods.LostError))
	if r.sharing.redivides = false; !planned && !lost || errors.As(failure, new(*host.FailedError)) ||
		e.asked.Load() || e.wasCut || r.remote.asked || r.remote.standby.onTrial.Load() {
		return false, failure
	}
	if failure != nil {
		r.log.Warn("the topology restarts from the last checkpoint", "error", failure)
	}
	for failing := false; ; failing = true {
		err := r.remote.mirror.Resync(r.state)
		if err == nil || errors.As(err, new(*bucket.FencedError)) {
			r.scaling.scaler.Interrupt()
			return err == nil, err
		}
		if !failing {
			r.log.Warn("the topology can't restart until the bucket answers", "error", err)
		}
		if len(r.options.Signals) > 0 || backoff.Sleep(ctx, time.Second) != nil {
			return false, err
		}
	}
}
