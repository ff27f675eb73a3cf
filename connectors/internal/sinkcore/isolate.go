package sinkcore

import (
	"errors"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// Cause says what could make a target accept a row that it has refused.
type Cause int

// The causes of a refusal.
const (
	Content  Cause = iota // other values, or a change of the target
	Conflict              // also a change of another row: a foreign key, a unique index
	Deferred              // a Conflict that was checked after the last row, so the other row may be sent with it
)

// Refusal says that a target has refused rows because of at least one of them, or because they are too many.
type Refusal struct {
	Err   error // becomes the error of a row that is refused alone
	Cause Cause
	// Unwritten are the positions of the rows that were not written; nil: all. Only Isolate reads it.
	Unwritten []int
}

// Error implements error.
func (r *Refusal) Error() string { return r.Err.Error() }

// Unwrap returns the target's error.
func (r *Refusal) Unwrap() error { return r.Err }

// Invalid returns the refusal of a row for which no retry helps, so it becomes a dead letter at once.
func Invalid(err error) error { return &Refusal{Err: badtuple.Mark(err)} }

// Isolate calls send with the positions of rows in their batch. After a *Refusal it sends the halves, in order, and adds the rows that are
// refused alone to failed. It returns any other error at once. The same answers give the same calls, so ids can be made of the positions.
func Isolate(rows []int, failed gstorm.TupleErrors, send func(rows []int) error) error {
	if len(rows) == 0 {
		return nil
	}
	err := send(rows)
	refusal, ok := errors.AsType[*Refusal](err)
	if !ok {
		return err
	}
	if len(rows) == 1 {
		failed[rows[0]] = refusal.Err
		return nil
	}
	if refusal.Unwritten != nil {
		rows = refusal.Unwritten
	}
	if err := Isolate(rows[:len(rows)/2], failed, send); err != nil {
		return err
	}
	return Isolate(rows[len(rows)/2:], failed, send)
}

// Remaining returns the positions in a batch of n tuples that have not failed.
func Remaining(n int, failed gstorm.TupleErrors) []int {
	rows := make([]int, n)
	for i := range rows {
		rows[i] = i
	}
	return slices.DeleteFunc(rows, func(i int) bool { return failed[i] != nil })
}
