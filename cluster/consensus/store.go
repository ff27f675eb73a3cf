package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// store keeps raft's log and its few other values (term, vote) in one bbolt file. It is a raft.LogStore and a raft.StableStore.
// Stored data is on the disk, because bbolt syncs at each commit.
type store struct {
	db *bolt.DB

	mu    sync.Mutex // guards fault
	fault error      // why the last write failed, or nil
}

var (
	logBucket    = []byte("log")    // by index in big-endian order, so that bbolt sorts by index
	stableBucket = []byte("stable") // by raft's names
)

// errNoSuchKey is the error for a key of a StableStore that was never set. Raft recognizes it by this text.
var errNoSuchKey = errors.New("not found")

// lockWait is how long to wait for another process that has the file open.
const lockWait = time.Second

func openStore(path string) (*store, error) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: lockWait})
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return nil, fmt.Errorf("%s is in use: does another agent run with the same data directory?", path)
	case err != nil:
		return nil, fmt.Errorf("%s can't be opened: %w", path, err)
	}
	s := &store{db: db}
	err = db.Update(func(tx *bolt.Tx) error {
		for _, name := range [][]byte{logBucket, stableBucket} {
			if _, err := tx.CreateBucketIfNotExists(name); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), db.Close())
	}
	return s, nil
}

func (s *store) close() error { return s.db.Close() }

// write changes the file, and remembers whether that succeeded.
func (s *store) write(change func(tx *bolt.Tx) error) error {
	err := s.db.Update(change)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = err
	return err
}

// probeKey is written to find out whether the file can be written again.
var probeKey = []byte("gstorm probe")

// broken returns why the file can't be written, or nil if it can. It writes to the file only if the last write has failed.
func (s *store) broken() error {
	s.mu.Lock()
	fault := s.fault
	s.mu.Unlock()
	if fault == nil {
		return nil
	}
	return s.Set(probeKey, make([]byte, 64<<10)) // larger than the free space that the file may still have between its entries
}

func indexKey(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }

// FirstIndex returns the index of the oldest entry, or 0 if there is none.
func (s *store) FirstIndex() (uint64, error) { return s.end((*bolt.Cursor).First) }

// LastIndex returns the index of the newest entry, or 0 if there is none.
func (s *store) LastIndex() (uint64, error) { return s.end((*bolt.Cursor).Last) }

func (s *store) end(move func(*bolt.Cursor) (key, value []byte)) (index uint64, err error) {
	err = s.db.View(func(tx *bolt.Tx) error {
		if key, _ := move(tx.Bucket(logBucket).Cursor()); key != nil {
			index = binary.BigEndian.Uint64(key)
		}
		return nil
	})
	return index, err
}

// GetLog reads an entry. The error is raft.ErrLogNotFound if there is none at this index.
func (s *store) GetLog(index uint64, log *raft.Log) error {
	return s.db.View(func(tx *bolt.Tx) error {
		value := tx.Bucket(logBucket).Get(indexKey(index))
		if value == nil {
			return raft.ErrLogNotFound
		}
		if err := decodeLog(value, log); err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
		return nil
	})
}

// StoreLog stores one entry.
func (s *store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

// StoreLogs stores all the entries, or none if there is an error.
func (s *store) StoreLogs(logs []*raft.Log) error {
	return s.write(func(tx *bolt.Tx) error {
		b := tx.Bucket(logBucket)
		b.FillPercent = 0.9 // pages can be filled, because indexes only increase
		for _, log := range logs {
			if err := b.Put(indexKey(log.Index), encodeLog(log)); err != nil {
				return err
			}
		}
		return nil
	})
}

// DeleteRange deletes the entries from least to most, both included.
func (s *store) DeleteRange(least, most uint64) error {
	return s.write(func(tx *bolt.Tx) error {
		c := tx.Bucket(logBucket).Cursor()
		for key, _ := c.Seek(indexKey(least)); key != nil && binary.BigEndian.Uint64(key) <= most; key, _ = c.Seek(indexKey(least)) {
			if err := c.Delete(); err != nil {
				return err
			}
		}
		return nil
	})
}

// Set stores a value.
func (s *store) Set(key, value []byte) error {
	return s.write(func(tx *bolt.Tx) error { return tx.Bucket(stableBucket).Put(key, value) })
}

// Get returns a value, or errNoSuchKey if it was never set.
func (s *store) Get(key []byte) (value []byte, err error) {
	err = s.db.View(func(tx *bolt.Tx) error {
		found := tx.Bucket(stableBucket).Get(key)
		if found == nil {
			return errNoSuchKey
		}
		value = append([]byte{}, found...)
		return nil
	})
	return value, err
}

// SetUint64 stores a number.
func (s *store) SetUint64(key []byte, value uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// GetUint64 returns a number.
func (s *store) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	switch {
	case err != nil:
		return 0, err
	case len(value) != 8:
		return 0, fmt.Errorf("%q is not a number of 8 bytes", key)
	}
	return binary.BigEndian.Uint64(value), nil
}
