package evolve

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// A query with functions has several stages, which its user does not know. So it gets one refusal, with the flags for all of them.

// refusedStage is a stage or view of a query whose state does not fit its successor.
type refusedStage struct {
	stored, next *part
	*difference
}

// EditedQuery is a query whose stored state the version only takes with a flag.
type EditedQuery struct {
	ID string // of its last stage in the version
	// Renames has the operands of --rename-state that keep its state; nil: it can't be kept.
	Renames []string
}

// EditedQueries returns the queries for which the plan is refused, except for those that only have to load their lookup tables again.
func (p *Plan) EditedQueries() []EditedQuery { return p.editedQueries }

// refuseQuery refuses the state of a query or view. explainRefusedQueries adds the message.
func (d *deciding) refuseQuery(o, n *part, from ref, s size, differs *difference) {
	d.addRow(Row{State: from.String(), Plan: IsRefused, Values: s.values, Bytes: s.bytes, Details: "see the error"})
	stage := refusedStage{o, n, differs}
	i := slices.IndexFunc(d.refusedQueries, func(stages []refusedStage) bool { return lastStage(stages[0].stored.ID) == lastStage(o.ID) })
	switch {
	case i < 0:
		d.refusedQueries = append(d.refusedQueries, []refusedStage{stage})
	case !slices.Contains(d.refusedQueries[i], stage):
		d.refusedQueries[i] = append(d.refusedQueries[i], stage)
	}
}

// explainRefusedQueries adds the messages for the calls of refuseQuery.
func (d *deciding) explainRefusedQueries() {
	var advised []string
	hasWindows, appends := false, false
	for _, stages := range d.refusedQueries {
		first := stages[0]
		if d.onlyStoresLookupTables(first.stored, first.next) {
			advised = append(advised, d.explainReload(first))
			continue
		}
		advised = append(advised, d.explainChoices(stages))
		hasWindows, appends = hasWindows || d.writeFlag(first.next) != "", appends || d.version.Appends(first.next.ID)
	}
	if advised = slices.Compact(advised); len(advised) < 2 {
		return
	}
	usual := "the usual choice for the queries above is " + strings.Join(advised, " ")
	switch {
	case hasWindows && appends:
		usual += ". Leave out --write, which would repeat the rows of a sink without a key, and correct the closed windows in a second run, with --write and only their --rebuild"
	case hasWindows:
		usual += " --write"
	}
	d.fail("%s", usual)
}

// writeFlag returns " --write" if the rebuild of a bolt needs that flag to correct closed windows, and repeats no row with it; otherwise "".
func (d *deciding) writeFlag(n *part) string {
	emitsWindows := func(c *plan.Component) bool {
		traits := job.TraitsOf(&c.Component)
		return find(d.fresh, c.ID).Kind == "window" || traits.Windows && !traits.Updating
	}
	if d.version.OnlyUpserts(n.ID) && (emitsWindows(n.of) || d.version.LeadsTo(n.ID, emitsWindows)) {
		return " --write"
	}
	return ""
}

// onlyStoresLookupTables reports whether a reset of a query loses nothing, because all its state is loaded again from its sources.
func (d *deciding) onlyStoresLookupTables(o, n *part) bool {
	onlyLooksUp := func(version *part) bool { return version.Query != nil && version.Query.Traits().OnlyLooksUp }
	if !onlyLooksUp(o) || !onlyLooksUp(n) {
		return false
	}
	canBeReplayed := func(spout *part) bool { return spout.Builtin && spout.Offsets }
	return !slices.ContainsFunc(sourcesOf(d.version, n.ID), func(id string) bool { return !canBeReplayed(find(d.fresh, id)) })
}

// explainReload names the flags that have all stages of a query load their lookup tables again, and returns them.
func (d *deciding) explainReload(refused refusedStage) (flags string) {
	var resets []string
	for _, stage := range d.stored {
		hasState := stage.Kind == queryKind && stage.keeps()
		if hasState && lastStage(stage.ID) == lastStage(refused.stored.ID) {
			resets = append(resets, flag(Reset, stage.ID))
		}
	}
	flags = strings.Join(resets, " ")
	d.fail("%s: %s. Add %s: it then loads its lookup tables again, and continues with the next event. "+
		"If the former version has stopped before its tables were loaded, run it once more first, because events wait in its state until then",
		refused.stored.ID, refused.what, flags)
	return flags
}

// explainChoices says what each flag does to the target of a query. It returns the flags that it recommends.
func (d *deciding) explainChoices(stages []refusedStage) (advised string) {
	var changes, renames, resets, pairs []string
	isReadable := true
	for _, s := range stages {
		changes, isReadable = append(changes, s.what), isReadable && s.readable
		pairs = append(pairs, s.stored.ID+"="+s.next.ID)
		renames, resets = append(renames, flag(Rename, pairs[len(pairs)-1])), append(resets, flag(Reset, s.stored.ID))
	}
	o, n := stages[0].stored, stages[0].next
	last := find(d.fresh, lastStage(n.ID))
	if n.Kind == viewKind {
		last = queryOf(d.fresh, n)
	}
	if !isReadable {
		pairs = nil
	}
	d.editedQueries = append(d.editedQueries, EditedQuery{ID: cmp.Or(last, n).ID, Renames: pairs})
	effects := d.effectsOn(last, o.Unused)
	rebuild := rebuildChoice(d.nameToRebuild(n, last))
	choices := []string{rebuild + d.writeFlag(n) + " computes it again from the history of its sources: " + effects.rebuild}
	if isReadable {
		choices = append(choices, strings.Join(renames, " ")+" keeps the stored values: "+effects.rename)
	}
	prefersRename := last != nil && emitsChanges(last) && !o.Unused && isReadable && onlyStoresItsTable(last)
	if prefersRename {
		slices.Reverse(choices)
	}
	if effects.reset != "" {
		choices = append(choices, strings.Join(resets, " ")+" starts it empty: "+effects.reset)
	}
	sentences := slices.Concat([]string{strings.Join(slices.Compact(changes), "; ")}, d.lostArguments(o), d.newSinkKey(o, last))
	d.fail("%s: %s. Add one of these flags:\n    %s", o.ID, strings.Join(sentences, ". "), strings.Join(choices, "\n    "))
	switch {
	case prefersRename:
		return strings.Join(renames, " ")
	case last != nil && emitsChanges(last) && o.Unused:
		return strings.Join(resets, " ")
	}
	return rebuild
}

// lostArguments returns a sentence for each function of a stored stage's query that no longer gets one of its fields, as after a join has
// found the name on both sides. Only a call would show whether the function reads that field.
func (d *deciding) lostArguments(stage *part) (sentences []string) {
	for _, function := range d.stored {
		next := d.next[function]
		if next == nil || next.Arguments == nil || lastStage(function.ID) != lastStage(stage.ID) {
			continue
		}
		lost := slices.DeleteFunc(slices.Clone(function.Arguments), func(field string) bool { return slices.Contains(next.Arguments, field) })
		if len(lost) > 0 {
			sentences = append(sentences, fmt.Sprintf("The step at %s no longer gets %s, so first check that it and later steps only read the fields that it gets now: %s",
				next.of.At, strings.Join(lost, ", "), strings.Join(next.Arguments, ", ")))
		}
	}
	return sentences
}

// newSinkKey returns a sentence if a query writes its former table of a database by another key. last is its new last stage, and may be nil.
func (d *deciding) newSinkKey(stage, last *part) []string {
	before := find(d.stored, lastStage(stage.ID))
	if before == nil || last == nil || before.Query == nil || last.Query == nil {
		return nil
	}
	if hasSameSink := last.Query.Target != "" && last.Query.Target == before.Query.Target; !hasSameSink {
		return nil
	}
	was, is := before.Query.Plan.KeyNames(), last.Query.Plan.KeyNames()
	if was == nil || is == nil {
		return nil
	}
	sink := sinkOf(d.version, last.ID)
	isSame := slices.Equal(slices.Sorted(slices.Values(was)), slices.Sorted(slices.Values(is)))
	if isSame || sink == nil || !trait.OfBolt(sink.Implementation.Name).Has(trait.Upserts) {
		return nil
	}
	advice := "give its table that primary key"
	isStillUnique := !slices.ContainsFunc(is, func(name string) bool { return !slices.Contains(was, name) })
	hasColumns := !slices.ContainsFunc(was, func(name string) bool { return last.Query.Plan.Column(name) < 0 })
	if isStillUnique && hasColumns && isFlowQuery(last.of) {
		advice += ", or name the former key in the sink's option upsert"
	}
	return []string{fmt.Sprintf("The key of %s was (%s) and is (%s) now, so first %s", sink.ID, strings.Join(was, ", "), strings.Join(is, ", "), advice)}
}

// nameToRebuild returns the name of a query's result if that stands for nothing else, and otherwise the id of its stage n. last may be nil.
func (d *deciding) nameToRebuild(n, last *part) string {
	name := resultName(n.ID)
	isOnlyQuery := cmp.Or(last, &part{}).ID == name+".sql" && find(d.fresh, name+".sql_2") == nil
	if isOnlyQuery && d.version.RebuildName(last.ID) == name {
		return name
	}
	return n.ID
}

// effects has a clause for what each flag does to the target of a query; "": the flag is not offered.
type effects struct{ rebuild, rename, reset string }

// effectsOn takes the last stage of a query, which may be nil. returns says that a version without the query has run.
func (d *deciding) effectsOn(last *part, returns bool) effects {
	mixes := func(target string) string {
		return "the edit only applies from now on, so the " + target + " mixes both versions if their results differ"
	}
	switch {
	case last == nil:
	case viewOf(d.fresh, last) != nil:
		return effects{"the view is corrected", mixes("view"), "the view loses its rows"}
	case emitsChanges(last):
		changes := effects{
			rebuild: "it emits no changes of that history, so those of a database since the former version has stopped are lost. " +
				"Run the former version with --catch-up first, unless a migration has changed its columns: then keep the state, and rebuild once the job has caught up",
			rename: "the job continues with its unread changes, and the next change of each row has the former version's row as old. " +
				"A field in place of another one counts as renamed, and has its values. Any other new field, and one with another type, is null there until a captured table is loaded again, which this start does. " +
				"Unread changes from before a migration have its former columns, so a condition on these can miss or repeat events, and a converted value can make a dead letter. " +
				"To avoid that, pause the writers and run the former version with --catch-up before such a migration",
		}
		if !onlyStoresItsTable(last) {
			changes.rename = mixes("result") + ", also in the rows that changes emits later"
		}
		if returns {
			changes.reset = "it loads its table again, as a new flow does"
		}
		return changes
	case last.Query != nil && last.Query.Plan.Updating:
		return effects{"the sink is corrected", mixes("sink"), "the sink's totals are overwritten by those of new input, and its other rows stay"}
	case d.version.OnlyUpserts(last.ID):
		return effects{"the sink is corrected", mixes("sink"), "the rows in the sink stay, and new ones lack the input so far"}
	}
	return effects{"the rows in the sink stay, and new ones follow", mixes("sink"), "the rows in the sink stay, and new ones lack the input so far"}
}

// onlyStoresItsTable reports whether the only state of a query is the rows of a table, so that each change replaces what the former version has stored.
func onlyStoresItsTable(query *part) bool {
	if query.Query == nil {
		return false
	}
	stateful := query.Query.Plan.Root.Nodes(logical.Kind.Stateful)
	return len(stateful) == 1 && stateful[0].Kind == logical.Changes
}
