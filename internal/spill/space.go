package spill

import (
	"encoding/binary"
	"slices"
)

// Space is a part of a Disk with keys of its own. Only one goroutine may use it at a time. Its methods are those of Store. A space that was never
// written does not touch the store.
type Space struct {
	disk   *Disk
	number uint32
	used   bool
	key    []byte // scratch memory
}

// NewSpace returns an empty space.
func (d *Disk) NewSpace() *Space { return &Space{disk: d, number: d.spaces.Add(1)} }

// Used reports whether the space was ever written. It returns false for nil.
func (s *Space) Used() bool { return s != nil && s.used }

// Fail is Disk.Fail.
func (s *Space) Fail(err error) error { return s.disk.Fail(err) }

const prefixSize = 4

func (s *Space) full(key []byte) []byte {
	s.key = append(binary.BigEndian.AppendUint32(s.key[:0], s.number), key...)
	return s.key
}

// do calls f with the store, if the space is used.
func (s *Space) do(f func(Store) error) error {
	if !s.used {
		return s.disk.Err()
	}
	store, err := s.disk.open()
	if err != nil {
		return err
	}
	return s.disk.Fail(f(store))
}

// Get returns a copy of the value of a key; nil: there is none.
func (s *Space) Get(key []byte) (value []byte, err error) {
	err = s.do(func(store Store) (err error) {
		value, err = store.Get(s.full(key))
		return err
	})
	return value, err
}

// Set writes a value, which is not empty.
func (s *Space) Set(key, value []byte) error {
	s.used = true
	return s.do(func(store Store) error { return store.Set(s.full(key), value) })
}

// Delete deletes a key, if it exists.
func (s *Space) Delete(key []byte) error {
	return s.do(func(store Store) error { return store.Delete(s.full(key)) })
}

// bounds returns a range of the store. If to is nil, it ends with the space.
func (s *Space) bounds(from, to []byte) (lower, upper []byte) {
	if upper = binary.BigEndian.AppendUint32(nil, s.number+1); to != nil {
		upper = slices.Clone(s.full(to))
	}
	return slices.Clone(s.full(from)), upper
}

// Scan visits the keys from from on and below to in their order, while visit returns true. If to is nil, there is no upper bound.
func (s *Space) Scan(from, to []byte, visit func(key, value []byte) bool) error {
	return s.do(func(store Store) error {
		lower, upper := s.bounds(from, to)
		return store.Scan(lower, upper, func(key, value []byte) bool { return visit(key[prefixSize:], value) })
	})
}

// Last returns the highest key from from on and below to, and its value; nil: there is none.
func (s *Space) Last(from, to []byte) (key, value []byte, err error) {
	err = s.do(func(store Store) (err error) {
		if key, value, err = store.Last(s.bounds(from, to)); value != nil {
			key = key[prefixSize:]
		}
		return err
	})
	return key, value, err
}

// Clear deletes all keys. The space then counts as never written.
func (s *Space) Clear() error {
	err := s.do(func(store Store) error { return store.DeleteRange(s.bounds(nil, nil)) })
	s.used = false
	return err
}
