package s3

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm/connectors/s3/internal/ledger"
)

// offsetFormat is the number of the stored format. Offsets of 0.4 and earlier have no number, and no ledger.
const offsetFormat = 2

// position is behind a row of an object.
type position struct {
	Object string
	End    int64 // in bytes of the unpacked text, or in rows of Parquet
	*progress
}

// progress is the part of a position that all rows of an object share. It does not change once a row has it.
type progress struct {
	read    ledger.Ledger // includes the current object. For a replay, see findPast
	passed  int64         // how many objects the spout has passed, including the current one; 0: unknown
	highest string        // the last of their names in sort order
	version uint16        // of the current object, see ledger.VersionOf; 0: unknown
	recent  []byte        // the hashes of the contents of the last objects, see noteContent
}

// origin returns the position before all objects.
func origin() position { return position{progress: &progress{}} }

// clone returns the position with a progress that may be changed.
func (p position) clone() position {
	p.progress = new(*p.progress)
	return p
}

// with returns the position with another ledger.
func (p position) with(read ledger.Ledger) position {
	p = p.clone()
	p.read = read
	return p
}

// then returns the position at the beginning of the next object, with the same ledger.
func (p position) then(next ledger.Pending) position {
	to := &progress{read: p.read, highest: max(p.highest, next.Name), version: next.Version, recent: p.recent}
	if p.Object == "" || p.passed > 0 {
		to.passed = p.passed + 1
	}
	return position{Object: next.Name, progress: to}
}

// isWithinObject reports whether the object of the position may have more rows.
func (p position) isWithinObject() bool { return p.Object != "" && p.End != objectEnd }

// storedOffset is the JSON of a position. Its first four fields are the whole offset of 0.4, and keep their meaning: no name after Object was read.
type storedOffset struct {
	Object string  `json:"object"`
	End    int64   `json:"end"`
	Number int64   `json:"number,omitempty"`
	Prefix *string `json:"prefix"` // nil: versions before 0.4 did not store it

	Format  int             `json:"format"`
	Partial *partial        `json:"partial,omitempty"`
	Spans   []ledger.Stored `json:"spans,omitempty"`
	Recent  []byte          `json:"recent,omitempty"`
}

// partial is the object that was only read in part.
type partial struct {
	Object  string `json:"object"`
	End     int64  `json:"end"`
	Version uint16 `json:"version"`
}

// store returns the JSON of a position that was reached with a prefix.
func (p position) store(prefix string) storedOffset {
	s := storedOffset{Object: p.highest, End: objectEnd, Number: p.passed, Prefix: &prefix, Format: offsetFormat, Spans: p.read.Store(), Recent: p.recent}
	if p.Object == p.highest {
		s.End = p.End
	}
	if p.isWithinObject() {
		s.Partial = &partial{p.Object, p.End, p.version}
	}
	return s
}

// offset is a position that was loaded.
type offset struct {
	position
	prefix *string // for which it is valid; nil: unknown
	byName bool    // it has no ledger, and covers all names up to its own
	// countsAll says that its number includes objects that are no data, as in 0.4.
	countsAll bool
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *offset) UnmarshalJSON(text []byte) error {
	var s storedOffset
	if err := json.Unmarshal(text, &s); err != nil {
		return err
	}
	if s.Format > offsetFormat {
		return fmt.Errorf("its format %d needs a later version of gstorm", s.Format)
	}
	read, err := ledger.Load(s.Spans)
	if err != nil {
		return err
	}
	p := position{s.Object, s.End, &progress{read: read, passed: s.Number, highest: s.Object, recent: s.Recent}}
	if s.Partial != nil {
		p.Object, p.End, p.version = s.Partial.Object, s.Partial.End, s.Partial.Version
	}
	*o = offset{position: p, prefix: s.Prefix, byName: s.Format < offsetFormat || s.Prefix == nil, countsAll: s.Format < offsetFormat}
	return nil
}

// hasLedgerFor reports whether the ledger describes all objects with a prefix.
func (o offset) hasLedgerFor(prefix string) bool {
	return !o.byName && strings.HasPrefix(prefix, *o.prefix)
}

// implies reports whether an object counts as read although the ledger does not describe it.
func (o offset) implies(name string) bool { return name <= o.highest && !o.hasLedgerFor(name) }
