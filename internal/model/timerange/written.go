package timerange

import (
	"regexp"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/model/history"
)

// FirstWritten has the earliest value that a sink has got for each of some fields with times, over the whole life of its state. Older rows
// of its table were imported, or written with a state that is lost, so no rebuild could compute them. Checkpoints store it.
//
// It is empty before the first row. A field has "" if its earliest value is not known, and onlyNulls before its first value.
type FirstWritten map[string]string

const onlyNulls = "null"

// boundText matches the times that all databases compare. Its groups leave out the fraction of a second, which a column may not keep.
var boundText = regexp.MustCompile(`^(\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d)?)?)(?:\.\d+)?(Z|[+-]\d\d:\d\d)?$`)

// Add notes the value of a field in a row. It keeps no memory of the value.
func (w FirstWritten) Add(field string, value any) {
	text, _ := value.(string) // other values make the earliest one unknown
	earliest, hasRows := w[field]
	hasRows = hasRows && earliest != onlyNulls
	if value == nil || text == onlyNulls {
		if !hasRows {
			w[field] = onlyNulls
		}
		return
	}
	if hasRows && (earliest == "" || isPlainlyNoEarlier(text, earliest)) {
		return
	}
	at, isTime := TimeOf(text)
	if first, _ := TimeOf(earliest); isTime && hasRows && at >= first {
		return
	}
	w[field] = ""
	if parts := boundText.FindStringSubmatch(text); parts != nil && isTime {
		w[field] = strings.Clone(parts[1] + parts[2])
	}
}

// isPlainlyNoEarlier compares two times without parsing them, which settles nearly all rows: they have the same form and zone.
func isPlainlyNoEarlier(text, earliest string) bool {
	length := min(len(earliest), len(time.DateTime))
	hasSameForm := len(text) >= length && text[4] == '-' && strings.HasSuffix(text, earliest[length:])
	return hasSameForm && text[:length] >= earliest[:length]
}

// Merge adds what another task or run of the sink has stored, as far as some fields go. stored is nil if it has written rows without noting
// their times, as 0.4 does.
func (w FirstWritten) Merge(stored FirstWritten, fields []string) {
	if hasNoRows := stored != nil && len(stored) == 0; hasNoRows {
		return
	}
	for _, field := range fields {
		w.Add(field, stored[field])
	}
}

// ReachesForeignRows reports whether the range begins before the first row that its sink is known to have written.
func (r *Range) ReachesForeignRows() bool {
	first, isKnown := TimeOf(r.FirstWritten)
	return isKnown && r.From < first
}

// DeleteBound returns the lowest value of the rows that are deleted, given the earliest time of all results; nil: all rows are concerned.
// deletes is false if none is.
func (r *Range) DeleteBound(earliest int64) (bound *history.Bound, deletes bool) {
	from := r.DeletesFrom(earliest)
	if from == None {
		return nil, false
	}
	first, isKnown := TimeOf(r.FirstWritten)
	switch {
	case isKnown && from < first && first <= earliest:
		return &history.Bound{Field: r.Field, Value: r.FirstWritten}, true // as it was written, because an edit may have changed the zone
	case isKnown && from < earliest && earliest < first:
		return r.Bound(time.UnixMilli(earliest).Truncate(time.Second).UnixMilli()), true
	case from == Beginning:
		return nil, true
	}
	return r.Bound(from), true
}
