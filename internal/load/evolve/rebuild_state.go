package evolve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// noteForRebuild keeps what a rebuild needs of a stored value: an offset, or the watermark of a bolt.
func (h *holdings) noteForRebuild(c *state.Change) {
	switch {
	case c.State == "" && !strings.HasPrefix(c.Key, "["):
		if h.cut == nil {
			h.cut = map[string]json.RawMessage{}
		}
		h.cut[strings.Clone(c.Key)] = slices.Clone(c.Value)
	case c.State == state.Outbox:
		if w := waiting(c); w != nil {
			h.written = append(h.written, w.WrittenTimes())
		}
	case c.State == state.Time && c.Key == plan.EndOfInputKey:
		h.ended = true
	case c.State == state.Time && c.Key == selection.NoKey:
		if at, err := strconv.ParseInt(string(c.Value), 10, 64); err == nil { // the host reports a damaged one
			h.watermark = &at
		}
	case c.State == state.Time:
		_, err := fmt.Sscanf(c.Key, plan.BehindKey, new(int))
		h.behind = h.behind || err == nil
		h.hasFloor = h.hasFloor || isFloor(c)
		if floor := late.NewFloor(); isFloor(c) && json.Unmarshal(c.Value, &floor) == nil { // the host reports a damaged one
			h.noteFloor(floor)
		}
	}
}

func (h *holdings) noteFloor(floor late.Floor) {
	if floor.Missed != late.Never {
		h.missed = &floor.Missed
	}
	h.writtenEnd = max(h.writtenEnd, floor.Written)
}

// firstWritten returns the earliest value of a field that a sink has written; "": it is not known.
func (h *holdings) firstWritten(field string) string {
	all := timerange.FirstWritten{}
	for _, ofTask := range h.written {
		all.Merge(ofTask, []string{field})
	}
	return all[field]
}

// hasWrittenNothing reports whether a sink whose rows have a time is known to have got none.
func (h *holdings) hasWrittenNothing() bool {
	hasRows := func(ofTask timerange.FirstWritten) bool { return ofTask == nil || len(ofTask) > 0 }
	return !slices.ContainsFunc(h.written, hasRows)
}

// holdsNoWindow reports whether a bolt has stored nothing but its own watermark.
func (h *holdings) holdsNoWindow() bool {
	return cmp.Or(h.sizes[""], &size{}).values <= 1 && h.sizes[carriedState] == nil && h.sizes[timersState] == nil
}

// rebuild returns the rebuild that the checkpoint has; nil: none.
func (inv *Inventory) rebuild() *plan.Rebuild {
	if inv.description == nil || inv.description.Rebuild == nil {
		return nil
	}
	stored := *inv.description.Rebuild
	stored.Progress = inv.progress
	return &stored
}

// afterRebuild returns the inventory without hidden components. The tuples that relays of a complete rebuild carry count as their consumers'.
func (inv *Inventory) afterRebuild() *Inventory {
	after := *inv
	after.components = maps.Clone(inv.components)
	for id, h := range inv.components {
		of, role, _ := plan.ParseHiddenID(id)
		if role == "" {
			continue
		}
		delete(after.components, id)
		if !forwards(role, inv.progress.Phase) || h.sizes[carriedState] == nil {
			continue
		}
		consumer := *cmp.Or(after.components[of], &holdings{sizes: map[string]*size{}})
		consumer.sizes, consumer.senders = maps.Clone(consumer.sizes), slices.Concat(consumer.senders, h.senders)
		consumer.sizes[carriedState] = cmp.Or(consumer.sizes[carriedState], h.sizes[carriedState])
		after.components[of] = &consumer
	}
	return &after
}

// forwards reports whether a relay passes on all that it gets in a phase.
func forwards(role plan.Role, phase plan.Phase) bool {
	return role == plan.Buffer && phase == plan.Rebuilt || role == plan.Gate && phase >= plan.CatchingUp
}

// Rebuild returns the rebuild that the version begins or resumes; nil: there is none.
func (p *Plan) Rebuild() *plan.Rebuild { return p.rebuild }

// KeepsValuesOf reports whether each value of a bolt's state stays as it is, in Convert and in the bolt's migrations. name is "" for what a built-in bolt keeps.
func (p *Plan) KeepsValuesOf(id, name string) bool {
	t := p.routes[id]
	isCorrectedView := func(e plan.Exit) bool { return e.To == id && e.View }
	isRebuilt := p.rebuild != nil && (slices.Contains(p.rebuild.Branch, id) || slices.ContainsFunc(p.rebuild.Exits, isCorrectedView))
	mergesSharedViews := len(p.shared.leaving) > 0
	mayBeRewritten := isRebuilt || p.migrating[id] || mergesSharedViews
	if t == nil || mayBeRewritten {
		return false
	}
	isConverted := t.own != nil || t.whole != nil || t.order != nil || t.retyping != nil
	return !isConverted && t.states[name] == route{id, name, true}
}

// Convert calls put with what a stored value becomes: nothing, one value or several. used is false for those that are stored, but not given to
// the new version. The argument of put is only valid during the call. Finish must follow the last value.
func (p *Plan) Convert(c *state.Change, put func(next *state.Change, used bool)) error {
	resumes := p.rebuild != nil && !p.begins
	switch of, role, edge := plan.ParseHiddenID(c.Component); {
	case c.Component == state.Letters:
		return p.convertLetter(c, put)
	case p.holdForMerge(c):
	case c.Component == plan.ProgressComponent:
		if resumes {
			put(c, false)
		}
	case c.State == state.Carried && slices.Contains(p.dropped, c.Component):
	case role == "" && p.begins:
		return p.convertForRebuild(c, put)
	case role == "":
		return p.convertVisible(c, put)
	case resumes && (p.phase == plan.Replaying || role == plan.Buffer || role == plan.Gate):
		put(c, true)
	case c.State == state.Carried && forwards(role, p.phase):
		return p.Convert(handOver(c, of, edge), put)
	}
	return nil
}

// handOver returns carried tuples of a relay as those of its consumer. A high index of the task puts them after the consumer's own.
func handOver(c *state.Change, consumer string, edge int) *state.Change {
	const afterAllTasks = 1 << 20
	moved := *c
	moved.Component = consumer
	moved.Key = "[" + strconv.Itoa(afterAllTasks+edge) + strings.TrimPrefix(c.Key, "[0")
	return &moved
}

// convertForRebuild empties the branch, watermarks included, and tells the gates which rows their views have.
func (p *Plan) convertForRebuild(c *state.Change, put func(next *state.Change, used bool)) error {
	id := p.ids[c.Component]
	i := slices.IndexFunc(p.rebuild.Exits, func(e plan.Exit) bool { return e.To == id && e.View })
	if slices.Contains(p.rebuild.Branch, id) || i >= 0 && c.State == state.Carried {
		return nil
	}
	return p.convertVisible(c, func(next *state.Change, used bool) {
		put(next, used)
		if i >= 0 && used && next.State == "" {
			put(&state.Change{Component: plan.HiddenID(id, plan.Gate, i), Key: plan.StaleKey(next.Key), Value: []byte(plan.StaleValue), Written: next.Written}, true)
		}
	})
}
