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

// Scan visits the keys from from on in their order, while visit returns true.
func (s *Space) Scan(from []byte, visit func(key, value []byte) bool) error {
	return s.do(func(store Store) error {
		return store.Scan(slices.Clone(s.full(from)), binary.BigEndian.AppendUint32(nil, s.number+1), func(key, value []byte) bool {
			return visit(key[prefixSize:], value)
		})
	})
}
