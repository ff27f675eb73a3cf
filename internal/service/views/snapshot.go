package views

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"strings"

	"github.com/google/btree"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/collection"
	"github.com/gstorm/gstorm/state"
)

const (
	// degree of the trees: larger nodes are copied more often than necessary, smaller ones need more memory.
	degree = 32
	// itemBytes is the memory of an item besides its texts, in nodes that are partly filled.
	itemBytes = 170
)

// snapshot is a state that does not change once readers have it. An item in memory hides the one on disk; without a value it is deleted.
type snapshot struct {
	number uint64 // of the commit
	items  *btree.BTreeG[item]
	bytes  int64       // of items
	disk   spill.Store // nil: nothing has spilled
}

type item struct {
	key, state string // as in state.Change
	value      json.RawMessage
	written    int64

	// For an entry of a collection, key and state are those of the collection.
	kind     collection.Kind
	position int64
}

// newItem returns a stored value with a copy of its text.
func newItem(c *state.Change, key string) item {
	i := item{key: key, state: c.State, value: append(json.RawMessage(nil), c.Value...), written: c.Written}
	if e, ok := state.EntryOf(c.State, key); ok {
		i.key, i.state, i.kind, i.position = e.Key, e.State, e.Kind, e.Position
	}
	return i
}

// less sorts by key without the bracket at the end, so that a key comes just before those that begin with its values: [7], [7,1], [70].
func (i item) less(other item) bool {
	if i.key != other.key {
		return strings.TrimSuffix(i.key, "]") < strings.TrimSuffix(other.key, "]")
	}
	return cmp.Or(cmp.Compare(i.state, other.state), cmp.Compare(i.kind, other.kind), cmp.Compare(i.position, other.position)) < 0
}

func (i item) size() int64 { return int64(itemBytes + len(i.key) + len(i.value)) }

// appendName appends the key of the item on disk, which sorts as less does: JSON has no zero byte.
func (i item) appendName(dst []byte) []byte {
	for _, text := range []string{strings.TrimSuffix(i.key, "]"), i.state, string(i.kind)} {
		dst = append(append(dst, text...), 0)
	}
	return spill.AppendInt(dst, i.position)
}

// appendRecord appends the value of the item on disk.
func (i item) appendRecord(dst []byte) []byte {
	bracket := byte(0)
	if strings.HasSuffix(i.key, "]") {
		bracket = 1
	}
	return append(binary.AppendVarint(append(dst, bracket), i.written), i.value...)
}

// itemOf returns a copy of an item on disk.
func itemOf(name, record []byte) item {
	key, rest, _ := strings.Cut(string(name[:len(name)-9]), "\x00")
	kind := strings.LastIndexByte(rest, 0)
	written, n := binary.Varint(record[1:])
	return item{key: key + "]"[:record[0]], state: rest[:kind], kind: collection.Kind(rest[kind+1:]), position: spill.Int(name[len(name)-8:]),
		written: written, value: bytes.Clone(record[1+n:])}
}

// put adds, replaces or deletes an item.
func (s *snapshot) put(i item) {
	var before item
	var had bool
	if i.value == nil && s.disk == nil {
		before, had = s.items.Delete(i)
	} else {
		before, had = s.items.ReplaceOrInsert(i)
		s.bytes += i.size()
	}
	if had {
		s.bytes -= before.size()
	}
}

// ascend visits the items from one on whose keys begin with a text, in order, while visit returns true.
func (s *snapshot) ascend(first item, begin string, visit func(item) bool) (err error) {
	more := true
	each := func(i item) bool {
		more = strings.HasPrefix(i.key, begin) && (i.value == nil || visit(i))
		return more
	}
	if s.disk != nil {
		from, to := first.appendName(nil), append([]byte(begin), 0xff) // no text in UTF-8 has this byte
		if bytes.Compare(from, to) > 0 {
			return nil
		}
		err = s.disk.Scan(from, to, func(name, record []byte) bool {
			i := itemOf(name, record)
			if s.items.AscendRange(first, i, each); more {
				if newer, ok := s.items.Get(i); ok {
					i = newer
				}
				each(i)
			}
			first = i
			first.position++
			return more
		})
	}
	if more && err == nil {
		s.items.AscendGreaterOrEqual(first, each)
	}
	return err
}
