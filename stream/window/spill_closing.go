package window

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
)

// paneReader reads the groups of a pane in the order of the disk.
type paneReader struct {
	*pane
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

// closeSpilled calls emit with the groups of some panes, merged by key, in portions that fit in memory.
func (s *Sliding) closeSpilled(panes []*pane, emit func(*groups)) {
	readers := make([]*paneReader, len(panes))
	for i, p := range panes {
		readers[i] = newPaneReader(p)
	}
	for more := true; more; {
		var portion *groups
		portion, more = s.nextPortion(readers, nil)
		emit(portion)
	}
}

// closePortion emits the next groups of a tumbling window that has spilled, which is the first pane, and removes them from the checkpoint.
func (s *Sliding) closePortion(emit func(*Closed)) {
	p := s.panes[0]
	if p.spilled.closing == nil {
		p.spilled.closing = newPaneReader(p)
	}
	var out *saver
	if s.saving {
		out = &s.spilled.early
	}
	portion, more := s.nextPortion([]*paneReader{p.spilled.closing}, out)
	if s.emitGroups(s.lastEnd(p.from), portion, emit); !more {
		s.discard(p, nil)
		s.panes = slices.Delete(s.panes, 0, 1)
	}
}

// nextPortion returns the next groups of some panes, merged by key. If out is not nil, it removes them from the checkpoint.
func (s *Sliding) nextPortion(readers []*paneReader, out *saver) (portion *groups, more bool) {
	size := int(min(s.spilled.disk.Slack()/4/int64(len(readers)), 256<<10)) // decoded values are larger
	var last string                                                         // the highest key of which all panes have been read
	for _, r := range readers {
		if r.fill(size); r.next != nil && (!more || compareKeys(r.ahead[len(r.ahead)-1].key, last) < 0) {
			last, more = r.ahead[len(r.ahead)-1].key, true
		}
	}
	portion = newGroups(s.aggregates)
	for _, r := range readers {
		s.mergeUpTo(portion, r, out, func(key string) bool { return !more || compareKeys(key, last) <= 0 })
	}
	return portion, more
}

// mergeUpTo adds the next groups of a pane to a portion, while their keys belong to it. out is as for nextPortion.
func (s *Sliding) mergeUpTo(portion *groups, r *paneReader, out *saver, belongs func(key string) bool) {
	d, scratch := s.spilled, newGroups(s.aggregates).table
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
