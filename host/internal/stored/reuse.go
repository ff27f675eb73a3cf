package stored

import (
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/box"
)

// A busy sink's lists would be most of a worker's garbage, and each collection marks all state.
var recycled, lent sync.Pool // of *List and of *tuples

// Recycle lets NewList use the memory of the list again. Nobody may use it or its tuples afterwards.
func (l *List) Recycle() {
	l.data = box.Recycled(l.data, box.PoisonByte)
	l.reset()
	recycled.Put(l)
}

// reusable returns an empty list whose memory suits a size, or nil. Outboxes limit only the bytes that are used, so it is not much larger.
func reusable(s Size) *List {
	l, _ := recycled.Get().(*List)
	if l == nil || cap(l.data) < s.data || cap(l.data) > 2*s.data {
		return nil
	}
	return l
}

// tuples is the memory of the result of List.Tuples.
type tuples struct {
	store []gstorm.Tuple
	list  []*gstorm.Tuple
}

func (m *tuples) of(l *List) []*gstorm.Tuple {
	if len(m.store) < l.Len() || m.list == nil {
		m.store, m.list = make([]gstorm.Tuple, l.Len()), make([]*gstorm.Tuple, l.Len())
	}
	for i, r := range l.rows {
		t, k := &m.store[i], &l.kinds[r.kind]
		*t = gstorm.Tuple{Source: l.sources[k.source]}
		m.list[i] = t
		if k.packed {
			t.Packed = l.bytes(i)
		} else {
			t.JSON = l.bytes(i)
		}
	}
	return m.list[:l.Len()]
}

// Lend calls use with what Tuples returns. The tuples are only valid during the call.
func (l *List) Lend(use func([]*gstorm.Tuple) error) error {
	m, _ := lent.Get().(*tuples)
	if m == nil {
		m = new(tuples)
	}
	defer lent.Put(m)
	return use(m.of(l))
}
