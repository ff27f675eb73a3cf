package evolve

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// addExits decides what each output of the branch gets of the history.
func (r *rebuilding) addExits() {
	writesAll, _, _ := r.version.Config.Bool(gstorm.FirstWrites) // it was validated
	r.spec.Supersedes = true
	for _, e := range r.outputs() {
		exit := r.exitOf(e)
		isNew, result := r.isNewOutput(e), r.noteResult(&exit)
		isRanged := exit.Range != nil
		if getsAllRows := isNew || writesAll || exit.Upserts; getsAllRows && !isRanged && !result.isTotal && r.since != "" {
			r.refuse("--since needs a sink with a key, and a TIMESTAMP or DATE in that key or in rows that are no aggregates, and %s has none: leave out --since", e.To)
		}
		keepsClosedWindows := r.afterWindows(e.From) && !writesAll
		rewritesAllRows := exit.Upserts && !keepsClosedWindows
		if isRanged || rewritesAllRows {
			r.warnOfLastSince(e.To)
			r.doubtFormerRules(e.To, exit.Range, result.time != nil && !result.isTotal)
		}
		switch {
		case isRanged:
			exit.Prunes, exit.View = exit.Prunes && !isNew && result.boundsDeletes, exit.View && result.boundsDeletes
			r.part(e.To).Since = r.since
			r.spec.Supersedes = false // a dead letter may be of a row before the range
			if result.hasState {
				r.part(e.To).Floor = exit.Range.Floor()
			}
		case isNew, writesAll && !exit.Upserts:
			r.Rows = append(r.Rows, Row{State: e.To, Plan: IsFilled, Details: "it gets all results of the history, and nothing in it is deleted"})
			continue
		case r.afterWindows(e.From) && !exit.View && !writesAll:
			if exit.Upserts && r.part(e.To).Kind == sinkKind {
				r.Warnings = append(r.Warnings, fmt.Sprintf("the rebuild does not correct the closed windows in %s: add --write for all of them, or --since TIME for those from a time on", plan.ShortName(e.To)))
			}
			exit = plan.Exit{Edge: e}
		case exit.Upserts && r.part(e.To).Kind == codeKind && !writesAll: // its side effects may not be idempotent
			exit, r.spec.Supersedes = plan.Exit{Edge: e}, false
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s only gets the keys that change from now on: with --write it gets the result of each key", e.To))
		case !exit.Upserts && r.updates(e.From):
			r.doubt(consent.Cut, "the result of %s updates and has no key, so %s can't be corrected, and later deletes may not match its rows: give it a new target", e.From, e.To)
		case !exit.Upserts:
			r.spec.Supersedes = false // a letter is the only way to write its tuple
		}
		if !exit.Upserts {
			r.checkNewStreams(e)
			r.checkTiming(e)
			r.checkTarget(e)
		}
		r.checkRelay(e)
		r.spec.Exits = append(r.spec.Exits, exit)
	}
	r.checkCarried()
	if r.since != "" && !slices.ContainsFunc(r.spec.Exits, func(e plan.Exit) bool { return e.Range != nil }) && len(r.Refusals) == 0 {
		r.refuse("--since limits no result of this rebuild, because none goes to a sink whose key has a time: leave it out")
	}
}

// addComparedExits is addExits for Recompute.
func (r *rebuilding) addComparedExits() {
	for _, output := range r.compared {
		e := r.version.EdgesInto(output)[0]
		exit := r.exitOf(e)
		r.noteResult(&exit)
		if r.part(e.From).Kind == spoutKind {
			r.addEntries(output)
		}
		r.checkRelay(e)
		r.spec.Exits = append(r.spec.Exits, exit)
	}
}

// result is what decides about an output if the history has gaps.
type result struct {
	output        string
	spouts        []string          // that lead to it
	totalled      []string          // if isTotal holds: the spouts whose input of any age a row can depend on
	time          *timerange.Column // nil: its rows have none
	firstWritten  string            // see timerange.Range.FirstWritten
	isUnwritten   bool              // see Plan.HasWrittenNothing
	boundsDeletes bool              // it can delete only the rows from a time on
	isTotal       bool              // each of its rows can depend on input of any age
	hasState      bool              // a row is computed from several events
	isOfWindows   bool              // see Plan.IsOfWindows
	reach         time.Duration     // see job.Traits.Reach
	storingSink   string            // the stored id of its sink, if a query before that has all its rows; otherwise ""
	hasOwnPeriod  bool              // the user's code computes its time, so a row may cover more than a day
	mayBeRecord   bool              // each row is the one of its key with the highest value; see job.Traits.KeepsHighest
	totalsCalls   bool              // see Plan.TotalsCalls
	allTimeStep   string            // see job.Traits.AllTimeStep
	keepers       map[string]string // see rowKeepers
}

// noteResult adds the result of an exit to the plan, and gives the exit the range of --since.
func (r *rebuilding) noteResult(exit *plan.Exit) result {
	aggregates, accumulates, keepsHighest, allTimeStep := false, false, false, ""
	var reach time.Duration
	for _, id := range r.upstream(exit.From) {
		n, traits := r.part(id), r.traitsOf(id)
		counts := n.Kind == "count" || n.Class == "persistent_aggregate"
		aggregates, keepsHighest = aggregates || counts || traits.Aggregates, keepsHighest || traits.KeepsHighest
		accumulates = accumulates || traits.Accumulates || len(n.States) > 0 && !counts
		allTimeStep, reach = cmp.Or(allTimeStep, traits.AllTimeStep), reach+traits.Reach
		if n.Kind == "join" {
			within, _, _ := gstorm.Config(n.of.Implementation.Options).Seconds("within") // it was validated
			reach += within
		}
	}
	found, to := result{output: exit.To, allTimeStep: allTimeStep, reach: reach, hasState: aggregates || accumulates || r.afterWindows(exit.From)}, r.part(exit.To)
	if exit.Upserts && to.Kind != codeKind {
		found.time = r.timeOf(*exit, !found.hasState)
	}
	isCode := func(id string) bool { return !r.part(id).Builtin && r.part(id).Kind != spoutKind }
	found.totalsCalls = (aggregates || accumulates) && slices.ContainsFunc(r.upstream(exit.From), isCode)
	found.spouts = sourcesOf(r.version, exit.From)
	found.isOfWindows, found.keepers = r.afterWindows(exit.From), r.rowKeepers(exit.From, found.hasState)
	found.isTotal, found.totalled = accumulates || aggregates && found.time == nil, found.spouts
	if found.time != nil {
		found.totalled = r.accumulatedSpouts(exit.From)
	}
	if former := r.former(exit.To); former != nil && to.Kind == sinkKind && exit.Upserts && storesResult(r.part(r.queryOf(exit.From))) {
		found.storingSink = former.ID
	}
	found.mayBeRecord = keepsHighest && !found.hasState
	if found.time != nil {
		found.hasOwnPeriod = aggregates && found.time.Period == timerange.Period{} && r.isComputedByCode(exit.From, found.time.Field)
		if found.hasOwnPeriod {
			found.time.Short = timerange.Day
		}
		isDatabase := to.of.Implementation.Options["upsert"] != nil
		found.firstWritten = r.stored(exit.To).firstWritten(found.time.Field)
		found.isUnwritten = isDatabase && r.stored(exit.To).hasWrittenNothing()
		found.boundsDeletes = isDatabase || to.Kind == viewKind && slices.Contains(exit.Key, found.time.Field)
	}
	if found.time != nil && r.since != "" {
		exit.Range, _ = found.time.Since(r.since) // rebuildSettingsOf has checked it
	} else if found.time != nil && r.compared != nil {
		exit.Range = &timerange.Range{Column: *found.time, From: timerange.Beginning}
	}
	r.results = append(r.results, found)
	return found
}

// accumulatedSpouts returns the spouts whose rows reach a step up to a component that accumulates them over all time.
func (r *rebuilding) accumulatedSpouts(id string) (spouts []string) {
	for _, step := range r.upstream(id) {
		edges, traits := r.version.EdgesInto(step), r.traitsOf(step)
		hasOwnState, knowsInputs := len(r.part(step).States) > 0, len(edges) == len(traits.Inputs)
		for i, e := range edges {
			if mayAccumulate := traits.Accumulates && (!knowsInputs || traits.Inputs[i].Accumulates); hasOwnState || mayAccumulate {
				spouts = append(spouts, sourcesOf(r.version, e.From)...)
			}
		}
	}
	return spouts
}

// rowKeepers describes, by spout, a step up to a component that keeps the spout's rows for later changes. isAggregated says that its
// results are computed from several rows. Otherwise a corrected row replaces its result, whether the former one is known or not.
func (r *rebuilding) rowKeepers(id string, isAggregated bool) map[string]string {
	keepers := map[string]string{}
	for _, step := range r.upstream(id) {
		for _, e := range r.version.EdgesInto(step) {
			keeper := r.traitsOf(step).RowKeeper
			if r.inputOf(e).Changes && isAggregated {
				keeper = cmp.Or(keeper, "a table with a key")
			}
			for _, spout := range sourcesOf(r.version, e.From) {
				keepers[spout] = cmp.Or(keepers[spout], keeper)
			}
		}
	}
	return keepers
}

// isComputedByCode reports whether a field of a component is first emitted by the user's code.
func (r *rebuilding) isComputedByCode(id, field string) bool {
	emits := func(id string) bool { return r.part(id).of.Outputs[gstorm.DefaultStream].Fields.Contains(field) }
	isEmittingCode := func(id string) bool {
		n := r.part(id)
		isStepOfTable := n.of.IsSQLFunction() && isFlowQuery(r.part(n.of.Inputs[0].From).of) // its tuples do not name its fields
		return !n.Builtin && (emits(id) || isStepOfTable)
	}
	return slices.ContainsFunc(r.upstream(id), isEmittingCode) && !slices.ContainsFunc(sourcesOf(r.version, id), emits)
}

// keepFloors gives each output its stored floor, unless the state before it is computed again.
func (r *rebuilding) keepFloors() {
	for _, o := range r.inv.storedParts(r.parts) {
		id, isPaired := r.ids[o.ID]
		if o.Floor == nil || !isPaired || r.part(id).Floor != nil {
			continue
		}
		keepsState := func(before string) bool {
			n := r.part(before)
			return before != id && n.Kind != spoutKind && n.stateful() && !r.branch[before] && !r.startsEmpty(before)
		}
		if slices.ContainsFunc(r.upstream(id), keepsState) {
			r.part(id).Floor = o.Floor
		}
	}
}

// keepSinces gives each output the --since of its last rebuild, unless this one writes its rows again.
func (r *rebuilding) keepSinces() {
	for _, o := range r.inv.storedParts(r.parts) {
		id, isPaired := r.ids[o.ID]
		isCorrected := r.spec != nil && slices.ContainsFunc(r.spec.Exits, func(e plan.Exit) bool { return e.To == id && e.Upserts })
		if o.Since != "" && isPaired && !isCorrected {
			r.part(id).Since = o.Since
		}
	}
}

// markMixedOutputs sets part.Mixed, unless the rebuild writes all rows of an output again.
func (r *rebuilding) markMixedOutputs() {
	stored := r.inv.storedParts(r.parts)
	edited := slices.Clone(r.editedSteps)
	for _, o := range stored {
		if n := r.part(r.ids[o.ID]); n != nil && o.Query.isEditedTo(n.Query) {
			edited = append(edited, n.ID)
		}
	}
	for _, o := range stored {
		n := r.part(r.ids[o.ID])
		if n == nil || n.of == nil || n.Kind != sinkKind && n.Kind != viewKind {
			continue
		}
		writesAllRows := func(e plan.Exit) bool { return e.To == n.ID && e.Upserts && e.Range == nil }
		isRewritten := r.spec != nil && slices.ContainsFunc(r.spec.Exits, writesAllRows)
		followsEdit := overlap(r.upstream(n.ID), edited)
		if n.Mixed = !isRewritten && (o.Mixed || followsEdit); n.Mixed {
			n.MixedUntil = r.mixedUntil(n.ID, o, followsEdit)
		}
	}
}

// mixedUntil returns part.MixedUntil for an output and its former version.
func (r *rebuilding) mixedUntil(output string, former *part, followsEdit bool) int64 {
	until := former.MixedUntil
	if followsEdit {
		var reached int64
		for _, id := range r.upstream(output) {
			if watermark := r.stored(id).watermark; watermark != nil && r.part(id).Kind != spoutKind {
				reached = max(reached, *watermark)
			}
		}
		until = cmp.Or(reached, r.inv.written)
	}
	if r.spec == nil {
		return until
	}
	if exit := r.spec.UpsertingExit(output); exit != nil && exit.Range != nil && r.since != "" && r.begins {
		return min(until, exit.Range.Begun-1)
	}
	return until
}

// reachesFormerRules reports whether a stored output has rows from before an edit in a range, which is nil for all rows.
func (d *part) reachesFormerRules(r *timerange.Range) bool {
	return d != nil && d.Mixed && (r == nil || r.Begun <= d.MixedUntil)
}

// doubtFormerRules asks for consent if the reset of a spout, which is meant to correct the input, would also apply an earlier edit to older rows.
// since is the range of the rebuild; nil: it has none.
func (r *rebuilding) doubtFormerRules(output string, since *timerange.Range, hasTime bool) {
	isReset := func(spout string) bool { return r.former(spout) != nil && r.startsEmpty(spout) }
	if !r.former(output).reachesFormerRules(since) || !slices.ContainsFunc(sourcesOf(r.version, output), isReset) {
		return
	}
	advice := "If they should stay, let the rule depend on the time of a row"
	if hasTime && since == nil {
		advice += ". If the correction only concerns days or months after the edit, write --since with the first of them, in place of --write"
	}
	r.doubt(consent.Rules, "%s has rows from before an edit of the job, and the rebuild computes them by the present rules. %s", plan.ShortName(output), advice)
}

// warnOfLastSince says that a rebuild includes rows which the last rebuild of an output has left alone. If that has kept them from an edit,
// a rebuild without a range needs consent.
func (r *rebuilding) warnOfLastSince(output string) {
	former := r.former(output)
	if former == nil || former.Since == "" {
		return
	}
	text := plan.ShortName(output) + ": " + fmt.Sprintf(RewritesKeptRows, former.Since)
	if keptFormerRules := former.Mixed && r.compared == nil; keptFormerRules && r.since == "" {
		r.doubt(consent.Rules, "%s", text)
	} else if r.since == "" || IsEarlier(r.since, former.Since) {
		r.Warnings = append(r.Warnings, text)
	}
}

// RewritesKeptRows is the format of a sentence about a range that begins before the last one. Its argument is that --since.
const RewritesKeptRows = "its last rebuild had --since %[1]s, so the rows before that may differ on purpose, and a rebuild from an earlier time rewrites them by the present rules. To keep them, use --since %[1]s"

// IsEarlier reports whether two values of --since are given, and the first is before the second.
func IsEarlier(since, other string) bool {
	at, has := timerange.TimeOf(since)
	otherAt, hasOther := timerange.TimeOf(other)
	return has && hasOther && at < otherAt
}

// LastSince returns the --since of the last rebuild of an output, by its stored id; "": that had none.
func (inv *Inventory) LastSince(id string) string {
	return cmp.Or(find(cmp.Or(inv.description, &description{}).Parts, id), &part{}).Since
}

// HasFormerRules reports whether an output, by its stored id, has rows from before an edit of the job in a range, which is nil for all rows.
func (inv *Inventory) HasFormerRules(id string, r *timerange.Range) bool {
	return find(cmp.Or(inv.description, &description{}).Parts, id).reachesFormerRules(r)
}

// withFloors returns a version whose outputs have their floors.
func (p *Plan) withFloors(version *plan.Plan) (*plan.Plan, error) {
	if !slices.ContainsFunc(p.described.Parts, func(n *part) bool { return n.Floor != nil }) {
		return version, nil
	}
	return version.Rewired(func(c *plan.Component) bool {
		if n := find(p.described.Parts, c.ID); n != nil {
			c.Floor = n.Floor
		}
		return true
	})
}

// timeOf returns the field of an exit that has the time of a row; nil: there is none. Unless each row stems from one event, the field is in the key.
func (r *rebuilding) timeOf(exit plan.Exit, isPerEvent bool) *timerange.Column {
	const start, end = "window_start", "window_end"
	stream := r.part(exit.From).of.Outputs[exit.Stream]
	candidates := slices.Concat(exit.Key, r.traitsOf(r.queryOf(exit.From)).Key)
	if isPerEvent {
		for _, spout := range sourcesOf(r.version, exit.From) {
			candidates = append(candidates, fmt.Sprint(r.part(spout).of.Config[gstorm.TimeField]))
		}
		candidates = append(candidates, stream.Fields...)
	}
	var period, short timerange.Period
	zone, hasWindows := "", false
	for _, id := range r.upstream(exit.From) {
		n := r.part(id)
		if period, short = period.Longer(r.traitsOf(id).Period), short.LongerShort(r.traitsOf(id).Short); n.Kind == "window" {
			own := periodOf(n.of.Implementation.Options)
			zone, _ = n.of.Implementation.Options["zone"].(string)
			period, short, hasWindows = period.Longer(own), short.LongerShort(own), true
		}
	}
	if isPerEvent { // so that one --since cuts all tables of a job at the same moment
		zone = r.zoneOfWindows()
	}
	written := names(plainOptions(r.part(exit.To).of.Implementation.Options)["fields"])
	types := stream.Types
	if len(types) == 0 && r.part(exit.From).Kind == queryKind { // it emits its times as text
		types = stream.Inferred
	}
	kindOf := func(field string) value.Kind { return typed.Of(types, field).Kind }
	candidates = slices.DeleteFunc(candidates, func(field string) bool {
		isTime := kindOf(field) == value.TimestampKind || kindOf(field) == value.DateKind || hasWindows && (field == start || field == end)
		isWritten := len(written) == 0 || slices.Contains(written, field)
		return !isTime || !isWritten || !stream.Fields.Contains(field)
	})
	if len(candidates) == 0 {
		return nil
	}
	field := candidates[0]
	if slices.Contains(candidates, start) {
		field = start
	} else if slices.Contains(candidates, end) {
		field = end
	}
	return &timerange.Column{
		Field: field, IsDate: kindOf(field) == value.DateKind, IsEnd: field == end,
		Zone: zone, HasOffset: kindOf(field) != value.TimestampKind, Period: period, Short: short,
		IsZoneSure: r.isUTCTime(exit, field) || kindOf(field) == value.DateKind && r.followsWholeDays(exit, zone),
	}
}

// isUTCTime reports whether a field of an exit is one of the planner.Plan.UTCTimes of a query over sources in UTC.
func (r *rebuilding) isUTCTime(exit plan.Exit, field string) bool {
	hasZone := func(spout string) bool { return r.part(spout).of.Config[gstorm.TimeZone] != nil }
	return slices.Contains(r.traitsOf(r.queryOf(exit.From)).UTCTimes, field) && !slices.ContainsFunc(sourcesOf(r.version, exit.From), hasZone)
}

// followsWholeDays reports whether a flow has windows before an exit, and all of them consist of the days of a zone.
func (r *rebuilding) followsWholeDays(exit plan.Exit, zone string) bool {
	windows := slices.DeleteFunc(slices.Clone(r.upstream(exit.From)), func(id string) bool { return r.part(id).Kind != "window" })
	cutsDays := func(id string) bool {
		options := r.part(id).of.Implementation.Options
		own, _ := options["zone"].(string)
		return own != zone || !periodOf(options).HasWholeDays()
	}
	return len(windows) > 0 && !slices.ContainsFunc(windows, cutsDays)
}

// zoneOfWindows returns the zone that all windows of the version have; "": they have none, or several.
func (r *rebuilding) zoneOfWindows() string {
	var zones []string
	for _, n := range r.parts {
		if n.Kind == "window" && n.of != nil {
			zone, _ := n.of.Implementation.Options["zone"].(string)
			zones = append(zones, zone)
		}
	}
	if zones = slices.Compact(zones); len(zones) != 1 {
		return ""
	}
	return zones[0]
}

// periodOf returns what a result of the bolt window covers.
func periodOf(options gstorm.Config) (p timerange.Period) {
	p.Calendar, _ = options["calendar"].(string)
	p.Length, _, _ = options.Seconds("length") // they were validated
	p.Step, _, _ = options.Seconds("slide")
	p.Offset, _, _ = options.Seconds("offset")
	return p
}

// checkTarget names an output that may or may not have the results of the former version.
func (r *rebuilding) checkTarget(out plan.Edge) {
	n := r.part(out.To)
	if !slices.ContainsFunc(r.inv.storedParts(r.parts), func(o *part) bool { return o.Kind == n.Kind && o.Target == n.Target }) && n.Target != "" {
		r.doubt(consent.Cut, "%s writes to %s, which may be its former target, so it gets no results of the history: add --write if the target is new", out.To, secrets.URL(n.Target))
	}
}

// checkNewStreams names the streams before an output that have no cut, so that nothing tells their history from new input.
func (r *rebuilding) checkNewStreams(out plan.Edge) {
	for _, id := range r.upstream(out.From) {
		for _, e := range r.version.EdgesInto(id) {
			n := r.part(e.From)
			isTable := r.isTable(e) && !r.hasOnlyFiniteInput(e) || r.upserts(e) || r.isLookedUp(e.From)
			if n.Kind == spoutKind && n.Class != "empty" && !r.hasPast(e.From) && !isTable && (!r.afterWindows(out.From) || n.of.EndsWithFiles()) {
				r.doubt(consent.Cut, "spout %s starts at its beginning, and %s would get no results of what its source has now: --write writes all results", e.From, out.To)
			}
		}
	}
}

// outputs returns the edges by which results of the whole history leave the branch.
func (r *rebuilding) outputs() (edges []plan.Edge) {
	for _, id := range r.spec.Branch {
		if slices.ContainsFunc(r.spec.Entries, func(e plan.Entry) bool { return e.To == id && !e.Replayed }) {
			r.spec.Supersedes = false
			continue
		}
		for _, e := range r.edgesFrom(id) {
			if r.isOutput(e.To) {
				edges = append(edges, e)
			}
		}
	}
	return edges
}

// isNewOutput reports whether the consumer of an edge has had no results from a former version of its producer.
func (r *rebuilding) isNewOutput(e plan.Edge) bool {
	n, o := r.part(e.To), r.former(e.To)
	switch {
	case n.of.RunsQueries(), r.updates(e.From) && r.hadTargetBefore(n):
		return false
	case o != nil && mayShareTarget(o, n):
		return r.part(e.From).Kind == queryKind && r.former(e.From) == nil && len(n.of.Inputs) > 1 // one more INSERT
	case o != nil && n.Kind == sinkKind:
		return true
	}
	return !slices.ContainsFunc(r.inv.storedParts(r.parts), func(gone *part) bool {
		_, paired := r.ids[gone.ID]
		return !paired && !gone.Unused && gone.Kind == n.Kind && mayShareTarget(gone, n)
	})
}

// hadTargetBefore reports whether a query of an older version than the last one has written the target of a sink.
func (r *rebuilding) hadTargetBefore(sink *part) bool {
	return sink.Target != "" && slices.ContainsFunc(r.inv.storedParts(r.parts), func(o *part) bool {
		if o.Query == nil {
			return false
		}
		return slices.Contains(o.Former, sink.Target) || o.Unused && o.Query.Target == sink.Target
	})
}

// exitOf returns the exit for an output that is to be corrected. It upserts if the sink or the result has a key.
func (r *rebuilding) exitOf(e plan.Edge) plan.Exit {
	from, to := r.part(e.From), r.part(e.To)
	options := plainOptions(to.of.Implementation.Options)
	tombstone, _ := options["tombstone"].(string)
	exit := plan.Exit{Edge: e, Upserts: true}
	if options["changes"] == true {
		exit.Deletes = job.Operation
	}
	alone := len(to.of.Inputs) == 1 && !r.sharesTarget(to)
	prunes := alone && !r.hadNoStateForTable(r.queryOf(e.From))
	switch {
	case to.Kind == viewKind:
		exit.Key, exit.View, exit.Copies = to.Key, alone, options["path"] != nil
	case to.Builtin && options["upsert"] != nil:
		exit.Key, exit.Prunes = names(options["upsert"]), prunes
	case to.Builtin && tombstone != "":
		exit.Key, exit.Deletes, exit.Prunes = names(options["key"]), tombstone, prunes
	case e.Stream != gstorm.DefaultStream:
		exit.Upserts = false
	case r.traitsOf(r.queryOf(e.From)).Key != nil:
		exit.Key = r.traitsOf(r.queryOf(e.From)).Key
	case from.Kind == "count" || from.Class == "persistent_aggregate":
		exit.Key = from.Key
	default:
		exit.Upserts = false
	}
	fields := from.of.Outputs[e.Stream].Fields
	if slices.ContainsFunc(exit.Key, func(name string) bool { return !fields.Contains(name) }) {
		return plan.Exit{Edge: e}
	}
	return exit
}

func (r *rebuilding) sharesTarget(sink *part) bool {
	return sink.Target != "" && slices.ContainsFunc(r.parts, func(n *part) bool { return n != sink && n.Kind == sinkKind && !n.Unused && mayShareTarget(n, sink) })
}

// queryOf returns the query whose result a component emits: itself, unless it only adds the keys of messages.
func (r *rebuilding) queryOf(id string) string {
	if n := r.part(id); n.Kind == queryKind && !n.stateful() {
		return n.of.Inputs[0].From
	}
	return id
}

func (r *rebuilding) updates(id string) bool { return r.traitsOf(r.queryOf(id)).Updating }

// afterWindows reports whether the tuples of a component are final results of windows, and not totals of such.
func (r *rebuilding) afterWindows(id string) bool {
	switch n, traits := r.part(id), r.traitsOf(id); {
	case n.Kind == "window" || traits.Windows && !traits.Updating:
		return true
	case n.Kind == spoutKind || n.of.FeedsBack() || traits.Updating || n.Kind == "count" || len(n.States) > 0:
		return false
	}
	return slices.ContainsFunc(r.version.EdgesInto(id), func(e plan.Edge) bool { return r.afterWindows(e.From) })
}

// checkCarried names the carried tuples whose results an output would miss. The history has them too, so they are dropped.
func (r *rebuilding) checkCarried() {
	for _, o := range r.inv.storedParts(r.parts) {
		for _, id := range r.spec.Branch {
			if !r.hasCarried(o.ID) || r.ids[o.ID] != id && !r.replaces(id, o) {
				continue
			}
			if slices.ContainsFunc(r.spec.Entries, func(e plan.Entry) bool { return e.To == id && !e.Replayed }) {
				r.refuse("the last checkpoint has unhandled tuples of %s, which would come before its tables: %s", id, finishFirst)
			}
			areResults := slices.ContainsFunc(r.version.EdgesInto(id), func(e plan.Edge) bool { return r.afterWindows(e.From) })
			for _, exit := range r.spec.Exits {
				if !exit.Upserts && slices.Contains(r.upstream(exit.From), id) && (areResults || !r.afterWindows(exit.From)) {
					r.doubt(consent.Unwritten, "the last checkpoint has unhandled tuples of %s, whose results %s would never get: %s", id, exit.To, finishFirst)
				}
			}
		}
	}
}

// addExitRows says what happens to each output that has results of the former version.
func (r *rebuilding) addExitRows() {
	for _, exit := range r.spec.Exits {
		row := Row{State: exit.To, Plan: IsContinued}
		switch {
		case exit.Range != nil:
			row.Plan, row.Details = IsCorrected, "it is stale until the history is read, and then gets "+exit.Range.Rows(exit.Range.From)+"; earlier ones stay"
		case exit.Upserts:
			row.Plan, row.Details = IsCorrected, "it is stale until the history is read, and then gets the row of each key"
		case r.afterWindows(exit.From):
			row.Details = r.writtenWindows(exit.From) + " stay as they were written, and later ones are whole; --write writes all again"
		default:
			row.Details = "what was written stays, and it gets the results of new input; --write writes all again"
		}
		if i := slices.IndexFunc(r.Rows, func(other Row) bool { return other.State == exit.To && r.part(exit.To).Kind == viewKind }); i < 0 {
			r.Rows = append(r.Rows, row)
		} else if r.Rows[i].Plan == IsKept || r.Rows[i].Plan == IsMoved {
			r.Rows[i].Plan, r.Rows[i].Details = row.Plan, row.Details
		}
	}
}

// writtenWindows names the windows before a component that the former version has emitted.
func (r *rebuilding) writtenWindows(id string) string {
	for _, bolt := range r.upstream(id) {
		if watermark, known := r.spec.Watermarks[bolt]; known && watermark != plan.EndOfInput && watermark != plan.NoWatermark && !r.live {
			return fmt.Sprintf("the windows that end by %s", time.UnixMilli(watermark).UTC().Format(time.RFC3339))
		}
	}
	return "the closed windows"
}
