package member

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/service/rights"
)

// remindEvery is how often Security.Remind is called.
const remindEvery = time.Hour

// Remind calls Security.Remind regularly, until ctx ends.
func (me *Member) Remind(ctx context.Context) error {
	remind := me.Security.Remind
	for remind != nil && ctx.Err() == nil {
		remind()
		select {
		case <-ctx.Done():
		case <-time.After(remindEvery):
		}
	}
	return nil
}

// Security says who may do what. The zero value allows everybody everything, without encryption.
type Security struct {
	Keys [][]byte // keys of the gossip; without keys it is not encrypted
	// Server and Client encrypt connections; nil: they are not encrypted. Member reports whether the peer of a connection to
	// Server is an agent or a worker.
	Server, Client *tls.Config
	Member         func(tls.ConnectionState) bool
	// Authorize adds the proof to a request that it comes from a member. It is nil if no proof is needed.
	Authorize func(r *http.Request)
	// Check returns an error if a request lacks the role that it needs (Read, Operate, Admin, or Internal, which only members
	// have). The client gets the message of an *api.Error; for other errors it is told only what it needs. state is that of the
	// connection, or nil if the connection is not encrypted. Without Check all requests are allowed.
	Check func(r *http.Request, state *tls.ConnectionState, role string) error
	// Who returns the name of the token, session or certificate of a request, or "" if it has none. believed reports whether the name in
	// api.CallerHeader is accepted: because a member of the cluster forwards the request, or because requests need no token.
	// Without Who it is accepted.
	Who func(r *http.Request, state *tls.ConnectionState) (name string, believed bool)
	// User returns the owner of a request's token or session. ok is false if it has no valid one, and for members of the cluster. It may be nil.
	User func(r *http.Request, state *tls.ConnectionState) (u rights.User, ok bool)
	// Login has the routes by which people log in and out, by pattern; nil: they can't.
	Login map[string]http.Handler
	// Remind is called regularly, to log what expires soon, such as certificates. It may be nil.
	Remind func()
}

// dialTimeout limits how long an agent waits for a connection. Linux waits more than two minutes for a machine without power.
const dialTimeout = 10 * time.Second

// Dial connects to another agent or to a worker.
func (s *Security) Dial(ctx context.Context, address string) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: dialTimeout}
	if s.Client == nil {
		return dialer.DialContext(ctx, "tcp", address)
	}
	return (&tls.Dialer{NetDialer: dialer, Config: s.Client}).DialContext(ctx, "tcp", address)
}

// transport returns the transport for requests to other agents.
func (s *Security) transport() *http.Transport {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.Proxy = nil // agents are reached directly
	t.TLSClientConfig = s.Client
	return t
}

// MembersOnly returns Server for listeners that only members of the cluster may connect to.
func (s *Security) MembersOnly() *tls.Config {
	c := s.Server.Clone()
	verify := c.VerifyConnection
	c.VerifyConnection = func(state tls.ConnectionState) error {
		if verify != nil {
			if err := verify(state); err != nil {
				return err
			}
		}
		if !s.Member(state) {
			return errors.New("it is not a member of the cluster")
		}
		return nil
	}
	return c
}

// NewClient returns a client for the agents at some addresses.
func (s *Security) NewClient(addresses func() []string) *api.Client {
	return s.clientOf(&http.Client{Transport: s.transport()}, addresses)
}

func (s *Security) clientOf(h *http.Client, addresses func() []string) *api.Client {
	c := &api.Client{HTTP: h, Scheme: "http", Addresses: addresses, Authorize: s.Authorize}
	if s.Client != nil {
		c.Scheme = "https"
	}
	return c
}
