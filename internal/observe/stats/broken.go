package stats

import (
	"cmp"
	"fmt"
	"slices"
)

// brokenErrors is after how many errors without a success a component counts as broken.
const brokenErrors = 3

// Successes counts what a component has done without an error. Ticks do not count, because libraries ack them by themselves.
func (s *Snapshot) Successes(c *Component) uint64 {
	if c.Kind == "spout" {
		return c.Emitted
	}
	n := c.Acked
	for _, e := range s.Edges {
		if e.Component == c.ID && e.Stream == "__tick" && e.Executed < c.Executed { // unless it has got nothing else
			n -= min(n, e.Acked)
		}
	}
	return n
}

// Broken says which component has crashed, or else which one has only failed; "": none.
func (s *Snapshot) Broken() (broken string, crashed bool) {
	for i := range s.Tasks {
		if t := &s.Tasks[i]; t.State == Failed {
			return fmt.Sprintf("%s %q has crashed: %s", t.Kind, t.Component, t.Failure), true
		}
	}
	for _, c := range s.Components { // the last one counts, because a spout's failures are those of its bolts
		if c.Restarts > 0 {
			return s.describeFault(&c, "has crashed"), true
		}
		if s.Successes(&c) == 0 && max(c.Errors, c.Failed) >= brokenErrors {
			broken = s.describeFault(&c, "only fails")
		}
		// The task of a transactional sink acks a tuple before it is written.
		if c.Errors >= brokenErrors && slices.ContainsFunc(s.Sinks, func(sink Sink) bool { return sink.Component == c.ID && !sink.Wrote }) {
			broken = s.describeFault(&c, "fails to write")
		}
	}
	return broken, false
}

// describeFault returns what a component does, with its last error.
func (s *Snapshot) describeFault(c *Component, does string) string {
	text := fmt.Sprintf("%s %q %s", c.Kind, c.ID, does)
	for _, e := range slices.Backward(s.Errors) {
		if e.Component != c.ID {
			continue
		}
		if text += ": " + cmp.Or(e.Reason, e.Message); e.File != "" {
			text += fmt.Sprintf(" (%s:%d)", e.File, e.Line)
		}
		return text
	}
	for _, stuck := range s.Stuck {
		if stuck.Component == c.ID {
			return text + ": " + stuck.Reason
		}
	}
	return text + ": it reports no error"
}
