package window

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
)

// closing is how far overlapping windows have closed. Their groups stay for the next window, so a checkpoint has to say which were emitted.
// It has one such position for all tasks of a bolt.
type closing struct {
	stops   bool          // advance may stop within a window, because no other task shares the position
	target  int64         // in units: windows that end then or before are to close
	partial *partial      // nil: no window has closed in part
	readers []*paneReader // of the panes of that window; nil: it has not continued in this run
}

// partial is a window whose groups were emitted up to a key, in the order of compareKeys.
type partial struct {
	End int64  `json:"end"` // in units
	Key []byte `json:"key"`
}

// has reports whether a group of the window with an end was emitted. It returns false for nil.
func (p *partial) has(end int64, key string) bool {
	return p != nil && p.End == end && compareKeys(key, string(p.Key)) <= 0
}

// paneReader reads the groups of a pane in the order of the disk.
type paneReader struct {
	*pane
	out   *saver         // removes the groups that were read from the checkpoint; nil: they stay
	rows  []int          // in memory, and not read yet
	ahead []spilledGroup // read from the disk
	next  []byte         // where the disk is read next; nil: it has no more
}

type spilledGroup struct {
	key    string
	head   []byte
	chunks [][]byte
}

// compareKeys is the order of spill.AppendText.
func compareKeys(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) }

// fill reads whole groups of about so many bytes, if none is left.
func (r *paneReader) fill(size int) {
	if len(r.ahead) > 0 || r.next == nil {
		return
	}
	from := r.next
	r.ahead, r.next = nil, nil
	spill.Check(r.spilled.space.Scan(from, nil, func(name, record []byte) bool {
		switch key, chunk := spill.Text(name); {
		case len(chunk) > 0:
			g := &r.ahead[len(r.ahead)-1]
			g.chunks = append(g.chunks, bytes.Clone(record))
		case size < 0:
			r.next = bytes.Clone(name)
			return false
		default:
			r.ahead = append(r.ahead, spilledGroup{key: key, head: bytes.Clone(record)})
		}
		size -= groupBytes + len(name) + len(record)
		return true
	}))
}

func newPaneReader(p *pane) *paneReader {
	r := &paneReader{pane: p, rows: make([]int, len(p.keys))}
	for row := range r.rows {
		r.rows[row] = row
	}
	slices.SortFunc(r.rows, func(a, b int) int { return compareKeys(p.keys[a], p.keys[b]) })
	if p.spilled != nil {
		r.next = []byte{}
	}
	return r
}

// spilledPanes returns the panes of the window with an end; nil if none of them has spilled.
func (s *Sliding) spilledPanes(end int64) []*pane {
	if !s.spilled.used() {
		return nil
	}
	from, _ := s.find(end - s.length)
	to, _ := s.find(end)
	if panes := s.panes[from:to]; slices.ContainsFunc(panes, func(p *pane) bool { return p.spilled != nil }) {
		return panes
	}
	return nil
}

// closeSpilled calls emit with the groups of some panes, merged by key, in portions that fit in memory.
func (s *Sliding) closeSpilled(panes []*pane, emit func(*groups)) {
	readers := make([]*paneReader, len(panes))
	for i, p := range panes {
		readers[i] = newPaneReader(p)
	}
	for more := true; more; {
		var portion *groups
		portion, _, more = s.nextPortion(readers)
		emit(portion)
	}
}

// closePortion emits the next groups of a tumbling window that has spilled, which is the first pane, and removes them from the checkpoint.
func (s *Sliding) closePortion(emit func(*Closed)) {
	p := s.panes[0]
	if p.reader == nil {
		s.beginClosing(p, s.lastEnd(p.from))
	}
	portion, _, more := s.nextPortion([]*paneReader{p.reader})
	if s.emitGroups(s.lastEnd(p.from), portion, emit); !more {
		s.discard(p, nil)
		s.panes = slices.Delete(s.panes, 0, 1)
	}
}

// closeOverlapping emits the next groups of an overlapping window that has spilled, and reports whether they were the last.
func (s *Sliding) closeOverlapping(end int64, emit func(*Closed)) (done bool) {
	if s.readers == nil {
		for _, p := range s.spilledPanes(end) {
			s.readers = append(s.readers, s.beginClosing(p, end))
		}
	}
	portion, last, more := s.nextPortion(s.readers)
	if s.emitGroups(end, portion, emit); more {
		if !s.partial.has(end, last) { // a restored window begins at its first key again
			s.partial = &partial{end, []byte(last)}
		}
		return false
	}
	for _, r := range s.readers {
		r.pane.reader = nil
	}
	s.partial, s.readers = nil, nil
	return true
}

// beginClosing returns the reader of a pane for the window with an end. If that is the pane's last window, and it is not kept, its groups leave the checkpoint as they are read.
func (s *Sliding) beginClosing(p *pane, end int64) *paneReader {
	if p.reader = newPaneReader(p); s.saving && s.lastEnd(p.from) == end && (s.policy == nil || s.scale.Moment(end) <= s.policy.At) {
		p.reader.out, p.removed = &s.spilled.early, true
	}
	return p.reader
}

// nextPortion returns the next groups of some panes, merged by key. If more follow, they have higher keys than last.
func (s *Sliding) nextPortion(readers []*paneReader) (portion *groups, last string, more bool) {
	size := int(min(s.spilled.disk.Slack()/4/int64(len(readers)), 256<<10)) // decoded values are larger
	for _, r := range readers {
		if r.fill(size); r.next != nil && (!more || compareKeys(r.ahead[len(r.ahead)-1].key, last) < 0) {
			last, more = r.ahead[len(r.ahead)-1].key, true
		}
	}
	portion = newGroups(s.aggregates)
	for _, r := range readers {
		s.mergeUpTo(portion, r, func(key string) bool { return !more || compareKeys(key, last) <= 0 })
	}
	return portion, last, more
}

// mergeUpTo adds the next groups of a pane to a portion, while their keys belong to it.
func (s *Sliding) mergeUpTo(portion *groups, r *paneReader, belongs func(key string) bool) {
	d, out, scratch := s.spilled, r.out, newGroups(s.aggregates).table
	for ; len(r.ahead) > 0 && belongs(r.ahead[0].key); r.ahead = r.ahead[1:] {
		g := r.ahead[0]
		row := portion.row(g.key)
		for _, chunk := range g.chunks {
			d.readChunk(portion.table, row, d.read(chunk))
		}
		if _, hidden := r.index[g.key]; !hidden {
			scratch.clear(0)
			d.readRow(scratch, 0, d.read(g.head))
			if out != nil {
				scratch.remove(out, name{key: g.key}.with(r.from), 0)
			}
			portion.table.merge(row, scratch, 0)
		}
		r.ahead[0] = spilledGroup{}
	}
	for ; len(r.rows) > 0 && belongs(r.keys[r.rows[0]]); r.rows = r.rows[1:] {
		row := r.rows[0]
		if out != nil {
			if r.marks.rows[row]&stored != 0 {
				r.table.remove(out, name{key: r.keys[row]}.with(r.from), row)
			}
			r.marks.rows[row] = ended
		}
		portion.table.merge(portion.row(r.keys[row]), r.table, row)
	}
}
