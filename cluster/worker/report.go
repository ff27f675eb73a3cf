package worker

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/statistics"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

const (
	// reportEvery is how often a worker reports to its agent.
	reportEvery = time.Second
	// lookEvery is how often a worker looks whether it has started.
	lookEvery = 50 * time.Millisecond
	// tracesKept is the maximum number of trace events that wait for an agent that does not answer. The oldest are dropped first.
	tracesKept = 20_000
)

// report reports to the node's agent until ctx ends, and carries out the commands in its answers.
func (w *worker) report(ctx context.Context) {
	every := time.NewTicker(lookEvery)
	defer every.Stop()
	r := newRequests(w)
	defer r.wait()
	up, last := false, time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-every.C:
			if !up { // the agent hears at once when the worker has started, because others may wait for that
				if up = w.up(); up {
					every.Reset(pace.Of(reportEvery))
				} else if time.Since(last) < reportEvery {
					continue
				}
				last = time.Now()
			}
			if wanted := w.reportOnce(ctx); wanted != nil {
				r.carryOut(ctx, wanted)
			}
		}
	}
}

// up reports whether all tasks have started.
func (w *worker) up() bool {
	r := w.running.Load()
	if r == nil {
		return false
	}
	progress, _ := r.Progress()
	return progress.Ready
}

// reportOnce sends one report and returns the agent's commands, or nil if the agent does not answer before the next report is due.
func (w *worker) reportOnce(ctx context.Context) api.Wanted {
	r := w.running.Load()
	if r == nil {
		return nil
	}
	w.reporting.Lock() // reports must arrive in order
	defer w.reporting.Unlock()
	var wanted api.Wanted
	part, err := statistics.PartOf(r.Snapshot(), r.Latencies())
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, reportEvery)
		defer cancel()
		w.traces = append(w.traces, r.TakeTraces()...)
		w.traces = w.traces[max(0, len(w.traces)-tracesKept):]
		wanted, err = w.own.GiveStats(ctx, api.WorkerStats{
			Topology: w.spec.Topology.ID, Worker: w.spec.Worker, Part: part, Links: w.links(r), Traces: w.traces, Restarted: w.restarts.done(),
			LostLines: w.lostLines(), Functions: w.functions.described(),
		})
		if err == nil {
			w.traces = nil
		}
	}
	if err != nil {
		if ctx.Err() == nil {
			w.log.Debug("the agent does not accept the report", "error", err)
		}
		return nil
	}
	return wanted
}

// links returns the counts of the links to other workers.
func (w *worker) links(r *host.Worker) (list []api.Link) {
	counts := r.Links()
	for _, to := range slices.Sorted(maps.Keys(counts)) {
		c := counts[to]
		list = append(list, api.Link{
			From: w.spec.Worker, To: to, Frames: c.Frames, Bytes: c.Bytes, Plain: c.Plain, Tuples: c.Tuples, Lost: c.Lost, Repeated: c.Repeated,
			Connections: c.Connections, Waits: c.Waits, Waiting: c.Waiting,
		})
	}
	return list
}
