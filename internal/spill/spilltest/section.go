package spilltest

import (
	"bytes"
	"errors"
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
)

// Section returns a section in memory with some entries, which it sorts and numbers. estimate is its field Entries.
func Section(entries []spill.Entry, estimate int) *spill.Section {
	slices.SortFunc(entries, func(a, b spill.Entry) int { return bytes.Compare(a.Key, b.Key) })
	for i := range entries {
		entries[i].Number = i
	}
	return &spill.Section{
		Entries: estimate, Most: len(entries), Numbers: len(entries),
		NewReader: func() spill.Reader { return &reader{entries: entries} },
	}
}

// reader is a spill.Reader that fails if it is used after its release or within a visit.
type reader struct {
	entries  []spill.Entry
	isBarred bool
}

func (r *reader) Get(key string, visit func(*spill.Entry)) error {
	return r.Scan(key, func(e *spill.Entry) bool {
		if string(e.Key) == key {
			visit(e)
		}
		return false
	})
}

func (r *reader) Scan(from string, visit func(*spill.Entry) bool) error {
	if r.isBarred {
		return errors.New("the reader is released, or in a visit")
	}
	r.isBarred = true
	defer func() { r.isBarred = false }()
	for _, e := range r.entries {
		if string(e.Key) < from {
			continue
		}
		e.Key, e.Row = bytes.Clone(e.Key), bytes.Clone(e.Row)
		continues := visit(&e)
		clear(e.Key) // they are only valid during the visit
		clear(e.Row)
		if !continues {
			break
		}
	}
	return nil
}

func (r *reader) Release() { r.isBarred = true }
