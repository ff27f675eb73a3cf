package web

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
)

// Nearest quotes an unknown name for an error message, followed by the most similar known name, or by all of them if none is similar.
func Nearest(name string, known []string) string {
	if near := gstorm.Nearest(name, known); near != "" {
		return fmt.Sprintf("%q, did you mean %q?", name, near)
	}
	return fmt.Sprintf("%q, but %s", name, strings.Join(known, ", "))
}

// ErrNoLeader is the answer of an agent that does not lead, or that has not finished taking over.
var ErrNoLeader = &api.Error{Kind: api.NoLeader, Message: "the cluster has no leader at the moment: it needs a quorum of its voters"}

// PageError returns an error in the form that package ui answers with, or nil if there is none.
func PageError(err error) error {
	if err == nil {
		return nil
	}
	return ToAPIError(err)
}

// IDOf returns the id of a topology by its name or id. The topology may have ended.
func IDOf(state *fsm.State, name string) (string, error) {
	t, err := state.Topology(name)
	if err == nil {
		return t.ID, nil
	}
	if e, err := state.Past(name); err == nil {
		return e.ID, nil
	}
	return "", WithKnownNames(err, state)
}

// ToAPIError returns an error in the form in which it is sent to the client.
func ToAPIError(err error) *api.Error {
	var e *api.Error
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &e):
		return &api.Error{Kind: e.Kind, Message: err.Error(), Brief: e.Brief}
	case errors.As(err, new(*fsm.NotFoundError)), errors.As(err, new(*blob.NotHeldError)):
		return &api.Error{Kind: api.NotFound, Message: err.Error()}
	case errors.As(err, new(*fsm.ConflictError)), errors.As(err, new(*fsm.StaleError)), errors.As(err, new(*consensus.OutdatedError)):
		return &api.Error{Kind: api.Conflict, Message: err.Error()}
	case errors.As(err, new(*consensus.NotLeaderError)):
		return ErrNoLeader
	case errors.As(err, new(*blob.CorruptError)), errors.As(err, &large):
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	return &api.Error{Kind: api.Failed, Message: err.Error()}
}

// WithKnownNames adds the names of existing topologies to the error for an unknown name.
func WithKnownNames(err error, state *fsm.State) error {
	var names []string
	for _, t := range state.Sorted() {
		names = append(names, t.Name)
	}
	message := err.Error() + "; no topology runs"
	if len(names) > 0 {
		message = err.Error() + ", but " + strings.Join(names[:min(len(names), 10)], ", ")
	}
	return &api.Error{Kind: api.NotFound, Message: message, Brief: err.Error()}
}
