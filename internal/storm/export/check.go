package export

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/gstorm/gstorm"
)

func (e *exporter) errorf(at gstorm.Position, format string, args ...any) {
	e.problems = append(e.problems, gstorm.Problem{Severity: gstorm.Error, At: at, Message: fmt.Sprintf(format, args...)})
}

func (e *exporter) warnf(at gstorm.Position, format string, args ...any) {
	e.problems = append(e.problems, gstorm.Problem{Severity: gstorm.Warning, At: at, Message: fmt.Sprintf(format, args...)})
}

// check reports what a topology loses on Storm, or can't do there.
func (e *exporter) check() {
	t := e.Topology
	e.checkOutputs()
	for i := range t.Components {
		c := &t.Components[i]
		name := fmt.Sprintf("%s %q", c.Kind, c.ID)
		conf := t.Config.Merge(c.Config)
		set := func(key string) bool {
			on, _, err := conf.Bool(key)
			return err == nil && on
		}
		switch {
		case c.Implementation.Type == gstorm.BuiltinImplementation && c.Implementation.Name == "queries":
			e.errorf(c.At, "%s runs queries that come while the topology runs, and Storm has no way to add them: write them into the topology, or run it with gstorm", name)
		case conf[gstorm.FunctionName] != nil:
			e.warnf(c.At, "%s takes the calls of %q from Storm's DRPC servers, which have to run (drpc.servers in storm.yaml)", name, conf[gstorm.FunctionName])
		case set(gstorm.ToldTime):
			e.warnf(c.At, "%s gathers tuples in memory: on Storm they are lost when the worker of its task ends, and which ones are late depends on the speed", name)
		case set(gstorm.Timers):
			e.warnf(c.At, "%s has timers: on Storm they are in memory, and lost when the worker of its task ends; "+
				"in a backlog they fire after later tuples of their key, so results can differ", name)
		case conf[gstorm.States] != nil, e.keepsState(c):
			e.warnf(c.At, "%s has state: on Storm it is in memory, and lost when the worker of its task ends; a tuple that is sent again counts again", name)
		}
		if acks, isSet, err := conf.Bool(gstorm.Acks); isSet && !acks && err == nil {
			e.warnf(c.At, "%s does not ack its tuples (%s): on Storm they time out, and reliable spouts emit them again", name, gstorm.Acks)
		}
		if most, _, err := conf.Int(gstorm.RetryMax); c.Kind == gstorm.SpoutKind && most > 0 && err == nil {
			e.warnf(c.At, "%s: %s has no effect on Storm: a message that always fails is emitted again and again", name, gstorm.RetryMax)
		}
		if freq := conf[gstorm.TopologyTickFreq]; freq != nil {
			if secs, _, err := conf.Seconds(gstorm.TopologyTickFreq); err == nil && secs.Seconds() != math.Trunc(secs.Seconds()) {
				e.errorf(c.At, "%s has a tick every %v seconds, and Storm knows only whole seconds", name, secs.Seconds())
			}
		}
		for _, in := range c.Inputs {
			if in.Grouping == gstorm.PartialKey {
				e.warnf(in.At, "%s: the grouping partial_key becomes fields on Storm, so all tuples with the same key go to one task", name)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(e.inCycles())) {
		e.warnf(t.Component(id).At, "%s is in a cycle: on Storm it never learns that there is nothing more to come, so it doesn't close by itself", id)
	}
}

// keepsState reports whether a component is a built-in bolt with state of its own.
func (e *exporter) keepsState(c *gstorm.Component) bool {
	if c.Kind != gstorm.BoltKind || c.Implementation.Type != gstorm.BuiltinImplementation || e.Outlines == nil {
		return false
	}
	outline, _ := e.Outlines(c.Kind, &c.Implementation, nil) // validation has reported the error
	return outline.Keeps != nil
}

// inCycles returns the components that get tuples which come of their own.
func (e *exporter) inCycles() map[string]bool {
	found := map[string]bool{}
	for i := range e.Topology.Components {
		start := e.Topology.Components[i].ID
		seen, next := map[string]bool{}, []string{start}
		for len(next) > 0 {
			c := e.Topology.Component(next[0])
			next = next[1:]
			for _, in := range c.Inputs {
				if in.From == start {
					found[start] = true
				}
				if !seen[in.From] && e.Topology.Component(in.From) != nil {
					seen[in.From] = true
					next = append(next, in.From)
				}
			}
		}
	}
	return found
}
