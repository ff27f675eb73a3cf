package disk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/entrykey"
	"github.com/gstorm/gstorm/state"
)

// sorter sorts changes, of which a later one replaces an earlier one. What exceeds its memory goes to tables in scratch files.
type sorter struct {
	folder folder
	memory int

	runs     []*table
	sections map[sectionID]*unsorted
	last     *unsorted // got the last change; nil: none has
	blocks   [][]byte  // have the names and values of the changes in memory
	bytes    int       // of these, and of their references

	parts entrykey.Key
	value []byte
}

// unsorted has the changes of a section in memory.
type unsorted struct {
	id         sectionID
	prefix     []byte
	references []reference
}

// reference is the place of a change in sorter.blocks. Most comparisons only need the beginning of its name.
type reference struct {
	high, low uint64 // the first 16 bytes of the name, filled up with zeros
	block, at uint32
}

const (
	referenceBytes = 24
	sorterBlock    = 1 << 20
)

func newSorter(f folder, memory int) *sorter {
	return &sorter{folder: f, memory: memory, sections: map[sectionID]*unsorted{}}
}

// add adds a change, as state.Unpack gives it.
func (s *sorter) add(c *state.Change, key []byte) error {
	id, name, hash := sectionID{space: valueSpace, component: c.Component, state: c.State}, key, uint16(0)
	isOfQuery := c.State == "" && s.parts.Parse(key)
	if isOfQuery {
		id.format, id.table, name, hash = s.parts.Format, s.parts.Table, s.parts.Name, s.parts.Hash
	}
	if s.value = s.value[:0]; c.Value != nil {
		s.value = appendValue(s.value, c, isOfQuery)
	}
	s.put(id, name, hash)
	if id.isSearched() {
		s.sample(id, c, key)
	}
	if s.bytes < s.memory {
		return nil
	}
	return s.writeRun()
}

// sample adds a change to the sample of its section, if it belongs there.
func (s *sorter) sample(id sectionID, c *state.Change, key []byte) {
	hash := spill.SampleHash(c.State, box.View(key))
	if !spill.IsSampled(hash) {
		return
	}
	if s.value = s.value[:0]; c.Value != nil {
		s.value = binary.AppendUvarint(s.value, uint64(len(key)+len(c.Value)))
	}
	id.space = sampleSpace
	s.put(id, binary.BigEndian.AppendUint64(nil, hash), 0)
}

// put adds an entry with the field value. If that is empty, the entry deletes.
func (s *sorter) put(id sectionID, name []byte, hash uint16) {
	if s.last == nil || s.last.id != id {
		if s.last = s.sections[id]; s.last == nil {
			s.last = &unsorted{id: id, prefix: id.prefix()}
			s.sections[id] = s.last
		}
	}
	size := 2*binary.MaxVarintLen32 + 2 + len(name) + len(s.value)
	if n := len(s.blocks); n == 0 || cap(s.blocks[n-1])-len(s.blocks[n-1]) < size {
		s.blocks = append(s.blocks, make([]byte, 0, max(size, min(sorterBlock, s.memory))))
	}
	var beginning [16]byte
	copy(beginning[:], name)
	block, list := &s.blocks[len(s.blocks)-1], &s.last.references
	if len(*list) == cap(*list) { // append would grow a long list by a quarter, and so copy it five times over
		*list = slices.Grow(*list, len(*list))
	}
	*list = append(*list, reference{binary.BigEndian.Uint64(beginning[:]), binary.BigEndian.Uint64(beginning[8:]), uint32(len(s.blocks) - 1), uint32(len(*block))})
	before := len(*block)
	text := binary.LittleEndian.AppendUint16(append(binary.AppendUvarint(*block, uint64(len(name))), name...), hash)
	*block = append(binary.AppendUvarint(text, uint64(len(s.value))), s.value...)
	s.bytes += len(*block) - before + referenceBytes
}

// read returns the name and the hash of a change, and the text that begins with the length of its value.
func (s *sorter) read(r reference) (name []byte, hash uint16, rest []byte) {
	text := s.blocks[r.block][r.at:]
	length, size := binary.Uvarint(text)
	name, text = text[size:][:length], text[size:][length:]
	return name, binary.LittleEndian.Uint16(text), text[2:]
}

// compareKeys is compare for two changes of a section.
func (s *sorter) compareKeys(a, b reference) int {
	if a.high != b.high {
		return cmp.Compare(a.high, b.high)
	}
	if a.low != b.low {
		return cmp.Compare(a.low, b.low)
	}
	first, firstHash, _ := s.read(a)
	second, secondHash, _ := s.read(b)
	return cmp.Or(bytes.Compare(first, second), cmp.Compare(secondHash, firstHash))
}

// sortMemory returns a cursor for the changes in memory. It can only begin at the first one.
func (s *sorter) sortMemory() cursor {
	sections := slices.SortedFunc(maps.Values(s.sections), func(a, b *unsorted) int { return bytes.Compare(a.prefix, b.prefix) })
	for _, section := range sections {
		slices.SortFunc(section.references, func(a, b reference) int {
			if order := s.compareKeys(a, b); order != 0 {
				return order
			}
			return cmp.Or(cmp.Compare(a.block, b.block), cmp.Compare(a.at, b.at))
		})
	}
	return &memoryCursor{sorter: s, sections: sections}
}

// writeRun moves the changes in memory to a scratch file.
func (s *sorter) writeRun() error {
	scratch, err := s.folder.scratch()
	if err != nil {
		return err
	}
	p := &part{file: scratch}
	var run *table
	if err = writeTable(p, "", &merged{cursors: []cursor{s.sortMemory()}}, true); err == nil {
		run, err = openTable(p, s.folder.path("a temporary file"), 0, nil)
	}
	if err != nil {
		return errors.Join(err, scratch.Close())
	}
	s.runs, s.last, s.blocks, s.bytes = append(s.runs, run), nil, nil, 0
	clear(s.sections)
	return nil
}

// size estimates the bytes of a table with the changes.
func (s *sorter) size() int64 {
	size := int64(s.bytes)
	for _, run := range s.runs {
		size += run.size
	}
	return size
}

// after returns all changes, merged with some older tables.
func (s *sorter) after(older []*table) *merged {
	m := mergeTables(slices.Concat(older, s.runs))
	m.cursors = append(m.cursors, s.sortMemory())
	return m
}

func (s *sorter) close() {
	for _, run := range s.runs {
		_ = run.Close() // its content is no longer needed
	}
}

// memoryCursor passes the last change of each key in the sorted sections of a sorter.
type memoryCursor struct {
	sorter   *sorter
	sections []*unsorted
	passed   int // references of the first section
	current  entry
}

func (c *memoryCursor) seek([]byte) (*entry, error) { return c.next() }

func (c *memoryCursor) next() (*entry, error) {
	if len(c.sections) > 0 && c.passed == len(c.sections[0].references) {
		c.sections, c.passed = c.sections[1:], 0
	}
	if len(c.sections) == 0 {
		return nil, nil
	}
	section := c.sections[0]
	list := section.references
	for c.passed+1 < len(list) && c.sorter.compareKeys(list[c.passed], list[c.passed+1]) == 0 {
		c.passed++
	}
	name, hash, rest := c.sorter.read(list[c.passed])
	c.passed++
	length, size := binary.Uvarint(rest)
	key := append(append(c.current.key[:0], section.prefix...), name...)
	c.current = entry{key: key, value: rest[size:][:length], hash: hash, isDelete: length == 0}
	return &c.current, nil
}

func (c *memoryCursor) close() error { return nil }
