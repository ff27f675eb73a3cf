package evolve

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// This file decides what a rebuild may write and delete if a part of its history is gone, and which consent it needs then.

// gaps is what the sources of a rebuild lack.
type gaps struct {
	spouts      []string
	clauses     []string
	until       int64  // see history.Extent.GoneUntil
	hasEdits    bool   // see history.Extent.AnyEdited
	editedSpout string // the first one that has such a file
	isUndated   bool   // until does not cover all of them
	written     int64  // see history.Extent.GoneWritten
	present     int64  // the time that the input has reached, or else that of the checkpoint

	reach time.Duration // that the times above include; see extendFor

	edited      string // history.Extent.Edited of a spout that is reset
	editedUntil int64

	hole        string // history.Extent.Hole
	holeRepair  string // plan.Plan.RepairFlags of its spout
	hasExpired  bool   // the oldest input of a source is gone
	holeWritten int64  // history.Extent.HoleWritten, if until does not cover that part
}

// noteEarlierReset adds the files that a spout has lost at a reset. areRestored says that they are in its path again.
func (g *gaps) noteEarlierReset(spout *part, areRestored bool) {
	g.hasExpired = true
	clause := "the history of %s is incomplete: it was reset without some files that it had read (once they are restored, %s with a rebuild reads them)"
	if areRestored {
		clause = "the files that %s lacked at its last reset are back, but only another reset makes them history: add %s, and rebuild all its results"
	}
	g.noteLost(spout.ID, fmt.Sprintf(clause, spout.ID, flag(Reset, spout.ID)), spout.Lost)
}

func (g *gaps) noteLost(spout, clause string, lost *history.LostFiles) {
	g.spouts, g.clauses = append(g.spouts, spout), append(g.clauses, clause)
	g.until, g.written, g.isUndated = max(g.until, lost.Until), max(g.written, lost.Written), g.isUndated || !lost.IsDated
}

// noteEdit notes the corrected file of a spout that is reset, unless another one is earlier.
func (g *gaps) noteEdit(extent history.Extent) {
	if extent.Edited != "" && (g.edited == "" || extent.EditedUntil < g.editedUntil) {
		g.edited, g.editedUntil = extent.Edited, extent.EditedUntil
	}
}

// doubtSkippedEdit asks for consent if the range of an output begins after the rows of a corrected file. The reset would forget that they were edited.
// An offset lacks the time of a file's first row, so any other range gets a warning.
func (p *Plan) doubtSkippedEdit(missing gaps) {
	if missing.edited == "" || p.since == "" {
		return
	}
	var skipping []string
	for _, exit := range p.rebuild.Exits {
		if exit.Range != nil && exit.Range.Begun > missing.editedUntil {
			skipping = append(skipping, plan.ShortName(exit.To))
		}
	}
	if skipping == nil {
		p.Warnings = append(p.Warnings, fmt.Sprintf("%s was corrected. If the correction concerns a time before --since, the results of that time stay as they are, and no later run says so: "+
			"then rebuild again with an earlier --since, after you have restored any input that is gone", missing.edited))
		return
	}
	advice := "Choose an earlier --since"
	if missing.clauses != nil {
		advice += ", and first restore the input of each week or month that it reaches. If that is gone for good, such a row can only be corrected by hand; " +
			"a table by day can get a rebuild of its own afterwards, with an earlier --since"
	}
	p.doubt(consent.Doubt{Reason: consent.Corrections, Text: fmt.Sprintf("%s was corrected, but its rows end by %s, before --since. So %s would keep the results of its former version, and no later run would say so. %s",
		missing.edited, time.UnixMilli(missing.editedUntil).UTC().Format(time.RFC3339), strings.Join(skipping, " and "), advice)})
}

// noteHole notes the part of a spout's history that retention can't explain. It may be inside a range, whatever --since says.
// repair is plan.Plan.RepairFlags of the spout. hasLostFiles says that files had expired before its last reset, which the extent does not know.
// It is called for each spout that lacks input.
func (g *gaps) noteHole(repair string, extent history.Extent, hasLostFiles bool) {
	lacksItsBeginning := extent.HasExpired || hasLostFiles || extent.Hole == "" && extent.AnyEdited == ""
	g.hasExpired = g.hasExpired || lacksItsBeginning
	if extent.Hole == "" {
		return
	}
	g.hole, g.holeRepair = extent.Hole, repair
	if extent.GoneUntil == 0 {
		g.holeWritten = max(g.holeWritten, extent.HoleWritten)
	}
}

// alsoExpired reports whether there is a hole, and the oldest input of any source is gone too. That should keep its rows.
func (g gaps) alsoExpired() bool { return g.hole != "" && g.hasExpired }

// holeAdvice returns the sentences about the hole; "": there is none.
func (g gaps) holeAdvice() string {
	if g.hole == "" {
		return ""
	}
	flags := fmt.Sprintf("--accept %s %s", consent.Set{consent.Gaps, consent.Totals, consent.Deletes}, g.holeRepair)
	if g.hasExpired {
		flags = fmt.Sprintf("--accept %s %s and a --since after the files that have expired. For all-time totals, restore these first",
			consent.Set{consent.Gaps, consent.Deletes}, g.holeRepair)
	}
	return fmt.Sprintf(". Older files are left, but %s. Restore it; or, if it should never have counted, run the job with %s", g.hole, flags)
}

// extendFor makes the gaps end later by the longest reach of some results: a row that a join has matched with one that is gone lacks input too.
func (g *gaps) extendFor(results []result) {
	for _, r := range results {
		g.reach = max(g.reach, r.reach)
	}
	if g.reach == 0 {
		return
	}
	g.clauses = append(g.clauses, fmt.Sprintf("a join matches those rows with others that are up to %s later", stats.Quantity(int(math.Ceil(g.reach.Hours()/24)), "day")))
	for _, end := range []*int64{&g.until, &g.written, &g.holeWritten} {
		if *end > 0 {
			*end += g.reach.Milliseconds()
		}
	}
}

// end returns the latest time that any gap can have; 0: it is not known.
func (g gaps) end() int64 {
	if g.isUndated || g.hasEdits {
		return 0
	}
	return g.until
}

// resultsOf returns the results that some spouts lead to. A result only counts as a total if it accumulates the rows of those spouts.
func (p *Plan) resultsOf(spouts []string) (results []result) {
	for _, r := range p.results {
		if overlap(r.spouts, spouts) {
			r.isTotal = r.isTotal && overlap(r.totalled, spouts)
			results = append(results, r)
		}
	}
	return results
}

// guardAgainst keeps a rebuild from deleting rows that it could not have computed, and asks for consent unless its range is after the gaps.
func (p *Plan) guardAgainst(missing gaps) {
	p.rebuild.Lossy, p.hasGaps = true, true
	cause := strings.Join(missing.clauses, "; ")
	isAfterGaps, canLimit := len(p.lacking) > 0, len(p.lacking) > 0
	precedesWrite := false // a range begins before the last file that is gone was written
	mayBeWhole := false    // a range that is refused may have all its input
	var cutAt int64        // the time of --since, if it is inside of a period that may lack input
	for _, r := range p.lacking {
		exit := p.rebuild.UpsertingExit(r.output)
		isLimited := exit != nil && exit.Range != nil && p.since != "" && exit.Range.Begun > max(missing.until, missing.holeWritten) && !missing.hasEdits
		if overlaps := exit != nil && exit.Range != nil && exit.Range.Begun < exit.Range.Asked; overlaps && !isWhole(exit.Range, missing) {
			isLimited, cutAt = false, exit.Range.Asked
			cause += describeOverlap(r.output, exit.Range, missing)
			mayBeWhole = mayBeWhole || missing.until < exit.Range.Begun
			canLimit = canLimit && missing.until >= exit.Range.Begun
			p.beginAtSince(exit) // a closed one stays whole
		}
		if isLimited && missing.written > 0 && !exit.Range.IsWholeAfterWrite(missing.written) {
			isLimited, precedesWrite = false, true
			mayBeWhole = mayBeWhole || missing.written < exit.Range.Begun
		}
		isAfterGaps, canLimit = isAfterGaps && isLimited, canLimit && r.time != nil && !r.isTotal
		if exit != nil {
			p.setFloor(exit, r, missing)
			p.limitDeletes(exit, r, missing)
		}
	}
	if deletesAll := p.accepted.Has(consent.Deletes) && p.since == ""; deletesAll && missing.alsoExpired() && p.takesSince() {
		p.Refusals = append(p.Refusals, fmt.Sprintf("%s would delete the rows of the files that have expired, and not only those of the file that was removed among the others: "+
			"add a --since after the expired ones, or before them to delete their rows too", consent.Deletes.Flag()))
	}
	advice := ""
	doubtfulUntil := max(cutAt, missing.until, missing.written)
	allHaveTimes := !slices.ContainsFunc(p.lacking, func(r result) bool { return r.time == nil || r.isTotal })
	if isAfterGaps {
		p.doubtOpenFirstRows(cause, missing)
	}
	switch {
	case isAfterGaps && missing.end() > 0:
		p.Warnings = append(p.Warnings, cause+". That part ends before the range")
		return
	case isAfterGaps:
		p.Warnings = append(p.Warnings, cause+". --since says that no row of its range stems from that part")
		p.undatedGaps = cause
		return
	case missing.hasEdits:
		advice = fmt.Sprintf(". A file that was edited, as %s was, is only read again with %s", p.editedFile, flag(Reset, missing.editedSpout))
	case precedesWrite && canLimit:
		p.safeSince = p.firstSince(missing.written + timerange.MostEast.Milliseconds())
		advice = fmt.Sprintf(". The last of those files was written at %s, so it may have rows of the range. --since %s, or a later time, leaves these as they are",
			time.UnixMilli(missing.written).Add(-missing.reach).UTC().Format(time.RFC3339), p.safeSince)
		if mayBeWhole {
			advice += ". That file only has such rows if their times are ahead of the clock in UTC, as local times can be: otherwise " + consent.Gaps.Flag() + " is safe"
		}
	case missing.hole != "" && missing.holeWritten > 0, missing.alsoExpired():
	case canLimit && missing.until > 0 && p.lacksOpenRows(missing.until, missing):
		advice = ". No --since avoids that, because rows that are still open have lost input: restore it"
		if len(p.resetFiles) == 0 { // after a reset, a table that is left out counts its rows again
			advice += ", or leave their table out of the rebuild"
		}
		advice += missing.differenceAdvice()
	case canLimit && missing.until > 0:
		p.safeSince = p.firstSince(missing.until)
		advice = ". --since " + p.safeSince + ", or a later time, leaves the rows before it as they are"
	case cutAt > 0 && allHaveTimes && !p.lacksOpenRows(doubtfulUntil, missing):
		p.safeSince = p.firstSince(doubtfulUntil)
		advice = ". --since " + p.safeSince + " leaves that row as it is"
	case canLimit:
		advice = ". --since TIME only computes the rows from a time after that part, and leaves the others as they are"
	case p.since != "" && slices.ContainsFunc(p.lacking, func(r result) bool { return r.time == nil }):
		advice = ". --since only applies to a table with a DATE or TIMESTAMP in its key, and not to days or months as text"
	case p.since == "" && slices.ContainsFunc(p.lacking, func(r result) bool { return r.time != nil && !r.isTotal }):
		advice = ", also in the rows of past days or months, which it overwrites. --since with a time after that part leaves those rows as they are"
	}
	safe, _ := timerange.TimeOf(p.safeSince) // without one, it is 0
	skipsEdit := missing.edited != "" && safe > missing.editedUntil
	if skipsEdit {
		advice += fmt.Sprintf(". But that range lacks the corrected rows of %s: to get them, restore the input", missing.edited)
	} else if p.safeSince != "" {
		if !mayBeWhole && IsEarlier(p.since, p.safeSince) && !p.rebuild.Compares {
			advice += ". To correct the earlier rows too, restore the input"
		}
		nearGap := p.nearGapAdvice(missing)
		mayBeWhole = mayBeWhole || nearGap != ""
		advice += p.ownPeriodAdvice() + nearGap + missing.earlierEditAdvice()
	}
	p.doubt(consent.Doubt{Reason: consent.Gaps, Text: cause + ". The result would lack that input" + advice + missing.holeAdvice()})
	isRefused := !p.accepted.Has(consent.Gaps)
	if isRefused && missing.hasEdits {
		p.Refusals[len(p.Refusals)-1] += " only if its rows should no longer count. Otherwise add " + flag(Reset, missing.editedSpout)
	}
	if isRefused && p.safeSince != "" && missing.hole == "" && !skipsEdit {
		risk := ", which can replace a whole row with a part"
		if !mayBeWhole {
			risk += ". It is safer to use --since " + p.safeSince
		}
		p.Refusals[len(p.Refusals)-1] += risk
	}
}

// doubtOpenFirstRows asks for consent if the first rows of a range may lack input, and are still open. Skipping them would not protect them,
// because the next input replaces them with what the new state has.
func (p *Plan) doubtOpenFirstRows(cause string, missing gaps) {
	for _, r := range p.lacking {
		exit := p.rebuild.UpsertingExit(r.output)
		if p.rebuild.Compares || !r.hasState || !exit.Range.SkipsEarliest {
			continue
		}
		wasWrittenEarlier := missing.written > 0 && !exit.Range.IsNearGap // guardAgainst has compared that time with the range
		if wasWrittenEarlier || !exit.Range.BeginsWith(missing.present) {
			continue
		}
		uncertainty := "its source can't tell whether that part has input of them"
		if exit.Range.IsNearGap {
			uncertainty = fmt.Sprintf("in some time zones they begin before that part ends, at %s", time.UnixMilli(missing.until).UTC().Format(time.RFC3339))
		}
		p.doubt(consent.Doubt{Reason: consent.Gaps, Text: fmt.Sprintf("%s. The first rows of the range of %s are still open, and %s. "+
			"If they lack input, restore it, or wait until they have closed. If you know that they are whole, the rebuild can write them", cause, plan.ShortName(r.output), uncertainty)})
	}
}

// ownPeriodAdvice returns a sentence for results that may be those of months, which safeSince would cut; "": there are none.
func (p *Plan) ownPeriodAdvice() string {
	i := slices.IndexFunc(p.lacking, func(r result) bool { return r.hasOwnPeriod })
	if i < 0 {
		return ""
	}
	safe, _ := timerange.TimeOf(p.safeSince) // it is a time
	monthly := p.lacking[i].time.Monthly()
	return fmt.Sprintf(". If your code computes months for %s, write --since %s", monthly.Field, monthly.FirstAfter(safe-1).Value)
}

// nearGapAdvice returns a sentence if safeSince would not write its own first rows, because they begin within hours of the gaps; otherwise "".
func (p *Plan) nearGapAdvice(missing gaps) string {
	isNearGap := func(r result) bool {
		first, err := r.time.Since(p.safeSince)
		return err == nil && r.hasState && missing.end() > 0 && !first.IsWholeAfter(missing.end())
	}
	if !slices.ContainsFunc(p.lacking, isNearGap) {
		return ""
	}
	return fmt.Sprintf(". The first rows of that range stay too, because in some time zones they begin before that input ends: if they are whole, write --since %s %s",
		p.safeSince, consent.Gaps.Flag())
}

// takesSince reports whether --since would limit a result of the rebuild, and would be refused for none.
func (p *Plan) takesSince() bool {
	isLimited := func(r result) bool { return r.time != nil && !r.isTotal }
	isRefused := func(r result) bool { return r.time == nil && !r.isTotal }
	return slices.ContainsFunc(p.lacking, isLimited) && !slices.ContainsFunc(p.lacking, isRefused)
}

// beginAtSince leaves out of an exit's range the period that has begun before --since.
func (p *Plan) beginAtSince(exit *plan.Exit) {
	r := exit.Range
	former := r.Rows(r.From)
	if r.From < r.Asked {
		p.cutPeriods = append(p.cutPeriods, cutPeriod{exit.To, r.Field, r.Bound(r.Begun).Value, r.After(r.Begun).Value})
	}
	r.From = max(r.From, r.Asked)
	for i := range p.Rows {
		if p.Rows[i].State == exit.To {
			p.Rows[i].Details = strings.Replace(p.Rows[i].Details, former, r.Rows(r.From), 1)
		}
	}
}

// cutPeriod is a week or month that begins before --since, and that a rebuild leaves out because it may lack input.
type cutPeriod struct {
	output, field string
	first, next   string // its value, and that of the period after it
}

// LeftOutPeriod describes the rows of an output that overlap the range, and are left out of it; "": there are none. next is the --since
// that begins after them. It follows Survey.
func (p *Plan) LeftOutPeriod(output string) (rows, next string) {
	for _, cut := range p.cutPeriods {
		if cut.output == output {
			return fmt.Sprintf("its rows with %s %s, which begin before --since and may lack input that is gone", cut.field, cut.first), cut.next
		}
	}
	return "", ""
}

// isWhole reports whether the sources know that they have all input of a range.
func isWhole(r *timerange.Range, missing gaps) bool {
	return missing.end() > 0 && r.IsWholeAfter(missing.end())
}

// describeOverlap returns the sentences about a range whose first rows have begun before --since.
func describeOverlap(output string, r *timerange.Range, missing gaps) string {
	begun := r.Bound(r.Begun).Value
	overlap := fmt.Sprintf(". A row of %s covers the time from %s on, which is before --since", plan.ShortName(output), begun)
	if missing.until >= r.Begun {
		return overlap
	}
	return overlap + fmt.Sprintf(". If the history has all of it, write --since %s %s; otherwise restore it, or leave %s out", begun, consent.Gaps.Flag(), plan.ShortName(output))
}

// firstSince returns the earliest --since whose rows have no input up to a time. All results have a time.
func (p *Plan) firstSince(goneUntil int64) string {
	columns := make([]timerange.Column, len(p.lacking))
	for i, r := range p.lacking {
		columns[i] = *r.time
	}
	return timerange.FirstSince(columns, goneUntil)
}

// lacksOpenRows reports whether gaps up to a time reach into a period that still gets input. All results have a time.
func (p *Plan) lacksOpenRows(goneUntil int64, missing gaps) bool {
	first, _ := timerange.TimeOf(p.firstSince(goneUntil)) // it is a time
	return first > missing.present
}

// setFloor protects the rows before the range of an exit, whose state the rebuild can't compute.
func (p *Plan) setFloor(exit *plan.Exit, r result, missing gaps) {
	if p.since == "" || exit.Range == nil || !r.hasState || p.rebuild.Compares {
		return
	}
	floor := exit.Range.FloorWithGaps(missing.end())
	find(p.described.Parts, exit.To).Floor = floor
	if isCut := exit.Range.Begun < exit.Range.From && exit.Range.From == exit.Range.Asked; isCut && floor.Refuses(missing.present) {
		p.doubt(consent.Doubt{Reason: consent.Totals, Text: fmt.Sprintf("%s has rows that are still open and begin before --since, so the rebuild would leave them unfinished, and make dead letters of their next results. "+
			"If the history has all their right input, write --since %s. Otherwise restore the input, leave it out of the rebuild, or wait until they have closed",
			plan.ShortName(exit.To), exit.Range.Bound(exit.Range.Begun).Value) + p.siblingAdvice()})
	} else if floor.Refuses(missing.present) {
		p.doubt(consent.Doubt{Reason: consent.Totals, Text: fmt.Sprintf("%s has rows that are still open and before the range. Only their present state has all their input, "+
			"so the rebuild would leave them unfinished, and make dead letters of their next results. Restore the input, leave it out of the rebuild, or wait until they have closed", plan.ShortName(exit.To)) + p.siblingAdvice()})
	} else if ofMonths := (timerange.Floor{Column: floor.Monthly(), From: floor.From}); r.hasOwnPeriod && ofMonths.Refuses(missing.present) {
		p.doubt(consent.Doubt{Reason: consent.Totals, Text: fmt.Sprintf("your code computes the %s of %s, and the history lacks a part of the present month. That does no harm to rows of days. "+
			"The row of a week or month that is still open would stay unfinished: then restore the input, or leave it out of the rebuild", floor.Field, plan.ShortName(exit.To)) +
			wholeMonthAdvice(ofMonths.Column, p.since, missing)})
	}
	warning := fmt.Sprintf("after the rebuild, %s only takes %s. The result of a late row for an earlier one may lack input, so it becomes a dead letter: "+
		"if such rows can come, choose the earliest --since whose input is whole, or restore the input first", plan.ShortName(exit.To), floor.Rows(floor.From))
	p.Warnings, p.floorWarnings = append(p.Warnings, warning), append(p.floorWarnings, warning)
}

// wholeMonthAdvice returns the sentence for a --since inside of a month whose input may be whole; otherwise "".
func wholeMonthAdvice(monthly timerange.Column, since string, missing gaps) string {
	month, _ := monthly.Since(since) // rebuildSettingsOf has checked it
	if month.Begun == month.Asked || max(missing.until, missing.written) >= month.Begun {
		return ""
	}
	return ". If the input that is gone ends before this month, write --since " + monthly.Bound(month.Begun).Value
}

// siblingAdvice returns the sentences of warnOfSiblings for the end of a refusal, because a refused plan shows no warnings.
func (p *Plan) siblingAdvice() string {
	return strings.Join(append([]string{""}, p.siblings...), ". ")
}

// rewriteAdvice returns a sentence about the way to repair a result without its history; "": there is none.
func (p *Plan) rewriteAdvice(r result) string {
	if readsInputAgain := len(p.resetFiles) > 0 || len(p.rereads) > 0; r.storingSink == "" || p.rebuild.Compares || readsInputAgain {
		return ""
	}
	return fmt.Sprintf(". If only the table is wrong, as after an edit by hand or a restore, write %s in place of its rebuild: the job then writes the totals that it has stored", flag(Reset, r.storingSink))
}

// StoringSink returns the operand of --reset-state that has the job write its stored rows of an output again; "": it stores none.
func (p *Plan) StoringSink(output string) string {
	if i := slices.IndexFunc(p.results, func(r result) bool { return r.output == output }); i >= 0 {
		return p.results[i].storingSink
	}
	return ""
}

// earlierEditAdvice returns the sentence for a range that may leave out a part of a corrected file; "": no file was corrected.
func (g gaps) earlierEditAdvice() string {
	if g.edited == "" {
		return ""
	}
	return fmt.Sprintf(". The rows before that range keep the results of the former version of %s: if its correction concerns them, restore the input", g.edited)
}

// differenceAdvice returns the sentence for a total that a corrected upload should not cost its history; "": none was corrected.
func (g gaps) differenceAdvice() string {
	if g.edited == "" || g.editedUntil == history.AnyTime {
		return ""
	}
	return fmt.Sprintf(". If that input is gone for good, and the totals are sums, put the former version of %s back, upload the difference as a file with a new name, and run without these flags", g.edited)
}

func (p *Plan) doubtTotals(missing gaps) {
	for _, r := range p.lacking {
		if r.isTotal {
			p.doubt(consent.Doubt{Reason: consent.Totals, Text: fmt.Sprintf("%s has all-time totals, which can't be computed from the history that is left, so they would lack that input. Restore it first if you can. "+
				"A table by day or month needs a DATE or TIMESTAMP in its key, and no text", plan.ShortName(r.output)) + p.rewriteAdvice(r) + missing.differenceAdvice() + p.siblingAdvice()})
		} else if r.allTimeStep != "" {
			p.doubt(consent.Doubt{Reason: consent.Totals, Text: fmt.Sprintf("%s follows a step over all time (%s), for which a key whose earlier rows are gone counts as new, or lacks its partners. "+
				"That only does no harm if the rows of a key are close in time, as duplicates are", plan.ShortName(r.output), r.allTimeStep)})
		} else if r.mayBeRecord {
			p.doubt(consent.Doubt{Reason: consent.Totals, Text: fmt.Sprintf("%s has the row of each key with the highest value. That does no harm if the value is a version. "+
				"If it is an amount or a score, the highest one may be in the input that is gone", plan.ShortName(r.output))})
		}
	}
}

// doubtCorrections names the outputs after a step that keeps the rows of some spouts with gaps for later changes. Who accepts gaps knows that the state lacks input.
func (p *Plan) doubtCorrections(spouts []string) {
	if p.rebuild.Compares || p.accepted.Has(consent.Gaps) {
		return
	}
	for _, r := range p.lacking {
		if i := slices.IndexFunc(spouts, func(spout string) bool { return r.keepers[spout] != "" }); i >= 0 {
			p.doubt(consent.Doubt{Reason: consent.Corrections, Text: fmt.Sprintf("%s follows %s, which has stored the rows of %s that are gone, and forgets them in a rebuild. "+
				"A row that refers to one of them would then lack its partner, and a later change that concerns one, as a new price or a correction does, would miss its result or count it twice. "+
				"Restore that input first if such rows or changes can come",
				plan.ShortName(r.output), r.keepers[spouts[i]], spouts[i])})
		}
	}
}

// doubtLostVersions asks for consent if a spout with gaps has the versions of a temporal join. No range is known to be after those.
func (p *Plan) doubtLostVersions(spouts []string) {
	for _, spout := range p.versionSpouts {
		if slices.Contains(spouts, spout) {
			p.doubt(consent.Doubt{Reason: consent.Lookups, Text: fmt.Sprintf("%s has lost versions of a temporal join. A version is valid until the next one of its key, so rows of any range may need one, "+
				"and would be dropped or get an older one. That only does no harm if each key has a later version that is valid before --since. Otherwise restore them first", spout)})
		}
	}
}

// limitDeletes limits the deletes of an exit to the times that the history has.
func (p *Plan) limitDeletes(exit *plan.Exit, r result, missing gaps) {
	if exit.Range != nil && p.since != "" {
		writesParts := p.accepted.Has(consent.Gaps) && (!p.rebuild.Compares || p.comparesParts)
		exit.Range.SkipsEarliest = !writesParts && !isWhole(exit.Range, missing)
		exit.Range.IsNearGap = exit.Range.SkipsEarliest && r.hasState && missing.until > 0 && !exit.Range.IsWholeAfter(missing.until)
	}
	// The earliest result may be a late row, with expired days after it.
	hasUnknownBeginning := missing.isUndated && p.since == "" && !p.rebuild.Compares
	switch {
	case p.accepted.Has(consent.Deletes):
	case !r.boundsDeletes || r.isTotal || hasUnknownBeginning:
		exit.Prunes, exit.View = false, exit.View && p.rebuild.Compares
	default:
		exit.Range = cmp.Or(exit.Range, &timerange.Range{Column: *r.time, From: timerange.Beginning})
		isAfterGaps := p.since != "" && isWhole(exit.Range, missing) && exit.Range.Begun > missing.holeWritten
		exit.Range.HasGaps, exit.Range.GoneUntil = !isAfterGaps, missing.until
	}
}
