package agent

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/events"
)

// caller identifies who makes a request.
type caller struct {
	name string
	// believed reports whether the name that the request itself gives is accepted (Security.Who).
	believed bool
}

// callerKey is the key of a request's caller in its context.
type callerKey struct{}

// longestCaller is the maximum length in bytes of the name that a request gives, because events store it.
const longestCaller = 100

// callerOf returns who makes a request: the name of its token or certificate, or the name in api.CallerHeader if that is
// accepted, or else the address that the request comes from.
func (a *Agent) callerOf(r *http.Request, state *tls.ConnectionState) caller {
	c := caller{believed: true}
	if who := a.options.Security.Who; who != nil {
		c.name, c.believed = who(r, state)
	}
	said := events.Text(r.Header.Get(api.CallerHeader))
	if c.believed && said != "" && len(said) <= longestCaller && utf8.ValidString(said) {
		c.name = said
	}
	if c.name == "" {
		host, _, _ := net.SplitHostPort(r.RemoteAddr)
		c.name = fsm.Somebody + " at " + host
	}
	return c
}

// by returns the name of a request's caller, for the replicated state. said is the name in the request's body or query. It is
// used for older programs, which do not send api.CallerHeader.
func by(ctx context.Context, said string) string {
	c, _ := ctx.Value(callerKey{}).(caller)
	if c.believed && said != "" && (c.name == "" || strings.HasPrefix(c.name, fsm.Somebody+" ")) {
		return said
	}
	return c.name
}

// apply applies a command to the replicated state. by is the name of the user who caused it.
func (a *Agent) apply(by string, c fsm.Command) error {
	return a.consensus.Apply(&fsm.Entry{Command: c, By: by})
}
