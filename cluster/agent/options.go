package agent

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/observe/traces"
	"github.com/gstorm/gstorm/internal/service/views"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

// Options configure an Agent. The fields up to Logger are required.
type Options struct {
	Data    string       // the agent's data folder; it is created if necessary, and must not be shared
	Listen  net.Listener // for requests and the replicated log; the Agent closes it
	Gossip  string       // the address for gossip, HOST:PORT
	Cluster string       // the cluster's name
	Name    string       // the node's name, for people
	Version string       // of gstorm
	Worker  []string     // the command of a worker process; the worker's folder is appended
	Logger  *slog.Logger

	Address         string   // the address at which others reach Listen; "" for the listener's own
	AdvertiseGossip string   // the address at which others reach Gossip; "" for its own
	Join            []string // gossip addresses of other agents
	// Bootstrap starts a new cluster, unless the data folder belongs to one already. Expect does so as soon as that many agents
	// are there that expect the same number.
	Bootstrap bool
	Expect    int

	Limits // the initial limits

	// Builtins are the components that workers have built in, or nil.
	Builtins gstorm.Builtins
	// NewBuiltin returns the constructor of one of these, for views of their state. nil: there are no such views.
	NewBuiltin views.Builtin
	// CheckWhere returns what is wrong with a filter expression over tuples that have some of these fields.
	CheckWhere func(where string, fields []gstorm.Fields) error

	// Traced is called with each trace some time after its end, with the name of its topology. Only the agent that leads then
	// calls it. It may be nil.
	Traced func(topology string, t *traces.Trace)

	Thrift   string // the address at which Storm's Thrift clients call functions; "": they can't
	UI       bool   // whether the agent serves the web page and Storm's REST API
	Security Security
	// Credentials are what a worker needs to have the same Security. The agent passes them on in the worker's Spec.
	Credentials json.RawMessage
}

// Limits are the options that can be changed while an agent runs.
type Limits struct {
	Voters int // how many agents keep the log: 1, 3 or 5; 0 means 3

	Slots  int     // how many workers the node takes
	CPU    float64 // what workers may request together, in percent of one core; 0: no limit
	Memory float64 // what workers may request together, in MB; 0: no limit
	Tags   []string

	KeepLogs   time.Duration // how long log files of topologies are kept after their last write; 0: for ever
	KeepLogsMB int           // the maximum size of topologies' logs; 0: no limit
	// KeepEnded is how long a topology that has ended is remembered; 0: for ever. MostEnded is how many of them are; 0: 100. The limits of the
	// leader apply.
	KeepEnded time.Duration
	MostEnded int
	// Reap is how long a lost node is remembered; 0: for ever.
	Reap time.Duration
}

// SetLimits replaces the limits. It may be called from any goroutine.
func (a *Agent) SetLimits(l Limits) {
	if l.Voters == 0 {
		l.Voters = 3
	}
	if l.MostEnded == 0 {
		l.MostEnded = 100
	}
	a.limits.Store(&l)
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
	// Who returns the name of the token or certificate of a request, or "" if it has none. believed reports whether the name in
	// api.CallerHeader is accepted: because a member of the cluster forwards the request, or because requests need no token.
	// Without Who it is accepted.
	Who func(r *http.Request, state *tls.ConnectionState) (name string, believed bool)
	// Remind is called regularly, to log what expires soon, such as certificates. It may be nil.
	Remind func()
}

// The roles that requests need.
const (
	Read     = "read"
	Operate  = "operate"
	Admin    = "admin"
	Internal = "internal"
)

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

// client returns a client for the agents at some addresses.
func (a *Agent) client(addresses func() []string) *api.Client {
	return a.options.Security.clientOf(a.http, addresses)
}

// at returns a client for one agent.
func (a *Agent) at(address string) *api.Client {
	return a.client(func() []string { return []string{address} })
}

// readID returns the node's id. It writes a new one into a data folder that has none.
func readID(data string) (string, error) {
	path := nodeFile(data)
	text, err := os.ReadFile(path)
	if err == nil && len(text) > 0 {
		return string(text), nil
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	id := newID()
	return id, replacefile.Write(path, []byte(id))
}

// newID returns a random id for a node.
func newID() string { return strings.ToLower(rand.Text()[:13]) }

// nodeFile returns the path of the file with the node's id.
func nodeFile(data string) string { return filepath.Join(data, "node-id") }
