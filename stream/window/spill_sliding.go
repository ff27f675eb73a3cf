package window

import (
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
)

const (
	// groupBytes is the memory of a group of a pane besides its key and aggregates.
	groupBytes = 80
	// fewRecords is up to how many records a pane deletes one by one. Many deletions of ranges slow all reads.
	fewRecords = 4096
)

// spilledPane is the part of a pane that is on disk. The head of a group is under its key, and its chunks follow. A group in memory hides its head.
type spilledPane struct {
	space   *spill.Space
	records int              // at most
	only    int              // number of groups that are not in memory
	chunks  map[string]int32 // of the groups in memory that have some
	hand    int              // the row at which eviction resumes
}

func (s *Sliding) spillTo(d *spilled) {
	s.spilled, s.saving, s.hasItems = d, d.checkpointed, hasItems(s.aggregates)
}

func (s *Sliding) measure(pick int) {
	for i := range min(len(s.panes), 64) { // the last one, unless it is empty, for every other pick
		p := s.panes[len(s.panes)-1-(pick%2*(pick/2)+i)%len(s.panes)]
		if len(p.keys) > 0 {
			row := pick / 2 % len(p.keys)
			s.spilled.measureRow(p.table, row, groupBytes+len(p.keys[row]), pick)
			return
		}
	}
}

// addCounted is the end of Add for windows that may spill.
func (s *Sliding) addCounted(p *pane, key string, at int64, values []any) {
	row, known := p.index[key]
	if !known {
		if row, known = s.fetch(p, key); !known {
			row = p.append(key)
			s.spilled.all.rows++
		}
	}
	items := 0
	if s.hasItems {
		items -= p.table.items(row)
		p.table.add(row, at, values)
		items += p.table.items(row)
		p.items += items
	} else {
		p.table.add(row, at, values)
	}
	s.spilled.added(s.saving && p.marks.change(row), items)
}

// fetch reads the head of a group that is not in memory back into it.
func (s *Sliding) fetch(p *pane, key string) (row int, found bool) {
	d := s.spilled
	if p.spilled == nil || p.spilled.only == 0 {
		return 0, false
	}
	in := d.get(p.spilled.space, d.keyOf(key))
	if in == nil {
		return 0, false
	}
	row = p.append(key)
	if chunks := d.readRow(p.table, row, in); chunks > 0 {
		p.spilled.chunks[p.keys[row]] = chunks
	}
	if p.spilled.only--; s.saving {
		*p.marks.at(row) = stored
	}
	s.count(p, 1, p.table.items(row))
	return row, true
}

func (s *Sliding) count(p *pane, rows, items int) {
	all := &s.spilled.all
	all.rows, all.items, p.items = all.rows+rows, all.items+items, p.items+items
}

// whole returns the row of a key, with all its items.
func (s *Sliding) whole(p *pane, key string) (row int, found bool) {
	if row, found = p.index[key]; p.spilled == nil {
		return row, found
	}
	if !found {
		row, found = s.fetch(p, key)
	}
	if chunks := p.spilled.chunks[key]; chunks > 0 {
		p.items -= p.table.items(row)
		s.spilled.gather(p.spilled.space, s.aggregates, p.table, row, &chunks, key)
		p.items += p.table.items(row)
		delete(p.spilled.chunks, key)
	}
	return row, found
}

// evict implements spillable. It begins with the oldest pane, and ends with that of the last value.
func (s *Sliding) evict(target int64) {
	clear(s.blocks)
	for _, p := range s.panes {
		if p != s.recent {
			s.evictPane(p, target)
		}
	}
	if s.recent != nil {
		s.evictPane(s.recent, target)
	}
}

func (s *Sliding) evictPane(p *pane, target int64) {
	d, before := s.spilled, len(p.keys)
	if before == 0 || d.resident() <= target || p.reader != nil {
		return
	}
	row := 0
	if p.spilled != nil {
		row = p.spilled.hand
	}
	// Backwards, so that the row that fills a gap has been looked at.
	for left := before; left > 0 && d.resident() > target; left-- {
		if row--; row < 0 || row >= len(p.keys) {
			row = len(p.keys) - 1
		}
		if (!s.saving || p.marks.rows[row] == stored) && d.complete(p.keys[row], p.from) && s.write(p, row) {
			s.count(p, -1, -p.table.items(row))
			p.drop(row)
		}
	}
	if len(p.keys) == before {
		return
	}
	p.spilled.hand, p.marks.changed = row, p.marks.changed[:0]
	for row, m := range p.marks.rows {
		if m&changed != 0 {
			p.marks.changed = append(p.marks.changed, row)
		}
	}
	if len(p.keys) < cap(p.keys)/3 { // neither maps nor slices shrink by themselves
		old := p.groups
		p.groups, p.marks = newGroups(s.aggregates), marks{slices.Clone(p.marks.rows), slices.Clone(p.marks.changed)}
		for row, key := range old.keys {
			p.table.move(p.append(key), old.table, row)
		}
	}
}

// write reports whether it has written a group to disk.
func (s *Sliding) write(p *pane, row int) bool {
	d, key, chunks := s.spilled, p.keys[row], int32(0)
	if p.spilled != nil {
		chunks = p.spilled.chunks[key]
	}
	d.head.restart()
	chunk, err := d.writeRow(p.table, row, chunks)
	if err != nil {
		return false
	}
	if p.spilled == nil {
		p.spilled = &spilledPane{space: d.disk.NewSpace(), chunks: map[string]int32{}}
	}
	on := p.spilled
	if chunk != nil {
		spill.Check(on.space.Set(d.keyOf(key, int64(chunks)), chunk))
	}
	spill.Check(on.space.Set(d.keyOf(key), d.head.list()))
	delete(on.chunks, key)
	d.written, on.only, on.records = true, on.only+1, on.records+2
	return true
}

// drop removes a row, whose place the last one takes. It outdates marks.changed.
func (p *pane) drop(row int) {
	last := len(p.keys) - 1
	p.index[p.keys[last]] = row
	delete(p.index, p.keys[row])
	p.keys[row] = p.keys[last]
	p.keys = slices.Delete(p.keys, last, last+1)
	p.table.move(row, p.table, last)
	for _, c := range p.table {
		c.truncate(last)
	}
	if len(p.marks.rows) > 0 {
		p.marks.rows[row], p.marks.rows = p.marks.rows[last], p.marks.rows[:last]
	}
}

func (t table) move(row int, from table, other int) {
	for i, c := range t {
		c.move(row, from[i], other)
	}
}

// eachSpilled calls f with the key and the head of each group of a pane that is only on disk.
func (p *pane) eachSpilled(f func(key string, head []byte)) {
	if p.spilled == nil {
		return
	}
	spill.Check(p.spilled.space.Scan(nil, nil, func(name, record []byte) bool {
		key, chunk := spill.Text(name)
		if _, hidden := p.index[key]; len(chunk) == 0 && !hidden {
			f(key, record)
		}
		return true
	}))
}

// discard frees a pane that is in no open window. If out is not nil, it removes the groups on disk from the checkpoint.
func (s *Sliding) discard(p *pane, out *saver) {
	d := s.spilled
	if d == nil {
		return
	}
	if s.count(p, -len(p.keys), -p.items); p.spilled == nil {
		return
	}
	if out != nil && !p.removed {
		scratch := newGroups(s.aggregates).table
		p.eachSpilled(func(key string, head []byte) {
			if s.hasItems { // the head knows the parts
				scratch.clear(0)
				d.readRow(scratch, 0, d.read(head))
			}
			scratch.remove(out, name{key: key}.with(p.from), 0)
		})
	}
	space := p.spilled.space
	if p.spilled.records > fewRecords {
		spill.Check(space.Clear())
		return
	}
	spill.Check(space.Scan(nil, nil, func(key, _ []byte) bool { return space.Delete(key) == nil }))
}
