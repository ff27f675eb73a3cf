package harness

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// Emitted returns the tuples that a component has emitted on a stream since the start or Clear, in order within each task.
func (h *Harness) Emitted(component, stream string) ([]gstorm.Tuple, error) {
	if h.topology.captured[component] {
		return nil, usagef("%q is captured, so it emits nothing: ask what it has received, or let it run", component)
	}
	if _, err := h.topology.stream(component, stream); err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.converted(h.emitted[[2]string{component, stream}]), nil
}

// Received returns the tuples that a captured bolt has got since the start or Clear.
func (h *Harness) Received(bolt string) ([]gstorm.Tuple, error) {
	if !h.topology.captured[bolt] {
		if _, err := h.topology.component(bolt); err == nil {
			return nil, usagef("%q runs, so its input is not recorded: ask what it has emitted, or capture it", bolt)
		}
		return nil, unknown("the topology", "captured sink", bolt, slices.Collect(maps.Keys(h.topology.captured)))
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.converted(h.received[bolt]), nil
}

// converted returns a copy of tuples with their typed fields as the user's code gets them. The Source of each such tuple has its types. A tuple
// whose values do not have their types stays as it is.
func (h *Harness) converted(tuples []gstorm.Tuple) []gstorm.Tuple {
	tuples = slices.Clone(tuples)
	for i := range tuples {
		t, source := &tuples[i], *tuples[i].Source
		stream, _ := h.topology.stream(source.Component, source.Stream) // ticks have none
		source.Types = nil
		converter := typed.NewConverter(source.Fields, stream.Types, nil, false)
		if converter != nil && converter.Tuple(t) == nil {
			source.Types = stream.Types
			_, _ = t.Decode() // it was read just now
		}
		t.Source = &source
	}
	return tuples
}

// Clear forgets the tuples that were emitted and received so far.
func (h *Harness) Clear() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.cleared == nil {
		h.cleared = map[string][]gstorm.Tuple{}
	}
	for at, tuples := range h.emitted {
		if c := h.topology.Component(at[0]); c != nil && c.Config[gstorm.StreamKind] != nil && at[1] == gstorm.DefaultStream {
			h.cleared[c.ID] = append(h.cleared[c.ID], tuples...)
		}
	}
	h.emitted, h.received = map[[2]string][]gstorm.Tuple{}, map[string][]gstorm.Tuple{}
}

// Errors returns all errors that components have reported, the oldest first.
func (h *Harness) Errors() []stats.ComponentError {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.errors)
}

// DeadLetters returns all dead letters, the oldest first.
func (h *Harness) DeadLetters() []deadletters.Letter { return h.stepper.DeadLetters() }

// State returns the JSON text of a bolt's state for a key; nil: it has no value. key has a JSON value for each field of the bolt's
// grouping. The name may be "" if the bolt has one state.
func (h *Harness) State(bolt, name string, key []json.RawMessage) (json.RawMessage, error) {
	c, err := h.topology.component(bolt)
	if err != nil {
		return nil, err
	}
	declared, _ := c.Config[gstorm.States].(map[string]any)
	names := slices.Collect(maps.Keys(declared))
	if name == "" && len(names) == 1 {
		name = names[0]
	}
	if !slices.Contains(names, name) && (name != "" || len(names) > 0) {
		return nil, unknown(fmt.Sprintf("component %q", bolt), "state", name, names)
	}
	return h.read(c, name, key)
}

// Timers returns when the timers of a bolt's key are due, by their names. key is as for State.
func (h *Harness) Timers(bolt string, key []json.RawMessage) (map[string]time.Time, error) {
	c, err := h.topology.component(bolt)
	if err != nil {
		return nil, err
	}
	if !c.HasTimers() {
		return nil, usagef("component %q has no timers", bolt)
	}
	text, err := h.read(c, gstorm.Timers, key)
	var stored map[string]int64
	if text != nil {
		err = json.Unmarshal(text, &stored)
	}
	timers := map[string]time.Time{}
	for name, at := range stored {
		if at > -1<<62 { // otherwise it has fired, and its call is being retried
			timers[name] = time.UnixMilli(at).UTC()
		}
	}
	return timers, err
}

func (h *Harness) read(c *gstorm.Component, name string, key []json.RawMessage) (json.RawMessage, error) {
	if by := c.GroupedBy(); len(key) != len(by) && (name != "" || len(by) > 0) {
		return nil, usagef("the key has %s, but component %q is grouped by %s (%s)", stats.Quantity(len(key), "value"), c.ID, stats.Quantity(len(by), "field"), by)
	}
	text, err := json.Marshal(append([]json.RawMessage{}, key...))
	if err != nil {
		return nil, usagef("the key: %v", err)
	}
	text = h.typedKey(c, text)
	value, ok, err := h.stepper.State(c.ID, name, text)
	if err == nil && (!ok || name == "" && c.HasTimers()) {
		err = usagef("component %q has no state that can be read by key", c.ID)
	}
	return value, err
}

// typedKey returns the values of a key in the form in which a bolt gets them. Values that do not have their types stay, and find no state.
func (h *Harness) typedKey(c *gstorm.Component, key []byte) []byte {
	i := slices.IndexFunc(c.Inputs, func(in gstorm.Input) bool { return in.Grouping == gstorm.FieldsGrouping })
	if i < 0 {
		return key
	}
	in := c.Inputs[i]
	stream, _ := h.topology.stream(in.From, in.StreamID()) // the topology is valid
	t := gstorm.Tuple{Source: &gstorm.Source{}, JSON: key}
	if converter := typed.NewConverter(in.Fields, typed.OfInput(stream, c.Reads), in.Fields, builtinName(c) != ""); converter != nil {
		_ = converter.Tuple(&t)
	}
	return t.JSON
}
