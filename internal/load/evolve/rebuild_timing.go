package evolve

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// A sink that is continued has the former version's results up to the watermark of the cut, and the new version's after it. This file finds
// the edits that move a result across that watermark, and the windows that are still open at it.

// checkTiming names an output that could miss or repeat results at the cut.
func (r *rebuilding) checkTiming(out plan.Edge) {
	var before, now []*part
	for _, id := range r.upstream(out.From) {
		if r.branch[id] {
			now = append(now, r.part(id))
		}
	}
	for _, o := range r.inv.storedParts(r.parts) {
		if slices.ContainsFunc(now, func(n *part) bool { return r.ids[o.ID] == n.ID || r.replaces(n.ID, o) }) {
			before = append(before, o)
		}
	}
	const consequence = "so %s can miss or repeat the results around the cut: give it a new target, or add --write for all results"
	uncertain := slices.IndexFunc(now, (*part).timedByInput)
	switch {
	case r.hasReadAll(out.From) && !r.afterWindows(out.From):
	case !slices.Equal(timing(before, now), timing(now, now)):
		r.doubt(consent.Cut, "the new version may have other windows, or hold its rows for another time, "+consequence, out.To)
	case uncertain >= 0:
		r.doubt(consent.Cut, "an edit can change when %s emits, "+consequence, now[uncertain].ID, out.To)
	}
}

// timing returns what decides at which watermark some parts emit. fresh has the plan of a query that was stored with only its digest.
func timing(parts, fresh []*part) (facts []string) {
	for _, d := range parts {
		if n := find(fresh, d.ID); d.Query == nil && n != nil && n.Query != nil && n.Shape == d.Shape {
			d = n
		}
		switch {
		case d.Query != nil:
			facts = append(facts, d.Query.Timing()...)
		case d.Kind == "window", d.Kind == "match", d.Kind == queryKind && d.keeps():
			facts = append(facts, d.Kind+d.Shape)
		case d.Timers:
			facts = append(facts, timersState)
		}
	}
	slices.Sort(facts)
	return facts
}

// timedByInput reports whether the time of a new part's results depends on other tuples, or on something that descriptions lack.
func (d *part) timedByInput() bool {
	switch {
	case d.Query != nil:
		return d.Query.Traits().TimedByInput
	case d.Kind == "window":
		return strings.Contains(d.Shape, "gap=") || strings.Contains(d.Shape, "tuples=")
	case d.Kind == "join":
		options := d.of.Implementation.Options
		return options["within"] != nil && options["kind"] == "left"
	}
	return d.Timers || d.Kind == "match"
}

// continuesAfter reports whether an output after a bolt keeps the results of the former version.
func (r *rebuilding) continuesAfter(id string) bool {
	return slices.ContainsFunc(r.spec.Exits, func(e plan.Exit) bool { return !e.Upserts && slices.Contains(r.upstream(e.From), id) })
}

// keepsFlushedWindows reports whether a bolt can emit all windows of the history, and still continue them. Its sinks then need not delete their rows meanwhile.
func (r *rebuilding) keepsFlushedWindows(id string) bool {
	holdsRows := func(other string) bool {
		return other != id && r.branch[other] && r.part(other).of.ToldTime() && !r.releasesAll(other)
	}
	return r.part(id).of.Revision() != rowkind.Never && !slices.ContainsFunc(r.upstream(id), holdsRows)
}

// onlyDelays reports whether the rows of a bolt wait for the watermark, and form no windows.
func (r *rebuilding) onlyDelays(id string) bool {
	traits := r.traitsOf(id)
	isTemporalJoin := r.part(id).Kind == "join" && slices.ContainsFunc(r.version.EdgesInto(id), r.version.IsVersionsInput)
	return traits.Delays && !traits.Windows || isTemporalJoin || r.part(id).of.Implementation.Name == "once"
}

// releasesAll reports whether a bolt that only delays rows emits all those of the history before the cut, because its input had ended.
func (r *rebuilding) releasesAll(id string) bool {
	former := r.former(id)
	return former != nil && r.onlyDelays(id) && r.hasEventTime(id) && cmp.Or(r.inv.components[former.ID], &holdings{}).ended
}

// warnOfFlushedWindows names the bolts that revise their results, but whose former version has deleted its open windows at the end of its input,
// and those that have stopped revising them.
func (r *rebuilding) warnOfFlushedWindows() {
	for _, c := range r.version.Components {
		if c.Implementation.Name == "once" { // its floor only has the time that most rows have reached
			continue
		}
		isInnerJoin := c.Revision() == rowkind.Always && c.Config[gstorm.StreamKind] == nil
		revises := c.Revision() != rowkind.Never && !isInnerJoin
		mayOverwrite := c.Revision() == rowkind.Never && !c.IsGuarded()
		if h := r.stored(c.ID); h.ended && !h.hasFloor && revises && !r.branch[c.ID] && !r.startsEmpty(c.ID) {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s has deleted its open windows when its input ended, so new rows of those windows become dead letters: "+
				"%s --write computes them from all rows, and keeps them from then on", c.ID, rebuildChoice(r.version.RebuildName(c.ID))))
		} else if h.ended && h.hasFloor && mayOverwrite && !r.branch[c.ID] {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s no longer corrects its results, so those that it has emitted when its input ended can stay beside new ones: "+
				"restore its allowed lateness, or add %s --write", c.ID, rebuildChoice(r.version.RebuildName(c.ID))))
		}
	}
}

// OpenRows returns the first rows of an output whose windows are still open; nil: it has none, or they are not known. It is for plans of Recompute.
func (p *Plan) OpenRows(output string) *history.Bound { return p.openRows[output] }

// HasPartialWindows reports whether an output has open windows that began before their step was added or reset. It is for plans of Recompute.
func (p *Plan) HasPartialWindows(output string) bool { return slices.Contains(p.partlyFilled, output) }

// HasEditedWindows reports whether an output has open windows that began before an earlier run had an edited function. It is for plans of Recompute.
func (p *Plan) HasEditedWindows(output string) bool { return slices.Contains(p.withEdits, output) }

// noteOpenRows sets the results of OpenRows, HasPartialWindows and HasEditedWindows for an exit. It follows addWatermark.
func (r *rebuilding) noteOpenRows(exit plan.Exit) {
	if exit.Range == nil || !r.afterWindows(exit.From) {
		return
	}
	for _, id := range r.upstream(exit.From) { // the last windows come first
		window := r.traitsOf(id).Window
		if n := r.part(id); n.Kind == "window" {
			window = periodOf(n.of.Implementation.Options)
		}
		watermark, isKnown := r.spec.Watermarks[id]
		if window == (timerange.Period{}) {
			continue
		}
		if isKnown && watermark != plan.EndOfInput && watermark != plan.NoWatermark {
			r.openRows[exit.To] = exit.Range.FirstOpen(window, watermark)
			firstOpen := func(at int64) string { return timerange.Column{Zone: exit.Range.Zone}.FirstOpen(window, at).Value }
			wereOpenAt := func(at *int64) bool { return at != nil && !IsEarlier(firstOpen(*at), firstOpen(watermark)) }
			if wereOpenAt(r.stored(id).missed) {
				r.partlyFilled = append(r.partlyFilled, exit.To)
			}
			if former := r.former(id); former != nil && wereOpenAt(former.EditedAt) {
				r.withEdits = append(r.withEdits, exit.To)
			}
		}
		return
	}
}
