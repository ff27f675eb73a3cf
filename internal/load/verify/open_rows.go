package verify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// This file is about the windows that were open at the checkpoint. Their state is not compared.

// hasOpenWindows reports whether a bolt before an output has results that wait for the watermark.
func (v *verification) hasOpenWindows(id string) bool {
	for bolt, watermark := range v.plan.Rebuild().Watermarks {
		if watermark != plan.EndOfInput && v.leadsTo(bolt, id) {
			return true
		}
	}
	return false
}

// noteOpenWindows says that an output has open windows, and keeps it from being called equal if these are known to be wrong.
func (v *verification) noteOpenWindows(output *Output) {
	const stale = "its open windows, which %s: --rebuild %s computes them again"
	followsEdit := slices.ContainsFunc(v.plan.EditedSteps(), func(step string) bool { return v.leadsTo(step, output.id) })
	switch {
	case followsEdit, v.plan.HasEditedWindows(output.id):
		output.Skipped, output.hasStaleWindows = cmp.Or(output.Skipped, fmt.Sprintf(stale, "have the results of a function before its edit", output.Name)), true
	case v.plan.HasPartialWindows(output.id):
		output.Skipped, output.hasStaleWindows = cmp.Or(output.Skipped, fmt.Sprintf(stale, "lack the input from before their step was added or reset", output.Name)), true
	default:
		note := "windows that are still open, and rows that wait for the watermark, are not compared"
		if causes := v.causesOfStaleWindows(output); causes != nil {
			note += ": if " + strings.Join(causes, " or ") + " since they opened, --rebuild " + output.Name + " computes them again"
		}
		output.Notes = append(output.Notes, note)
	}
}

// causesOfStaleWindows returns a clause for each change that would have left the open windows of an output wrong, and that no plan shows.
func (v *verification) causesOfStaleWindows(output *Output) (causes []string) {
	if slices.ContainsFunc(v.plan.Calls(), func(code string) bool { return v.leadsTo(code, output.id) }) {
		causes = append(causes, "your code or its data has changed")
	}
	if v.joinedTables(output) != nil {
		causes = append(causes, "a row of a joined table was backdated or corrected")
	}
	return causes
}

// noteWaitingRows counts for each table the rows that it lacks because they wait in a temporal join. operators are those of the computation, by bolt.
func (v *verification) noteWaitingRows(operators map[string][]stats.Operator) {
	waiting := map[*Output]int{}
	for id, all := range operators {
		for _, o := range all {
			if o.Join == nil || o.Join.Waiting == 0 {
				continue
			}
			bolt, _, _ := plan.ParseHiddenID(id)
			for _, output := range v.comparedAfter(bolt) {
				if v.plan.OpenRows(output.id) == nil { // otherwise they belong to windows that the table does not have yet
					waiting[output] += int(o.Join.Waiting)
				}
			}
		}
	}
	for output, rows := range waiting {
		output.Notes = append(output.Notes, "it lacks the results of "+stats.Quantity(rows, "row")+" that a join holds until later input advances the watermark. "+
			"A run that reaches the end of its input without --catch-up writes them")
	}
}

// noteOpenRows keeps a table from being called equal if it has rows of open windows that the computation does not give.
// A running job has usually closed and written those windows since the checkpoint, so its rows do not count.
func (v *verification) noteOpenRows() {
	for _, output := range v.report.Outputs {
		for i := range output.Tables {
			table := &output.Tables[i]
			if v.report.IsRunning {
				table.Open = 0
			}
			if table.Open > 0 {
				output.Skipped = cmp.Or(output.Skipped, stats.Quantity(int(table.Open), "row")+" of windows that are still open. If the end of an earlier run has written them, "+
					"they lack later input until these windows close, or until a run without --catch-up writes them again")
			}
		}
	}
}
