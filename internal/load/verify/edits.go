package verify

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/rowdiff"
)

// This file decides what a repair does with the other tables that an edit of the job concerns.

// sharedCause is what an output has in common with one that differs, and what may have changed without a trace in the plan.
type sharedCause struct {
	what   string // such as "the same code"
	change string // a clause that says that it has changed
}

// causeShared returns the user's code or the joined table that leads to an output and to one that differs; nil: there is none.
func (v *verification) causeShared(output *Output, differing []*Output) *sharedCause {
	isSharedCode := func(code string) bool {
		reachesOutput := slices.ContainsFunc(v.plan.WithSameCode(code), func(same string) bool { return v.leadsTo(same, output.id) })
		return reachesOutput && slices.ContainsFunc(differing, func(o *Output) bool { return v.leadsTo(code, o.id) })
	}
	isSharedTable := func(table string) bool {
		return slices.ContainsFunc(differing, func(o *Output) bool { return slices.Contains(v.joinedTables(o), table) })
	}
	sharesCode, sharesTable := slices.ContainsFunc(v.plan.Calls(), isSharedCode), slices.ContainsFunc(v.joinedTables(output), isSharedTable)
	switch {
	case sharesCode && sharesTable:
		return &sharedCause{"the same code and joined table", "a row of that table was backdated or corrected, or that code or data that it reads has changed"}
	case sharesCode:
		return &sharedCause{"the same code", "that code or data that it reads has changed"}
	case sharesTable:
		return &sharedCause{"the same joined table", "a row of that table was backdated or corrected"}
	}
	return nil
}

// withSharedCause returns the equal outputs whose open windows may be wrong for the same cause as some outputs that differ.
func (v *verification) withSharedCause(differing []*Output) (others []*Output) {
	for _, output := range v.report.Outputs {
		cause := v.causeShared(output, differing)
		if cause == nil || slices.Contains(differing, output) {
			continue
		}
		leftOut := fmt.Sprintf("it has results of %s, but the repair leaves it out, because a part of its input may be gone. If %s, its rows stay wrong too: ", cause.what, cause.change)
		isEqual := output.Tables != nil && (!output.Differs() || output.isExcused)
		isProbablyRight := !output.hasStaleWindows && !suggestsChangedRule(differing)
		switch {
		case output.Tables == nil && output.lacksInput:
			output.Notes = append(output.Notes, leftOut+v.nextRepair(output))
		case !isEqual || !output.hasOpenWindows || output.hasNewFailures:
		case v.wouldSkipDifferences(output, differing):
			output.Notes = append(output.Notes, fmt.Sprintf("it has results of %s, but the repair leaves it out, because it needs a later --since. If %s, verify it again afterwards, with --only %s", cause.what, cause.change, output.Name))
		case v.wouldLoseInput(output, differing), isProbablyRight && v.wouldGetFloor(output, differing):
			output.Notes = append(output.Notes, leftOut+v.nextRepair(output))
		default:
			output.Notes = append(output.Notes, fmt.Sprintf("the repair computes them again, because they have results of %s. Unless %s, you can leave out --rebuild %s", cause.what, cause.change, output.Name))
			others = append(others, output)
		}
	}
	return others
}

// suggestsChangedRule reports whether some outputs differ in more rows than an edit by hand explains, and not by a restore.
func suggestsChangedRule(differing []*Output) bool {
	return slices.ContainsFunc(differing, func(o *Output) bool {
		return !o.isRestored && slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.Missing+t.Extra+t.Different > 1 })
	})
}

// joinedTables returns the spouts of the lookup tables before an output.
func (v *verification) joinedTables(output *Output) (spouts []string) {
	for i := range v.version.Components {
		if id := v.version.Components[i].ID; v.leadsTo(id, output.id) {
			spouts = append(spouts, v.version.LookupTables(id)...)
		}
	}
	return spouts
}

// wouldLoseInput reports whether the rebuild of some outputs would lack more input if it included another one.
func (v *verification) wouldLoseInput(added *Output, rebuilt []*Output) bool {
	return added.skipsAllRows || v.losses(append(slices.Clip(rebuilt), added)) > v.losses(rebuilt)
}

// wouldSkipDifferences reports whether the rebuild of some outputs would begin after a row that it has to correct if it included another one.
func (v *verification) wouldSkipDifferences(added *Output, rebuilt []*Output) bool {
	own, common := v.repairSince(rebuilt), v.repairSince(append(slices.Clip(rebuilt), added))
	return slices.ContainsFunc(rebuilt, func(o *Output) bool {
		first := v.spanOfDifferences(o).Lowest
		return common != own && v.leavesOut(o, common, first)
	})
}

// wouldGetFloor reports whether an output would no longer take some late rows if the rebuild of others included it.
func (v *verification) wouldGetFloor(added *Output, rebuilt []*Output) bool {
	floors := func(outputs []*Output) int { return len(v.planWith(v.repairSettings(outputs)).FloorWarnings()) }
	return floors(append(slices.Clip(rebuilt), added)) > floors(rebuilt)
}

// losses returns for how many reasons the rebuild of some outputs would lack input.
func (v *verification) losses(outputs []*Output) (n int) {
	for _, d := range v.planWith(v.repairSettings(outputs)).Doubts() {
		if losesInput(d) {
			n++
		}
	}
	return n
}

func losesInput(d consent.Doubt) bool { return d.Reason == consent.Gaps || d.Reason == consent.Totals }

// withEditedQuery returns the equal outputs whose query was edited, if the rebuild of some others can include them without a further loss of input.
func (v *verification) withEditedQuery(rebuilt []*Output) (others []*Output) {
	edited := v.planWith(v.repairSettings(rebuilt)).EditedQueries()
	for _, output := range v.report.Outputs {
		isEdited := slices.ContainsFunc(edited, func(q evolve.EditedQuery) bool { return v.leadsTo(q.ID, output.id) })
		isEqual := output.Tables != nil && !output.Differs()
		if isEdited && isEqual && !slices.Contains(rebuilt, output) && !v.wouldLoseInput(output, rebuilt) {
			output.Notes = append(output.Notes, "the repair includes it, because its query was edited")
			others = append(others, output)
		}
	}
	return others
}

// keepEditedQueries adds to the repair the flags by which the edited queries that it does not rebuild keep their state, because the job would not
// start without them. It returns the settings with these flags. noted gets the notes about tables that are not in the report.
func (v *verification) keepEditedQueries(settings gstorm.Config, noted *Output) gstorm.Config {
	edits, _ := settings[gstorm.StateEdits].([]any) // repairSettings has made them
	for _, query := range v.planWith(settings).EditedQueries() {
		if query.Renames == nil {
			noted.Notes = append(noted.Notes, query.ID+" was edited too, and its state does not fit the edit. If it can't be rebuilt, let it read a copy of the former view")
			continue
		}
		for _, operand := range query.Renames {
			v.addRepair("--"+evolve.FlagOf(evolve.Rename), operand)
			edits = append(edits, evolve.Rename+" "+operand+" @verify")
		}
		const kept = "was edited too. The repair keeps its stored results, so the edit only applies to new input: "
		i := slices.IndexFunc(v.report.Outputs, func(o *Output) bool { return v.leadsTo(query.ID, o.id) })
		if i < 0 {
			noted.Notes = append(noted.Notes, query.ID+" "+kept+"verify its table afterwards")
			continue
		}
		output := v.report.Outputs[i]
		output.Notes = append(output.Notes, "its query "+kept+v.nextRepair(output))
	}
	return settings.Merge(gstorm.Config{gstorm.StateEdits: edits})
}

// nextRepair returns how an output that the repair leaves out is corrected afterwards.
func (v *verification) nextRepair(output *Output) string {
	own := v.planWith(v.repairSettings([]*Output{output}))
	switch {
	case output.skipsAllRows:
		return "restore the input, and add --rebuild " + output.Name
	case own.SafeSince() != "":
		return fmt.Sprintf("after the repair, run the job with --rebuild %s --since %s", output.Name, own.SafeSince())
	case slices.ContainsFunc(own.Doubts(), losesInput):
		return "restore the input, and add --rebuild " + output.Name
	case output.hasOpenWindows && own.FloorWarnings() != nil:
		return "add --rebuild " + output.Name + ", if it gets no late rows for the time whose input is gone"
	}
	return "verify it again afterwards"
}
