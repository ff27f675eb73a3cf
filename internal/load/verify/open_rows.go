package verify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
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

// ignoreOpenRows leaves out the rows of windows that were open at the checkpoint. A running job has usually closed and written them since.
func (v *verification) ignoreOpenRows() {
	for _, output := range v.report.Outputs {
		for i := range output.Tables {
			output.Tables[i].Open = 0
		}
	}
}
