package verify

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/rowdiff"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// This file says which rows of a table were left out of its comparison or repair, because of their times.

// sinceAfterGap is the advice if nobody knows until when input is gone.
const sinceAfterGap = "verify with a --since at least a day after the last row of the input that is gone"

// noteBeginning protects the rows of a table whose input may be gone, by the earliest time of its result.
//
// That time is only the beginning of the history if the table has no extra row after it. Otherwise it may be that of a single late row,
// and the extra rows may be right ones from the days in between.
func (v *verification) noteBeginning(o *Output, result history.Result) {
	if v.hasOnlyForeignRows(o) {
		o.Notes = append(o.Notes, "this state has written no row to it yet, so its extra rows were imported or stem from a lost state, and no repair deletes them"+v.wholeAdvice(o))
	}
	if isKnownWhole := v.accepts(consent.Deletes) && !o.hasGaps; result.Earliest == nil || isKnownWhole {
		return
	}
	earliest := result.Earliest.Field + " " + result.Earliest.Value
	hasOlder, hasLater := extraRowsAround(o.Tables, result.Earliest)
	hasOlder = hasOlder && (o.hasGaps || !v.hasOnlyOwnRows(o))
	o.hasOlderRows = hasOlder || slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.HasOlderRows })
	o.afterFirst, o.isAfterBeginning = result.Next.Value, !v.beginsBefore(o, result.Next)
	hasLater = hasLater && v.beginsBefore(o, result.Earliest) // otherwise --since says that the later rows have their input
	if result.SkipsEarliest {
		o.skipsAllRows = !slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.Rows > 0 })
		advice := "--since " + result.Next.Value + " leaves them out"
		if hasLater {
			advice = "A later --since leaves them out"
		}
		o.Skipped = fmt.Sprintf("its rows up to %s, where the history begins, because they may lack input that is gone. %s, and --accept gaps compares them if you know that they are whole", earliest, advice)
	}
	switch {
	case hasLater && (hasOlder || result.SkipsEarliest):
		o.mayLoseRows = true
		o.Notes = append(o.Notes, fmt.Sprintf("no repair is offered, because it may delete right rows: the history begins with %s, but that may be a late row, and the input of later rows may be gone too. To get one, %s%s",
			earliest, sinceAfterGap, v.wholeAdvice(o)))
	case hasOlder:
		o.reliableFrom = result.Next.Value
		o.Notes = append(o.Notes, fmt.Sprintf("it has rows from before %s, where the history begins. Their input may be gone, so the repair leaves them and the rows of that time alone%s", earliest, v.wholeAdvice(o)))
	case o.hasOlderRows && !o.isAfterBeginning && v.beganWith(o, result.Earliest):
		o.reliableFrom = result.Next.Value
		o.Skipped = cmp.Or(o.Skipped, fmt.Sprintf("its rows with %s. The table has older rows than this state has written, so earlier input may belong to these too, "+
			"as after a lost state: --since %s leaves them out%s", earliest, result.Next.Value, v.wholeAdvice(o)))
	}
}

// beganWith reports whether the first aggregates that the job has written are known to be those of a time, or later ones.
func (v *verification) beganWith(o *Output, earliest *history.Bound) bool {
	exit := v.exitWithRange(o)
	from, _ := timerange.TimeOf(earliest.Value) // it is a time
	return exit != nil && v.plan.HasAggregates(o.id) && isFrom(from, exit.Range.FirstWritten)
}

// hasOnlyOwnRows reports whether no row of a table is older than the first one that the job is known to have written.
func (v *verification) hasOnlyOwnRows(o *Output) bool {
	exit := v.exitWithRange(o)
	if exit == nil || !exit.Range.ReachesForeignRows() {
		return false
	}
	hasOlder, _ := extraRowsAround(o.Tables, &history.Bound{Field: exit.Range.Field, Value: exit.Range.FirstWritten})
	return !hasOlder && !slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.HasOlderRows })
}

// hasOnlyForeignRows reports whether a table that should be empty has rows of others, which the user wants to keep.
func (v *verification) hasOnlyForeignRows(o *Output) bool {
	hasResults := slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.Missing+t.Different > 0 })
	return v.differsUnwritten(o) && !hasResults && !v.accepts(consent.Deletes)
}

// differsUnwritten reports whether a table differs although this state has written no row to it.
func (v *verification) differsUnwritten(o *Output) bool {
	return v.plan.HasWrittenNothing(o.id) && o.Differs()
}

// deletesForeignRows reports whether the user wants the repair of an output to delete rows that are older than all which the job has written.
func (v *verification) deletesForeignRows(o *Output) bool {
	exit := v.exitWithRange(o)
	reachesThem := exit != nil && exit.Range.ReachesForeignRows()
	hasForeignRows := reachesThem && !v.hasOnlyOwnRows(o) || v.differsUnwritten(o)
	return hasForeignRows && v.accepts(consent.Deletes) && !o.hasGaps
}

// shareDoubtOfBeginning protects the other tables of a source if one has rows from before its history, as after a state was lost. Their first month,
// or their totals, may then have input that is gone, although none of their rows is older.
func (v *verification) shareDoubtOfBeginning() {
	for _, o := range v.report.Outputs {
		i := slices.IndexFunc(v.report.Outputs, func(other *Output) bool { return other.hasOlderRows && v.shareSource(o, other) })
		isSettled := o.hasOlderRows || o.hasGaps || o.isAfterBeginning || o.afterFirst == "" && v.accepts(consent.Totals)
		if i < 0 || isSettled || o.Tables == nil {
			continue
		}
		cause := v.report.Outputs[i].Name + " has rows from before the history, so input of this table may be gone too"
		if o.afterFirst == "" {
			cause += fmt.Sprintf(" (restore the former state or that input; %s takes the totals of the history for right)", consent.Totals.Flag())
		}
		switch {
		case !o.Differs() && o.afterFirst != "":
			o.Skipped = cmp.Or(o.Skipped, fmt.Sprintf("what earlier input has added to its first rows: %s. --since %s leaves them out%s", cause, o.afterFirst, v.wholeAdvice(o)))
		case !o.Differs():
			o.Skipped = cmp.Or(o.Skipped, "what earlier input has added to it: "+cause+v.wholeAdvice(o))
		case o.afterFirst == "":
			o.mayLoseRows = true
			o.Notes = append(o.Notes, "no repair is offered: "+cause+v.wholeAdvice(o))
		case o.repairFrom(o.afterFirst):
			o.Notes = append(o.Notes, "the repair leaves its first rows alone: "+cause+v.wholeAdvice(o))
		}
	}
}

// doubtWithoutSiblings protects the extra rows of a table without times if only tables that were left out could show that their input is gone.
func (v *verification) doubtWithoutSiblings() {
	if v.accepts(consent.Deletes) || v.accepts(consent.Totals) {
		return
	}
	for _, o := range v.report.Outputs {
		i := slices.IndexFunc(v.leftOut, func(other *Output) bool { return v.shareSource(o, other) })
		hasExtraRows := slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.Extra > 0 })
		isSettled := o.afterFirst != "" || o.mayLoseRows || v.capturedBefore(o.id) != nil
		if i >= 0 && hasExtraRows && !isSettled {
			o.mayLoseRows = true
			o.Notes = append(o.Notes, fmt.Sprintf("no repair is offered, because its extra rows may stem from input that is gone, which a table such as %s can show: verify without --only%s",
				v.leftOut[i].Name, v.wholeAdvice(o)))
		}
	}
}

func (v *verification) shareSource(a, b *Output) bool {
	return slices.ContainsFunc(v.version.Components, func(c plan.Component) bool {
		return c.Kind == gstorm.SpoutKind && v.leadsTo(c.ID, a.id) && v.leadsTo(c.ID, b.id)
	})
}

// noteLaterKeys says of a table that differs that its rows may have input from before their times, which is gone. Those of windows have none.
func (v *verification) noteLaterKeys(o *Output, result history.Result) {
	if o.hasGaps && o.Differs() && result.From != nil && !v.plan.IsOfWindows(o.id) {
		o.caveats = append(o.caveats, fmt.Sprintf("earlier input is gone. If %s can be later than the input of its row, as a due date, a booking or the end of a billing cycle is, "+
			"rows that stem from that input are right as they are, and the repair would spoil them. Restore the input then, or verify with a --since after those rows", result.From.Field))
	}
}

// exitWithRange returns the exit of an output; nil: its rows have no time.
func (v *verification) exitWithRange(o *Output) *plan.Exit {
	exits := v.plan.Rebuild().Exits
	if i := slices.IndexFunc(exits, func(e plan.Exit) bool { return e.To == o.id && e.Range != nil }); i >= 0 {
		return &exits[i]
	}
	return nil
}

// limit sets the scope of a result. It returns the number of rows before the range that the result yields, which is final once these were read.
func (v *verification) limit(o *Output, result *history.Result) (earlierRows *int64) {
	earlierRows = new(int64)
	if open := v.plan.OpenRows(o.id); open != nil {
		from, _ := timerange.TimeOf(open.Value) // it is a time
		result.Scope.Column, result.Scope.IsOpen = open.Field, func(text string) bool { return isFrom(from, text) }
	}
	if !result.HasEarlierRows || result.From == nil {
		return earlierRows
	}
	field, rows := result.From.Field, result.Rows
	from, _ := timerange.TimeOf(result.From.Value) // it is a time
	result.Scope.Column, result.Scope.IsEarlier = field, func(text string) bool { return !isFrom(from, text) }
	if whole, isKnown := v.firstWholeTime(o); isKnown {
		result.Scope.IsWhole = func(text string) bool { return isFrom(whole, text) }
	}
	result.Rows = func(yield func(*gstorm.Tuple, error) bool) {
		for t, err := range rows {
			if err == nil {
				value, _ := t.Value(field) // without the field it has no time
				if at, hasTime := timerange.TimeOf(packed.Portable(value)); hasTime && at < from {
					*earlierRows++
				}
			}
			if !yield(t, err) {
				return
			}
		}
	}
	return earlierRows
}

// firstWholeTime returns the time from which the history has all input of an output's rows.
func (v *verification) firstWholeTime(o *Output) (at int64, isKnown bool) {
	r := v.exitWithRange(o).Range
	if !o.hasGaps {
		return timerange.Beginning, true
	}
	if r.GoneUntil == 0 || v.plan.HasOwnPeriod(o.id) {
		return 0, false
	}
	return timerange.TimeOf(r.FirstAfter(r.GoneUntil + timerange.MostEast.Milliseconds()).Value)
}

// noteEarlierDifferences names the rows before --since that differ too. The user has not asked about them, so they do not count.
func (v *verification) noteEarlierDifferences(o *Output) {
	for _, t := range o.Tables {
		if t.Earlier > 0 {
			o.Notes = append(o.Notes, fmt.Sprintf("it also differs in %s before --since, from %s on. That is right if a rule has changed on purpose. "+
				"But late input can also carry a fault into earlier rows: then verify with an earlier --since", stats.Quantity(int(t.Earlier), "row"), t.FirstEarlier))
		}
	}
}

// isFrom reports whether a value is a time that is not before another one.
func isFrom(from int64, value any) bool {
	at, isTime := timerange.TimeOf(value)
	return isTime && at >= from
}

// includeMovedRows has the repair of an output begin before --since if a row of the range belongs there.
func (v *verification) includeMovedRows(o *Output) {
	exit, first := v.exitWithRange(o), v.spanOfDifferences(o).Lowest
	given, _ := v.version.Config[gstorm.RebuildSince].(string)
	if _, isTime := timerange.TimeOf(first); given == "" || !isTime || isFrom(exit.Range.From, first) {
		return
	}
	o.earlierSince = dayBefore(first)
	o.Notes = append(o.Notes, fmt.Sprintf("a row has moved across --since, so the repair begins at %s. Verify from then on to see what else it changes", o.earlierSince))
}

// wholeAdvice returns the sentence for an output with old extra rows, if its sources know of no gap; otherwise "".
func (v *verification) wholeAdvice(o *Output) string {
	if o.hasGaps {
		return ""
	}
	return ". This state knows of no input that is gone: if the table has no right rows from before this state, verify with " + consent.Deletes.Flag()
}

// beginsBefore reports whether the range of an output begins before a time.
func (v *verification) beginsBefore(o *Output, bound *history.Bound) bool {
	at, _ := timerange.TimeOf(bound.Value) // it is a time
	return slices.ContainsFunc(v.plan.Rebuild().Exits, func(e plan.Exit) bool { return e.To == o.id && e.Range != nil && e.Range.From < at })
}

// extraRowsAround reports whether some tables have an extra row before a time, and one after it.
func extraRowsAround(tables []rowdiff.Table, bound *history.Bound) (hasOlder, hasLater bool) {
	at, _ := timerange.TimeOf(bound.Value) // it is a time
	for _, t := range tables {
		if t.Extra == 0 {
			continue
		}
		span := t.ExtraSpans[bound.Field]
		if lowest, isTime := timerange.TimeOf(span.Lowest); isTime && lowest < at {
			hasOlder = true
		}
		if highest, isTime := timerange.TimeOf(span.Highest); isTime && highest > at {
			hasLater = true
		}
	}
	return hasOlder, hasLater
}

// noteLeftOutPeriod keeps a table from being called equal if a week or month that overlaps the range was not compared.
func (v *verification) noteLeftOutPeriod(o *Output) {
	if rows, next := v.plan.LeftOutPeriod(o.id); rows != "" {
		o.Skipped = cmp.Or(o.Skipped, fmt.Sprintf("%s: restore that input to compare them, or leave them out with --since %s", rows, next))
	}
}

// noteOwnPeriod keeps a table from being called equal if the user's code computes its weeks or months, and --since is inside of one.
func (v *verification) noteOwnPeriod(o *Output, result history.Result) {
	if begun := result.PeriodBegun; begun != nil && o.Skipped == "" && v.plan.HasOwnPeriod(o.id) {
		o.Skipped = fmt.Sprintf("its rows with %[1]s %[2]s. Your code computes %[1]s, and its values are those of weeks or months, so these rows overlap the range: write --since %[2]s",
			begun.Field, begun.Value)
		if o.hasGaps {
			o.Skipped += " if all their input is there, and otherwise the first day of the next week or month"
		}
	} else if doubt := v.plan.UnknownPeriod(o.id); doubt != "" {
		o.Notes = append(o.Notes, doubt)
	}
}
