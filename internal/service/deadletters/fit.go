package deadletters

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// Outline has the parts of a plan that matter for dead letters: its spouts, built-in bolts, bolts with windows or timers, and writers, by id.
type Outline map[string]Source

// Source is a component of an Outline.
type Source struct {
	Max     int            `json:"max"`     // gstorm.retry.max; 0: its tuples never become dead letters, and none are replayed
	Most    int            `json:"most"`    // maximum number of letters in a list
	Tasks   []int          `json:"tasks"`   // ids
	Streams map[string]int `json:"streams"` // number of fields of each stream
	// Rejects reports whether the component makes dead letters of bad tuples, and replays them, whatever Max is.
	Rejects bool `json:"rejects,omitempty"`
}

// OutlineOf returns the outline of a plan.
func OutlineOf(p *plan.Plan) Outline { return OutlineOfRun(p, p.Commits()) }

// OutlineOfRun returns the outline of a plan that runs with checkpoints, or without.
func OutlineOfRun(p *plan.Plan, checkpoints bool) Outline {
	o := Outline{}
	for i := range p.Components {
		c := &p.Components[i]
		writes, _, _ := c.Config.Bool(gstorm.Writes)
		rejects := Rejects(c) || c.HasErrorRules() || c.Kind == gstorm.BoltKind && checkpoints // with checkpoints, each bolt has the letters of its inputs
		if c.Kind != gstorm.SpoutKind && !c.ToldTime() && !writes && !rejects {
			continue
		}
		s := Source{Rejects: rejects || c.Kind == gstorm.SpoutKind, Tasks: c.TaskIDs, Streams: map[string]int{}}
		config := c.Config.WithDefaults()
		s.Max, _, _ = config.Int(gstorm.RetryMax) // Validate has seen that they are numbers
		s.Most, _, _ = config.Int(gstorm.RetryDeadLetters)
		for id, stream := range c.Outputs {
			s.Streams[id] = len(stream.Fields)
		}
		for _, in := range slices.Concat(c.Inputs, c.InlineInputs()) { // the stored state decides which it has
			if source := p.Component(in.From); (writes || s.Rejects || c.HasTimers()) && source != nil {
				s.Streams[InputStream(in.From, in.StreamID())] = len(source.Outputs[in.StreamID()].Fields)
			}
		}
		if c.HasTimers() {
			s.Streams[gstorm.TimerStream] = 2 // name and key
		}
		o[c.ID] = s
	}
	return o
}

// Rejects reports whether a component makes dead letters of the tuples that it can never handle. Built-in bolts do.
func Rejects(c *plan.Component) bool {
	return c.Kind == gstorm.BoltKind && c.Implementation.Type == gstorm.BuiltinImplementation && !c.HasTimers()
}

// InputStream returns the name that a letter of a writer or a built-in bolt has for the stream by which its tuple came.
func InputStream(component, stream string) string { return component + ":" + stream }

// DerivedStream is the stream of a letter that has no tuple, but a row that its bolt has derived from others and can't compute further.
const DerivedStream = "__derived"

// LateStream is the stream of a letter of a late tuple. It has the fields of its bolt's stream late.
const LateStream = "__late"

// RebuiltStream is the stream of a letter whose row a rebuild has computed again for some results, and not for others.
const RebuiltStream = "__rebuilt"

// NotReplayable returns why the letters of a stream can never be replayed; "": they can.
func NotReplayable(stream string) string {
	switch stream {
	case DerivedStream:
		return "it is an intermediate row of a query, as of its first failure, and would fail again: fix the query and rebuild it"
	case RebuiltStream:
		return "a rebuild has read its row again, so a replay could count it twice: rebuild or correct the results that still lack it, and drop it"
	case LateStream:
		return "it would be late again: correct the result from its values or by --rebuild with --write and enough lag, and drop it"
	}
	return ""
}

// Bounds returns the largest gstorm.retry.max of the components, and the maximum number of letters in the list.
func (o Outline) Bounds() (max, most int) {
	for _, s := range o {
		if s.Max > max || s.Max == max && s.Most > most {
			max, most = s.Max, s.Most
		}
	}
	return max, most
}

// Misfit returns why the running topology can't replay a letter, or "" if it can.
func (o Outline) Misfit(l *Letter) string {
	s, ok := o[l.Component]
	if !ok {
		return fmt.Sprintf("there is no component %q any more", l.Component)
	}
	if why := NotReplayable(l.Stream); why != "" {
		return why
	}
	if s.Max == 0 && !s.Rejects {
		return fmt.Sprintf("%s of component %q is 0: dead letters are replayed only if it is more than 0", gstorm.RetryMax, l.Component)
	}
	if l.Stream == badrecord.Stream {
		return "" // only its spout can tell
	}
	fields, ok := s.Streams[l.Stream]
	if !ok {
		return fmt.Sprintf("component %q has no stream %q any more", l.Component, l.Stream)
	}
	if fields != len(l.Fields) {
		return fmt.Sprintf("stream %q of component %q has %d fields, but the dead letter has %d", l.Stream, l.Component, fields, len(l.Fields))
	}
	return ""
}

// Home returns the task that emits the letter again: the one that emitted it first, or another task of the component if that no
// longer exists.
func (o Outline) Home(l *Letter) int { return Home(l, o[l.Component].Tasks) }

// Home returns which of its component's tasks emits a letter again.
func Home(l *Letter, tasks []int) int {
	if len(tasks) == 0 || slices.Contains(tasks, l.Task) {
		return l.Task
	}
	return tasks[l.Task%len(tasks)]
}
