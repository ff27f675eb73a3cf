package history

import (
	"cmp"
	"encoding/json"
	"maps"
)

// LostFiles describes the files that a spout had read before a reset, and has not read again. The reset deletes their offsets, but tables keep
// their rows, so descriptions of state store what later rebuilds need to know.
type LostFiles struct {
	Until   int64 `json:"until,omitempty"`   // see Extent.GoneUntil
	IsDated bool  `json:"dated,omitempty"`   // Until covers all of them
	Written int64 `json:"written,omitempty"` // see Extent.GoneWritten
	// Sample is a Range.Cut with the files, or with some at even distances if there are many. A survey of it tells whether they are back; nil: nothing does.
	Sample map[string]json.RawMessage `json:"sample,omitempty"`
}

// With returns the files of both. Either may be nil.
func (l *LostFiles) With(more *LostFiles) *LostFiles {
	if l == nil || more == nil {
		return cmp.Or(l, more)
	}
	both := &LostFiles{Until: max(l.Until, more.Until), IsDated: l.IsDated && more.IsDated, Written: max(l.Written, more.Written)}
	if l.Sample != nil && more.Sample != nil {
		both.Sample = maps.Clone(l.Sample)
		maps.Copy(both.Sample, more.Sample)
	}
	return both
}
