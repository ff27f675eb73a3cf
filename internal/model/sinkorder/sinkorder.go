// Package sinkorder is the contract by which the host and the built-in sinks keep the changes of a key in order when a target refuses one.
// The sink knows the keys, and keeps their order within a batch. The host holds what was not written, and retries it before newer tuples.
package sinkorder

import (
	"errors"

	"github.com/gstorm/gstorm"
)

// ErrWaits is the error, in gstorm.TupleErrors, of a tuple that was not tried because an earlier one is not written yet. It does not count as a
// failure. Targets store its text with their record, so the text must not change.
var ErrWaits = errors.New("it waits for an earlier change that is not written yet")

// Kind says what the order of tuples means to a sink.
type Kind int

// The kinds of sinks.
const (
	Appends Kind = iota // a retried tuple may overtake others
	Keyed               // the order of a key matters to readers, and a refused tuple becomes a dead letter at once
	Upserts             // a tuple overwrites the earlier ones of its key
)

// Sink is a gstorm.BatchBolt that classifies its errors: gstorm.TupleErrors are about rows, and all others about the target.
type Sink interface {
	// Kind may be called before Open.
	Kind() Kind
	// Follow names the unwritten tuples that are older than those of the next write. They are valid until that write returns.
	Follow(earlier []*gstorm.Tuple)
	// RowOf returns the key of the one row that a tuple overwrites or deletes; "": there is none, or it is unknown. columns are those
	// that the tuple writes; nil for a delete. It may be called before Open, and during other calls.
	RowOf(t *gstorm.Tuple) (key string, columns []string)
}

// KindOf returns the kind of any bolt.
func KindOf(b gstorm.Bolt) Kind {
	if s, ok := b.(Sink); ok {
		return s.Kind()
	}
	return Appends
}

// Failure returns the error of a write without the tuples that only wait; nil: nothing has failed.
func Failure(err error) error {
	all, ok := errors.AsType[gstorm.TupleErrors](err)
	if !ok {
		return err
	}
	failed := gstorm.TupleErrors{}
	for i, why := range all {
		if !errors.Is(why, ErrWaits) {
			failed[i] = why
		}
	}
	switch len(failed) {
	case len(all):
		return err
	case 0:
		return nil
	}
	return failed
}

// Copy is a Sink that can apply the changes of captured tables.
type Copy interface {
	// SetCapturedTables is called before Open, if the sink gets the changes of one spout as they are. listed is that spout's option tables.
	SetCapturedTables(listed []string)
}
