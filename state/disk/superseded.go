package disk

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/gstorm/gstorm/state"
)

const (
	// partitions is the number of parts into which the keys are divided. Only the keys of one part are in memory at a time.
	partitions = 256
	// noteSize is the size of the note of a change: its id and its number.
	noteSize = 24
	// blockSize is how many bytes of notes a partition has in memory before it writes them to the scratch file.
	blockSize = 512 * noteSize
)

// superseded has a bit for each change in the files of a state, which is set if a later change has the same key. Changes are numbered from
// 0, those of the logs first.
type superseded struct {
	bits   []uint64
	inLogs uint64 // number of changes in the logs
}

func (s *superseded) has(change uint64) bool {
	return change/64 < uint64(len(s.bits)) && s.bits[change/64]&(1<<(change%64)) != 0
}

func (s *superseded) set(change uint64) { s.bits[change/64] |= 1 << (change % 64) }

// findSuperseded reads all files. It partitions the keys on disk, as a hash join does, because the state can be larger than memory.
func (c *contents) findSuperseded() (*superseded, error) {
	n, b := &notes{folder: c.folder}, cmp.Or(c.buffer, new(buffer))
	defer n.close()
	note := func(change *state.Change, key []byte) error {
		n.add(c.hash.id(change, key))
		return nil
	}
	for _, log := range c.logs {
		if err := c.scan(log, b, note, func([]byte) {}); err != nil {
			return nil, err
		}
	}
	s := &superseded{inLogs: n.count}
	if c.base != nil && s.inLogs > 0 {
		if err := c.scan(c.base, b, note, func([]byte) {}); err != nil {
			return nil, err
		}
	}
	if len(c.tables) > 0 && s.inLogs > 0 {
		if err := scanTables(c.tables, &decoder{}, note, nil); err != nil {
			return nil, err
		}
	}
	s.bits = make([]uint64, n.count/64+1)
	latest := map[id]uint64{}
	for p := range partitions {
		clear(latest)
		if err := n.each(p, func(key id, change uint64) {
			before, known := latest[key]
			switch {
			case change < s.inLogs:
				if latest[key] = change; known {
					s.set(before)
				}
			case known:
				s.set(change)
			}
		}); err != nil {
			return nil, fmt.Errorf("read a temporary file for %s: %w", c.folder.path(""), err)
		}
	}
	return s, nil
}

// notes has the id and the number of each change, by partition. If the scratch file can't be written they stay in memory, so that a state on a
// full disk can still be read.
type notes struct {
	folder  folder
	count   uint64
	file    file // nil: no block was written
	size    int64
	failed  bool
	written [partitions][]int64 // where the blocks are in file
	rest    [partitions][]byte
}

// add notes the next change.
func (n *notes) add(key id) {
	p, order := key[0]%partitions, binary.LittleEndian
	n.rest[p] = order.AppendUint64(order.AppendUint64(order.AppendUint64(n.rest[p], key[0]), key[1]), n.count)
	if n.count++; len(n.rest[p]) < blockSize || n.failed {
		return
	}
	var err error
	if n.file == nil {
		n.file, err = n.folder.scratch()
	}
	if err == nil {
		_, err = n.file.WriteAt(n.rest[p], n.size)
	}
	if n.failed = err != nil; !n.failed {
		n.written[p], n.rest[p], n.size = append(n.written[p], n.size), n.rest[p][:0], n.size+blockSize
	}
}

// each calls f with the notes of a partition, in the order of add.
func (n *notes) each(p int, f func(key id, change uint64)) error {
	visit := func(text []byte) {
		for order := binary.LittleEndian; len(text) > 0; text = text[noteSize:] {
			f(id{order.Uint64(text), order.Uint64(text[8:])}, order.Uint64(text[16:]))
		}
	}
	block := make([]byte, min(n.size, blockSize))
	for _, at := range n.written[p] {
		if read, err := n.file.ReadAt(block, at); read < len(block) {
			return err
		}
		visit(block)
	}
	visit(n.rest[p])
	return nil
}

func (n *notes) close() {
	if n.file != nil {
		_ = n.file.Close() // its content is no longer needed
	}
}
