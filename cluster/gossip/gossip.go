package gossip

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/gstorm/gstorm/internal/observe/loglimit"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

const (
	// leaveTimeout is how long an agent may take to tell the others that it leaves.
	leaveTimeout = 2 * time.Second
	// reclaimAfter is how long the id of a failed member can't be used at another address. It is short because pods get another
	// address at each start.
	reclaimAfter = 5 * time.Second
)

// Options configure a Gossip. ID, Cluster, Bind and Logger are required.
type Options struct {
	ID      string
	Cluster string // the cluster's name; agents of other clusters are refused
	Meta    Meta
	// Bind is the address to listen at, HOST:PORT, for TCP and UDP. Advertise is the address for other agents, if it is a
	// different one.
	Bind, Advertise string
	Join            []string // addresses of other agents; names are resolved again at each attempt
	// Peers is a file that stores the addresses of the other agents, for a start when none of Join answers any more. "": there is
	// no such file.
	Peers string
	Keys  [][]byte // of 16, 24 or 32 bytes; the first encrypts, all decrypt; without keys nothing is encrypted
	// Secure reports that the agent's other connections use TLS. Agents with and without TLS refuse each other.
	Secure bool
	Logger *slog.Logger
	// LeftBehind is called when this agent and an agent of a cluster from which this one was recovered connect. The argument is
	// that agent's address for requests. LeftBehind may be called from any goroutine and must not block. The other agent is not
	// authenticated. It may be nil.
	LeftBehind func(address string)
	// Pace scales the time in which a loss is noticed. 1 and 0 mean memberlist's values for a local network. Tests use less.
	Pace float64
	// usualProbes exempts the failure detector from Pace. It is for tests in which nothing fails: on a busy machine, short probes
	// declare running agents dead.
	usualProbes bool
}

// Gossip is an agent's part in the gossip. Its methods may be called from any goroutine.
type Gossip struct {
	options Options
	list    *memberlist.Memberlist
	address string // where other agents reach this one
	keyring *memberlist.Keyring
	queue   *memberlist.TransmitLimitedQueue // departures to be sent
	log     *slog.Logger
	joining sync.Mutex // held during an attempt

	mu           sync.Mutex // guards all below
	members      map[string]Member
	changed      chan struct{} // closed when members changes
	announcement announcement
	meta         []byte // announcement in its encoded form
	departures   departures
	attempt      attempt
	closed       bool

	logLimit loglimit.Limiter
}

// New starts to listen. It does not look for other agents before Run is called. The caller calls Run, or Close.
func New(o Options) (*Gossip, error) {
	g := &Gossip{options: o, log: o.Logger, members: map[string]Member{}, changed: make(chan struct{}), departures: departures{}}
	g.queue = g.newDepartureQueue()
	var err error
	g.announcement = announcement{Meta: o.Meta, Began: time.Now().UnixMilli()}
	if g.meta, err = g.announcement.encode(); err != nil {
		return nil, err
	}
	c := memberlist.DefaultLANConfig()
	c.Name, c.Label = o.ID, o.Cluster
	if c.BindAddr, c.BindPort, err = split("bind", o.Bind); err != nil {
		return nil, err
	}
	c.AdvertisePort = c.BindPort
	if o.Advertise != "" {
		if c.AdvertiseAddr, c.AdvertisePort, err = split("advertise", o.Advertise); err != nil {
			return nil, err
		}
	}
	if len(o.Keys) > 0 {
		if g.keyring, err = memberlist.NewKeyring(o.Keys, o.Keys[0]); err != nil {
			return nil, fmt.Errorf("the key of the cluster: %w", err)
		}
		c.Keyring = g.keyring
	}
	c.DeadNodeReclaimTime = reclaimAfter
	c.Delegate, c.Events, c.Alive, c.Conflict = delegate{g}, events{g}, alive{g}, conflicts{g}
	c.LogOutput = g.logWriter()
	usual := *c
	if pace(c, o.Pace); o.usualProbes {
		c.ProbeInterval, c.ProbeTimeout = usual.ProbeInterval, usual.ProbeTimeout
	}
	t, err := g.listen(c.BindAddr, c.BindPort)
	if err != nil {
		return nil, fmt.Errorf("gossip at %s: %w", o.Bind, err)
	}
	if c.Transport = t; c.BindPort == 0 {
		c.BindPort = t.GetAutoBindPort()
	}
	if c.AdvertisePort == 0 {
		c.AdvertisePort = c.BindPort
	}
	if g.list, err = memberlist.Create(c); err != nil {
		return nil, errors.Join(fmt.Errorf("gossip at %s: %w", o.Bind, err), t.Shutdown())
	}
	g.address = g.list.LocalNode().Address() // copied now, because memberlist writes to the node later
	return g, nil
}

func pace(c *memberlist.Config, factor float64) {
	if factor <= 0 {
		return
	}
	for _, d := range []*time.Duration{&c.ProbeInterval, &c.ProbeTimeout, &c.GossipInterval, &c.PushPullInterval, &c.DeadNodeReclaimTime} {
		*d = time.Duration(float64(*d) * factor)
	}
}

// split splits HOST:PORT.
func split(what, address string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(address)
	if err == nil {
		port, err = strconv.Atoi(text)
	}
	if err != nil {
		return "", 0, fmt.Errorf("the address to %s, %q, is not HOST:PORT: %w", what, address, err)
	}
	return host, port, nil
}

// leave tells the other agents that this one leaves (see departures).
func (g *Gossip) leave() error {
	g.mu.Lock()
	closed, last := g.closed, g.announcement
	g.mu.Unlock()
	if closed {
		return nil
	}
	g.addDepartures(departures{g.options.ID: last.Began})
	last.Leaving = true
	err := g.tell(last)
	if err = errors.Join(err, g.list.Leave(leaveTimeout)); err != nil {
		g.log.Warn("the other agents could not be notified that this agent leaves", "error", err)
	}
	return g.list.Shutdown()
}

// Close ends without telling the other agents, so that they notice a failure. It is for callers that do not call Run, and for
// tests.
func (g *Gossip) Close() error {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	return g.list.Shutdown()
}

// Members returns all known agents, including this one, sorted by id, and a channel that is closed when they change.
func (g *Gossip) Members() ([]Member, <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.SortedFunc(maps.Values(g.members), func(a, b Member) int { return cmp.Compare(a.ID, b.ID) }), g.changed
}

// Address returns the address at which other agents reach this one.
func (g *Gossip) Address() string { return g.address }

// SetMeta changes what this agent tells about itself.
func (g *Gossip) SetMeta(m Meta) error {
	g.mu.Lock()
	c := g.announcement
	g.mu.Unlock()
	c.Meta = m
	return g.tell(c)
}

func (g *Gossip) tell(c announcement) error {
	text, err := c.encode()
	if err != nil {
		return err
	}
	g.mu.Lock()
	g.announcement, g.meta = c, text
	g.mu.Unlock()
	return g.list.UpdateNode(leaveTimeout)
}

// note updates the status of a member.
func (g *Gossip) note(n *memberlist.Node, status Status) {
	m := Member{ID: n.Name, Gossip: n.Address(), Status: status, Since: time.Now()}
	var c announcement
	if err := json.Unmarshal(n.Meta, &c); err != nil {
		g.log.Warn("the description of an agent can't be read", "id", n.Name, "address", m.Gossip, "error", err)
	}
	m.Meta, m.began = c.Meta, c.Began
	g.mu.Lock()
	defer g.mu.Unlock()
	if said := g.departures[m.ID]; status == Failed && (c.Leaving || said != 0 && said >= c.Began) {
		m.Status = Left
	}
	if before, known := g.members[m.ID]; known && before.Status == m.Status {
		m.Since = before.Since
	}
	g.put(m)
}

// put stores a member. mu is held.
func (g *Gossip) put(m Member) {
	g.members[m.ID] = m
	close(g.changed)
	g.changed = make(chan struct{})
}

// remember writes the addresses of the other agents to Options.Peers.
func (g *Gossip) remember() {
	if g.options.Peers == "" {
		return
	}
	var addresses []string
	members, _ := g.Members()
	for _, m := range members {
		if m.ID != g.options.ID && m.Status != Left {
			addresses = append(addresses, m.Gossip)
		}
	}
	text, err := json.Marshal(addresses)
	if err == nil {
		err = replacefile.Write(g.options.Peers, text)
	}
	if err != nil {
		g.log.Warn("the addresses of the other agents can't be saved", "error", err)
	}
}

func (g *Gossip) remembered() (addresses []string) {
	if g.options.Peers == "" {
		return nil
	}
	text, err := os.ReadFile(g.options.Peers)
	if err == nil {
		err = json.Unmarshal(text, &addresses)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		g.log.Warn("the saved addresses of the other agents can't be read", "error", err)
	}
	return addresses
}
