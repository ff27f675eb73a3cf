package monitor

import (
	"github.com/gstorm/gstorm/monitor/internal/cause"
	"github.com/gstorm/gstorm/monitor/internal/fault"
	"github.com/gstorm/gstorm/monitor/internal/runlog"
)

// Kinds of errors.
const (
	NotFound     = fault.NotFound     // there is no such topology, component or other thing
	Conflict     = fault.Conflict     // it can't be done in the present state
	Invalid      = fault.Invalid      // the request makes no sense
	NoLeader     = fault.NoLeader     // the cluster has no leader at the moment: ask again
	Unauthorized = fault.Unauthorized // a token is needed, or another one
	Protocol     = fault.Protocol     // the versions of client and agent do not understand each other
	Forbidden    = fault.Forbidden    // a web page of another site asks
	Full         = fault.Full         // a disk has no more room
	Failed       = fault.Failed       // anything else
)

type (
	// Error is an error with a kind and a message for the client. Package ui answers all other errors as Failed, and logs them.
	Error = fault.Error
	// Cause is why tuples of a component fail, or its processes crash: all errors with the same CauseID.
	Cause = cause.Cause
	// LogLine is a line of the log of a topology.
	LogLine = runlog.LogLine
	// Attribute is a further value of a LogLine.
	Attribute = runlog.Attribute
	// LogQuery says which lines of the log of a topology are wanted.
	LogQuery = runlog.LogQuery
	// LineFilter selects the lines that match a LogQuery.
	LineFilter = runlog.LineFilter
	// Lines keeps the last lines of the log of a run in memory. Its methods may be called from any goroutine.
	Lines = runlog.Lines
)

// Errorf returns an *Error of a kind.
func Errorf(kind, format string, args ...any) error { return fault.Errorf(kind, format, args...) }

// Unknown returns the error about a name that does not exist. what says what was looked for, such as "component". The message suggests
// known names.
func Unknown(what, name string, known []string) error { return fault.Unknown(what, name, known) }

// NewLines returns empty Lines for a node with that name.
func NewLines(node string) *Lines { return runlog.NewLines(node) }

// ReadLogQuery reads a LogQuery from its JSON. Fields that the JSON does not have are taken from otherwise. An error is an *Error.
func ReadLogQuery(text string, otherwise LogQuery) (*LineFilter, error) {
	return runlog.ReadLogQuery(text, otherwise)
}
