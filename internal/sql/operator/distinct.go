package operator

import (
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// shareValues has several calls with DISTINCT keep a value once, with a bit for each call that has seen it. They often count the same
// column with different filters. It is only for values that are never retracted or deleted.
func (a *Aggregates) shareValues() {
	bits, sharing := make([]int64, len(a.List)), 0
	for i, call := range a.List {
		if call.Distinct && sharing < 63 {
			bits[i] = 1 << sharing
			sharing++
		}
	}
	if sharing > 1 {
		a.seen, a.bits = a.Values.store.NewTable(), bits
		a.seen.hashed = newHashed(wholeKeys)
	}
}

// countsOnce counts a value of DISTINCT, and reports whether it is the first one added or the last one retracted.
func (a *Aggregates) countsOnce(in *input) bool {
	switch {
	case a.Retracts:
		return a.Values.Count(string(a.ownKey(in)), value.Row{}, in.sign) == int64(max(in.sign, 0))
	case a.Values.size() > 0 && a.Values.find(a.ownKey(in)) != nil: // state of the older form also has the values of sharing calls there
		return false
	case a.seen != nil && a.bits[in.number] != 0:
		return a.seesFirst(in, a.bits[in.number])
	}
	a.Values.Put(string(a.ownKey(in)), once)
	return true
}

// seesFirst notes that a call which shares has seen a value, and reports whether it had not before.
func (a *Aggregates) seesFirst(in *input, bit int64) bool {
	if a.recent == nil || !box.Same(a.recentValue, in.value) {
		a.key = value.AppendKey(append(a.key[:0], in.group...), in.value)
		a.recent, a.recentValue = a.seen.find(a.key), in.value
	}
	e := a.recent
	if e == nil {
		a.recent = newSeen(a.key, bit)
		a.seen.put(a.recent.key, a.recent)
		return true
	}
	bits := &e.value()[0]
	if (*bits).(int64)&bit != 0 {
		return false
	}
	a.seen.note(e)
	a.seen.store.assign(bits, (*bits).(int64)|bit)
	return true
}

// newSeen returns an entry of Aggregates.seen. With a short key it is one object, so that finding it is one cache miss.
func newSeen(key []byte, bits int64) *entry {
	const shortKey = 48
	if len(key) > shortKey {
		return &entry{key: string(key), row: value.Row{bits}}
	}
	all := new(struct {
		entry entry
		row   [1]any
		key   [shortKey]byte
	})
	all.row[0] = bits
	all.entry = entry{key: box.String(all.key[:len(key)], key), row: all.row[:]}
	return &all.entry
}

// ownKey returns the key of a value in Values. It is valid until the next one is made.
func (a *Aggregates) ownKey(in *input) []byte {
	a.key = value.AppendKey(append(append(a.key[:0], in.group...), in.number, 'd'), in.value)
	return a.key
}

// once is the entry of a multiset for a value that is only in its key.
var once = value.Row{int64(1), value.Row{}}
