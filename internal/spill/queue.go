package spill

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
)

// The most that a Queue reads ahead.
const (
	aheadRecords = 256
	aheadBytes   = 64 << 10
)

// Queue is a priority queue on a Disk, with the lowest key first. Only one goroutine may use it at a time. Its methods panic as Check does.
type Queue struct {
	space *Space
	n     int
	ahead []record // all records below next, in order
	next  []byte   // scans begin here, and so never pass the tombstones of removed records
}

type record struct{ key, value []byte }

// NewQueue returns an empty queue.
func (d *Disk) NewQueue() *Queue { return &Queue{space: d.NewSpace()} }

// Len returns the number of records.
func (q *Queue) Len() int { return q.n }

// Push adds a record whose key the queue does not have. The value may be empty. It keeps neither argument.
func (q *Queue) Push(key, value []byte) {
	Check(q.space.Set(key, append(value[:len(value):len(value)], 0))) // a Store has no empty values
	q.n++
	if bytes.Compare(key, q.next) >= 0 {
		return
	}
	i, _ := q.find(key)
	if q.ahead = slices.Insert(q.ahead, i, record{bytes.Clone(key), bytes.Clone(value)}); len(q.ahead) > 2*aheadRecords {
		q.next = q.ahead[aheadRecords].key
		q.ahead = slices.Delete(q.ahead, aheadRecords, len(q.ahead))
	}
}

func (q *Queue) find(key []byte) (at int, found bool) {
	return slices.BinarySearchFunc(q.ahead, key, func(r record, key []byte) int { return bytes.Compare(r.key, key) })
}

// First returns the record with the lowest key, which the caller must not change; nil: the queue is empty.
func (q *Queue) First() (key, value []byte) {
	if q.n == 0 {
		return nil, nil
	}
	if len(q.ahead) == 0 {
		size := 0
		Check(q.space.Scan(q.next, nil, func(key, value []byte) bool {
			both := slices.Concat(key, value[:len(value)-1])
			q.ahead, size = append(q.ahead, record{both[:len(key):len(key)], both[len(key):]}), size+len(both)
			return len(q.ahead) < min(q.n, aheadRecords) && size < aheadBytes
		}))
		if len(q.ahead) == 0 {
			Check(q.space.Fail(errors.New("a record is missing")))
		}
		q.next = append(q.ahead[len(q.ahead)-1].key, 0)
	}
	return q.ahead[0].key, q.ahead[0].value
}

// Pop is First, but removes the record.
func (q *Queue) Pop() (key, value []byte) {
	if key, value = q.First(); key != nil {
		Check(q.space.Delete(key))
		q.n, q.ahead[0], q.ahead = q.n-1, record{}, q.ahead[1:]
	}
	return key, value
}

// Remove removes a record that the queue has.
func (q *Queue) Remove(key []byte) {
	Check(q.space.Delete(key))
	q.n--
	if i, found := q.find(key); found {
		q.ahead = slices.Delete(q.ahead, i, i+1)
	}
}

// AppendInt appends 8 bytes whose order is that of the numbers.
func AppendInt(key []byte, n int64) []byte {
	return binary.BigEndian.AppendUint64(key, uint64(n)^1<<63)
}

// Int returns the number at the start of a key, which AppendInt has written.
func Int(key []byte) int64 { return int64(binary.BigEndian.Uint64(key) ^ 1<<63) }

// AppendText appends a text so that no other one begins with it. Shorter texts sort first.
func AppendText(key []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint32(key, uint32(len(text))), text...)
}

// Text returns the text at the start of a key, which AppendText has written, and the rest of the key.
func Text(key []byte) (text string, rest []byte) {
	end := 4 + binary.BigEndian.Uint32(key)
	return string(key[4:end]), key[end:]
}
