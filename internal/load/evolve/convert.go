package evolve

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/load/evolve/internal/keytypes"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
	"github.com/gstorm/gstorm/stream/join"
	"github.com/gstorm/gstorm/stream/match"
	"github.com/gstorm/gstorm/stream/saved"
	"github.com/gstorm/gstorm/stream/window"
)

// transfer says where the values of a stored component go.
type transfer struct {
	to      string // the id of its successor; "": it has none
	fits    bool   // the successor's state has the same meaning
	parked  string // the id of its orphaned states, unless it fits
	rewinds bool   // its offsets become history.Reset
	spout   bool
	states  map[string]route

	keepsOrigin bool // see history.Origin
	keepsSlot   bool // its offsets become the result of history.ResetFrom

	forgetsRecord bool // it is a sink whose target may lack the batches that it has written

	order    []int              // see keyOrder
	retyping *keytypes.Retyping // nil: no key has got a type
	own      converter          // for the values that a built-in bolt keeps; nil: they stay as they are
	whole    *job.Upgrade       // in place of own, if they are converted together; see Plan.Finish
	written  int64              // when the last of those was written
}

// route is where the values of a state go. The zero value deletes them.
type route struct {
	component, state string
	used             bool // the new version gets them
}

// converter calls put with what replaces a value of a built-in bolt.
type converter = func(key string, value json.RawMessage, put func(key string, value json.RawMessage)) error

// prepareConversion sets how the keys and values of a part change. stored says whether it has values.
func (d *deciding) prepareConversion(o, n *part, t *transfer, stored bool) {
	hasKeysInValues := o.Timers || o.Kind != codeKind && o.Kind != "count"
	t.order, t.retyping = keyOrder(o, n), keytypes.NewRetyping(n.Key, o.KeyTypes, n.KeyTypes, n.Builtin, hasKeysInValues)
	moved := !slices.Equal(o.Key, n.Key) || len(o.Sides) > 0 && !bytes.Equal(encode(o), encode(n))
	switch o.Kind {
	case "window":
		if !stored {
			t.fits = t.fits && slices.Equal(flat(o.Aggregates...), flat(n.Aggregates...)) && !moved // otherwise its watermark is deleted
			return
		}
		from, types := d.arrange(o, n)
		if moved || len(types) > 0 || len(from) != len(flat(o.Aggregates...)) || !inPlace(from) {
			t.own = window.Conversion{
				Keys: len(o.Key), Sessions: strings.Contains(o.Shape, "gap="), Counted: strings.Contains(o.Shape, "tuples="),
				Stored: o.Aggregates, New: n.Aggregates, From: from, Types: types, LocalTimes: n.localTimes,
			}.Convert
		}
	case queryKind:
		d.prepareQuery(o, n, t)
	case viewKind:
		d.prepareView(o, t)
	case "join":
		if moved {
			t.own = d.joinConversion(o, n, stored).Convert
		}
	case "match":
		if moved {
			t.own = match.Convert
		}
	}
}

func inPlace(from []int) bool {
	for i, place := range from {
		if place != i {
			return false
		}
	}
	return true
}

func (d *deciding) joinConversion(o, n *part, stored bool) join.Conversion {
	c := join.Conversion{Keys: len(o.Key)}
	for i, s := range n.Sides {
		var from []int
		for _, field := range s.Fields {
			place := slices.Index(o.Sides[i].Fields, field)
			if k := slices.Index(n.Key, field); place < 0 && k >= 0 { // the key was renamed
				place = slices.Index(o.Sides[i].Fields, o.Key[k])
			}
			if from = append(from, place); place < 0 && stored {
				d.Warnings = append(d.Warnings, fmt.Sprintf("the tuples that %s has stored of its input %d lack the new field %s, which is null in their results", n.ID, i+1, field))
			}
		}
		c.From = append(c.From, from)
	}
	return c
}

// convertVisible is Convert for what no rebuild concerns.
func (p *Plan) convertVisible(c *state.Change, put func(next *state.Change, used bool)) error {
	t := p.routes[c.Component]
	if t == nil {
		if c.Component != state.Description {
			put(c, true)
		}
		return nil
	}
	name, ok := stateOf(c)
	r, routed := t.states[name]
	next := *c
	switch {
	case t.rewinds && history.IsRowKey(c.Key):
		return nil
	case t.rewinds && c.State == "":
		next.Component, next.Value = t.to, json.RawMessage(history.Reset)
		put(&next, true)
		return nil
	case t.keepsSlot && c.State == "":
		next.Component, next.Value = t.to, history.ResetFrom(c.Value)
		put(&next, true)
		return nil
	case t.keepsOrigin && c.State == "" && history.IsOrigin(c.Value):
		next.Component = t.to
		put(&next, true)
		return nil
	case t.keepsOrigin && c.State == "" && history.ArrivalOf(c.Value) != nil:
		next.Component, next.Value = t.to, history.ArrivalOf(c.Value)
		put(&next, true)
		return nil
	case isFloor(c) && routed && !r.used: // its windows are gone, so the watermark becomes the floor
		return nil
	case name == outboxState:
		t.convertOutbox(c, r, put)
		return nil
	case !ok && t.to != "" && (!t.spout || t.fits && (!routed || r.used)), ok && !routed && t.fits:
		r = route{t.to, name, true}
	case !ok && t.parked != "":
		r = route{component: t.parked}
	case !ok:
		return nil
	}
	if next.Component = r.component; r.component == "" {
		return nil
	}
	if err := p.convertValue(&next, t, name, r); err != nil {
		return fmt.Errorf("the stored value %s of %s can't be converted: %w", c.Key, c.Component, err)
	}
	if c.State == "" && t.whole != nil && r.used {
		t.written = max(t.written, c.Written)
		return t.whole.Add(c.Key, c.Value)
	}
	if c.State != "" || t.own == nil || !r.used {
		put(&next, r.used)
		return nil
	}
	if err := t.own(next.Key, next.Value, func(key string, value json.RawMessage) {
		next.Key, next.Value = key, value
		put(&next, true)
	}); err != nil {
		return fmt.Errorf("the stored value %s of %s can't be converted: %w", c.Key, c.Component, err)
	}
	return nil
}

// convertValue changes the state, the key and the senders of a value that takes a route.
func (p *Plan) convertValue(c *state.Change, t *transfer, name string, r route) (err error) {
	switch c.State {
	case state.Time, state.Ended:
		return nil
	case state.Version:
		c.Key = string(encode([]string{r.state}))
		return nil
	case state.Carried, state.Deferred:
		c.Value, err = mapSenders(c, func(s *sender) {
			if id, ok := p.ids[s.Component]; ok {
				s.Component = id
			}
		})
		return err
	}
	if r.state != name {
		c.State = strings.TrimSuffix(c.State, name) + r.state // a collection has its kind in front
	}
	if t.order == nil && t.retyping == nil || r.component != t.to || c.Key == selection.NoKey {
		return nil
	}
	var values []json.RawMessage
	if err := json.Unmarshal([]byte(c.Key), &values); err != nil || len(values) < len(t.order) {
		return fmt.Errorf("its key does not have %d values", len(t.order))
	}
	ordered := slices.Clone(values)
	for i, place := range t.order {
		ordered[i] = values[place]
	}
	if changed, err := t.retyping.Convert(c.State, ordered); err != nil || !changed && t.order == nil {
		return err
	}
	c.Key = string(saved.List(ordered))
	return nil
}

// convertOutbox moves or deletes unwritten batches. The number of the next batch always stays with the id that has used it: a later sink with that id
// would repeat numbers otherwise, and its batches would be skipped as duplicates.
func (t *transfer) convertOutbox(c *state.Change, r route, put func(*state.Change, bool)) {
	w := waiting(c)
	if t.forgetsRecord && w.Recorded > 0 {
		unrecorded := *c
		w.Recorded = 0
		unrecorded.Value, c = encode(w), &unrecorded
	}
	if isRenamed := t.to != "" && t.to != c.Component; isRenamed && w.Tuples == 0 && len(w.FirstWritten) > 0 {
		times := *c
		times.Component, times.Key = t.to, `["renamed-`+strings.TrimPrefix(c.Key, `["`) // no task has this name, so the sink takes it over and deletes it
		times.Value = encode(state.Waiting{Next: 1, Groups: []json.RawMessage{}, FirstWritten: w.FirstWritten})
		put(&times, true)
	}
	if w.Tuples == 0 || r.component == c.Component {
		put(c, w.Tuples == 0 || r.used)
		return
	}
	next := *c
	if next.Component = r.component; r.component != "" {
		put(&next, r.used)
	}
	if !w.Open {
		next.Component, next.Value = c.Component, encode(state.Waiting{Next: w.Next, Groups: []json.RawMessage{}})
		put(&next, true)
	}
}

func isFloor(c *state.Change) bool {
	if c.State != state.Time {
		return false
	}
	_, err := fmt.Sscanf(c.Key, plan.FloorKey, new(int))
	return err == nil
}
