package deadletters

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"

	"github.com/gstorm/gstorm/internal/model/plan"
)

// A rebuild reads the rows of earlier dead letters again. If such a row reaches the rebuilt state, its replay would count it twice, so its
// letter moves to RebuiltStream when the rebuild begins. If the row fails again, no result has it, and its letter moves back.

// Rebuild is what a Journal has to know of its worker's rebuild. Any goroutine may call the functions.
type Rebuild struct {
	Began int64 // in ms since 1970
	// Supersedes reports whether all results get a letter's tuple from the rebuild. Such a letter is not replayed.
	Supersedes func(*Letter) bool
	// Counts reports whether the history passes a component, and reaches rebuilt state from there.
	Counts func(component string) bool
	// Repeats reports whether a visible component gets the history now, although its earlier letters stay.
	Repeats func(component string) bool
}

// row identifies the tuple of a letter.
type row struct{ component, stream, values string }

// trailingZeros matches a number that another type writes without its last zeros.
var trailingZeros = regexp.MustCompile(`^(-?\d+)(?:\.0+|(\.\d*[1-9])0+)$`)

// untyped returns the values of a letter in a form that stays the same if the edit before a rebuild changes a field between numbers and strings.
func untyped(values json.RawMessage) string {
	var list []json.RawMessage
	if json.Unmarshal(values, &list) != nil {
		return string(values)
	}
	var text []byte
	for _, v := range list {
		text = append(append(text, trailingZeros.ReplaceAll(bytes.Trim(v, `"`), []byte("$1$2"))...), 0)
	}
	return string(text)
}

// BeginRebuild is called after Open in each run of a rebuild, before the journal is shared. It returns the number of letters that it moves to RebuiltStream.
func (j *Journal) BeginRebuild(r *Rebuild) (moved int) {
	j.rebuild, j.reread = r, map[row][]*Letter{}
	for id, l := range j.letters {
		if l.First.UnixMilli() >= r.Began || r.Supersedes(l) {
			continue
		}
		if l.Rebuild != r.Began && NotReplayable(l.Stream) == "" && r.Counts(l.Component) {
			l.Rebuild, l.FormerStream, l.Stream = r.Began, l.Stream, RebuiltStream
			j.unsealed[id], j.changed = true, true
			moved++
		}
		key := row{l.Component, l.Stream, untyped(l.Values)}
		if l.Stream == RebuiltStream {
			key.stream = l.FormerStream
		}
		j.reread[key] = append(j.reread[key], l)
	}
	return moved
}

// isKnown reports whether a new letter is of a row of the history that needs none. A letter that only the copy of a shared bolt has made
// is changed to one of that bolt. The caller holds the lock.
func (j *Journal) isKnown(l *Letter) bool {
	if j.rebuild == nil {
		return false
	}
	visible, role, _ := plan.ParseHiddenID(l.Component)
	if role != plan.Copy && role != plan.Reader && !j.rebuild.Repeats(l.Component) {
		return false
	}
	earlier := j.reread[row{visible, l.Stream, untyped(l.Values)}]
	if len(earlier) == 0 {
		if role == plan.Copy { // the other consumers have had its row
			l.Component, l.FormerStream, l.Stream = visible, l.Stream, RebuiltStream
		}
		return role == plan.Reader // its spout has reported the record
	}
	l.ID = earlier[0].ID
	isMoved := func(e *Letter) bool { return e.Stream == RebuiltStream && e.Rebuild == j.rebuild.Began }
	if i := slices.IndexFunc(earlier, isMoved); i >= 0 {
		l.ID, earlier[i].Stream = earlier[i].ID, earlier[i].FormerStream
		earlier[i].Values, earlier[i].Packed = slices.Clone(l.Values), slices.Clone(l.Packed) // with today's types
		j.unsealed[l.ID], j.changed = true, true
	}
	return true
}
