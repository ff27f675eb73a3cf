package state

import (
	"bytes"
	"encoding/json"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
)

// This file loads the values of a state that is read in place before an access needs them; see spill.Unread.

// ReadInPlace adds the stored values of a share to those that were loaded. It follows SpillTo, whose disk gets the errors. No sweep finds
// a value that has expired until it is loaded.
func (v *Values) ReadInPlace(share spill.Share) {
	var err error
	v.unread, err = spill.NewUnread(share, func(e *spill.Entry, _ bool) {
		i := v.add(v.hashOf(e.Key))
		v.setEither(i, e.Key, e.Row, nil)
		v.at(i).written = e.Written
	})
	_ = v.spilled.space.Fail(err) // the disk keeps the error
}

// Unread estimates the number of values that are read in place, and not loaded yet.
func (t *Table) Unread() (n int) {
	for _, v := range t.states {
		n += v.unread.Len()
	}
	return n
}

// loadUnread returns the entry of a key that is not in memory, once its stored value is loaded; none if it has no unread one.
func (v *Values) loadUnread(key []byte) uint32 {
	if v.unread.IsEmpty() {
		return none
	}
	_ = v.spilled.space.Fail(v.unread.LoadKey(box.View(key))) // the disk keeps the error
	i, _ := v.find(key)
	return i
}

// peekUnread returns the unread value of a key; nil: there is none, or it has expired.
func (v *Values) peekUnread(key []byte, now int64) (value json.RawMessage) {
	if v.unread.IsEmpty() {
		return nil
	}
	err := v.unread.Peek(box.View(key), func(e *spill.Entry) {
		if !v.ended(&entry{written: e.Written}, now) {
			value = bytes.Clone(e.Row)
		}
	})
	_ = v.spilled.space.Fail(err) // the disk keeps the error
	return value
}
