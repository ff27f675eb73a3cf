package evolve

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// This file is about spouts that are reset: what they keep of their offsets, and what that means for a rebuild.

// rewinds reports whether the offsets of a stored part become history.Reset.
func (d *deciding) rewinds(o *part) bool {
	n := d.resetSpout(o)
	return n != nil && (n.of.Has(trait.Rewinds) || n.of.ReloadsByDifference())
}

// keepsOrigin reports whether a stored part is reset, and keeps its values with a history.Origin. With start: end it has a new origin.
func (d *deciding) keepsOrigin(o *part) bool {
	n := d.resetSpout(o)
	return n != nil && n.of.Has(trait.Files) && n.of.Implementation.Options["start"] != "end"
}

// keepsSlot reports whether a stored part is reset, and its offsets become the result of history.ResetFrom.
func (d *deciding) keepsSlot(o *part) bool {
	n := d.resetSpout(o)
	return n != nil && n.of.Has(trait.Captures) && n.of.Has(trait.NeedsGroup)
}

// resetSpout returns the successor of a built-in spout that is reset and keeps its class; otherwise nil.
func (d *deciding) resetSpout(o *part) *part {
	n, clears := d.next[o], d.clearing(ref{o.ID, ""})
	if n == nil || clears == nil || clears.verb != Reset {
		return nil
	}
	if isSameSpout := n.Kind == spoutKind && n.Builtin && o.Class == n.Class; !isSameSpout {
		return nil
	}
	return n
}

// areBack reports whether lost files were restored.
func areBack(s Surveyor, spout string, l *history.LostFiles) bool {
	if l.Sample == nil {
		return false
	}
	extent, err := s.Extent(spout, history.Range{Cut: l.Sample})
	return err == nil && len(extent.Removed) == 0
}

// resetFiles is a spout of files that starts over.
type resetFiles struct {
	read history.Range
	lost *history.LostFiles // at earlier resets

	extent  history.Extent // of read; Survey sets it
	areBack bool           // the files of lost were restored
}

// noteResetFiles notes what the spouts of files before a rebuilt bolt had read, if they start over with the same path. A table needs only its
// present files.
func (r *rebuilding) noteResetFiles(id string) {
	for _, spout := range sourcesOf(r.version, id) {
		o, n := r.former(spout), r.part(spout)
		if o == nil || !r.startsEmpty(spout) || !n.of.Has(trait.Files) {
			continue
		}
		hasSameSource := o.Class == n.Class && o.Target == n.Target && o.Earlier == ""
		isTable := n.of.Reloads() || n.of.ReloadsByDifference()
		if hasSameSource && !isTable {
			if r.resetFiles == nil {
				r.resetFiles = map[string]*resetFiles{}
			}
			r.resetFiles[spout] = &resetFiles{read: r.rangeOf(spout, false), lost: o.Lost}
		}
	}
}

// surveyReset adds to the gaps the files without which a spout starts over, and notes them in its description.
func (p *Plan) surveyReset(s Surveyor, spout string, missing *gaps) {
	reset := p.resetFiles[spout]
	extent, _ := s.Extent(spout, reset.read) // the spout reports an error when it reads
	earlier, clauses := reset.lost, extent.Removed
	reset.extent, reset.areBack = extent, earlier != nil && areBack(s, spout, earlier)
	if reset.areBack {
		earlier = nil
	}
	missing.noteEdit(extent)
	if earlier != nil {
		clauses = slices.Insert(clauses, 0, "some were gone at an earlier reset")
	}
	lost := earlier.With(extent.Lost)
	if lost == nil {
		return
	}
	missing.noteHole(p.repairs[spout], extent, earlier != nil)
	missing.noteLost(spout, fmt.Sprintf("spout %s starts over without files that it has read, unless you restore them first: %s", spout, summary(clauses)), lost)
	missing.present = max(missing.present, cmp.Or(extent.Latest, extent.LastWritten))
	if p.accepted.Has(consent.Deletes) { // the files should never have counted, except for expired ones before a range
		if lost = earlier.With(extent.Expired); lost == nil || p.since == "" {
			return
		}
	}
	find(p.described.Parts, spout).Lost = lost
	p.Warnings = append(p.Warnings, fmt.Sprintf("spout %s would take these files for new input: if you restore them later, start with %s and a rebuild of its results", spout, flag(Reset, spout)))
}

// rereadsFiles reports whether all sources of a bolt are files that are read from their beginning, and not followed. Other sources can have
// been idle, so that their former watermark has closed windows that their input alone would leave open.
func (r *rebuilding) rereadsFiles(id string) bool {
	return !slices.ContainsFunc(sourcesOf(r.version, id), func(spout string) bool {
		return !r.version.Component(spout).EndsWithFiles() || !r.startsEmpty(spout)
	})
}

// noteRangedResets notes the spouts before a rebuilt bolt that start over, if the rebuild has a range. Their unread input would count as history,
// so that its results before the range would never be written. Tables need only their present rows.
func (r *rebuilding) noteRangedResets(id string) {
	if r.since == "" {
		return
	}
	for _, spout := range sourcesOf(r.version, id) {
		n := r.part(spout)
		isTable := n.of.Reloads() || n.of.ReloadsByDifference() || r.isCaptured(spout)
		isResetStream := r.former(spout) != nil && r.startsEmpty(spout) && !isTable
		if isResetStream && !slices.Contains(r.rangedResets, spout) {
			r.rangedResets = append(r.rangedResets, spout)
		}
	}
}

// postponeUnread has the spouts of noteRangedResets read their new files after the rebuild, and warns of other input that may be unread.
func (p *Plan) postponeUnread() {
	for _, spout := range p.rangedResets {
		var extent history.Extent
		reset := p.resetFiles[spout]
		if reset != nil {
			extent = reset.extent
		}
		// A new file may stand for one that was removed, and the history needs it then.
		var postponed []string
		if reset != nil && extent.Hole == "" && !reset.areBack {
			postponed = extent.New
		}
		if len(postponed) > 0 {
			if p.rebuild.Postponed == nil {
				p.rebuild.Postponed = map[string][]string{}
			}
			p.rebuild.Postponed[spout] = postponed
		}
		if !extent.KnowsUnread || len(postponed) < len(extent.Unread) {
			p.Warnings = append(p.Warnings, fmt.Sprintf("spout %s is reset, so input that the job has not read yet counts as history, and its rows before --since are not written: "+
				"if it has such rows, verify afterwards with an earlier --since", spout))
		}
	}
}
