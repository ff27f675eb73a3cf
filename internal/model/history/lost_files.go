package history

import (
	"encoding/json"
	"maps"
)

// LostFiles describes the files that a spout had read before a reset, and has not read again. The reset deletes their offsets, but tables keep
// their rows, so descriptions of state store what later rebuilds need to know.
type LostFiles struct {
	Until   int64 `json:"until,omitempty"`   // see Extent.GoneUntil
	IsDated bool  `json:"dated,omitempty"`   // Until covers all of them
	Written int64 `json:"written,omitempty"` // see Extent.GoneWritten
	// Ends has Extent.RemovedEnds of all resets; nil: nothing tells whether the files are back.
	Ends map[string]json.RawMessage `json:"ends,omitempty"`
}

// With returns the files of both. l may be nil.
func (l *LostFiles) With(more *LostFiles) *LostFiles {
	if l == nil {
		return more
	}
	both := &LostFiles{Until: max(l.Until, more.Until), IsDated: l.IsDated && more.IsDated, Written: max(l.Written, more.Written)}
	if l.Ends != nil && more.Ends != nil {
		both.Ends = maps.Clone(l.Ends)
		maps.Copy(both.Ends, more.Ends)
	}
	return both
}
