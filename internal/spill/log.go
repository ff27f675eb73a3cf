package spill

import (
	"bytes"
	"encoding/binary"
)

// logRecordBytes is how much a Log collects for one write.
const logRecordBytes = 32 << 10

// Log is a list of keys and values on a Disk that is read once, in order. Only one goroutine may use it at a time. Its methods panic as Check does.
type Log struct {
	space   *Space
	records int64
	last    []byte // not written yet
	bytes   int64
}

// NewLog returns an empty log.
func (d *Disk) NewLog() *Log { return &Log{space: d.NewSpace()} }

// Bytes returns the size of the keys and values.
func (l *Log) Bytes() int64 { return l.bytes }

// Add copies a key and a value to the end.
func (l *Log) Add(key string, value []byte) {
	l.last = append(binary.AppendUvarint(l.last, uint64(len(key))), key...)
	l.last = append(binary.AppendUvarint(l.last, uint64(len(value))), value...)
	if l.bytes += int64(len(key) + len(value)); len(l.last) >= logRecordBytes {
		Check(l.space.Set(AppendInt(nil, l.records), l.last))
		l.records, l.last = l.records+1, l.last[:0]
	}
}

// Take calls f with each key and value, and empties the log. An empty value is nil. f may keep its arguments, and must not call l.
func (l *Log) Take(f func(key string, value []byte)) {
	each := func(_, record []byte) bool {
		next := func() (text []byte) {
			length, n := binary.Uvarint(record)
			if text, record = record[n:n+int(length)], record[n+int(length):]; length == 0 {
				return nil
			}
			return text
		}
		for len(record) > 0 {
			f(string(next()), bytes.Clone(next()))
		}
		return true
	}
	if l.space.Used() {
		Check(l.space.Scan(nil, nil, each))
		Check(l.space.Clear())
	}
	each(nil, l.last)
	l.last, l.bytes = l.last[:0], 0
}
