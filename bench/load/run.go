package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/bench/measure"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/spill/lsm"
)

// quarters is the number of parts into which the measured time is divided.
const quarters = 4

// load is one measured run.
type load struct {
	*topology
	worker *launch.Worker
	kept   *kept // nil: no state is kept
	heap   int64 // before the run
	pauses pauses
	result measure.Result
}

// run runs the topology, measures it, and checks the counts. The result is usable as far as it goes even if there is
// an error.
func run(ctx context.Context, o options, log *slog.Logger) (measure.Result, error) {
	l := &load{result: measure.Result{Engine: "gstorm"}}
	var err error
	if l.topology, err = newTopology(o); err != nil {
		return l.result, err
	}
	loaded, err := l.load(ctx, log)
	if err != nil {
		return l.result, err
	}
	defer loaded.Close()
	if err := l.prepare(ctx, loaded, log); err != nil {
		return l.result, err
	}
	l.heap = heap()
	ended := make(chan error, 1)
	go func() { ended <- l.worker.Run(ctx) }()
	measure := l.measure
	if l.shape == function {
		measure = l.measureCalls
	}
	if err := measure(ctx, ended); err != nil {
		return l.result, err
	}
	l.measuredAll.Store(true)
	l.worker.Drain("measured")
	if err := <-ended; err != nil {
		return l.result, err
	}
	return l.result, l.conclude()
}

// load loads the topology and the files of its components.
func (l *load) load(ctx context.Context, log *slog.Logger) (*launch.Loaded, error) {
	loader, request := launch.Loader{Adapters: launch.Adapters(), Builtins: builtin.All()}, adapters.Request{Logger: log}
	if l.shape != flow {
		return loader.Take(ctx, l.Topology, launch.Selection{Request: request})
	}
	request.File = filepath.Join(l.components, "flow.py")
	loaded, err := loader.Load(ctx, launch.Selection{Request: request, Settings: l.config})
	if err != nil {
		return nil, err
	}
	b := gstorm.NewBuilder("")
	b.Bolt("report", func() gstorm.Bolt { return report{l.tally, true} }).From(flowCount, "", gstorm.Global)
	loaded.Topology.Components = append(loaded.Topology.Components, b.Topology().Components...)
	return loaded, nil
}

// prepare creates the worker.
func (l *load) prepare(ctx context.Context, loaded *launch.Loaded, log *slog.Logger) error {
	if err := loaded.Invalid(); err != nil {
		return err
	}
	p, err := plan.Build(loaded.Topology, "", nil)
	if err != nil {
		return err
	}
	options := launch.Options{
		Logger: log, Dedicated: true, DrainLimit: time.Minute, Secrets: secrets.Given(os.Getenv, ""), MissingSecret: secrets.HowToGive,
		Spill: lsm.Open, SpillDir: l.state,
		Print: func(component string, _ int, line string) { log.Info(line, "component", component) },
	}
	if l.state != "" {
		if l.kept, err = newKept(l.state); err != nil {
			return err
		}
		options.State = func(string) (host.Commits, error) { return l.kept.store, nil }
	}
	l.worker, err = launch.New(ctx, loaded, p, options)
	return err
}

// measure waits until the run is warm, and measures it. It returns an error if the run ends before.
func (l *load) measure(_ context.Context, ended <-chan error) error {
	if l.hold {
		if err := l.measureTrees(ended); err != nil {
			return err
		}
	}
	if err := l.until(ended, func(s *stats.Snapshot) bool { return l.done(s) > 0 }); err != nil {
		return err
	}
	l.result.Start = milliseconds(time.Since(l.begun))
	if err := l.until(ended, func(s *stats.Snapshot) bool { return l.done(s) >= uint64(l.keys*l.spouts) }); err != nil { // each has come
		return err
	}
	if err := wait(ended, l.warm); err != nil {
		return err
	}
	stop, err := l.startProfile()
	if err != nil {
		return err
	}
	err = l.measureQuarters(ended)
	return errors.Join(err, stop())
}

// startProfile starts the CPU profile, if the options ask for one.
func (l *load) startProfile() (stop func() error, err error) {
	if l.profile == "" {
		return func() error { return nil }, nil
	}
	file, err := os.Create(l.profile)
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		return file.Close()
	}, nil
}

// measureQuarters measures a warm run.
func (l *load) measureQuarters(ended <-chan error) error {
	l.tally.recording.Store(true)
	first := l.look()
	last, rates := first, make([]float64, quarters)
	for i := range rates {
		if err := l.waitNoting(ended, l.measured/quarters); err != nil {
			return err
		}
		now := l.look()
		rates[i] = float64(now.done-last.done) / now.at.Sub(last.at).Seconds()
		last = now
	}
	l.tally.recording.Store(false)
	seconds := last.at.Sub(first.at).Seconds()
	r := &l.result
	r.Sentences = float64(last.done-first.done) / seconds
	r.Tuples = float64(last.executed-first.executed) / seconds
	r.Slowest, r.Fastest = slices.Min(rates), slices.Max(rates)
	r.CPU = (last.self.CPU - first.self.CPU).Seconds() / seconds
	r.ChildCPU = (last.children.CPU - first.children.CPU).Seconds() / seconds
	r.RSS, r.ChildRSS = last.self.RSS, last.children.RSS
	return nil
}

// moment has the progress of a run at one time.
type moment struct {
	at             time.Time
	done           uint64 // sentences
	executed       uint64 // by all bolts
	self, children measure.Usage
}

func (l *load) look() moment {
	s := l.worker.Snapshot()
	m := moment{at: time.Now(), done: l.done(&s), self: measure.Self(), children: measure.Children()}
	for _, c := range s.Components {
		if c.Kind == string(gstorm.BoltKind) {
			m.executed += c.Executed
		}
	}
	return m
}

// done returns the number of completely handled sentences. Without acking it is derived from the counts of the last
// bolt.
func (l *load) done(s *stats.Snapshot) uint64 {
	switch {
	case l.acking():
		return s.Trees.Acked
	case l.shape == words:
		return uint64(float64(component(s, "count").Executed) / l.text.WordsPerSentence())
	}
	return component(s, passing+fmt.Sprint(l.length)).Executed
}

// measureTrees waits until as many trees are pending as allowed, measures the memory of one, and then lets the bolts
// begin.
func (l *load) measureTrees(ended <-chan error) error {
	limit, _, err := l.config.Int(gstorm.TopologyMaxSpoutPending)
	if err != nil {
		return err
	}
	if err := l.until(ended, func(s *stats.Snapshot) bool { return s.Trees.Pending >= uint64(limit) }); err != nil {
		return err
	}
	l.result.TreeBytes = float64(heap()-l.heap) / float64(limit)
	close(l.gate)
	return nil
}

// heap returns the number of bytes in use.
func heap() int64 {
	for range 2 { // pools let go of what they keep at the second
		runtime.GC()
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// conclude checks the counts of the finished run.
func (l *load) conclude() error {
	if l.shape == function {
		return nil // each answer was checked
	}
	if l.shape == slowCalls {
		return l.concludeSlowCalls()
	}
	end := l.worker.Snapshot()
	r := &l.result
	r.Emitted, r.Failed = component(&end, l.spoutID()).Emitted, end.Trees.Failed+end.Trees.TimedOut
	if l.rate > 0 {
		l.setLatencies(l.tally.latencies)
	}
	if l.acking() && end.Trees.Acked != r.Emitted {
		return fmt.Errorf("of %d sentences %d were acked, %d failed, %d were pending at the end", r.Emitted, end.Trees.Acked, r.Failed, end.Trees.Pending)
	}
	var err error
	r.Counted, err = l.check(&end, l.kept)
	return err
}

func (l *load) setLatencies(h *hdrhistogram.Histogram) {
	at := func(quantile float64) float64 { return milliseconds(time.Duration(h.ValueAtQuantile(quantile))) }
	l.result.P50, l.result.P99, l.result.P999 = at(50), at(99), at(99.9)
}

// until waits until the run has reached a state.
func (l *load) until(ended <-chan error, reached func(*stats.Snapshot) bool) error {
	for {
		s := l.worker.Snapshot()
		if reached(&s) {
			return nil
		}
		if err := wait(ended, time.Millisecond); err != nil {
			return err
		}
	}
}

// wait waits for a duration. If the run ends before, it returns an error.
func wait(ended <-chan error, d time.Duration) error {
	select {
	case err := <-ended:
		if err == nil {
			err = fmt.Errorf("the run ended by itself")
		}
		return err
	case <-time.After(d):
		return nil
	}
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
