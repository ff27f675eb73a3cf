package evolve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// upstream returns a component and all before it.
func (r *rebuilding) upstream(id string) []string {
	found := []string{id}
	for i := 0; i < len(found); i++ {
		for _, in := range r.version.Component(found[i]).Inputs {
			if !slices.Contains(found, in.From) {
				found = append(found, in.From)
			}
		}
	}
	return found
}

// hasPast reports whether a spout before a component continues where the former version was. Other spouts emit all that they have.
func (r *rebuilding) hasPast(id string) bool {
	return slices.ContainsFunc(sourcesOf(r.version, id), func(spout string) bool {
		n := r.part(spout)
		startsOver := r.startsEmpty(spout) || n.of.Reloads() || n.of.RestartsWithSnapshot()
		return r.former(spout) != nil && !startsOver && n.Class != "empty"
	})
}

// skipsHistory reports whether a spout is not replayed, and does not emit what its source has now either.
func (r *rebuilding) skipsHistory(spout string) bool {
	n := r.part(spout)
	if r.hasPast(spout) || n.of.RestartsWithSnapshot() || r.former(spout) != nil && trait.OfSpout(n.Class).Has(trait.Rewinds) {
		return false
	}
	start := n.of.Implementation.Options["start"]
	return start == "new" || start == "end" || start == nil && n.of.CapturedTables() != nil
}

// startsLate reports whether a spout has begun after the oldest record of its source, which a rebuild would read all the same.
func startsLate(spout *part) bool {
	start := spout.of.Implementation.Options["start"]
	replaysWhatItHasRead := spout.of.Has(trait.Files) || spout.of.CapturedTables() != nil && start == "first"
	isOldest := start == nil || slices.Contains([]any{"first", "beginning", "earliest"}, start)
	return !isOldest && !replaysWhatItHasRead
}

// hasOffsets reports whether all spouts before a component are built-in ones with offsets.
func (r *rebuilding) hasOffsets(id string) bool {
	return !slices.ContainsFunc(sourcesOf(r.version, id), func(spout string) bool { return !r.part(spout).Builtin || !r.part(spout).Offsets })
}

func (r *rebuilding) hasEventTime(id string) bool {
	return slices.ContainsFunc(sourcesOf(r.version, id), func(spout string) bool { return r.version.Component(spout).HasEventTime() })
}

// inputOf returns how a query reads an edge.
func (r *rebuilding) inputOf(e plan.Edge) job.InputTraits {
	inputs := r.traitsOf(e.To).Inputs
	if i := slices.Index(r.version.EdgesInto(e.To), e); i < len(inputs) {
		return inputs[i]
	}
	return job.InputTraits{}
}

// isTable reports whether the consumer of an edge is wrong without all that it has ever carried.
func (r *rebuilding) isTable(e plan.Edge) bool {
	return r.inputOf(e).Whole || r.version.FeedsTable(e.From, e.To)
}

// upserts reports whether the tuples of an edge only replace rows by key, as far as they reach the branch.
func (r *rebuilding) upserts(e plan.Edge) bool {
	n := r.part(e.To)
	if n.stateful() || n.of.FeedsBack() || r.isOutput(e.To) {
		isTableOfJoin := n.Kind == "join" && r.isTable(e) && !r.hasEventTime(e.From)
		isComparedCopy := slices.Contains(r.compared, e.To) && r.isCaptured(e.From)
		return r.inputOf(e).Changes || r.isReloadedLookup(e) || isTableOfJoin || isComparedCopy
	}
	return !slices.ContainsFunc(r.edgesFrom(e.To), func(next plan.Edge) bool { return !r.upserts(next) })
}

// needsCut reports whether the tuples of an edge after the cut have to stay apart from its history, because a step changes emits only those.
// The snapshot of a database has no cut.
func (r *rebuilding) needsCut(e plan.Edge) bool {
	continuesChanges := func(id string) bool {
		return emitsChanges(r.part(id)) && r.former(id) != nil && slices.Contains(r.upstream(id), e.To)
	}
	return !r.isCaptured(e.From) && slices.ContainsFunc(r.members(), continuesChanges)
}

// isCaptured reports whether a spout before a component reads the changes of a database.
func (r *rebuilding) isCaptured(id string) bool {
	return slices.ContainsFunc(sourcesOf(r.version, id), func(spout string) bool { return r.part(spout).of.CapturedTables() != nil })
}

// addEntries adds the edges into a bolt of the branch whose live tuples have to wait.
func (r *rebuilding) addEntries(id string) {
	for _, e := range r.version.EdgesInto(id) {
		_, isInside := r.branch[e.From]
		needsHistory := r.branch[id] || r.isTable(e)
		if isInside || needsHistory && !r.hasPast(e.From) {
			continue
		}
		entry := plan.Entry{Edge: e, Replayed: needsHistory || slices.Contains(r.compared, id), Untimed: !r.hasEventTime(e.From)}
		entry.Versions = entry.Replayed && r.takesNewVersions(e)
		entry.Table = entry.Versions || entry.Replayed && r.upserts(e) && !r.needsCut(e)
		r.spec.Entries = append(r.spec.Entries, entry)
		r.checkRelay(e)
		if entry.Versions {
			r.readAhead = append(r.readAhead, sourcesOf(r.version, e.From)...)
		}
		if entry.Replayed {
			r.replay(e.From, entry.Table)
		}
	}
}

// addTaps adds the edges by which copies get new versions. It follows addEntries.
func (r *rebuilding) addTaps() {
	for _, id := range r.spec.Copies {
		for _, e := range r.version.EdgesInto(id) {
			if r.version.IsVersionsInput(e) && r.takesNewVersions(e) {
				r.spec.Taps = append(r.spec.Taps, e)
				r.readAhead = append(r.readAhead, sourcesOf(r.version, e.From)...)
			}
		}
	}
}

// takesNewVersions reports whether the history is joined with the tuples of an edge after the cut, too. A price that was just added to a
// file may be valid for it.
func (r *rebuilding) takesNewVersions(e plan.Edge) bool {
	return r.version.EmitsRowsOfFiles(e.From) && r.endsAsVersions(e) && !r.needsCut(e)
}

// endsAsVersions reports whether the tuples of an edge only become versions of temporal joins, as far as they reach the branch.
func (r *rebuilding) endsAsVersions(e plan.Edge) bool {
	if !r.version.Component(e.To).PassesRows() {
		return r.version.IsVersionsInput(e)
	}
	isLeftOut := func(next plan.Edge) bool { // a comparison only runs its branch
		_, isMember := r.branch[next.To]
		return r.compared != nil && !isMember
	}
	onward := slices.DeleteFunc(r.edgesFrom(e.To), isLeftOut)
	return len(onward) > 0 && !slices.ContainsFunc(onward, func(next plan.Edge) bool { return !r.endsAsVersions(next) })
}

// replay adds the readers and the copies that repeat the past tuples of a component.
func (r *rebuilding) replay(from string, table bool) {
	for _, id := range r.upstream(from) {
		n := r.part(id)
		switch {
		case n.of.Reloads():
		case !r.hasPast(id):
			r.refuse("%s starts at its beginning and feeds %s, which others share with the rebuild: make that change first, and rebuild afterwards", id, from)
		case n.Kind == spoutKind && !r.hasOffsets(id):
			r.refuse("spout %s can't be read again, so nothing after it can be rebuilt: only built-in spouts with offsets can. Use --reset-state, or backfill a new topology with --first", id)
		case n.Kind == spoutKind:
			if n.Earlier != "" && !r.isCaptured(id) { // a snapshot has only the present tables
				r.noteOtherSource(n)
			}
			earlier, twice := r.spec.Replays[id]
			if hasPastRows := !r.isCaptured(id) && !n.of.ReloadsByDifference(); hasPastRows && r.compared != nil { // nothing after the cut may be read
				table = false
			}
			r.spec.Replays[id] = plan.Replay{Range: r.rangeOf(id, table && (!twice || earlier.Table)), First: r.isLookedUp(id)}
		case !slices.Contains(r.spec.Copies, id):
			r.spec.Copies = append(r.spec.Copies, id)
			if o := r.former(id); o != nil && r.hasCarried(o.ID) && !table {
				r.refuse("the last checkpoint has unhandled tuples of %s, which the rebuild would count twice: %s", id, finishFirst)
			}
		}
	}
}

// noteOtherSource notes the doubt about a spout whose source was edited. Survey drops it if only the names of its files have changed.
func (r *rebuilding) noteOtherSource(spout *part) {
	if r.otherSources == nil {
		r.otherSources = map[string]consent.Doubt{}
	}
	r.otherSources[spout.ID] = consent.Doubt{Reason: consent.Source, Text: fmt.Sprintf(
		"the history of spout %s includes what it has read from %s, and its source is %s now. If only that should count, run the job with %s",
		spout.ID, secrets.URL(spout.Earlier), secrets.URL(spout.Target), r.version.RepairFlags(spout.of))}
}

// finishFirst is the advice if a checkpoint carries tuples that a rebuild can't take over.
const finishFirst = "run the former version, and stop it with --drain-limit long enough to finish them"

func (r *rebuilding) rangeOf(spout string, table bool) history.Range {
	return history.Range{Cut: r.stored(spout).cut, Table: table}
}

// isLookedUp reports whether a spout feeds a lookup table in or before the branch.
func (r *rebuilding) isLookedUp(spout string) bool {
	return slices.ContainsFunc(r.spec.Branch, func(member string) bool {
		return slices.ContainsFunc(r.upstream(member), func(bolt string) bool { return slices.Contains(r.version.AwaitedTables(bolt), spout) })
	})
}

// checkRelay refuses an edge whose tuples can't be held back.
func (r *rebuilding) checkRelay(e plan.Edge) {
	for _, in := range r.version.Component(e.To).Inputs {
		if in.From == e.From && in.StreamID() == e.Stream && (in.Grouping == gstorm.Direct || in.Grouping == gstorm.All) {
			r.refuse("%s gets the tuples of %s by the grouping %s, which a rebuild does not support: use --reset-state", e.To, e.From, in.Grouping)
		}
	}
}

// check adds why the history can't pass through a bolt, or may give another result there.
func (r *rebuilding) check(id string) {
	n := r.part(id)
	if n.of.FeedsBack() || n.of.ReadsStateOf() != "" || n.Kind == sinkKind {
		r.refuse("the history would pass through %s, which is in a cycle, reads another bolt's state or is a sink: use --reset-state", id)
	}
	isRebuilt := r.branch[id] || slices.Contains(r.spec.Copies, id)
	wasRunning := r.former(id) != nil && !r.former(id).Unused
	emitsCapturedChanges := emitsChanges(n) && r.isCaptured(id)
	if emitsCapturedChanges && (isRebuilt || wasRunning) {
		r.doubt(consent.Snapshot, "%s is computed from a new snapshot, so it emits none of the changes that the job has not read yet", id)
	}
	if !isRebuilt {
		return
	}
	for _, spout := range sourcesOf(r.version, id) {
		if r.skipsHistory(spout) {
			r.doubt(consent.Source, "spout %s has no offsets and starts with new input, so its history is not read: let it start at its beginning", spout)
		}
	}
	for _, d := range r.traitsOf(id).Volatile {
		r.doubt(d.Reason, "%s %s", id, d.Text)
	}
	looksUp := n.Kind == "join" && len(r.version.AwaitedTables(id)) > 0
	switch {
	case n.Kind == queryKind:
	case looksUp:
		r.doubt(consent.Lookups, "%s looks up the rows that its table has now, and not those that it had then", id)
	case n.Kind == "dedupe" || n.Kind == "rate_limit" || n.of.ToldTime() && !r.hasEventTime(id) && !strings.Contains(n.Shape, "tuples="):
		r.doubt(consent.Clock, "%s goes by the processing time, which is that of the rebuild for all history", id)
	case expires(n.of):
		r.doubt(consent.Clock, "%s has a time to live, so expired keys come back", id)
	}
	if !n.Builtin {
		r.calls = append(r.calls, id)
		r.Warnings = append(r.Warnings, fmt.Sprintf("the rebuild calls the code of %s again for all history, with its side effects", id))
	}
}

func expires(c *plan.Component) bool {
	declared, _ := c.Config[gstorm.States].(map[string]any)
	for _, state := range declared {
		if options, _ := state.(map[string]any); options["ttl"] != nil {
			return true
		}
	}
	return false
}

// addWatermark notes how far the former version of a bolt had emitted.
func (r *rebuilding) addWatermark(id string) {
	whole := r.branch[id] || slices.Contains(r.spec.Copies, id)
	traits := r.traitsOf(id)
	emitsAtOnce := traits.Updating && !traits.Windows && !traits.Delays
	if !whole || !r.part(id).of.ToldTime() || !r.hasEventTime(id) || emitsAtOnce {
		return
	}
	o := r.former(id)
	for _, gone := range r.inv.storedParts(r.parts) {
		if h := r.inv.components[gone.ID]; o == nil && h != nil && h.watermark != nil && r.replaces(id, gone) {
			o = gone
		}
	}
	// What the end of the input has flushed stays open in the branch, unless a sink keeps it. A copy gets no later chance to emit it.
	// Rows that only waited for the watermark have to pass the gates too, or their results would count as obsolete, and then as new.
	flushes := !r.branch[id] || r.continuesAfter(id) || r.compared != nil
	if o == nil || !o.stateful() {
		if flushes && r.hasReadAll(id) {
			r.spec.Watermarks[id] = plan.EndOfInput
		}
		return
	}
	h := cmp.Or(r.inv.components[o.ID], &holdings{})
	if h.behind && flushes && !r.live && r.compared == nil {
		r.doubt(consent.Cut, "the former version was stopped while %s was emitting the results of its watermark, so some would be missed or repeated: run that version until they are written", o.ID)
	}
	switch {
	case flushes && (h.ended || r.hasReadAll(id) && h.holdsNoWindow()), h.ended && (r.onlyDelays(id) || r.keepsFlushedWindows(id)):
		r.spec.Watermarks[id] = plan.EndOfInput
	case h.watermark != nil:
		r.spec.Watermarks[id] = *h.watermark
		if h.writtenEnd > *h.watermark && r.branch[id] {
			r.spec.Written[id] = h.writtenEnd
		}
		if !flushes && r.rereadsFiles(id) { // the input that is replaced may have had a time far in the future
			r.spec.Rereading = append(r.spec.Rereading, id)
		}
	default:
		r.spec.Watermarks[id] = plan.NoWatermark
		if h.holdsNoWindow() {
			r.withoutInput = append(r.withoutInput, id)
		}
	}
}

// HasHadNoInput reports whether a bolt of the rebuild goes by event time, and has stored neither a watermark nor a window.
func (p *Plan) HasHadNoInput(id string) bool { return slices.Contains(p.withoutInput, id) }

// hasReadAll reports whether all sources of a bolt are files that were read to their ends. Older checkpoints tell the end only so.
func (r *rebuilding) hasReadAll(id string) bool {
	for _, spout := range sourcesOf(r.version, id) {
		if !r.version.Component(spout).EndsWithFiles() {
			return false
		}
		for _, offset := range r.stored(spout).cut {
			var place struct{ Size int64 }
			if json.Unmarshal(offset, &place) != nil || place.Size == 0 {
				return false
			}
		}
	}
	return true
}
