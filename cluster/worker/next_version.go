package worker

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve"
)

// Expect implements leaseclient.Carrier.
func (l *leased) Expect(next, former json.RawMessage) {
	if !l.expects && !takesTuples(next, former) {
		l.AwaitTuples()
	}
	l.expects = true
}

// takesTuples reports whether the next version of a topology has every input of the former one, with the same fields. Both are descriptions.
func takesTuples(next, former json.RawMessage) bool {
	if bytes.Equal(next, former) {
		return true
	}
	if rebuilds(next) { // it empties bolts, with their tuples
		return false
	}
	has, ok := inputsOf(next)
	needs, known := inputsOf(former)
	for input, fields := range needs {
		now, found := has[input]
		ok = ok && found && slices.Equal(now, fields)
	}
	return ok && known
}

// inputsOf returns the fields of a topology's inputs, by bolt, sender and stream. Timers count as an input.
func inputsOf(description json.RawMessage) (inputs map[[3]string]gstorm.Fields, ok bool) {
	var t gstorm.Topology
	if json.Unmarshal(description, &t) != nil {
		return nil, false
	}
	outputs := map[[2]string]gstorm.Fields{}
	for i := range t.Components {
		for id, stream := range t.Components[i].Outputs {
			outputs[[2]string{t.Components[i].ID, id}] = stream.Fields
		}
	}
	inputs = map[[3]string]gstorm.Fields{}
	for i := range t.Components {
		c := &t.Components[i]
		for _, in := range c.Inputs {
			inputs[[3]string{c.ID, in.From, in.StreamID()}] = outputs[[2]string{in.From, in.StreamID()}]
		}
		if timers, _, _ := c.Config.Bool(gstorm.Timers); timers {
			inputs[[3]string{c.ID, gstorm.SystemComponent, gstorm.TimerStream}] = nil
		}
	}
	return inputs, true
}

// rebuilds reports whether a description asks for a rebuild.
func rebuilds(description json.RawMessage) bool {
	var t gstorm.Topology
	_ = json.Unmarshal(description, &t) // inputsOf reports an invalid one
	edits, _, _ := t.Config.Strings(gstorm.StateEdits)
	return slices.ContainsFunc(edits, func(edit string) bool { return strings.HasPrefix(edit, evolve.Rebuild) })
}
