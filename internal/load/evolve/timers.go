package evolve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// addTimers counts the timers of one key by their names.
func (h *holdings) addTimers(value json.RawMessage) {
	var times map[string]int64
	_ = json.Unmarshal(value, &times) // the host reports a damaged one
	if h.timers == nil {
		h.timers = map[string]int{}
	}
	for name := range times {
		h.timers[name]++
	}
}

// warnOfEndedTime names the timers and patterns for which the last run has taken the end of its input for the end of time.
func (r *rebuilding) warnOfEndedTime() {
	for _, c := range r.version.Components {
		if !r.stored(c.ID).ended || !r.hasEventTime(c.ID) || r.branch[c.ID] || r.startsEmpty(c.ID) {
			continue
		}
		const format = "%s has %s when the last run reached the end of its input, so results that need the rows of both runs are wrong or missing: run a job that continues with --catch-up"
		if c.HasTimers() {
			r.Warnings = append(r.Warnings, fmt.Sprintf(format, c.ID, "fired all its timers"))
		} else if r.part(c.ID).Kind == "match" || r.traitsOf(c.ID).Matches {
			r.Warnings = append(r.Warnings, fmt.Sprintf(format, c.ID, "ended its partial matches"))
		}
	}
}

// warnOfTimers names the stored timers of a part for which its successor has no callback.
func (d *deciding) warnOfTimers(o, n *part) {
	stored := cmp.Or(d.inv.components[o.ID], &holdings{}).timers
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		if n.of.HasCallback(name) {
			continue
		}
		d.Warnings = append(d.Warnings, fmt.Sprintf("%s has no callback for its stored timers %q (%d), so they are kept and do not fire: "+
			"keep on_timer(:%[2]s) until they have fired, or add %[4]s to delete all its timers", n.ID, name, stored[name], flag(Reset, ref{o.ID, timersState}.String())))
	}
}
