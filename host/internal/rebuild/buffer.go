package rebuild

import (
	"encoding/json"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// chunkBytes is the size from which on a chunk of a buffer takes no more records.
const chunkBytes = 32 << 10

// buffer is the policy of plan.Buffer: a queue of records, in numbered chunks.
type buffer struct {
	relay
	entry       plan.Entry
	chunks      *store
	first, next int64  // the numbers of the oldest chunk and of tail
	tail        []byte // not in chunks yet

	due     atomic.Bool  // the branch may get its tuples
	tuples  atomic.Int64 // that are stored
	hasSent atomic.Bool  // this run has released some of them
}

func newBuffer(entry plan.Entry) *buffer {
	b := &buffer{entry: entry, chunks: newStore("chunk")}
	b.stores = []*store{b.chunks}
	return b
}

func (b *buffer) keep(t *gstorm.Tuple, l *acker.Lineage) (_ bool, err error) {
	if b.open.Load() {
		return false, nil
	}
	b.tuples.Add(1)
	b.tail, err = appendRecord(b.tail, t, l)
	if len(b.tail) >= chunkBytes {
		b.endChunk()
	}
	return true, err
}

func (b *buffer) endChunk() {
	if len(b.tail) > 0 {
		b.chunks.put(strconv.AppendInt(nil, b.next, 10), b.tail)
		b.next++
		b.tail = b.tail[:0]
	}
}

func (b *buffer) release() (bool, error) {
	if !b.due.Load() {
		return false, nil
	}
	if b.first == b.next {
		b.endChunk()
	}
	key := strconv.FormatInt(b.first, 10)
	if b.first < b.next {
		records := b.chunks.get(key)
		if records == nil {
			return false, errDamaged
		}
		b.chunks.remove(key)
		b.first++
		var at int64
		if b.entry.Untimed { // the history has got later times than these tuples had
			at = time.Now().UnixMilli()
		}
		b.hasSent.Store(true)
		n, err := b.send(records, at)
		if err != nil {
			return false, err
		}
		b.tuples.Add(int64(-n))
	}
	b.open.Store(b.first == b.next && len(b.tail) == 0)
	return !b.open.Load(), nil
}

// SaveState implements gstorm.Keeper.
func (b *buffer) SaveState(put func(key string, value json.RawMessage)) error {
	b.endChunk()
	b.chunks.save(put)
	return nil
}

// RestoreState implements gstorm.Keeper.
func (b *buffer) RestoreState(stored string, value json.RawMessage) error {
	key, err := b.chunks.restore(stored, value)
	if err != nil {
		return err
	}
	number, err := strconv.ParseInt(key, 10, 64)
	if err != nil {
		return errDamaged
	}
	if b.first == b.next || number < b.first {
		b.first = number
	}
	b.next = max(b.next, number+1)
	for records := b.chunks.get(key); len(records) > 0; b.tuples.Add(1) {
		if _, _, records, err = readRecord(records); err != nil {
			return err
		}
	}
	return nil
}

// tap is the policy of plan.Tap: a buffer that drops all tuples after the cut, because the time of the copy ends there.
type tap struct{ *buffer }

func newTap(e plan.Edge) tap {
	return tap{newBuffer(plan.Entry{Edge: e, Replayed: true, Table: true, Versions: true})}
}

func (p tap) keep(t *gstorm.Tuple, l *acker.Lineage) (bool, error) {
	if p.rebuild.Phase() > plan.Replaying {
		return true, nil
	}
	return p.buffer.keep(t, l)
}
