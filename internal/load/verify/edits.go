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

// sameCodeLeftOut begins the note for a table with results of repaired code that the repair leaves out.
const sameCodeLeftOut = "it has results of the same code, but the repair leaves it out, because a part of its input may be gone. If you have edited that code, its open rows stay wrong too: "

// withSameCode returns the equal outputs whose open windows have results of the user's code that also leads to some outputs that differ.
func (v *verification) withSameCode(differing []*Output) (others []*Output) {
	for _, output := range v.report.Outputs {
		isShared := func(code string) bool {
			reachesOutput := slices.ContainsFunc(v.plan.WithSameCode(code), func(same string) bool { return v.leadsTo(same, output.id) })
			return reachesOutput && slices.ContainsFunc(differing, func(o *Output) bool { return v.leadsTo(code, o.id) })
		}
		isEqual := output.Tables != nil && !output.Differs()
		switch {
		case slices.Contains(differing, output), !slices.ContainsFunc(v.plan.Calls(), isShared):
		case output.Tables == nil && output.lacksInput:
			output.Notes = append(output.Notes, sameCodeLeftOut+v.nextRepair(output))
		case !isEqual || !output.hasOpenWindows || output.hasNewFailures:
		case v.wouldLoseInput(output, differing), !output.hasStaleWindows && !suggestsEditedCode(differing) && v.wouldGetFloor(output, differing):
			output.Notes = append(output.Notes, sameCodeLeftOut+v.nextRepair(output))
		default:
			output.Notes = append(output.Notes, fmt.Sprintf("the repair computes them again, because they have results of the same code. If neither that code nor any data that it reads has changed, leave out --rebuild %s", output.Name))
			others = append(others, output)
		}
	}
	return others
}

// suggestsEditedCode reports whether some outputs differ in more rows than an edit by hand explains, and not by a restore.
func suggestsEditedCode(differing []*Output) bool {
	return slices.ContainsFunc(differing, func(o *Output) bool {
		return !o.isRestored && slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.Missing+t.Extra+t.Different > 1 })
	})
}

// noteSameLookups names the outputs that can't be compared for lack of input, and join a table that also leads to some outputs that differ.
func (v *verification) noteSameLookups(differing []*Output) {
	for _, output := range v.report.Outputs {
		if output.Tables != nil || !output.lacksInput {
			continue
		}
		joined := v.joinedTables(output)
		isShared := func(table string) bool { return slices.Contains(joined, table) }
		if i := slices.IndexFunc(differing, func(o *Output) bool { return slices.ContainsFunc(v.joinedTables(o), isShared) }); i >= 0 {
			output.Notes = append(output.Notes, fmt.Sprintf("it joins the same table as %s. If a row of that table was backdated or corrected, it is wrong too, and stays so after the repair: %s",
				differing[i].Name, v.nextRepair(output)))
		}
	}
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
