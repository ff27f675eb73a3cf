// Package web has what the HTTP routes of an agent share: roles, callers, and the encoding of requests, answers and errors.
package web

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
)

// Caller identifies who makes a request.
type Caller struct {
	Name string
	// believed reports whether the name that the request itself gives is accepted (Security.Who).
	Believed bool
}

// CallerKey is the key of a request's caller in its context.
type CallerKey struct{}

// By returns the name of a request's caller, for the replicated state. said is the name in the request's body or query. It is
// used for older programs, which do not send api.CallerHeader.
func By(ctx context.Context, said string) string {
	c, _ := ctx.Value(CallerKey{}).(Caller)
	if c.Believed && said != "" && (c.Name == "" || strings.HasPrefix(c.Name, fsm.Somebody+" ")) {
		return said
	}
	return c.Name
}

// DefaultLast is how many lines or events a query gets that does not name a number.
const DefaultLast = 100

// The roles that requests need.
const (
	Read     = "read"
	Operate  = "operate"
	Admin    = "admin"
	Internal = "internal"
)

// RoleHeader tells the leader which role the sender of a forwarded request has, so that the page offers only what that role may
// do. It is no access check: the agent that got the request has made that. The header is accepted only from members of the
// cluster.
const RoleHeader = "Gstorm-Role"

// Route describes how the agent handles a kind of request.
type Route struct {
	Role   string
	Leader bool // only the leader can answer it
	Page   bool // belongs to package ui, which needs the sender's role
	Open   bool // needs no role, and is allowed under any host name, because load balancers use it
	Handle func(w http.ResponseWriter, r *http.Request) error
}

// ForwardedHeader counts how often a request was forwarded.
const ForwardedHeader = "Gstorm-Passed-On"

// Decode decodes a request. Unknown fields are an error.
func Decode(r *http.Request, v any) error {
	decoder := json.NewDecoder(r.Body)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(v); err != nil {
		return &api.Error{Kind: api.Invalid, Message: "the request can't be read: " + err.Error()}
	}
	return nil
}

// Write answers with a status and a value as JSON. The error is an *UnsentError.
func Write(w http.ResponseWriter, status int, v any) error {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	if err := json.NewEncoder(w).Encode(v); err != nil {
		return &UnsentError{err}
	}
	return nil
}

// UnsentError means that an answer was begun and could not be completed, usually because the client has left.
type UnsentError struct{ error }

// Answer is Write with the status 200.
func Answer(w http.ResponseWriter, v any) error { return Write(w, http.StatusOK, v) }

// Done returns err if it is not nil. Otherwise it answers with the status 204.
func Done(w http.ResponseWriter, err error) error {
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}

// HandleBy returns h as the Handle of a Route.
func HandleBy(h http.Handler) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		h.ServeHTTP(w, r)
		return nil
	}
}
