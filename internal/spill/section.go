package spill

import "github.com/cespare/xxhash/v2"

// Section is a table of a query, a declared state, or the state of another built-in bolt, in the last checkpoint that is read in place: its
// entries stay in the checkpoint's files until they are needed.
// Its first entry is not part of it, and is restored like any other value.
type Section struct {
	Component string
	State     string // the name of a declared state; "": a built-in bolt keeps the section
	Format    byte   // of a query; see entrykey.Key, as for Table. 0: its keys and values are JSON
	Table     int
	// HasOldSpellings says that a key of a built-in bolt may not be in the form by which it is looked up; see keys.Stored.
	HasOldSpellings bool
	// Entries estimates their number, and Most is an upper bound of it.
	Entries, Most int
	// Numbers is above each Entry.Number.
	Numbers int
	// Sample has the entries whose SampleHash begins with SampleZeros zeros. These are SampleBits or more, so that its size has a limit.
	Sample      []Sampled
	SampleZeros int
	// NewReader returns a reader. It is only valid during the call that has passed the section.
	NewReader func() Reader
}

// IsOfQuery reports whether the section is a table of a query.
func (s *Section) IsOfQuery() bool { return s.Format != 0 }

// Selector reports whether a section may stay in the files. It gets no NewReader.
type Selector = func(*Section) bool

// Entry is an entry of a Section. It is only valid during the visit.
type Entry struct {
	Key, Row []byte // these are JSON, except for those of a query
	Written  int64  // in milliseconds since 1970
	Hash     uint16 // of its partition
	Number   int    // no other entry of the section has it
}

// Reader reads a Section. Only one goroutine may use it at a time, and a visit must not call it.
type Reader interface {
	// Get visits the entry of a key, if there is one.
	Get(key string, visit func(*Entry)) error
	// Scan visits the entries from a key on in their order, while visit returns true.
	Scan(from string, visit func(*Entry) bool) error
	// Release says that the reader is no longer needed. The files are closed with the last one.
	Release()
}

// InPlaceRestorer is a built-in bolt that can read its state in place.
type InPlaceRestorer interface {
	// RestoreInPlace is called after the last call of RestoreState, and before Restorer.Restored. It takes over the reader.
	// The share has the entries whose keys the task gets by its grouping.
	RestoreInPlace(Share) error
}

// Sampled is the SampleHash of a stored key, and the size of that key and its value.
type Sampled struct {
	Hash    uint64
	Size    int
	Written int64 // see Entry.Written; 0: it is not known
}

// ShareWrittenBy estimates which share of the entries was written at a time or before it. It returns 1 if there is no sample.
func (s *Section) ShareWrittenBy(at int64) float64 {
	if len(s.Sample) == 0 {
		return 1
	}
	older := 0
	for _, sampled := range s.Sample {
		if sampled.Written <= at {
			older++
		}
	}
	return float64(older) / float64(len(s.Sample))
}

// SampleBits is the number of leading zeros of a hash that is sampled.
const SampleBits = 8

// SampleHash returns the hash of a stored key in a state by which it is sampled. Files have these hashes, so it must not change.
func SampleHash(state, key string) uint64 {
	if state == "" {
		return xxhash.Sum64String(key)
	}
	return xxhash.Sum64String(key) ^ xxhash.Sum64String(state)
}

// IsSampled reports whether the key with a SampleHash belongs to the sample.
func IsSampled(hash uint64) bool { return hash>>(64-SampleBits) == 0 }
