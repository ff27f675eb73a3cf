package evolve

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
)

// warnOfPartialInput names the consumers that get a reset spout's tuples twice, and the new queries and steps that do not get those so far.
func (r *rebuilding) warnOfPartialInput(edits []edit) {
	for _, e := range edits {
		spout := r.version.Component(r.ids[e.from.component])
		if e.verb != Reset || spout == nil || spout.Kind != gstorm.SpoutKind || spout.Reloads() {
			continue
		}
		if tables := spout.CapturedTables(); tables != nil {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s skips the deletes that the spout has not read yet, so consumers that keep their state keep those rows: --resnapshot %s removes them",
				e.flag(), tables[0]))
		}
		if kept := r.keepersOfDeleted(spout); kept != nil {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s forgets which rows the table had, so those that were deleted since the last run stay in %s: add --rebuild for each",
				e.flag(), strings.Join(kept, ", ")))
		}
		twice := r.recounting(spout.ID, map[string]bool{})
		recount := fmt.Sprintf("%s reads the source again, so its rows count twice in %s", e.flag(), strings.Join(twice, ", "))
		if r.version.HasOnlyVersions(spout.ID) {
			recount = fmt.Sprintf("%s is right if you have only added rows. It leaves the former versions in %s, so one that you have removed or moved to another time still applies there, also to future rows. "+
				"To override a version instead, restore the file, and append a row with its key and time", e.flag(), strings.Join(twice, ", "))
		}
		switch {
		case twice == nil:
		case r.since != "" && r.version.HasOnlyVersions(spout.ID):
			r.Plan.doubt(consent.Doubt{Reason: consent.Totals, Text: recount})
		case r.since != "": // without that flag, released versions have only warned
			r.Plan.doubt(consent.Doubt{Reason: consent.Totals, Text: recount + ", also those before --since. Rebuild these too, with the files that are gone restored"})
		default:
			r.Warnings = append(r.Warnings, recount+". To compute only one query or bolt again, write --rebuild NAME without any reset")
		}
	}
	for i, row := range r.Rows {
		n := r.part(row.State)
		if n == nil || n.of == nil || !r.startsEmpty(n.ID) {
			continue
		}
		missesRows := r.missesRows(n.ID)
		isTable := missesRows && row.Plan == IsNew && !r.branch[n.ID] && r.noteUnfilled(n)
		if missesRows && n.Kind == queryKind {
			r.Rows[i].Details += "; it gets only new input, unless you add " + flag(Rebuild, r.version.RebuildName(n.ID))
			r.warnOfPartialReset(n)
		} else if missesRows && row.Plan == IsNew && !r.branch[n.ID] && !isTable {
			r.warnOfNewStep(n)
		}
		if row.Plan == IsNew {
			r.checkReturn(n, edits)
			r.refuseOverwrite(n)
		}
	}
	r.noteTablesOfEvents()
}

// warnOfPartialReset names the streams whose earlier rows a reset query lacks, although it gets all rows of a spout that is reset too.
func (r *rebuilding) warnOfPartialReset(query *part) {
	if r.former(query.ID) == nil || r.branch[query.ID] {
		return
	}
	isReset := func(spout string) bool { return r.former(spout) != nil && r.startsEmpty(spout) }
	if !slices.ContainsFunc(sourcesOf(r.version, query.ID), isReset) {
		return
	}
	var lacking []string
	for _, e := range r.version.EdgesInto(query.ID) {
		if !r.isTable(e) && r.hasPast(e.From) {
			lacking = append(lacking, e.From)
		}
	}
	if lacking != nil {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s is reset, and lacks the earlier rows of %s: %s computes it from all of its sources",
			query.ID, strings.Join(lacking, ", "), rebuildChoice(r.version.RebuildName(query.ID))))
	}
}

// noteTablesOfEvents is noteUnfilled for the new tables that have a row for each event. No step with state is new before them.
func (r *rebuilding) noteTablesOfEvents() {
	for _, n := range r.parts {
		if n.of == nil || n.Kind != sinkKind || r.former(n.ID) != nil {
			continue
		}
		_, isKeyed := tables.SinkKey(&n.of.Component)
		for _, e := range r.version.EdgesInto(n.ID) {
			from := r.part(e.From)
			getsAllRows := r.branch[e.From] || r.updates(e.From) || !r.hasPast(e.From)
			hasNewState := slices.ContainsFunc(r.upstream(e.From), r.startsEmpty)
			lacksEarlierEvents := isKeyed && !getsAllRows && !hasNewState && r.isNewOutput(e)
			if !lacksEarlierEvents || r.accepted.Has(consent.OnlyNew) {
				continue
			}
			if hasOwnStep := from.Kind != spoutKind && r.former(e.From) == nil; !hasOwnStep || !r.noteUnfilled(from) {
				r.Warnings = append(r.Warnings, fmt.Sprintf("%s is new, and gets only new input: to fill it from the history, give it a last step of its own, such as a filter that keeps all rows, and add %s --write",
					plan.ShortName(n.ID), flag(Rebuild, plan.ShortName(n.ID))))
			}
		}
	}
}

// newTable is a query or step that is new, and whose results only go to new tables.
type newTable struct {
	name       string // for --rebuild
	mustChoose bool   // no release has run it without its history
	safeSince  string // Plan.SafeSince of the plan that fills it
}

// noteUnfilled adds a new bolt that lacks the rows of earlier runs to Plan.unfilled, and reports whether it computes a table.
func (r *rebuilding) noteUnfilled(n *part) (isTable bool) {
	var outputs []plan.Edge
	for pending := r.edgesFrom(n.ID); len(pending) > 0; pending = pending[1:] {
		e := pending[0]
		switch next := r.part(e.To); {
		case r.isOutput(e.To):
			outputs = append(outputs, e)
		case next.of.FeedsBack(), next.stateful() && !r.startsEmpty(e.To):
			return false
		default:
			pending = append(pending, r.edgesFrom(e.To)...)
		}
	}
	isNewTable := func(e plan.Edge) bool {
		_, isKeyed := tables.SinkKey(&r.part(e.To).of.Component)
		return isKeyed && r.isNewOutput(e)
	}
	if len(outputs) == 0 || slices.ContainsFunc(outputs, func(e plan.Edge) bool { return !isNewTable(e) }) {
		return false
	}
	if r.accepted.Has(consent.OnlyNew) {
		return true
	}
	found := newTable{name: r.version.RebuildName(lastStage(n.ID)), mustChoose: isFlowQuery(n.of)}
	if slices.ContainsFunc(sourcesOf(r.version, n.ID), func(spout string) bool { return startsLate(r.part(spout)) }) {
		r.leaveUnfilled(found, "its spout has not read its source from the beginning")
	} else if !slices.Contains(r.unfilled, found) {
		r.unfilled = append(r.unfilled, found)
	}
	return true
}

// withFills returns the plan that also rebuilds those of a plan's new tables for which that has no side effects, and needs no consent.
func withFills(plain *Plan, planWith func(fills []edit) (*Plan, error)) (*Plan, error) {
	filled, fills := plain, []edit{}
	var filledTables, left []newTable
	var obstacles []string
	for _, table := range plain.unfilled {
		fill := edit{key: "fill " + table.name, verb: Rebuild, from: ref{component: table.name}, fills: true}
		next, err := planWith(append(slices.Clone(fills), fill))
		if err != nil {
			return nil, err
		}
		if obstacle := next.obstacleTo(plain); obstacle != "" {
			left, obstacles = append(left, table), append(obstacles, obstacle)
			continue
		}
		filled, fills, filledTables = next, append(fills, fill), append(filledTables, table)
	}
	for i, table := range left {
		if plain.leaveUnfilled(table, obstacles[i]); filled != plain {
			filled.leaveUnfilled(table, obstacles[i])
		}
	}
	if filled != plain {
		filled.fills, filled.withoutFills = filledTables, plain
	}
	return filled, nil
}

// obstacleTo returns why a plan must not take the place of one with fewer rebuilds unasked; "": it may.
func (p *Plan) obstacleTo(plain *Plan) string {
	isAdded := func(id string) bool { return !slices.Contains(plain.calls, id) }
	if i := slices.IndexFunc(p.calls, isAdded); i >= 0 {
		return fmt.Sprintf("filling it would call the code of %s for all history", p.calls[i])
	}
	if i := slices.IndexFunc(p.doubted, func(d consent.Doubt) bool { return !p.accepted.Has(d.Reason) }); i >= 0 {
		return p.doubted[i].Text
	}
	if len(p.Refusals) > 0 {
		return p.Refusals[0]
	}
	return ""
}

// leaveUnfilled says that a new table lacks the rows of earlier runs, or asks whether it should.
func (p *Plan) leaveUnfilled(table newTable, obstacle string) {
	problem := fmt.Sprintf("%s is new, and is not filled from the history: %s", table.name, obstacle)
	if table.mustChoose {
		p.Refusals = append(p.Refusals, fmt.Sprintf("%s. Add %s to fill it, or %s to give it only new input", problem, rebuildChoice(table.name), consent.OnlyNew.Flag()))
		return
	}
	extent := "--write (if a part of the history is gone, with a --since after it)"
	if table.safeSince != "" {
		extent = "--since " + table.safeSince
	}
	p.Warnings = append(p.Warnings, fmt.Sprintf("%s. It gets only new input, unless you add %s %s", problem, rebuildChoice(table.name), extent))
}

// giveUpFills replaces a plan whose survey has found an obstacle by the one that fills no table unasked.
func (p *Plan) giveUpFills(s Surveyor, strict bool) {
	fills, obstacle, safeSince := p.fills, p.obstacleTo(p), p.safeSince
	*p = *p.withoutFills
	p.Survey(s, strict)
	for _, table := range fills {
		table.safeSince = safeSince
		p.leaveUnfilled(table, obstacle)
	}
}

// checkReturn refuses a flow that starts empty, although an earlier one has written its sink. Released SQL could do that, so it gets a warning.
func (r *rebuilding) checkReturn(n *part, edits []edit) {
	if n.Query == nil || n.Query.Target == "" || n.ID != lastStage(n.ID) || r.branch[n.ID] || !n.Query.Plan.Updating {
		return
	}
	stored := r.inv.storedParts(r.parts)
	i := slices.IndexFunc(stored, func(o *part) bool { return o.Query != nil && o.Query.Target == n.Query.Target })
	if i < 0 {
		return
	}
	problem := fmt.Sprintf("the sink of %s has rows of an earlier version, and keeps those that the result lacks now: %s deletes them",
		n.ID, rebuildChoice(r.version.RebuildName(n.ID)))
	isDropped := slices.ContainsFunc(edits, func(e edit) bool { return e.verb == Drop && lastStage(e.from.component) == lastStage(stored[i].ID) })
	if isFlowQuery(n.of) && stored[i].Unused && !isDropped {
		r.refuse("%s. To keep them, add %s", problem, flag(Drop, lastStage(stored[i].ID)))
		return
	}
	r.Warnings = append(r.Warnings, problem)
}

// refuseOverwrite refuses a new table in a file that would replace the rows which a sink has appended there by only those of new input.
func (r *rebuilding) refuseOverwrite(n *part) {
	if n.Kind != viewKind || n.Target == "" {
		return
	}
	query := n.of.Inputs[0].From
	hasAppended := func(o *part) bool { return o.Kind == sinkKind && o.Target == n.Target }
	getsAllRows := r.branch[query] || r.updates(query) && !r.startsEmpty(query) || !r.hasPast(query)
	if !getsAllRows && slices.ContainsFunc(r.inv.storedParts(r.parts), hasAppended) {
		r.refuse("%s would replace the rows in its file by only those of new input: add %s, or give it another path", n.ID, rebuildChoice(n.ID))
	}
}

// missesRows reports whether a component that starts empty lacks rows of earlier runs. A later stage of a query has what the earlier ones load.
func (r *rebuilding) missesRows(id string) bool {
	return slices.ContainsFunc(r.version.EdgesInto(id), func(e plan.Edge) bool {
		if stage, function := splitCall(e.From); function != "" && r.part(stage).keeps() && r.startsEmpty(stage) {
			return r.missesRows(stage)
		}
		return !r.isTable(e) && r.hasPast(e.From)
	})
}

// warnOfNewStep says what a step misses that is added to a job with state.
func (r *rebuilding) warnOfNewStep(n *part) {
	var consequence string
	switch n.Kind {
	case "once", "dedupe":
		consequence = "it passes their duplicates"
	case "window", "count", "join":
		consequence = "its results lack them"
	default:
		return
	}
	r.Warnings = append(r.Warnings, fmt.Sprintf("%s is new and has not seen the rows of earlier runs, so %s: %s --write computes it from the history of its sources",
		n.ID, consequence, rebuildChoice(r.version.RebuildName(n.ID))))
}

// recounting returns the first components after one that keep what they have got before.
func (r *rebuilding) recounting(id string, seen map[string]bool) (ids []string) {
	for _, e := range r.edgesFrom(id) {
		replacesRows := r.inputOf(e).Changes || r.isReloadedLookup(e)
		if seen[e.To] || r.branch[e.To] || replacesRows {
			continue
		}
		seen[e.To] = true
		n := r.part(e.To)
		kept := slices.ContainsFunc(r.Rows, func(row Row) bool {
			return parseRef(row.State).component == e.To && (row.Plan == IsKept || row.Plan == IsMoved)
		})
		switch {
		case n.Kind == viewKind:
		case n.Kind == sinkKind && !r.isNewOutput(e) && !r.exitOf(e).Upserts, n.stateful() && kept:
			ids = append(ids, e.To)
		default:
			ids = append(ids, r.recounting(e.To, seen)...)
		}
	}
	return ids
}

// warnOfEarlierChanges names the new queries before changes that read their sources again. Only a snapshot tells them which rows are old.
func (r *rebuilding) warnOfEarlierChanges() {
	for _, row := range r.Rows {
		n := find(r.parts, row.State)
		if n == nil || n.of == nil || row.Plan != IsNew || !emitsChanges(n) || len(r.inv.storedParts(r.parts)) == 0 {
			continue
		}
		if !r.isCaptured(n.ID) {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s is new, and can emit the changes of earlier runs too: filter them by a time in the row", n.ID))
		}
	}
}
