package sink

import (
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Stats returns what the sinks have not written, by component. A stall is timed from the first call that finds it, so the worker
// calls Stats regularly. Any goroutine may call it. A nil set has no sinks.
func (s *Set) Stats() (list []stats.Sink) {
	if s == nil {
		return nil
	}
	for _, m := range s.members {
		one := m.outbox.stats()
		one.Explain(m.reporter.Reports.Errors(one.Component))
		list = stats.AddSink(list, one)
	}
	return list
}

func (o *Outbox) stats() stats.Sink {
	tuples, why := o.Waiting()
	_, full := o.Large()
	o.mu.Lock()
	defer o.mu.Unlock()
	if tuples == 0 {
		o.stalled = time.Time{}
		return stats.Sink{Component: o.component, Wrote: o.succeeded}
	}
	if o.stalled.IsZero() {
		o.stalled = time.Now()
	}
	return stats.Sink{Component: o.component, Unwritten: tuples, Since: o.stalled, Error: why, Full: full, Wrote: o.succeeded}
}
