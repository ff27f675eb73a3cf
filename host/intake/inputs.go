package intake

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/cacheline"
)

// Inputs count the tuples that a bolt's task receives, by input. The goroutine that hands tuples over calls Of and
// PublishExecuted, the one that handles answers uses Answers, and any goroutine may read the counts.
type Inputs struct {
	All       []*Input       // in the order of InputsOf
	last      *gstorm.Source // source of the last lookup, because the next tuple mostly has the same
	lastInput *Input         // the input of last
}

// Input is one input of a bolt's task. The goroutine that hands tuples over uses the first cache line, the one that handles
// answers the second.
type Input struct {
	source, stream string
	newExecuted    uint64 // added to executed by PublishExecuted
	executed       atomic.Uint64
	_              [cacheline.Size - 48]byte

	acked, failed atomic.Uint64
	newAcked      uint64 // added to acked by publishAcked
	Tick          bool   // ticks come by it; many libraries never answer them
	_             [cacheline.Size - 32]byte
}

// NewInputs returns the inputs of a task of the component, with counts of 0.
func NewInputs(c *plan.Component) *Inputs {
	in := cacheline.New(Inputs{})
	for _, e := range InputsOf(c) {
		in.All = append(in.All, &Input{source: e.Source, stream: e.Stream})
	}
	in.Ticks().Tick = true
	return in
}

// InputsOf returns the inputs by which a bolt's tuples are counted, without counts: the declared ones by source and stream, then
// one for timers if the bolt has some, and one for ticks.
func InputsOf(c *plan.Component) (list []stats.Edge) {
	for _, input := range c.Inputs {
		e := stats.Edge{Component: c.ID, Source: input.From, Stream: input.StreamID()}
		if !slices.Contains(list, e) {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, func(a, b stats.Edge) int {
		return cmp.Or(strings.Compare(a.Source, b.Source), strings.Compare(a.Stream, b.Stream))
	})
	if c.HasTimers() {
		list = append(list, stats.Edge{Component: c.ID, Source: gstorm.SystemComponent, Stream: gstorm.TimerStream})
	}
	return append(list, stats.Edge{Component: c.ID, Source: gstorm.SystemComponent, Stream: gstorm.TickStream})
}

// Of returns the input by which a tuple came.
func (in *Inputs) Of(source *gstorm.Source) *Input {
	if source != in.last {
		in.last, in.lastInput = source, in.find(source)
	}
	return in.lastInput
}

// find looks up an input. A tuple that came by none of the component's inputs is a tick.
func (in *Inputs) find(source *gstorm.Source) *Input {
	for _, i := range in.All {
		if i.stream == source.Stream && i.source == source.Component {
			return i
		}
	}
	return in.Ticks()
}

// Ticks returns the input for ticks.
func (in *Inputs) Ticks() *Input { return in.All[len(in.All)-1] }

// CountFailed counts a tuple that its component has failed.
func (i *Input) CountFailed() { i.failed.Add(1) }

// CountRefused counts a tuple that has failed before it could be handed over.
func (i *Input) CountRefused() {
	i.executed.Add(1)
	i.failed.Add(1)
}

// Counts returns how many tuples were handed over, and how many of them were acked and failed. The answers never exceed the
// tuples.
func (i *Input) Counts() (executed, acked, failed uint64) {
	acked, failed = i.acked.Load(), i.failed.Load()
	return i.executed.Load(), acked, failed // read last, so that the answers never exceed it
}

// PublishExecuted adds the tuples that were handed over since the last call to the public counts.
func (in *Inputs) PublishExecuted() {
	for _, i := range in.All {
		if i.newExecuted > 0 {
			i.executed.Add(i.newExecuted)
			i.newExecuted = 0
		}
	}
}

// publishAcked adds the tuples that were acked since the last call to the public counts.
func (in *Inputs) publishAcked() {
	for _, i := range in.All {
		if i.newAcked > 0 {
			i.acked.Add(i.newAcked)
			i.newAcked = 0
		}
	}
}

// NeverAnswered reports whether the task has received tuples and never answered any.
func (in *Inputs) NeverAnswered() bool {
	executed, answered := uint64(0), uint64(0)
	for _, i := range in.All {
		if !i.Tick {
			executed += i.executed.Load()
			answered += i.acked.Load() + i.failed.Load()
		}
	}
	return executed > 0 && answered == 0
}

// Acked returns how many tuples the task has acked, without ticks.
func (in *Inputs) Acked() (n uint64) {
	for _, i := range in.All {
		if !i.Tick {
			n += i.acked.Load()
		}
	}
	return n
}

// AckedSoFar is Acked with the acks that are not flushed yet. Only the goroutine that handles answers may call it.
func (in *Inputs) AckedSoFar() uint64 {
	n := in.Acked()
	for _, i := range in.All {
		if !i.Tick {
			n += i.newAcked
		}
	}
	return n
}

// Progress returns a number that grows with each tuple that is handed over or acked.
func (in *Inputs) Progress() (n uint64) {
	for _, i := range in.All {
		n += i.executed.Load() + i.acked.Load()
	}
	return n
}
