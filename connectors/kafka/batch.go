package kafka

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// batchMemory has the records of one Write, which would otherwise take four allocations each.
type batchMemory struct {
	encoded []kgo.Record
	sent    []kgo.Record // copies, because the library changes what it gets
	values  []byte       // never nil, because an empty message would then be a tombstone
}

var batchMemories = sync.Pool{New: func() any { return &batchMemory{values: []byte{}} }}

// resized returns n records, which have what was in them before.
func resized(records []kgo.Record, n int) []kgo.Record { return slices.Grow(records[:0], n)[:n] }

// BorrowsTuples tells the host that Write keeps nothing of its tuples.
func (*sink) BorrowsTuples() {}
