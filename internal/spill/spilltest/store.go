// Package spilltest has a spill.Store in memory, which can fail.
package spilltest

import (
	"bytes"
	"sync"

	"github.com/tidwall/btree"

	"github.com/gstorm/gstorm/internal/spill"
)

// Store is a spill.Store in memory. The zero value is empty.
type Store struct {
	mu            sync.Mutex
	values        btree.Map[string, []byte]
	reads, writes int
	broken, full  error
}

// Options returns options that open s.
func (s *Store) Options(budget int64) *spill.Options {
	return &spill.Options{Budget: budget, Open: func(int64) (spill.Store, error) { return s, nil }}
}

// Disk returns a disk on s.
func (s *Store) Disk() *spill.Disk { return spill.NewDisk(*s.Options(1), func(error) {}) }

// Break makes all reads return an error; nil ends that.
func (s *Store) Break(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken = err
}

// Fill makes Busy report a full disk; nil ends that.
func (s *Store) Fill(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.full = err
}

// Counts returns the numbers of keys, of reads that have found one, and of writes.
func (s *Store) Counts() (keys, reads, writes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values.Len(), s.reads, s.writes
}

// Get implements spill.Store.
func (s *Store) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, ok := s.values.Get(string(key))
	if !ok || s.broken != nil {
		return nil, s.broken
	}
	s.reads++
	return bytes.Clone(value), nil
}

// Set implements spill.Store.
func (s *Store) Set(key, value []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values.Set(string(key), bytes.Clone(value))
	s.writes++
	return nil
}

// Delete implements spill.Store.
func (s *Store) Delete(key []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values.Delete(string(key))
	return nil
}

// Scan implements spill.Store.
func (s *Store) Scan(from, to []byte, visit func(key, value []byte) bool) error {
	s.mu.Lock()
	snapshot, err := s.values.Copy(), s.broken
	s.mu.Unlock()
	if err == nil {
		snapshot.Ascend(string(from), func(key string, value []byte) bool { return key < string(to) && visit([]byte(key), bytes.Clone(value)) })
	}
	return err
}

// Last implements spill.Store.
func (s *Store) Last(from, to []byte) (key, value []byte, err error) {
	err = s.Scan(from, to, func(k, v []byte) bool { key, value = k, v; return true })
	return key, value, err
}

// DeleteRange implements spill.Store.
func (s *Store) DeleteRange(from, to []byte) error {
	return s.Scan(from, to, func(key, _ []byte) bool { return s.Delete(key) == nil })
}

// Busy implements spill.Store.
func (s *Store) Busy() (busy bool, full error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.full != nil, s.full
}

// Close implements spill.Store.
func (s *Store) Close() error { return nil }
