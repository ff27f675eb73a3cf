package keyed

import (
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// A scan of the disk that finds nothing costs as much as others, and most rows of a join have no partner yet. So a table with partitions keeps a
// Bloom filter of those that have spilled. Nothing can be removed from it, so it is made again from the disk when it is full.

const (
	// smallestFilter is in bytes. A filter is full with one key for each byte.
	smallestFilter = 4 << 10
	// filterRoom is how many times its keys a new filter can take, and filterShare the part of the memory for entries that it may use.
	filterRoom, filterShare = 4, 16
)

// partitionFilter knows which partitions of a table have no record on disk.
type partitionFilter struct {
	columns int
	filter  *spill.Filter
	bytes   int64
	room    int64 // for more keys
}

func newPartitionFilter(columns int) *partitionFilter {
	return &partitionFilter{columns: columns, filter: spill.NewFilter(smallestFilter), bytes: smallestFilter, room: smallestFilter}
}

func (p *partitionFilter) partitionOf(key string) []byte {
	return box.Bytes(key[:value.KeysLength(key, p.columns)])
}

// mayHaveSpilled returns false only if no key with a prefix is on disk. The table must have spilled.
func (t *Table) mayHaveSpilled(prefix string) bool {
	p := t.partitions
	if p == nil || prefix == "" {
		return true
	}
	return p.filter.MayHave(p.partitionOf(prefix))
}

// notePartition is called with the key of each record after it was written.
func (t *Table) notePartition(key string) error {
	p := t.partitions
	if p == nil {
		return nil
	}
	p.filter.Add(p.partitionOf(key))
	if p.room--; p.room > 0 {
		return nil
	}
	records := int64(t.spilled.only)
	bytes := max(smallestFilter, min(filterRoom*records, t.Store.disk.Resident()/filterShare))
	if isWorthAScan := 2*records <= bytes; !isWorthAScan {
		p.room = p.bytes
		return nil
	}
	p.filter, p.bytes, p.room = spill.NewFilter(bytes), bytes, bytes-records
	return t.spilled.space.Scan(nil, nil, func(key, _ []byte) bool {
		p.filter.Add(p.partitionOf(box.View(key)))
		return true
	})
}
