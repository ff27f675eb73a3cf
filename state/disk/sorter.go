package disk

import (
	"bytes"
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
	blocks   blocks    // have the changes in memory
	bytes    int       // of these, and of their references
	spare    blocks    // of the last run

	entries, deletes int // that were added, also those that a later one has replaced

	outboxes map[[2]string]*heldChange // by component and key
	held     int                       // bytes of their memory

	parts entrykey.Key
	value []byte
}

// unsorted has the changes of a section in memory.
type unsorted struct {
	id         sectionID
	prefix     []byte
	references []reference
}

const (
	sorterBlock = 1 << 20
	// largeOutbox is the size from which an outbox is held back, see sorter.add.
	largeOutbox = 4 << 10
)

// heldChange is a copy of a change that a later one will probably replace.
type heldChange struct {
	state.Change
	isSet  bool   // otherwise a later change has replaced it
	memory []byte // of its value
}

func newSorter(f folder, memory int) *sorter {
	return &sorter{folder: f, memory: memory, sections: map[sectionID]*unsorted{}, outboxes: map[[2]string]*heldChange{}}
}

// add adds a change, as state.Unpack gives it. Each commit replaces the outbox of a busy sink, so the logs can be mostly outboxes that no longer
// count. Only the last of each is sorted.
func (s *sorter) add(c *state.Change, key []byte) error {
	if c.State != state.Outbox {
		return s.addNow(c, key)
	}
	name := [2]string{c.Component, string(key)}
	held := s.outboxes[name]
	if len(c.Value) < largeOutbox {
		if held != nil {
			held.isSet = false
		}
		return s.addNow(c, key)
	}
	if held == nil {
		held = &heldChange{}
		s.outboxes[name] = held
	}
	if cap(held.memory) < len(c.Value) {
		s.held -= cap(held.memory)
		held.memory = box.Room(len(c.Value) + len(c.Value)/4) // the next one may be a little larger
		s.held += cap(held.memory)
	}
	held.Change, held.isSet = *c, true
	if held.Value = append(held.memory[:0], c.Value...); s.held < s.memory {
		return nil
	}
	return s.addHeld()
}

// addHeld adds the changes that add has held back. It has to follow the last change.
func (s *sorter) addHeld() error {
	for name, held := range s.outboxes {
		if !held.isSet {
			continue
		}
		if err := s.addNow(&held.Change, box.Bytes(name[1])); err != nil {
			return err
		}
	}
	clear(s.outboxes)
	s.held = 0
	return nil
}

func (s *sorter) addNow(c *state.Change, key []byte) error {
	id, name, hash := sectionID{space: valueSpace, component: c.Component, state: c.State}, key, uint16(0)
	isOfQuery := c.State == "" && s.parts.Parse(key)
	if isOfQuery {
		id.format, id.table, name, hash = s.parts.Format, s.parts.Table, s.parts.Name, s.parts.Hash
	}
	if s.value, s.entries = s.value[:0], s.entries+1; c.Value != nil {
		s.value = appendValue(s.value, c, isOfQuery)
	} else {
		s.deletes++
	}
	s.put(id, name, hash)
	s.sample(id, c, key)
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
		s.value = binary.AppendVarint(binary.AppendUvarint(s.value, uint64(len(key)+len(c.Value))), c.Written)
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
		s.blocks = append(s.blocks, s.newBlock(size))
	}
	block, list := &s.blocks[len(s.blocks)-1], &s.last.references
	if len(*list) == cap(*list) { // append would grow a long list by a quarter, and so copy it five times over
		*list = slices.Grow(*list, len(*list))
	}
	*list = append(*list, reference{fragmentOf(name), uint32(len(s.blocks) - 1), uint32(len(*block))})
	before := len(*block)
	text := binary.LittleEndian.AppendUint16(append(binary.AppendUvarint(*block, uint64(len(name))), name...), hash)
	*block = append(binary.AppendUvarint(text, uint64(len(s.value))), s.value...)
	s.bytes += len(*block) - before + referenceBytes
}

// newBlock returns an empty block with room for some bytes.
func (s *sorter) newBlock(size int) []byte {
	if last := len(s.spare) - 1; last >= 0 && cap(s.spare[last]) >= size {
		block := s.spare[last]
		s.spare = s.spare[:last]
		return block[:0]
	}
	return box.Room(max(size, min(sorterBlock, s.memory)))
}

// sortMemory returns a cursor for the changes in memory. It can only begin at the first one.
func (s *sorter) sortMemory() cursor {
	sections := slices.SortedFunc(maps.Values(s.sections), func(a, b *unsorted) int { return bytes.Compare(a.prefix, b.prefix) })
	var scratch []reference
	for _, section := range sections {
		scratch = slices.Grow(scratch, len(section.references))
		s.blocks.sort(section.references, scratch[:len(section.references)], 0)
	}
	return &memoryCursor{blocks: s.blocks, sections: sections}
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
	s.runs, s.last, s.spare, s.blocks, s.bytes = append(s.runs, run), nil, s.blocks, nil, 0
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
	blocks   blocks
	sections []*unsorted
	passed   int // references of the first section
	fetched  int // of these, see blocks.fetch
	current  entry
}

func (c *memoryCursor) seek([]byte) (*entry, error) { return c.next() }

func (c *memoryCursor) next() (*entry, error) {
	if len(c.sections) > 0 && c.passed == len(c.sections[0].references) {
		c.sections, c.passed, c.fetched = c.sections[1:], 0, 0
	}
	if len(c.sections) == 0 {
		return nil, nil
	}
	section := c.sections[0]
	list := section.references
	if c.passed+1 >= c.fetched {
		c.fetched = min(c.passed+fetchedAtOnce, len(list))
		c.blocks.fetch(list[c.passed:c.fetched])
	}
	for c.passed+1 < len(list) && c.blocks.compare(list[c.passed], list[c.passed+1]) == 0 {
		c.passed++
	}
	name, hash, rest := c.blocks.read(list[c.passed])
	c.passed++
	length, size := binary.Uvarint(rest)
	key := append(append(c.current.key[:0], section.prefix...), name...)
	c.current = entry{key: key, value: rest[size:][:length], hash: hash, isDelete: length == 0}
	return &c.current, nil
}

func (c *memoryCursor) close() error { return nil }
