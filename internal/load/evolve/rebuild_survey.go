package evolve

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/timerange"
)

// Surveyor asks the connectors of a version what only they know about a rebuild.
type Surveyor interface {
	// Extent returns what the source of a spout has of a range. The error is a *history.UnsupportedError if it never has any.
	Extent(spout string, r history.Range) (history.Extent, error)
	// Prunes reports whether a sink can delete the obsolete rows of its target.
	Prunes(sink string) bool
}

// offer matches the advice of a refusal.
var offer = regexp.MustCompile(`--rebuild '?([^\s']+)'?(?: --write)? (computes|to compute)`)

// noteOffers notes what each rebuild would read that a refusal offers.
func (r *rebuilding) noteOffers() {
	r.offers = map[string]map[string]history.Range{}
	for _, found := range offer.FindAllStringSubmatch(strings.Join(r.Refusals, "\n"), -1) {
		ids, _ := r.named(found[1]) // it has none otherwise
		ranges := map[string]history.Range{}
		for _, id := range ids {
			for _, e := range r.version.EdgesInto(id) {
				for _, spout := range slices.DeleteFunc(sourcesOf(r.version, e.From), func(spout string) bool { return !r.hasPast(spout) }) {
					ranges[spout] = r.rangeOf(spout, r.upserts(e))
				}
			}
		}
		r.offers[found[1]] = ranges
	}
}

// NeedsSurvey reports whether Survey would ask anything.
func (p *Plan) NeedsSurvey() bool { return p.begins || len(p.offers) > 0 }

// Survey completes the plan with how much input a rebuild reads, what is missing of it, and which sinks keep obsolete rows. With strict, a
// source that can't be asked is a refusal, and otherwise a warning. It is called at most once.
func (p *Plan) Survey(s Surveyor, strict bool) {
	for i, refusal := range p.Refusals {
		if found := offer.FindStringSubmatch(refusal); found != nil {
			before, after, _ := strings.Cut(refusal, found[0])
			line, rest, _ := strings.Cut(after, "\n")
			p.Refusals[i] = strings.TrimSpace(before + found[0] + line + describeOffer(s, p.offers[found[1]]) + "\n" + rest)
		}
	}
	if !p.begins {
		return
	}
	var missing gaps
	for _, spout := range slices.Sorted(maps.Keys(p.rebuild.Replays)) {
		extent, n := p.surveySource(s, spout, strict), find(p.described.Parts, spout)
		if d, isEdited := p.otherSources[spout]; isEdited && !extent.IsInSource {
			p.doubt(d)
		}
		hasLostFiles := n != nil && n.Lost != nil
		if len(extent.Missing) > 0 {
			missing.spouts = append(missing.spouts, spout)
			missing.clauses = append(missing.clauses, fmt.Sprintf("the history of %s is incomplete: %s", spout, summary(extent.Missing)))
			missing.until, missing.hasEdits = max(missing.until, extent.GoneUntil), missing.hasEdits || extent.AnyEdited != ""
			if extent.AnyEdited != "" && p.editedFile == "" {
				p.editedFile, missing.editedSpout = extent.AnyEdited, spout
			}
			missing.isUndated = missing.isUndated || extent.GoneUntil == 0
			missing.noteHole(p.repairs[spout], extent, hasLostFiles)
			missing.written = max(missing.written, extent.GoneWritten)
		}
		if hasLostFiles {
			missing.noteEarlierReset(n, areBack(s, spout, n.Lost))
		}
		if hasLostFiles || len(extent.Missing) > 0 { // another source, such as a file of prices, may have stood still for months
			missing.present = max(missing.present, cmp.Or(extent.Latest, extent.LastWritten, p.written))
		}
	}
	for _, spout := range slices.Sorted(maps.Keys(p.resetFiles)) {
		p.surveyReset(s, spout, &missing)
	}
	p.postponeUnread()
	if p.written > 0 { // rows can be ahead of their time
		missing.present = min(cmp.Or(missing.present, p.written), p.written)
	}
	if missing.clauses != nil {
		p.lacking = p.resultsOf(missing.spouts)
		missing.extendFor(p.lacking)
		p.guardAgainst(missing)
		p.doubtTotals(missing)
		p.doubtCorrections(missing.spouts)
		p.doubtLostVersions(missing.spouts)
	}
	p.doubtSkippedEdit(missing)
	p.warnOfEarlierInput()
	if p.withoutFills != nil && p.Err() != nil && !p.isUnsurveyed {
		p.giveUpFills(s, strict)
		return
	}
	p.keepForeignRows()
	for _, exit := range p.rebuild.Exits {
		row := slices.IndexFunc(p.Rows, func(r Row) bool { return r.State == exit.To && r.Plan == IsCorrected })
		switch {
		case row < 0 || !exit.Upserts:
		case exit.View || exit.Prunes && s.Prunes(exit.To):
			p.Rows[row].Details += "; " + describeDeletes(exit.Range)
		case p.HasWrittenNothing(exit.To) && !p.accepted.Has(consent.Deletes):
			p.Rows[row].Details += "; this job has written no row to it yet, so nothing in it is deleted without " + consent.Deletes.Flag()
		case missing.clauses != nil && !p.accepted.Has(consent.Deletes):
			p.Rows[row].Details += "; nothing in it is deleted"
			p.Warnings = append(p.Warnings, fmt.Sprintf("%s keeps the rows that the result lacks, because their input may be gone: %s deletes them", exit.To, consent.Deletes.Flag()))
		case len(exit.Key) > 0:
			p.Warnings = append(p.Warnings, fmt.Sprintf("%s can't list its keys, or has other writers, so it gets no deletes for keys that only the former version had: "+
				"delete them yourself, or give it a new target", exit.To))
		}
	}
}

// keepForeignRows keeps each sink from deleting the rows that are older than all which it has written. Captured tables have their whole history.
func (p *Plan) keepForeignRows() {
	if isOfSnapshots := len(p.snapshots) > 0 && len(p.snapshots) == len(p.rebuild.Replays); isOfSnapshots || p.accepted.Has(consent.Deletes) {
		return
	}
	for _, r := range p.results {
		switch exit := p.rebuild.UpsertingExit(r.output); {
		case exit == nil || !exit.Prunes:
		case r.isUnwritten:
			exit.Prunes = false
		case r.firstWritten != "":
			exit.Range = cmp.Or(exit.Range, &timerange.Range{Column: *r.time, From: timerange.Beginning})
			exit.Range.FirstWritten = r.firstWritten
		}
	}
}

// HasWrittenNothing reports whether an output is a table of a database with times, to which this state has written no row.
func (p *Plan) HasWrittenNothing(output string) bool {
	return slices.ContainsFunc(p.results, func(r result) bool { return r.output == output && r.isUnwritten })
}

// describeDeletes returns a clause about the rows that a sink loses. r may be nil.
func describeDeletes(r *timerange.Range) string {
	switch {
	case r == nil:
		return "all its other rows are deleted"
	case r.HasGaps:
		return fmt.Sprintf("its other rows are only deleted after the earliest %s that the history gives", r.Field)
	case r.ReachesForeignRows():
		return fmt.Sprintf("its other rows are deleted from %s %s on. This job has written no older ones, so those need %s", r.Field, r.FirstWritten, consent.Deletes.Flag())
	}
	return "its other rows of that range are deleted"
}

// EarlierLookups is the rest of a sentence about an output with lookups, for which ReachesBeforeRange holds.
const EarlierLookups = "has rows that also cover the time before --since, and all their input is computed with what the lookup table has now. " +
	"To keep former prices, give that table the times from which they are valid, and join by these"

// warnOfEarlierInput names the outputs in which a rebuild with --since changes what input from before that time has given.
func (p *Plan) warnOfEarlierInput() {
	looksUp := slices.ContainsFunc(p.doubted, func(d consent.Doubt) bool { return d.Reason == consent.Lookups })
	for _, r := range p.results {
		leftOut, _ := p.LeftOutPeriod(r.output)
		switch name := plan.ShortName(r.output); {
		case leftOut != "":
			p.Warnings = append(p.Warnings, fmt.Sprintf("the rebuild does not correct %s in %s. If these are wrong too, restore that input and rebuild again, or correct them by hand", leftOut, name))
		case p.UnknownPeriod(r.output) != "":
			p.Warnings = append(p.Warnings, name+": "+p.UnknownPeriod(r.output))
		case !p.ReachesBeforeRange(r.output):
		case looksUp:
			p.Warnings = append(p.Warnings, name+" "+EarlierLookups)
		default:
			p.Warnings = append(p.Warnings, name+" has rows that also cover the time before --since, and all their input is computed by the present rules. That is right for a bug that began then. "+
				"If a rule changes from that time on, make it depend on the time of a row instead")
		}
	}
}

func (p *Plan) surveySource(s Surveyor, spout string, strict bool) (extent history.Extent) {
	if slices.ContainsFunc(p.Rows, func(r Row) bool { return r.State == spout && r.Plan == IsRefused }) {
		return extent // its offsets mean something else
	}
	past := p.rebuild.Replays[spout].Range
	extent, err := s.Extent(spout, past)
	switch {
	case errors.As(err, new(*history.UnsupportedError)):
		p.Refusals = append(p.Refusals, fmt.Sprintf("%s needs the history of spout %s, but %v. %s has the spout start over for all its consumers",
			strings.Join(p.rebuild.Names, ", "), spout, err, flag(Reset, spout)))
	case err != nil && strict:
		p.isUnsurveyed = true
		p.Refusals = append(p.Refusals, fmt.Sprintf("the history of spout %s can't be checked: %v", spout, err))
	case err != nil:
		p.Warnings = append(p.Warnings, fmt.Sprintf("the history of spout %s is checked when the version starts, because it can't be from here: %v", spout, err))
	case extent.Snapshot && !past.Table:
		p.doubt(consent.Doubt{Reason: consent.Snapshot, Text: fmt.Sprintf("spout %s has only the current rows of its tables, and not their past changes, so recent changes come twice", spout)})
	}
	if isReadBeyondCut := past.Table || slices.Contains(p.readAhead, spout); !isReadBeyondCut {
		p.unread = append(p.unread, extent.Unread...)
	}
	if extent.Snapshot {
		p.snapshots = append(p.snapshots, spout)
	}
	if i := slices.IndexFunc(p.Rows, func(r Row) bool { return r.State == spout }); i >= 0 && err == nil {
		p.Rows[i].Details += "; the rebuild reads " + extent.String()
	}
	return extent
}

// Snapshots returns the spouts of the rebuild that give their current rows, and not those of the checkpoint. It follows Survey.
func (p *Plan) Snapshots() []string { return p.snapshots }

// SafeSince returns the earliest --since with which the rebuild would not lack input; "": it lacks none, or no such time is known. It follows Survey.
func (p *Plan) SafeSince() string { return p.safeSince }

// Unread returns a list of the files that have lines after the cut; "": none is known. It follows Survey.
func (p *Plan) Unread() string { return summary(p.unread) }

// HasGaps reports whether a part of the history is known to be gone, also if it is before the range. It follows Survey.
func (p *Plan) HasGaps() bool { return p.hasGaps }

// EditedFile returns a file that is there in another version than the job has read, so that a replay leaves it out; "": none is. It follows Survey.
func (p *Plan) EditedFile() string { return p.editedFile }

// UndatedGaps returns what is gone of the history, if only --since says that it is before the range; otherwise "". It follows Survey.
func (p *Plan) UndatedGaps() string { return p.undatedGaps }

// MaySkipFirstRows reports whether an output does not get the earliest rows of its range unless the history has earlier ones. It follows Survey.
func (p *Plan) MaySkipFirstRows(output string) bool {
	if p.rebuild == nil {
		return false
	}
	exit := p.rebuild.UpsertingExit(output)
	return exit != nil && exit.Range != nil && exit.Range.SkipsEarliest
}

// ReachesBeforeRange reports whether a row of an output also covers input from before --since, as that of a month or an all-time total does.
func (p *Plan) ReachesBeforeRange(output string) bool {
	return p.since != "" && slices.ContainsFunc(p.rebuild.Exits, func(e plan.Exit) bool {
		return e.To == output && e.Upserts && (e.Range == nil || e.Range.Begun < e.Range.Asked)
	})
}

// IsOfWindows reports whether the rows of an output are results of windows, so that their times are those of their input.
func (p *Plan) IsOfWindows(output string) bool {
	return slices.ContainsFunc(p.results, func(r result) bool { return r.output == output && r.isOfWindows })
}

// HasAggregates reports whether a row of an output is computed from several events.
func (p *Plan) HasAggregates(output string) bool {
	return slices.ContainsFunc(p.results, func(r result) bool { return r.output == output && r.hasState })
}

// HasOwnPeriod reports whether the user's code computes the times of an output, so that a row may cover more than a day.
func (p *Plan) HasOwnPeriod(output string) bool {
	return slices.ContainsFunc(p.results, func(r result) bool { return r.output == output && r.hasOwnPeriod })
}

// UnknownPeriod returns a sentence about an output whose rows may cover a month that begins before --since; "": they are known not to.
func (p *Plan) UnknownPeriod(output string) string {
	i := slices.IndexFunc(p.results, func(r result) bool { return r.output == output && r.hasOwnPeriod })
	if i < 0 || p.since == "" {
		return ""
	}
	monthly := p.results[i].time.Monthly()
	whole, _ := monthly.Since(p.since) // rebuildSettingsOf has checked it
	if whole.Begun == whole.Asked {
		return ""
	}
	advice := fmt.Sprintf("your code computes %s, so each row counts as that of a day. The row of a week or month that has begun before --since is left out: for months, write --since %s",
		monthly.Field, monthly.Bound(whole.Begun).Value)
	if p.hasGaps {
		advice += fmt.Sprintf(", or --since %s if input of that month is gone", monthly.After(whole.Begun).Value)
	}
	return advice
}

// Letters returns how many dead letters the checkpoint has for a component to replay, by its stored id.
func (inv *Inventory) Letters(id string) int { return inv.letters[id] }

// TotalsCalls reports whether the rows of an output are running totals of what the user's code has returned.
func (p *Plan) TotalsCalls(output string) bool {
	return slices.ContainsFunc(p.results, func(r result) bool { return r.output == output && r.totalsCalls })
}

// Calls returns the bolts of the rebuild that are the user's code.
func (p *Plan) Calls() []string { return p.calls }

// FloorWarnings returns those of the warnings that say which late rows an output no longer takes after the rebuild. It follows Survey.
func (p *Plan) FloorWarnings() []string { return p.floorWarnings }

// summary joins the first of some clauses.
func summary(clauses []string) string {
	const most = 3
	if len(clauses) > most {
		return fmt.Sprintf("%s; and %d more", strings.Join(clauses[:most], "; "), len(clauses)-most)
	}
	return strings.Join(clauses, "; ")
}

// describeOffer returns the end of a line that offers a rebuild.
func describeOffer(s Surveyor, ranges map[string]history.Range) string {
	var clauses []string
	for _, spout := range slices.Sorted(maps.Keys(ranges)) {
		switch extent, err := s.Extent(spout, ranges[spout]); {
		case errors.As(err, new(*history.UnsupportedError)):
			return fmt.Sprintf(". A rebuild is not possible here, because spout %s can't be read again", spout)
		case err != nil:
		case len(extent.Missing) > 0:
			clauses = append(clauses, fmt.Sprintf("%s of %s, but %s", extent, spout, summary(extent.Missing)))
		default:
			clauses = append(clauses, fmt.Sprintf("%s of %s", extent, spout))
		}
	}
	if clauses == nil {
		return ""
	}
	return ". A rebuild reads " + strings.Join(clauses, " and ")
}

// rebuildPlan is the part of a Plan that is about a rebuild.
type rebuildPlan struct {
	rebuild      *plan.Rebuild // nil: there is none
	begins       bool          // otherwise it resumes
	phase        plan.Phase    // of the rebuild that the checkpoint has
	dropped      []string      // the branch of an abandoned replay, whose carried tuples are history
	offers       map[string]map[string]history.Range
	resetFiles   map[string]*resetFiles // see noteResetFiles
	rangedResets []string               // see noteRangedResets

	otherSources map[string]consent.Doubt // by spout; see noteOtherSource

	versionSpouts []string // see plan.Plan.FeedsVersions
	readAhead     []string // those whose versions after the cut the rebuild gets, too

	written  int64                     // see Inventory.written
	repairs  map[string]string         // plan.Plan.RepairFlags of each spout
	openRows map[string]*history.Bound // see OpenRows

	rebuildSettings
	doubted       []consent.Doubt
	results       []result
	lacking       []result    // those whose sources have gaps
	calls         []string    // see Calls
	snapshots     []string    // see Snapshots
	unread        []string    // see Unread
	withoutInput  []string    // see HasHadNoInput
	siblings      []string    // see warnOfSiblings
	partlyFilled  []string    // see HasPartialWindows
	withEdits     []string    // see HasEditedWindows
	cutPeriods    []cutPeriod // see LeftOutPeriod
	floorWarnings []string    // see FloorWarnings
	undatedGaps   string      // see UndatedGaps
	hasGaps       bool        // see HasGaps
	editedFile    string      // see EditedFile
	safeSince     string      // see SafeSince
	comparesParts bool        // the user of Recompute has accepted gaps
	isUnsurveyed  bool        // a source has not answered

	unfilled     []newTable // they only get new input
	fills        []newTable // they are rebuilt, although the user has not asked for that
	withoutFills *Plan      // nil: there are no fills
}
