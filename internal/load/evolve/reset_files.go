package evolve

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// A reset deletes the offsets that name the files which a spout has read. Tables keep the rows of those that are gone, so the description
// remembers what later rebuilds need to know of them.

// lostFiles describes the files that a spout had read before a reset, and has not read again.
type lostFiles struct {
	Until   int64 `json:"until,omitempty"`   // see history.Extent.GoneUntil
	IsDated bool  `json:"dated,omitempty"`   // Until covers all of them
	Written int64 `json:"written,omitempty"` // see history.Extent.GoneWritten
	// Ends has history.Extent.RemovedEnds of all resets; nil: nothing tells whether the files are back.
	Ends map[string]json.RawMessage `json:"ends,omitempty"`
}

// with returns the files of both. l may be nil.
func (l *lostFiles) with(more *lostFiles) *lostFiles {
	if l == nil {
		return more
	}
	both := &lostFiles{Until: max(l.Until, more.Until), IsDated: l.IsDated && more.IsDated, Written: max(l.Written, more.Written)}
	if l.Ends != nil && more.Ends != nil {
		both.Ends = maps.Clone(l.Ends)
		maps.Copy(both.Ends, more.Ends)
	}
	return both
}

// areBack reports whether the files were restored.
func (l *lostFiles) areBack(s Surveyor, spout string) bool {
	if l.Ends == nil {
		return false
	}
	extent, err := s.Extent(spout, history.Range{Cut: l.Ends})
	return err == nil && len(extent.Removed) == 0
}

// resetFiles is a spout of files that starts over.
type resetFiles struct {
	read history.Range
	lost *lostFiles // at earlier resets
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
			r.resetFiles[spout] = &resetFiles{r.rangeOf(spout, false), o.Lost}
		}
	}
}

// surveyReset adds to the gaps the files without which a spout starts over, and notes them in its description.
func (p *Plan) surveyReset(s Surveyor, spout string, missing *gaps) {
	reset := p.resetFiles[spout]
	extent, _ := s.Extent(spout, reset.read) // the spout reports an error when it reads
	lost, clauses := reset.lost, extent.Removed
	if lost != nil && lost.areBack(s, spout) {
		lost = nil
	}
	if lost != nil {
		clauses = slices.Insert(clauses, 0, "some were gone at an earlier reset")
	}
	if len(extent.Removed) > 0 {
		isDated := extent.GoneUntil > 0 && !extent.HasRenamed
		lost = lost.with(&lostFiles{Until: extent.GoneUntil, IsDated: isDated, Written: extent.GoneWritten, Ends: extent.RemovedEnds})
		missing.noteHole(spout, extent)
	}
	if lost == nil {
		return
	}
	missing.noteLost(fmt.Sprintf("spout %s starts over without files that it has read, unless you restore them first: %s", spout, summary(clauses)), lost)
	missing.present = max(missing.present, extent.Latest)
	if shouldNeverHaveCounted := p.accepted.Has(consent.Deletes) && p.since == ""; shouldNeverHaveCounted { // rows before a range still stem from them
		return
	}
	find(p.described.Parts, spout).Lost = lost
	p.Warnings = append(p.Warnings, fmt.Sprintf("spout %s would take these files for new input: if you restore them later, start with %s and a rebuild of its results", spout, flag(Reset, spout)))
}

// noteEarlierReset adds the files that a spout has lost at a reset.
func (g *gaps) noteEarlierReset(spout *part) {
	g.noteLost(fmt.Sprintf("the history of %s is incomplete: it was reset without some files that it had read (once they are restored, %s with a rebuild reads them)",
		spout.ID, flag(Reset, spout.ID)), spout.Lost)
}

func (g *gaps) noteLost(clause string, lost *lostFiles) {
	g.clauses = append(g.clauses, clause)
	g.until, g.written, g.isUndated = max(g.until, lost.Until), max(g.written, lost.Written), g.isUndated || !lost.IsDated
}
