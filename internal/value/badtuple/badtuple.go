// Package badtuple marks the errors of built-in bolts that are caused by the values of a tuple, such as a division by zero. They
// would repeat, so the host does not retry the tuple: it becomes a dead letter at once.
package badtuple

import "errors"

type badError struct{ cause error }

func (e *badError) Error() string { return e.cause.Error() }
func (e *badError) Unwrap() error { return e.cause }

// Mark returns an error with the same message for which Is reports true. It returns nil for nil.
func Mark(err error) error {
	if err == nil {
		return nil
	}
	return &badError{err}
}

// Derived is the error of a row that a bolt has derived from tuples that it has acked, such as the aggregates of a window. If a
// gstorm.TimeBolt passes it to Collector.Lost during a call, the row becomes a dead letter. That can't be replayed.
type Derived struct {
	Fields []string
	Values []any
	Err    error
}

// Error implements error.
func (e *Derived) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *Derived) Unwrap() error { return e.Err }

// Is reports whether an error, or one that it wraps, was marked.
func Is(err error) bool { return errors.As(err, new(*badError)) }
