package agent

import (
	"encoding/json"
	"log/slog"
	"net"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/node"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/internal/observe/traces"
	"github.com/gstorm/gstorm/internal/service/alerting"
	"github.com/gstorm/gstorm/internal/service/views"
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

	// EnforceResources is the default of gstorm.EnforceResources for the workers that this agent starts.
	EnforceResources bool

	// HandOver makes the agent move its workers and replicas to other nodes before it stops. Without it, it only waits for the replicas that no
	// other running node has. StopWithin limits both waits; 0: it does not wait. Closing StopNow ends them; it may be nil.
	HandOver   bool
	StopWithin time.Duration
	StopNow    <-chan struct{}

	// Builtins are the components that workers have built in, or nil.
	Builtins gstorm.Builtins
	// NewBuiltin returns the constructor of one of these, for views of their state. nil: there are no such views.
	NewBuiltin views.Builtin
	// CheckWhere returns what is wrong with a filter expression over tuples that have some of these fields.
	CheckWhere func(where string, fields []gstorm.Fields) error

	// Traced is called with each trace some time after its end, with the name of its topology. Only the agent that leads then
	// calls it. It may be nil.
	Traced func(topology string, t *traces.Trace)

	// Webhooks get the alerts of the cluster while this agent leads.
	Webhooks []*alerting.Webhook

	// State is the s3:// URL under which the checkpoints of topologies are stored too; "": they are only on nodes.
	State string

	Thrift   string // the address at which Storm's Thrift clients call functions; "": they can't
	UI       bool   // whether the agent serves the web page and Storm's REST API
	Security Security
	// PublicURL is where browsers reach the agent, for example through a proxy. It may have a path, and may be "".
	PublicURL string
	// ReadExcludesState limits the role Read to the views that have names. Otherwise it can read the state of any component.
	ReadExcludesState bool
	// Credentials are what a worker needs to have the same Security. The agent passes them on in the worker's Spec.
	Credentials json.RawMessage
}

// Limits are the options that can be changed while an agent runs.
type Limits = member.Limits

// Security says who may do what. The zero value allows everybody everything, without encryption.
type Security = member.Security

// The roles that requests need.
const (
	Read     = web.Read
	Operate  = web.Operate
	Admin    = web.Admin
	Internal = web.Internal
)

// Spec is the content of spec.json in a worker's folder: everything that the worker needs to know to run.
type Spec = node.Spec
