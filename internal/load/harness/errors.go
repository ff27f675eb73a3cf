package harness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// NameError says that a test has named a component, stream or state that does not exist.
type NameError struct{ message string }

// Error suggests the nearest name, or lists all.
func (e *NameError) Error() string { return e.message }

func unknown(owner, kind, name string, known []string) error {
	slices.Sort(known)
	if near := gstorm.Nearest(name, known); near != "" {
		return &NameError{fmt.Sprintf("%s has no %s %q, did you mean %q?", owner, kind, name, near)}
	}
	return &NameError{fmt.Sprintf("%s has no %s %q (its %ss: %s)", owner, kind, name, kind, cmp.Or(strings.Join(known, ", "), "none"))}
}

// UsageError says that a test has passed an invalid argument, or has asked for something impossible. The call has had no effect.
type UsageError struct{ message string }

// Error returns the problem and its fix.
func (e *UsageError) Error() string { return e.message }

func usagef(format string, args ...any) error { return &UsageError{fmt.Sprintf(format, args...)} }

// ComponentError has the errors that components have reported during a step.
type ComponentError struct {
	Errors []stats.ComponentError // at least one, the oldest first
	Then   error                  // why the step has not completed; nil: it has, or was given up because of Errors
}

// Error returns the first error with its position and backtrace.
func (e *ComponentError) Error() string {
	first, where := &e.Errors[0], ""
	if first.File != "" {
		where = fmt.Sprintf(" at %s:%d", first.File, first.Line)
	}
	text := fmt.Sprintf("component %q failed%s: %s", first.Component, where, first.Reason)
	details := strings.TrimSpace(first.Message)
	if line, rest, _ := strings.Cut(details, "\n"); strings.Contains(line, first.Reason) {
		details = rest
	}
	if details != "" {
		text += "\n" + details
	}
	if more := len(e.Errors) - 1; more > 0 {
		text += "\nand " + stats.Quantity(more, "more error")
	}
	if e.Then != nil {
		text += "\n" + e.Then.Error()
	}
	return text
}

// Unwrap returns Then.
func (e *ComponentError) Unwrap() error { return e.Then }
