package stored

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
)

// keptBytes is the memory of a keptValue besides its key and value.
const keptBytes = 64

// Kept is what the last checkpoint has for a gstorm.Keeper, until its bolt is open. The zero value is empty.
type Kept struct {
	values  []keptValue
	memory  box.Slab[byte] // of values, which are freed together
	bytes   int64
	records uint64       // in space
	space   *spill.Space // nil: the bolt's state does not spill
}

type keptValue struct {
	key   string
	value json.RawMessage
}

// SpillTo lets Evict move the values to a disk.
func (k *Kept) SpillTo(d *spill.Disk) { k.space = d.NewSpace() }

// Add copies a value.
func (k *Kept) Add(key string, value json.RawMessage) {
	const block = 32 << 10
	if len(k.values) == cap(k.values) { // append would grow a long list by a quarter, and so copy it five times over
		k.values = slices.Grow(k.values, len(k.values))
	}
	own := k.memory.Take(len(value), block)
	copy(own, value)
	k.values, k.bytes = append(k.values, keptValue{key, own}), k.bytes+int64(keptBytes+len(key)+len(value))
}

// Len returns the number of values in memory.
func (k *Kept) Len() int { return len(k.values) }

// Resident implements spill.Holder.
func (k *Kept) Resident() (all, pending int64) { return k.bytes, 0 }

// Evict implements spill.Holder. It evicts all values, many in a record, because they are only read once.
func (k *Kept) Evict(float64) error {
	const recordBytes = 32 << 10
	var record []byte
	for i, v := range k.values {
		record = append(binary.AppendUvarint(record, uint64(len(v.key))), v.key...)
		record = append(binary.AppendUvarint(record, uint64(len(v.value))), v.value...)
		if len(record) >= recordBytes || i == len(k.values)-1 {
			if err := k.space.Set(binary.BigEndian.AppendUint64(nil, k.records), record); err != nil {
				return err
			}
			k.records, record = k.records+1, record[:0]
		}
	}
	k.values, k.bytes = nil, 0
	return nil
}

// Take calls f with each value in the order of Add, and forgets them. It stops at the first error. f may call Evict.
func (k *Kept) Take(f func(key string, value json.RawMessage) error) (err error) {
	if !k.space.Used() {
		values := k.values
		k.values, k.bytes = nil, 0
		for i := 0; i < len(values) && err == nil; i++ {
			err, values[i] = f(values[i].key, values[i].value), keptValue{}
		}
		return err
	}
	if err := k.Evict(1); err != nil { // the bolt needs the memory
		return err
	}
	failed := k.space.Scan(nil, nil, func(_, record []byte) bool {
		next := func() (text []byte) {
			length, n := binary.Uvarint(record)
			text, record = record[n:n+int(length)], record[n+int(length):]
			return text
		}
		for len(record) > 0 && err == nil {
			err = f(string(next()), bytes.Clone(next()))
		}
		return err == nil
	})
	return cmp.Or(err, failed, k.space.Clear())
}
