package functions

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/gstorm/gstorm"
)

// Path is where functions are called: POST Path+FUNCTION with the arguments, or Storm's GET Path+FUNCTION/ARGUMENTS.
const Path = "/drpc/"

// Patterns are the patterns of the requests that Handler answers (net/http.ServeMux).
var Patterns = []string{"POST " + Path + "{function}", "GET " + Path + "{function}", "GET " + Path + "{function}/{arguments...}"}

// TextType is the Content-Type by which agents pass on the texts of Storm's clients: the arguments are a text also if they look like JSON.
const TextType = "text/vnd.gstorm.arguments"

// lines is the media type of answers whose rows are sent as they come.
const lines = "application/x-ndjson"

// Handler answers HTTP requests with the answers of functions.
func Handler(caller Caller) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		text, read := []byte(r.PathValue("arguments")), ReadText
		isText := r.Method == http.MethodGet || r.Header.Get("Content-Type") == TextType
		if r.Method == http.MethodPost {
			var err error
			if text, err = io.ReadAll(http.MaxBytesReader(w, r.Body, MaxArguments)); err != nil {
				status := http.StatusBadRequest
				if errors.As(err, new(*http.MaxBytesError)) {
					status = http.StatusRequestEntityTooLarge
				}
				Refuse(w, Errorf(status, "the arguments can't be read: %v", err))
				return
			}
		}
		if !isText {
			read = ReadArguments
		}
		c := &Call{Function: r.PathValue("function"), Arguments: func(fields gstorm.Fields) (gstorm.Values, error) { return read(text, fields) }}
		switch {
		case strings.Contains(r.Header.Get("Accept"), lines):
			answerLines(w, r, caller, c)
		case !isText && isJSON(text):
			answerObjects(w, r, caller, c)
		default:
			answerText(w, r, caller, c)
		}
	})
}

// Refuse answers with an error.
func Refuse(w http.ResponseWriter, err error) {
	e := asError(err)
	w.Header().Set("Content-Type", "application/json")
	if e.Status == http.StatusTooManyRequests || e.Status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	w.WriteHeader(e.Status)
	_ = json.NewEncoder(w).Encode(e) // the client may be gone
}

// asError returns the *Error that err is or wraps, or a new one with its text.
func asError(err error) *Error {
	e := Errorf(http.StatusInternalServerError, "%v", err)
	_ = errors.As(err, &e)
	return e
}

// answerObjects answers with a JSON array that has an object for each row.
func answerObjects(w http.ResponseWriter, r *http.Request, caller Caller, c *Call) {
	text := []byte{'['}
	c.Row = func(row Row) error {
		if len(text) > 1 {
			text = append(text, ", "...)
		}
		text = AppendObject(text, row)
		return nil
	}
	if err := caller.Call(r.Context(), c); err != nil {
		Refuse(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(text, "]\n"...)) // the client may be gone
}

// answerText answers as Storm does.
func answerText(w http.ResponseWriter, r *http.Request, caller Caller, c *Call) {
	text, err := textOf(r.Context(), caller, c)
	if err != nil {
		Refuse(w, err)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = w.Write(text) // the client may be gone
}

// answerLines sends each row when it comes. An error after the first row is the last line.
func answerLines(w http.ResponseWriter, r *http.Request, caller Caller, c *Call) {
	out, control, begun := bufio.NewWriter(w), http.NewResponseController(w), false
	var line []byte
	c.Row = func(row Row) error {
		if !begun {
			w.Header().Set("Content-Type", lines)
			w.Header().Set("X-Accel-Buffering", "no")
			begun = true
		}
		line = append(AppendObject(line[:0], row), '\n')
		if _, err := out.Write(line); err != nil {
			return err
		}
		return errors.Join(out.Flush(), control.Flush())
	}
	err := caller.Call(r.Context(), c)
	switch {
	case err != nil && !begun:
		Refuse(w, err)
	case err != nil:
		_ = json.NewEncoder(w).Encode(asError(err)) // the client may be gone
	case !begun:
		w.Header().Set("Content-Type", lines)
	}
}
