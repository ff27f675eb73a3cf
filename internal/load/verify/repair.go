package verify

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/rowdiff"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/model/timerange"
)

// earlierRows is the note for a repair with lookups and without a range.
const earlierRows = "rows from before a change of that table may be right as they are: verify with --since and the time of that change leaves them out"

// planRepair sets Report.Repair, and adds to each output that differs what the user has to know before.
func (v *verification) planRepair() {
	var rebuilt, keyless []*Output
	canStart := true
	for _, output := range v.report.Outputs {
		needsNewWindows := output.hasStaleWindows && !v.wouldLoseInput(output, nil)
		if !output.Differs() && !output.isRestored && !output.lacksTable && !needsNewWindows {
			continue
		}
		if output.isRestored && output.storingSink != "" { // a rebuild would drop the state of the rows before its range
			v.report.IsRunning = v.report.IsRunning || output.isRunning
			v.writeStoredRows(output)
			continue
		}
		if output.isRestored {
			output.Notes = append(output.Notes, "its database lacks batches that the job has written, as after the restore of a backup, so the job only starts with a repair"+
				v.restoredRangeAdvice(output))
		}
		if output.lacksTable {
			output.Notes = append(output.Notes, "the repair writes all its rows. Unless its sink creates tables, as that of SQLite does, create the table first")
		}
		output.Notes = append(output.Notes, output.caveats...)
		v.report.IsRunning = v.report.IsRunning || output.isRunning
		sink := v.version.Component(output.id)
		from := v.version.Component(sink.Inputs[0].From)
		_, isKeyed := tables.SinkKey(&sink.Component)
		switch {
		case output.hasNewFailures:
			output.Notes = append(output.Notes, "no repair is offered, because it would delete the results of the rows on which your code fails: fix the code or its environment first")
			continue
		case output.mayLoseRows:
			continue
		case v.hasLostEarlierRows(output):
			v.report.IsRefused, canStart = true, false
			output.Notes = append(output.Notes, "no repair is offered, because the first rows of its range differ too, so the backup is probably older: verify with "+v.earlierRange(output))
			continue
		case output.hasEarlierLookups:
			output.Notes = append(output.Notes, fmt.Sprintf("the repair leaves it out, because it may be right. It %s. If the table has not changed, add --rebuild %s yourself", evolve.EarlierLookups, output.Name))
			continue
		case v.version.CopiedSpout(sink) != nil:
			v.resnapshot(output)
			continue
		case from.Kind == gstorm.SpoutKind && len(from.Consumers[gstorm.DefaultStream]) > 1:
			output.Notes = append(output.Notes, "no command repairs it, because other bolts would count the rows of its spout again: put a step before the sink, and rebuild that")
			continue
		case from.Kind == gstorm.SpoutKind:
			v.addRepair("--reset-state", from.ID)
			output.Notes = append(output.Notes, "the repair writes all rows again, and deletes no extra row")
		default:
			v.includeMovedRows(output)
			v.keepGonePart(output)
			v.keepLastRange(output)
			v.noteFormerRules(output)
			if v.differsOnlyEarlier(output) && !needsNewWindows {
				output.Notes = append(output.Notes, "no repair of these rows is offered, because all its differences are before "+output.reliableFrom)
				output.isExcused = true
				continue
			}
			if v.hasOnlyForeignRows(output) && !needsNewWindows {
				output.isExcused = true
				continue
			}
			if output.storingSink != "" {
				output.Notes = append(output.Notes, fmt.Sprintf("if the table was only edited by hand, run the job with --reset-state %s in place of its rebuild: that also corrects the rows whose input is gone, and keeps their state", output.storingSink))
			}
			rebuilt = append(rebuilt, output)
		}
		if !isKeyed {
			keyless = append(keyless, output)
		}
	}
	if rebuilt = v.withEarliestRange(rebuilt); rebuilt != nil {
		rebuilt = append(rebuilt, v.withSharedCause(rebuilt)...)
		v.rebuild(append(rebuilt, v.withEditedQuery(rebuilt)...))
	}
	if !canStart {
		v.report.Repair = nil
	}
	for _, output := range keyless {
		v.noteEmptying(output)
	}
	isContinuous := v.report.IsRunning || slices.ContainsFunc(v.version.Components, func(c plan.Component) bool {
		return c.Kind == gstorm.SpoutKind && c.Config[gstorm.Positions] != true
	})
	if v.report.Repair != nil && !isContinuous && !v.hasEndedInput() {
		v.report.Repair = append(v.report.Repair, "--catch-up")
	}
}

// restoredRangeAdvice returns a sentence for a restored output of which only a range was compared; otherwise "".
func (v *verification) restoredRangeAdvice(output *Output) string {
	if given, _ := v.version.Config[gstorm.RebuildSince].(string); given == "" || v.exitWithRange(output) == nil {
		return ""
	}
	return ". That leaves the rows before --since as they were restored, so choose a time before the oldest row that has changed since the backup"
}

// hasLostEarlierRows reports whether a restored output differs from the beginning of its range on, although its history would allow an earlier one.
func (v *verification) hasLostEarlierRows(output *Output) bool {
	exit := v.exitWithRange(output)
	if !output.isRestored || exit == nil || v.earlierRange(output) == "" {
		return false
	}
	firstWritten, isKnown := timerange.TimeOf(exit.Range.FirstWritten)
	hasEarlierRows := isKnown && firstWritten < exit.Range.From
	first, hasTime := timerange.TimeOf(v.spanOfDifferences(output).Lowest)
	hasSameLimit := v.inventory.LastSince(v.plan.FormerID(output.id)) == v.version.Config[gstorm.RebuildSince] // earlier rows differ on purpose
	return hasEarlierRows && hasTime && first <= exit.Range.From && !hasSameLimit
}

// earlierRange returns how to compare more rows of an output, as the end of a sentence; "": their input may be gone.
func (v *verification) earlierRange(output *Output) string {
	if !output.hasGaps {
		return "an earlier --since, or without it"
	}
	given, _ := v.version.Config[gstorm.RebuildSince].(string)
	whole := v.planWith(v.repairSettings([]*Output{output}).Merge(gstorm.Config{gstorm.RebuildSince: ""}))
	if evolve.IsEarlier(whole.SafeSince(), given) {
		return "--since " + whole.SafeSince()
	}
	return ""
}

// noteEmptying says what the repair of a sink without a key needs. Nobody is told to empty a table that the printed command would not fill.
func (v *verification) noteEmptying(output *Output) {
	const cause = "the sink has no key, so "
	note := cause + "empty its table before the repair, which appends all rows"
	switch {
	case output.hasGaps:
		note = cause + "a repair would have to replace all its rows. Do not empty its table before you have restored the input that is gone"
	case v.report.IsRefused || v.report.Repair == nil:
		note = cause + "a repair appends all rows. Do not empty its table before verify prints one that is not refused"
	case output.isRestored:
		note = cause + "the repair does not start from this state. Create a savepoint of it, empty the table, and run the repair with a new --state and --from-savepoint"
	}
	output.Notes = append(output.Notes, note)
}

// keepGonePart keeps the repair from the rows that have input which is known to be gone.
func (v *verification) keepGonePart(output *Output) {
	for _, exit := range v.plan.Rebuild().Exits {
		if r := exit.Range; exit.To == output.id && r != nil && r.GoneUntil > 0 {
			output.repairFrom(r.FirstAfter(r.GoneUntil).Value)
		}
	}
}

// keepLastRange keeps the repair from the rows that the last rebuild has left alone on purpose, unless the user has given a range.
func (v *verification) keepLastRange(output *Output) {
	former := v.plan.FormerID(output.id)
	if output.isRestored && !v.inventory.HasFormerRules(former, nil) { // the backup explains its differences
		return
	}
	since := v.inventory.LastSince(former)
	first := v.spanOfDifferences(output).Lowest
	_, isDated := timerange.TimeOf(first)
	mayDifferEarlier := !isDated || v.leavesOut(output, since, first)
	switch given, _ := v.version.Config[gstorm.RebuildSince].(string); {
	case evolve.IsEarlier(given, since):
		output.Notes = append(output.Notes, fmt.Sprintf(evolve.RewritesKeptRows, since))
	case given == "" && mayDifferEarlier && !v.accepts(consent.Deletes) && output.repairFrom(since):
		output.Notes = append(output.Notes, fmt.Sprintf("its last rebuild had --since %s, so earlier rows may differ on purpose, and the repair leaves them alone. "+
			"Verify with that flag to leave them out, or with --since %s for a repair that includes them, as after a fix or the restore of a backup", since, dayBefore(first)))
	}
}

// noteFormerRules says that a repair would apply an edit of the job to the rows from before it.
func (v *verification) noteFormerRules(output *Output) {
	exit := v.exitWithRange(output)
	var repaired *timerange.Range
	if since := v.repairSince([]*Output{output}); since != "" && exit != nil {
		repaired, _ = exit.Range.Since(since) // it is a time
	}
	if !output.Differs() || !v.inventory.HasFormerRules(v.plan.FormerID(output.id), repaired) {
		return
	}
	advice := "let the rule depend on the time of a row"
	if exit != nil && repaired == nil {
		advice += ", or verify with --since and the first day or month after the edit"
	}
	output.Notes = append(output.Notes, "the job was edited after it had written rows to this table, and the repair computes those by the present rules too. If they should stay as they are, "+advice)
}

// settleFirstExtraRows reports whether the repair deletes the extra rows that an output with gaps has where its history begins. Otherwise it notes that these stay.
func (v *verification) settleFirstExtraRows(output *Output) (deletes bool) {
	exit := v.exitWithRange(output)
	if exit == nil || !output.hasGaps || len(output.Tables) != 1 || v.repairSince([]*Output{output}) == "" {
		return false
	}
	if first := output.Tables[0].ExtraSpans[exit.Range.Field].Lowest; !evolve.IsEarlier(first, output.afterFirst) {
		return false
	}
	if v.accepts(consent.Deletes) {
		return true
	}
	if exit.Range.HasGaps {
		output.Notes = append(output.Notes, fmt.Sprintf("the repair keeps its extra rows before %s, which may stem from input that is gone: if they are obsolete, verify with %s", output.afterFirst, consent.Deletes.Flag()))
	}
	return false
}

// dayBefore returns a date that begins before a time in each zone.
func dayBefore(text string) string {
	at, _ := timerange.TimeOf(text) // without one, it is 0
	return time.UnixMilli(at).UTC().AddDate(0, 0, -1).Format(time.DateOnly)
}

// differsOnlyEarlier reports whether the repair of an output would begin after all its differences.
func (v *verification) differsOnlyEarlier(output *Output) bool {
	endsBeforeRepair := v.leavesOut(output, output.reliableFrom, v.spanOfDifferences(output).Highest)
	return endsBeforeRepair && !output.isRestored // a job only starts on a restored target with a repair
}

// leavesOut reports whether a rebuild of an output with a --since would not write the row of a time. It writes that of a month which overlaps its range.
func (v *verification) leavesOut(output *Output, since, row string) bool {
	if !evolve.IsEarlier(row, since) {
		return false
	}
	written, err := v.exitWithRange(output).Range.Since(since) // only an output with a range has the times of rows
	return err != nil || !isFrom(written.From, row)
}

// spanOfDifferences returns the times of the first and the last row of an output that differs; zero: its rows have no time.
func (v *verification) spanOfDifferences(output *Output) rowdiff.Span {
	exit := v.exitWithRange(output)
	if exit == nil || len(output.Tables) != 1 { // only a copy has several
		return rowdiff.Span{}
	}
	return output.Tables[0].Spans[exit.Range.Field]
}

// repairFrom raises reliableFrom to a time, and reports whether that was later.
func (o *Output) repairFrom(since string) bool {
	at, _ := timerange.TimeOf(since) // without one, it is 0
	before, _ := timerange.TimeOf(o.reliableFrom)
	if at > before {
		o.reliableFrom = since
	}
	return at > before
}

// withEarliestRange returns those of some outputs whose repair can begin first. A rebuild has one --since, so the others need another.
// A restored output is always among them, because the job does not start without it.
func (v *verification) withEarliestRange(outputs []*Output) (chosen []*Output) {
	from := func(o *Output) int64 {
		if at, has := timerange.TimeOf(v.repairSince([]*Output{o})); has {
			return at
		}
		return timerange.Beginning
	}
	for _, output := range outputs {
		needsLaterSince := slices.ContainsFunc(outputs, func(other *Output) bool { return from(other) < from(output) })
		if needsLaterSince && !output.isRestored {
			output.Notes = append(output.Notes, "the repair leaves it out, because it needs a later --since: verify it again afterwards, with --only "+output.Name)
			continue
		}
		chosen = append(chosen, output)
	}
	return chosen
}

// repairSettings returns the settings of the rebuild that repairs some outputs.
func (v *verification) repairSettings(outputs []*Output) gstorm.Config {
	var edits []any
	for _, output := range outputs {
		edits = append(edits, evolve.Rebuild+" "+output.Name+" @verify")
	}
	settings := gstorm.Config{gstorm.StateEdits: edits}
	if since := v.repairSince(outputs); since != "" {
		settings[gstorm.RebuildSince] = since
	}
	return settings
}

// hasEndedInput reports whether the last run has closed its windows, as one with --catch-up does not.
func (v *verification) hasEndedInput() bool {
	return slices.Contains(slices.Collect(maps.Values(v.plan.Rebuild().Watermarks)), plan.EndOfInput)
}

func (v *verification) addRepair(flag, operand string) {
	for i := 1; i < len(v.report.Repair); i++ {
		if v.report.Repair[i-1] == flag && v.report.Repair[i] == operand {
			return
		}
	}
	v.report.Repair = append(v.report.Repair, flag, operand)
}

// resnapshot repairs the tables of a copy that differ. If their names do not tell their sources, or the copy was restored, it takes all.
func (v *verification) resnapshot(output *Output) {
	sources := v.capturedBefore(output.id)
	for _, table := range output.Tables {
		own := slices.DeleteFunc(slices.Clone(sources), func(source string) bool { return dbtable.BareName(source) != dbtable.BareName(table.Name) })
		if len(own) == 0 || output.isRestored {
			own = sources
		}
		for _, source := range own {
			if table.Differs() || output.isRestored {
				v.addRepair("--resnapshot", source)
			}
		}
	}
}

// rebuild repairs some outputs, with the flags that the plan of their rebuild needs.
func (v *verification) rebuild(outputs []*Output) {
	former := slices.Clone(v.report.Repair)
	for _, output := range outputs {
		v.addRepair("--rebuild", output.Name)
	}
	if v.inventory.IgnoresRebuilds() {
		v.addRepair("--set", fmt.Sprintf("%s=after-%d", gstorm.RebuildID, v.report.Checkpoint))
	}
	if since := v.repairSince(outputs); since != "" {
		v.addRepair("--since", since)
	}
	settings := v.keepEditedQueries(v.repairSettings(outputs), outputs[0])
	settings[gstorm.RebuildAccept] = v.acceptedForRepair()
	p := v.planWith(settings)
	isStale := func(row evolve.Row) bool {
		return row.Plan == evolve.IsContinued && slices.ContainsFunc(outputs, func(o *Output) bool { return o.id == row.State })
	}
	if slices.ContainsFunc(p.Rows, isStale) {
		v.report.Repair = append(v.report.Repair, "--write")
		p = v.planWith(settings.Merge(gstorm.Config{gstorm.FirstWrites: true}))
	}
	for _, row := range p.Rows {
		isOther := !slices.ContainsFunc(outputs, func(o *Output) bool { return o.id == row.State })
		if row.Plan == evolve.IsFilled && isOther {
			v.report.Repair = former
			outputs[0].Notes = append(outputs[0].Notes, fmt.Sprintf("no command repairs it, because %s would get all results once more: give each sink a last step of its own, "+
				"such as a filter that keeps all rows, run the job, and verify again", plan.ShortName(row.State)))
			return
		}
	}
	for _, refusal := range p.Refusals {
		if isDoubt := slices.ContainsFunc(p.Doubts(), func(d consent.Doubt) bool { return strings.HasPrefix(refusal, d.Text) }); !isDoubt {
			v.report.IsRefused = true
			outputs[0].Notes = append(outputs[0].Notes, "the repair is refused until this is resolved: "+strings.Join(strings.Fields(refusal), " "))
		}
	}
	var reasons consent.Set
	for _, d := range p.Doubts() {
		if losesInput(d) || !v.accepts(d.Reason) { // consent to compare is none to overwrite
			v.report.IsRefused = true
			outputs[0].Notes = slices.DeleteFunc(outputs[0].Notes, func(note string) bool { return note == d.Text })
			outputs[0].Notes = append(outputs[0].Notes, fmt.Sprintf("the repair is refused unless you add %s: %s", d.Reason.Flag(), d.Text))
			if d.Reason == consent.Lookups && !slices.Contains(outputs[0].Notes, earlierRows) && v.repairSince(outputs) == "" {
				outputs[0].Notes = append(outputs[0].Notes, earlierRows)
			}
			continue
		}
		if !reasons.Has(d.Reason) {
			reasons = append(reasons, d.Reason)
		}
		if !slices.Contains(outputs[0].Notes, d.Text) {
			outputs[0].Notes = append(outputs[0].Notes, "the repair accepts that "+d.Text)
		}
	}
	outputs[0].Notes = append(outputs[0].Notes, p.FloorWarnings()...)
	for _, output := range outputs {
		comparedParts := output.hasGaps && v.accepts(consent.Gaps)
		switch {
		case !comparedParts || v.report.IsRefused || !p.MaySkipFirstRows(output.id):
		case p.UndatedGaps() != "":
			output.Notes = append(output.Notes, "the repair leaves the first rows of its range alone unless their input is known to be whole: if you know that, add "+consent.Gaps.Flag()+" to its command")
		case !reasons.Has(consent.Gaps): // the gone input ends before the range, and the plan has no doubt that this flag would settle too
			reasons = append(reasons, consent.Gaps)
		}
	}
	deletesMore := slices.ContainsFunc(outputs, v.deletesForeignRows)
	for _, output := range outputs {
		deletesMore = v.settleFirstExtraRows(output) || deletesMore
	}
	if deletesMore {
		reasons = append(reasons, consent.Deletes)
	}
	if reasons != nil {
		v.addRepair("--accept", reasons.String())
	}
}

// acceptedForRepair returns the setting gstorm.RebuildAccept without the consent to compare what an incomplete history gives.
func (v *verification) acceptedForRepair() []any {
	reasons := []any{}
	for _, reason := range v.accepted() {
		if reason != consent.Gaps {
			reasons = append(reasons, string(reason))
		}
	}
	return reasons
}

// repairSince returns the --since of the repair of some outputs; "": it has none.
func (v *verification) repairSince(outputs []*Output) string {
	since, _ := v.version.Config[gstorm.RebuildSince].(string)
	for _, output := range outputs {
		if evolve.IsEarlier(output.earlierSince, since) {
			since = output.earlierSince
		}
	}
	for _, output := range outputs {
		given, _ := timerange.TimeOf(since) // without one, it is 0
		if own, has := timerange.TimeOf(output.reliableFrom); has && own > given {
			since = output.reliableFrom
		}
	}
	return since
}

// planWith returns the surveyed plan of a run with further settings; an empty one if they are invalid, which that run reports.
func (v *verification) planWith(settings gstorm.Config) *evolve.Plan {
	version := *v.version
	version.Config = version.Config.Merge(settings)
	p, err := evolve.Make(&v.inventory, &version)
	if err != nil {
		return &evolve.Plan{}
	}
	p.Survey(v.connectors, false)
	return p
}
