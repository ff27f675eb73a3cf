// Package functions has what the callers of functions and the hosts that run them share: calls, their answers and errors, and the HTTP
// requests by which they come.
package functions

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gstorm/gstorm"
)

// Call is a call of a function.
type Call struct {
	Function string
	// Arguments returns the values for the fields of the function.
	Arguments func(fields gstorm.Fields) (gstorm.Values, error)
	// Row gets each tuple of the answer as it comes. If it returns an error, the call ends with that.
	Row func(Row) error
}

// Row is a tuple of an answer.
type Row struct {
	Fields gstorm.Fields
	Values [][]byte // JSON texts
}

// Caller calls functions.
type Caller interface {
	// Call returns when the answer is complete. Errors other than *Error are those of Call.Row and of ctx.
	Call(ctx context.Context, c *Call) error
}

// Error says why a call has no answer.
type Error struct {
	Status  int    `json:"-"` // of the HTTP answer
	Kind    string `json:"kind"`
	Message string `json:"error"`
	// The place of an error in a component, as far as it is known.
	Component string `json:"component,omitempty"`
	Task      int    `json:"task,omitempty"`
	File      string `json:"file,omitempty"`
	Line      int    `json:"line,omitempty"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// kinds are the words for the statuses of errors, as in the other answers of gstorm.
var kinds = map[int]string{
	http.StatusBadRequest: "invalid", http.StatusRequestEntityTooLarge: "invalid", http.StatusNotFound: "not_found", http.StatusGone: "gone", http.StatusTooManyRequests: "too_many", http.StatusInternalServerError: "failed",
	http.StatusServiceUnavailable: "unavailable", http.StatusGatewayTimeout: "timeout",
}

// Errorf returns an *Error with an HTTP status.
func Errorf(status int, format string, args ...any) *Error {
	return &Error{Status: status, Kind: kinds[status], Message: fmt.Sprintf(format, args...)}
}
