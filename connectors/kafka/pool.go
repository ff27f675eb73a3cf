package kafka

import (
	"math/bits"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recordPool reuses the arrays of fetched records, which are larger than most messages and full of pointers. It implements kgo.PoolRecords.
type recordPool struct {
	classes [bits.UintSize]sync.Pool // of *[]kgo.Record with a capacity of 1 << index
}

// fetchedRecords is shared by all consumers.
var fetchedRecords recordPool

// GetRecords returns an empty slice with a capacity of at least n.
func (p *recordPool) GetRecords(n int) []kgo.Record {
	class := bits.Len(uint(max(n, 1) - 1))
	if array, ok := p.classes[class].Get().(*[]kgo.Record); ok {
		return (*array)[:0]
	}
	return make([]kgo.Record, 0, 1<<class)
}

// PutRecords takes back a result of GetRecords.
func (p *recordPool) PutRecords(array []kgo.Record) {
	p.classes[bits.Len(uint(cap(array)))-1].Put(&array)
}
