package autoscale

import (
	"encoding/json"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// The metrics of a spout's task that describe its source.
const (
	lagMetric        = "lag"        // messages that are not processed yet, or not emitted yet
	arrivedMetric    = "arrived"    // messages from where the task began to the end of the source
	partitionsMetric = "partitions" // partitions that the task reads
)

// reading is what a Scaler keeps of a snapshot.
type reading struct {
	at      time.Time
	started time.Time
	tasks   map[int]counters
	emitted map[stream]float64
}

// stream is an output stream of a component.
type stream struct{ component, name string }

// counters are those of a task. All but waiting and source only grow.
type counters struct {
	received float64 // tuples that were sent to a bolt
	handled  float64 // tuples that a bolt has answered, or a spout has emitted
	waiting  float64 // received, and not handled
	// In seconds:
	busy, held, limited, cpu, latency float64

	source map[string]float64 // by the name of the metric
}

// read returns nil unless all of a topology's tasks run.
func read(at time.Time, s *stats.Snapshot, tasks int) *reading {
	if s.State != stats.Running {
		return nil
	}
	r := &reading{at: at, started: s.Started, tasks: map[int]counters{}, emitted: map[stream]float64{}}
	for i := range s.Tasks {
		t := &s.Tasks[i]
		c := counters{
			received: float64(t.Executed + t.Queue), handled: float64(t.Executed) - float64(t.InFlight), waiting: float64(t.Queue + t.InFlight),
			busy: t.Busy, held: t.Held, limited: t.Limited, cpu: t.CPU, latency: float64(t.Latency.Count) * t.Latency.Mean / 1000,
		}
		if t.Kind == "spout" {
			c.received, c.handled, c.waiting, c.source = 0, float64(t.Emitted), 0, map[string]float64{}
		}
		if t.ID >= 1 && t.ID <= tasks && t.State != stats.Starting {
			r.tasks[t.ID] = c
		}
	}
	if len(r.tasks) < tasks {
		return nil
	}
	for _, m := range s.Metrics {
		source := r.tasks[m.Task].source
		if source == nil || m.Name != lagMetric && m.Name != arrivedMetric && m.Name != partitionsMetric {
			continue
		}
		if n := -1.0; json.Unmarshal(m.Value, &n) == nil && n >= 0 {
			source[m.Name] = n
		}
	}
	for _, st := range s.Streams {
		r.emitted[stream{st.Component, st.Stream}] = float64(st.Emitted)
	}
	return r
}

// continues reports whether r is of the same run as an earlier reading, so that differences make sense.
func (r *reading) continues(earlier *reading) bool {
	for id, c := range r.tasks {
		if c.busy < earlier.tasks[id].busy-1e-3 {
			return false
		}
	}
	return r.started.Equal(earlier.started)
}

// since returns how much the counters have grown. waiting stays as it is.
func (c counters) since(e counters) counters {
	grown := func(now, before float64) float64 { return max(now-before, 0) }
	c.received, c.handled = grown(c.received, e.received), grown(c.handled, e.handled)
	c.busy, c.held, c.limited = grown(c.busy, e.busy), grown(c.held, e.held), grown(c.limited, e.limited)
	c.cpu, c.latency = grown(c.cpu, e.cpu), grown(c.latency, e.latency)
	return c
}

// useful returns how long a task has worked, in seconds. calls is how many tuples it can handle at a time.
func (c counters) useful(calls int) float64 {
	worked := c.busy - c.held
	if calls > 1 { // it is busy from the first call on
		worked = min(worked, c.latency/float64(calls))
	}
	return max(worked, min(c.cpu, c.busy), 0) // a process keeps working while its earlier emits are blocked
}

// unread returns how many messages a spout's source has that the task has not emitted. known is false if it does not report that.
func (c counters) unread() (n float64, known bool) {
	n, known = c.source[lagMetric]
	if arrived, counted := c.source[arrivedMetric]; known && counted { // the lag includes what waits in the queues of bolts
		n = min(n, max(arrived-c.handled, 0))
	}
	return n, known
}
